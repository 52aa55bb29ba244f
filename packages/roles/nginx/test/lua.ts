/** Runs code in the Lua of nginx, with its shared memory. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { MODULES, NGINX } from '../src/files.ts'

const pathOf = (folder: string): string => `${fileURLToPath(new URL(`${folder}/`, import.meta.url))}?.lua`

/** Runs Lua when nginx reads its configuration. @returns what the code returns */
export function runLua(code: string): unknown {
  const directory = mkdtempSync(join(tmpdir(), 'hm-lua-'))
  try {
    writeFileSync(
      join(directory, 'nginx.conf'),
      `load_module ${MODULES}/ndk_http_module.so;
load_module ${MODULES}/ngx_http_lua_module.so;
pid nginx.pid; daemon off; master_process off;
events {}
http {
  access_log off;
  lua_package_path "${pathOf('../lua')};${pathOf('.')};;";
  lua_shared_dict hive_loads 1m;
  lua_shared_dict hive_load_shares 1m;
  lua_shared_dict hive_health 1m;
  lua_shared_dict hive_times 1m;
  lua_shared_dict hive_slow_paths 1m;
  init_by_lua_block {
    local function run() ${code} end
    io.stdout:write(require('cjson').encode(run()))
    io.stdout:flush()
    os.exit(0)
  }
}
`
    )
    const { stdout, stderr } = spawnSync(NGINX, ['-p', '.', '-c', 'nginx.conf', '-e', 'stderr'], {
      cwd: directory,
      encoding: 'utf8'
    })
    if (stdout === '') throw new Error(stderr)
    return JSON.parse(stdout)
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}
