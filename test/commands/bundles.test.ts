/**
 * What the commands and role processes load at their start. `npm run bench -- startup` measures the commands.
 *
 * Roles: all.
 */
import { execFile, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import * as sdk from '@hivemind/role'
import t from 'tap'
import { answering } from '../../packages/node/cli/test/answering.ts'

const LITE = fileURLToPath(new URL('../../bin/hivemind-lite.cjs', import.meta.url))

const bundle = (name: string): string =>
  readFileSync(new URL(`../../packages/node/cli/bundle/${name}`, import.meta.url), 'utf8')

t.test('hivemind-lite contains none of the commands of hivemind', async t => {
  t.ok(bundle('main.js').includes('join-token create'))
  const lite = bundle('lite-main.cjs') + bundle('lite-on-demand.cjs')
  t.notOk(/"debug bundle"/.test(lite))
  t.ok(lite.length < bundle('main.js').length / 4)
})

t.test('no command imports node:http, which would load a WebSocket client', async t => {
  t.notOk(/from"node:https?"/.test(bundle('main.js')))
})

t.test('hivemind-lite status loads none of the slow modules of Node', async t => {
  const agent = await answering()
  t.teardown(agent.close)
  const folder = t.testdir({
    'main.cjs': `process.on('exit', () => console.error(process.moduleLoadList.join('\\n')))
      require(${JSON.stringify(LITE)})`
  })
  const words = [join(folder, 'main.cjs'), 'status', '--addr', agent.addr]
  const { stdout, stderr } = await promisify(execFile)(process.execPath, words, { env: {} })
  t.match(stdout, /HEALTHY/)
  const loaded = stderr.split('\n')
  t.ok(loaded.includes('NativeModule net'))
  t.same(
    ['http', 'crypto', 'fs/promises', 'perf_hooks'].filter(name => loaded.includes(`NativeModule ${name}`)),
    []
  )
})

t.test('hivemind-lite recognises the errors of the code that it loads on demand', async t => {
  const words = [LITE, 'health', '--data-dir', t.testdir()]
  const { status, stdout } = spawnSync(process.execPath, words, { env: {}, encoding: 'utf8' })
  t.equal(status, 3)
  t.match(stdout, /^UNKNOWN - HIVE_AGENT_UNREACHABLE/)
})

/** The value of an expression in a role process. @param cwd - where its imports are resolved */
function inRoleProcess(cwd: string, expression: string): unknown {
  const folder = new URL('../../packages/sdk/role/bundle/', import.meta.url).href
  const code = `const bundled = name => import('${folder}' + name + '.js')
    await bundled('main')
    process.stdout.write(JSON.stringify(${expression}), () => process.exit())`
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', code], {
    cwd,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe', 'pipe']
  })
  return stdout === '' ? stderr : JSON.parse(stdout)
}

t.test('a role shares the SDK, base and zod with its process, also without node_modules', async t => {
  const same = `[
    await import('@hivemind/role') === await bundled('main'),
    await import('@hivemind/base') === await bundled('base'),
    await import('zod') === await bundled('zod'),
    await import('zod/v4') === await bundled('zod')
  ]`
  for (const cwd of [import.meta.dirname, tmpdir()]) t.same(inRoleProcess(cwd, same), [true, true, true, true], cwd)
})

t.test('the SDK of a role process has all exports', async t => {
  t.same(inRoleProcess(tmpdir(), "Object.keys(await import('@hivemind/role'))"), Object.keys(sdk))
})
