/**
 * What the commands and role processes load at their start. `npm run bench -- startup` measures the commands.
 *
 * Roles: all.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import * as sdk from '@hivemind/role'
import t from 'tap'

const bundle = (name: string): string =>
  readFileSync(new URL(`../../packages/node/cli/bundle/${name}.js`, import.meta.url), 'utf8')

t.test('hivemind-lite contains none of the commands of hivemind', async t => {
  t.ok(bundle('main').includes('join-token create'))
  t.notOk(/"debug bundle"/.test(bundle('lite-main')))
  t.ok(bundle('lite-main').length < bundle('main').length / 4)
})

t.test('no command imports node:http, which would load a WebSocket client', async t => {
  for (const name of ['main', 'lite-main']) t.notOk(/from"node:https?"/.test(bundle(name)), name)
})

/** The value of an expression in a role process. @param cwd - where its imports are resolved */
function inRoleProcess (cwd: string, expression: string): unknown {
  const folder = new URL('../../packages/sdk/role/bundle/', import.meta.url).href
  const code = `const bundled = name => import('${folder}' + name + '.js')
    await bundled('main')
    process.stdout.write(JSON.stringify(${expression}), () => process.exit())`
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', code], {
    cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe', 'pipe']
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
