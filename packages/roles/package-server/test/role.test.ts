/** A package is added on one node, and another one fetches it from there and serves it too. */

import { createHash, randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SERVED_PACKAGE } from '@hivemind/contracts'
import { harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { role } from '../src/index.ts'
import { PackageServer } from '../src/server.ts'
import { readPackage } from '../src/store.ts'

const BYTES = randomBytes(100_000)
const sha256Of = (bytes: Buffer | string): string => createHash('sha256').update(bytes).digest('hex')
const SHA256 = sha256Of(BYTES)
const directory = mkdtempSync(join(tmpdir(), 'hm-'))
const file = join(directory, 'hivemind.deb')
const before = process.cwd()
t.teardown(() => {
  process.chdir(before)
  rmSync(directory, { recursive: true })
})

async function freePort(): Promise<number> {
  const server = createServer()
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as { readonly port: number }
  await new Promise(resolve => server.close(resolve))
  return port
}

/** Enable the role on a node, which works in a directory of its own. */
async function enable(name: string) {
  mkdirSync(join(directory, name))
  process.chdir(join(directory, name))
  const port = await freePort()
  const node = harness(role, { config: { port, address: '127.0.0.1' }, self: { id: `M-${name}`, name } })
  t.teardown(() => node.stop())
  node.apply({}).grant()
  await node.settled()
  const load = async (): Promise<Buffer> =>
    Buffer.from(await (await fetch(`http://127.0.0.1:${port}/${SHA256}`)).arrayBuffer())
  return { node, load }
}

t.test('the node where a package is added serves a copy', async t => {
  writeFileSync(file, BYTES)
  const { node, load } = await enable('a')
  await t.rejects(
    node.ask('package-add', { file: 'hivemind.deb' }),
    /"hivemind.deb" is not an absolute path; try "\$PWD/
  )
  t.match(await node.ask('package-add', { file }), { sha256: SHA256, bytes: BYTES.length })
  rmSync(file)
  await node.settled()
  t.ok((await load()).equals(BYTES))
  t.match(await node.ask('package-list'), [{ sha256: SHA256, state: 'ready' }])
  utimesSync(join('packages', `${SHA256}.deb`), 0, 0)
  writeFileSync(file, 'the next release')
  await node.ask('package-add', { file })
  await node.settled()
  t.match(await node.ask('package-list'), [{ sha256: sha256Of('the next release') }])
  t.ok((await load()).equals(BYTES), 'for machines that are being created')
  await node.revoke()
})

t.test('a node behind NAT says first that others cannot fetch a package from it', async t => {
  writeFileSync(file, BYTES)
  const { node } = await enable('home')
  t.strictSame(await node.lossesOfAsk('package-add', { file }), [])
  const self = { id: 'M-home', name: 'home', addresses: [], reachable: true, observedAddress: '203.0.113.1' }
  await node.apply({ members: [self] }).settled()
  t.match((await node.lossesOfAsk('package-add', { file })).join(), /without a package, because home is behind NAT/)
  await node.revoke()
})

/** Tell a node that the log names the package, and that the node `a` serves it. */
async function offerPackage(t: Test, node: Awaited<ReturnType<typeof enable>>['node']): Promise<void> {
  writeFileSync(file, BYTES)
  const source = new PackageServer({
    file: await readPackage(file),
    port: 0,
    address: '127.0.0.1',
    downloads: 1,
    bytesPerSecond: Infinity
  })
  await source.listen()
  t.teardown(() => source.close())
  node.apply({
    members: [{ id: 'M-a', name: 'a', addresses: [], reachable: true }],
    feeds: [
      {
        topic: SERVED_PACKAGE.name,
        origin: 'M-a',
        boot: 1,
        seq: 1,
        at: 0,
        facts: { sha256: SHA256, port: source.port, address: '127.0.0.1' }
      }
    ],
    resources: [
      {
        id: 'R1',
        kind: 'package',
        name: 'hivemind',
        definition: { sha256: SHA256, bytes: BYTES.length },
        tags: {},
        parent: '',
        keys: [],
        version: 1,
        changedIndex: 1
      }
    ]
  })
  await node.settled()
}

t.test('another node fetches the package, and serves it too', async t => {
  const { node, load } = await enable('b')
  await offerPackage(t, node)
  t.ok((await load()).equals(BYTES))
  t.match(await node.ask('package-list'), [{ state: 'ready' }, { node: 'a', state: 'ready' }])
  await node.revoke()
})

t.test('a stored package that a power cut has truncated is fetched again', async t => {
  const { node, load } = await enable('c')
  mkdirSync('packages')
  writeFileSync(join('packages', `${SHA256}.deb`), BYTES.subarray(0, 4_096))
  await offerPackage(t, node)
  t.ok((await load()).equals(BYTES))
})
