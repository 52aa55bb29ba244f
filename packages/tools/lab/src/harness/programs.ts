/** Checks that the programs that a demo needs are installed. */
import { existsSync } from 'node:fs'
import { HivemindError } from '@hivemind/base'
import { errorOf } from '@hivemind/command'

/** The path of a program, and the Debian package that provides it. */
export type Program = readonly [path: string, name: string]

/** @throws {HivemindError} HIVE_CLI_PROGRAM */
export function requirePrograms(programs: readonly Program[]): void {
  const missing = programs.filter(([path]) => !existsSync(path))
  const [first] = missing
  if (first === undefined) return
  const names = [...new Set(missing.map(([, name]) => name))]
  throw new HivemindError(
    errorOf('HIVE_CLI_PROGRAM', `${first[0]} does not exist`, {
      hint: names.length === 1 ? `Install the package ${names[0]}.` : `Install the packages ${names.join(' ')}.`
    })
  )
}

/** What the demo needs besides hivemind, and the Debian packages with them. */
export const NGINX_PROGRAMS: readonly Program[] = [
  ['/usr/sbin/nginx', 'nginx'],
  ['/usr/lib/nginx/modules/ngx_http_lua_module.so', 'libnginx-mod-http-lua'],
  ['/usr/share/lua/5.1/cjson', 'lua-cjson']
]
