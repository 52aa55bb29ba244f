/**
 * Goal: the cluster delivers the code of a role to nodes that do not have its directory. Method: three voters and a
 * plain member, which packs a role with a package from npm; then its directory changes, nodes leave, join and are
 * killed, and files are damaged.
 *
 * Roles: dns.
 */
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Role } from '@hivemind/api'
import t from 'tap'
import { Machine } from '../rig/hosts/installation.ts'
import { type CommandResult, expectOk, run, Site, until } from '../rig/index.ts'

const site = new Site()
const machine = new Machine()
const files = machine.newFolder('files')
const pages = machine.newFolder('pages')
t.teardown(async () => {
  await site.stop()
  machine.remove()
})

/** A role that writes its version and what its dependency answers to a file of each node. */
function write(directory: string, version: string, body = ''): void {
  mkdirSync(directory, { recursive: true })
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ type: 'module', dependencies: { ms: '2.1.3' } }))
  writeFileSync(
    join(directory, 'index.ts'),
    `import { writeFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import ms from 'ms'
import { z } from 'zod'
export const role = defineRole({
  name: 'pages', version: '${version}', holders: 'every', config: z.object({ directory: z.string() }), select: () => 0,
  async reconcile (_view, { config, self }) {
    ${body}
    writeFileSync(config.directory + '/' + self.name, '${version} ' + ms('2 days'))
  }
})`
  )
}

const written = (name: string): string => {
  try {
    return readFileSync(join(files, name), 'utf8')
  } catch {
    return ''
  }
}
const runs = async (version: string, ...names: readonly string[]): Promise<void> =>
  void (await until(
    `${version} on ${names.join()}`,
    async () => names.every(name => written(name) === `${version} 172800000`),
    120_000
  ))
const shown = async (name: string): Promise<Role> =>
  (await site.node(name).client.call('role-show', { params: { name: 'pages' } })).item
const config = ['--config', JSON.stringify({ directory: files })]
const stored = (name: string): string => join(site.node(name).dataDir, 'role-code')
const enable = async (on: string, path: string, ...more: readonly string[]): Promise<CommandResult> =>
  await site.node(on).try('role enable', path, ...more)

t.before(async () => {
  write(pages, '1.0.0')
  await machine.install(pages, [])
  await site.voters(3)
  await site.join('d', 'a')
  await site.a.run('config set members.write all') // Any node may enable a role here.
})

t.test('a role runs on nodes that do not have its directory, also after the node that packed it has gone', async t => {
  writeFileSync(join(pages, '.env'), 'PASSWORD=1')
  const { stdout, stderr } = expectOk(await enable('d', pages, ...config))
  t.match(stdout, /enabled pages 1\.0\.0, revision 1/)
  t.match(stderr, /left out: \.env/)
  renameSync(pages, `${pages}.away`)
  await runs('1.0.0', 'a', 'b', 'c', 'd')
  await site.d.kill()
  rmSync(site.d.dataDir, { recursive: true })
  await site.join('e', 'b')
  await runs('1.0.0', 'e')
  t.match((await shown('e')).source, { type: 'archive', packedFrom: pages })
  t.notOk(readdirSync(stored('e'), { recursive: true }).some(path => String(path).includes('.env')))
  renameSync(`${pages}.away`, pages)
})

t.test('a rollback returns to the old code after its directory was overwritten', async t => {
  write(pages, '1.1.0', 'if (self.name === "c") process.exit(1)')
  t.equal((await site.a.try('role update pages', pages)).code, 10)
  await site.a.run('role update pages --abort')
  await runs('1.0.0', 'a', 'b', 'c', 'e')
  write(pages, '1.2.0')
  await site.a.run('role update pages', pages)
  await runs('1.2.0', 'a', 'b', 'c', 'e')
  await site.b.run('role update pages --rollback')
  await runs('1.0.0', 'a', 'b', 'c', 'e')
})

t.test('damaged code is fetched again', async t => {
  const {
    source: { at }
  } = await shown('b')
  await site.b.kill()
  rmSync(join(files, 'b'))
  writeFileSync(join(stored('b'), at, 'index.ts'), 'damaged')
  writeFileSync(join(stored('b'), `${at}.tgz`), 'damaged')
  await site.b.start()
  await runs('1.0.0', 'b')
  t.ok(statSync(join(stored('b'), `${at}.tgz`)).size > 100)
})

t.test('a restored cluster has the code of its roles', async () => {
  const file = join(machine.folder, 'saved.hivebak')
  await site.a.run('backup save', file)
  const { dataDir, address } = await site.add('r')
  expectOk(await run(['backup', 'restore', file, '--data-dir', dataDir, '--name', 'r', '--listen', address]))
  await site.node('r').start()
  await runs('1.0.0', 'r')
  await site.node('r').kill()
})

t.test('an agent that is killed while it receives an archive continues afterwards', async t => {
  const large = machine.newFolder('large')
  write(large, '1.3.0')
  await machine.install(large, [])
  const part = (): string | undefined => readdirSync(stored('c')).find(name => name.endsWith('.part'))
  for (let received = 0; received === 0;) {
    writeFileSync(join(large, 'data'), randomBytes(40 * 1024 * 1024))
    const enabled = enable('a', large, ...config)
    let isEnabled = false
    void enabled.then(() => {
      isEnabled = true
    })
    while (part() === undefined && !isEnabled) await new Promise(setImmediate)
    await site.c.kill()
    received = part() === undefined ? 0 : 1
    expectOk(await enabled)
    await site.c.start()
  }
  await runs('1.3.0', 'a', 'b', 'c', 'e')
  t.equal(part(), undefined)
})

t.test('a role that is too large is refused, with the folders that make it so', async t => {
  const huge = machine.newFolder('huge')
  write(huge, '2.0.0')
  mkdirSync(join(huge, 'films'))
  writeFileSync(join(huge, 'films', 'one'), randomBytes(70 * 1024 * 1024))
  await machine.install(huge, [])
  const { code, stderr } = await enable('a', huge, ...config)
  t.equal(code, 2)
  t.match(stderr, /HIVE_CLI_PACK.*larger than 64\.0 MiB when packed; the largest are films \(70/)
  t.equal((await shown('a')).version, '1.3.0')
})

t.test('a directory can be used in place', async t => {
  expectOk(await enable('a', pages, '--in-place', ...config))
  await runs('1.2.0', 'a', 'b', 'c', 'e')
  t.same((await shown('a')).source, { type: 'path', at: pages })
})
