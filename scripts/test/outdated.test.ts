/** Goal: `npm run outdated` finds what is behind. Method: the real npm asks a small registry of this test. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { type CommandResult, run } from '../../test/rig/commands.ts'

const SCRIPT = join(import.meta.dirname, '../outdated.ts')

/** A project whose two workspaces use the same package. */
const PROJECT = {
  'package.json': JSON.stringify({ workspaces: ['one', 'two'], devDependencies: { node: '24.9.0' } }),
  'package-lock.json': JSON.stringify({ packages: { 'node_modules/node': { version: '24.9.0' } } }),
  one: { 'package.json': JSON.stringify({ name: 'one', dependencies: { web: '^5.1.0' } }) },
  two: { 'package.json': JSON.stringify({ name: 'two', dependencies: { web: '^5.1.0' } }) }
}
const installed = (name: string, version: string) => ({ 'package.json': JSON.stringify({ name, version }) })

/** @param published - the versions of each package, with the latest at the end */
async function outdated(t: Test, published: Readonly<Record<string, readonly string[]>>): Promise<CommandResult> {
  const registry = createServer(({ url = '' }, answer) => {
    const name = url.slice(1)
    const numbers = published[name] ?? []
    const versions = Object.fromEntries(numbers.map(version => [version, { name, version }]))
    answer.writeHead(numbers.length > 0 ? 200 : 500, { 'content-type': 'application/json' })
    answer.end(JSON.stringify({ name, versions, 'dist-tags': { latest: numbers.at(-1) } }))
  }).listen(0, '127.0.0.1')
  t.teardown(() => void registry.close())
  await once(registry, 'listening')
  const links = { one: t.fixture('symlink', '../one'), two: t.fixture('symlink', '../two') }
  const folder = t.testdir({
    ...PROJECT,
    node_modules: { node: installed('node', '24.9.0'), web: installed('web', '5.1.0'), ...links }
  })
  const address = `http://127.0.0.1:${(registry.address() as AddressInfo).port}`
  // Without the variables of the npm that runs this test, and without the user's settings.
  const settings = [`registry=${address}`, 'fetch_retries=0', 'update_notifier=false'].map(one => `npm_config_${one}`)
  const variables = [`PATH=${process.env['PATH']}`, `HOME=${folder}`, ...settings]
  return await run([], SCRIPT, { prefix: ['env', '-i', '-C', folder, ...variables] })
}

t.test('a newer release of the pinned line of Node is a finding, and a prerelease is none', async t => {
  const { code, stdout } = await outdated(t, { node: ['24.9.0', '24.10.0', '24.11.0-rc.1', '26.0.0'], web: ['5.1.0'] })
  t.equal(stdout.split('\n')[0], 'Node 24.9.0 is pinned, and 24.10.0 is the newest release of its line.')
  t.equal(code, 1)
})

t.test('a package that is behind within its range is a finding, and is listed once', async t => {
  const { code, stdout } = await outdated(t, { node: ['24.9.0'], web: ['5.1.0', '5.1.2'] })
  t.match(stdout, 'within the ranges in package.json:\n  web 5.1.0 -> 5.1.2\n\ndocs/')
  t.equal(code, 1)
})

t.test('new major versions are only listed', async t => {
  t.hasStrict(await outdated(t, { node: ['24.9.0', '26.0.0'], web: ['5.1.0', '6.0.0'] }), {
    code: 0,
    stdout:
      'Node 24.9.0 is the newest release of its line.\n\n' +
      'Newer versions outside of those ranges:\n  node 24.9.0 -> 26.0.0\n  web 5.1.0 -> 6.0.0\n'
  })
})

t.test('a registry that fails does not count as a clean result', async t => {
  const result = await outdated(t, { node: ['24.9.0'] })
  t.hasStrict(result, { code: 2, stdout: '' })
  t.match(result.stderr, /^npm outdated failed: .*500/s)
})
