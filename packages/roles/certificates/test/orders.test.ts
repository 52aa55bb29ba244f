/** What the role orders beside imported certificates and wildcards; with a CA that does not answer. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { RoleState } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { NEW } from '../src/certificate.ts'
import { role } from '../src/index.ts'

const skip = spawnSync('openssl', ['version']).status !== 0 && 'needs openssl'

/** A connection that was merely cut would be tried again. */
const refuse = (socket: Socket): unknown => socket.resume().end('this is no TLS')
let onRequest = refuse
const authority = createServer(socket => onRequest(socket.on('error', () => {})))
t.teardown(() => authority.close())
await new Promise<void>(resolve => authority.listen(0, '127.0.0.1', resolve))
const directory = `https://127.0.0.1:${(authority.address() as AddressInfo).port}/directory`

const resource = (kind: string, name: string, definition: object): RoleState['resources'][number] => ({
  id: name,
  kind,
  name,
  definition: { ...definition },
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  changedIndex: 1
})
const route = resource('route', 'shop', { host: 'shop.test' })

async function start(...resources: RoleState['resources']) {
  const cluster = harness(role, { config: { agreed: true, directory } })
  t.teardown(async () => await cluster.stop())
  await cluster.apply({ resources }).grant().settled()
  return cluster
}

// The two tests of sleep come first, because all harnesses share the memory of the role.
t.test('the role stays awake during an order', async t => {
  const asked = new Promise<Socket>(resolve => {
    onRequest = resolve
  })
  const cluster = await start(route)
  const socket = await asked
  await cluster.settled()
  t.equal(await cluster.sleepsUntil(), 0)
  onRequest = refuse
  await cluster.stop()
  socket.destroy()
})

t.test('the role sleeps until the next renewal at most, and remembers when it may ask the CA again', async t => {
  const [issuedAt, nextAt = '', expiresAt] = [-1_000, 0.5, 1_000].map(hours =>
    new Date(Date.now() + hours * 3_600_000).toISOString()
  )
  const issued = { ...NEW, names: ['shop.test'], fingerprint: 'f', directory, issuedAt, nextAt, expiresAt }
  const resources = [route, resource('certificate', 'shop.test', issued)]
  t.equal(await (await start(...resources)).sleepsUntil(), 0, 'it has not asked the CA yet')
  const polls = [['f', { at: Date.now() + 86_400_000, failures: 0 }]]
  role.sleep?.restore?.(polls)
  t.equal(await (await start(...resources)).sleepsUntil(), Date.parse(nextAt))
  t.same(role.sleep?.save?.(), polls)
})

t.test('a certificate is ordered in time for a host whose imported one was not replaced', async t => {
  const [issuedAt, expiresAt] = [-80, 10].map(days => new Date(Date.now() + days * 86_400_000).toISOString())
  const imported = { ...NEW, names: ['shop.test'], source: 'imported', fingerprint: 'f', issuedAt, expiresAt }
  const cluster = await start(route, resource('certificate', 'shop.test', imported))
  t.match(await cluster.ask('certificate-list'), [
    { name: 'ordered_.shop.test', names: ['shop.test'], source: 'acme', automatic: true },
    { name: 'shop.test', source: 'imported', state: /^valid$/ }
  ])
})

t.test('the cause of a certificate is its route, and a failed order names no cause', async t => {
  const cluster = await start({ ...route, changedIndex: 42 })
  while (cluster.written.length < 2) await new Promise(setImmediate)
  t.match(cluster.written, [
    { cause: '42', reason: 'a route has the host shop.test' },
    { cause: undefined, reason: /^its order has failed \(.+\)$/ }
  ])
})

t.test('hosts below a wildcard of 0.1.1 get no orders while the zones are not known', async t => {
  const cluster = harness(role, { config: { agreed: true, directory } })
  t.teardown(async () => await cluster.stop())
  const problem = '*.shop.test: a CA only gives a certificate for a wildcard by DNS-01; order it elsewhere'
  const resources = [
    ...['*.shop.test', 'a.shop.test'].map(host => resource('route', host, { host })),
    resource('certificate', 'all', { ...NEW, names: ['*.shop.test'], automatic: true, failures: 40, problem })
  ]
  const members = [{ id: '12D3KooWa', name: 'a', addresses: [], reachable: true, publishes: ['dns'] }]
  await cluster.apply({ members, resources }).grant().settled()
  const list = async (): Promise<unknown> => await cluster.ask('certificate-list')
  while (!JSON.stringify(await list()).includes('needs DNS')) await new Promise(setImmediate)
  await cluster.restart().settled()
  t.match(await list(), { length: 1, 0: { problem: /hivemind upgrade finish/ } })
})

t.test('commands that write have a dry run, and certificates can be read without a holder', async t => {
  const imported = { ...NEW, names: ['old.test'], source: 'imported' }
  const cluster = await start(resource('certificate', 'old.test', imported))
  const dryRun = { dryRun: true }
  t.match(await cluster.ask('certificate-add', { names: ['new.test'] }, dryRun), { name: 'new.test', state: 'waiting' })
  await cluster.ask('certificate-remove', { certificate: 'old.test' }, dryRun)
  t.match(await cluster.ask('certificate-list', {}, { standby: true }), { length: 1, 0: { name: 'old.test' } })
  const failure = await cluster.ask('certificate-show', { certificate: 'new.test' }).catch((error: unknown) => error)
  t.has(failure, { details: { exit: 5 } })
})

t.test('an order that is under way leaves an imported certificate alone', { skip }, async t => {
  const files = mkdtempSync(join(tmpdir(), 'hm-orders-'))
  t.teardown(() => rmSync(files, { recursive: true }))
  const key = join(files, 'key')
  const cert = join(files, 'cert')
  const name = ['-subj', '/CN=shop.test', '-addext', 'subjectAltName=DNS:shop.test,DNS:localhost']
  const words = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '90', ...name, '-keyout', key, '-out', cert]
  execFileSync('openssl', words, { stdio: 'ignore' })

  const asked = new Promise<Socket>(resolve => {
    onRequest = resolve
  })
  const cluster = await start(route)
  const socket = await asked
  const input = { file: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') }
  t.match(await cluster.ask('certificate-import', input, { dryRun: true }), { source: 'imported', state: /^valid$/ })
  t.match(await cluster.ask('certificate-list'), [{ source: 'acme' }], 'a dry run imports nothing')
  await cluster.ask('certificate-import', input)
  t.ok(cluster.written.some(({ reason }) => reason === 'it was imported'))
  await cluster.settled()
  const { reconciled } = cluster
  refuse(socket)
  while (cluster.reconciled === reconciled) await new Promise(setImmediate) // It looks for the next order.
  t.match(await cluster.ask('certificate-list'), [
    { names: ['shop.test'], source: 'imported', state: /^valid$/, problem: '' }
  ])
})

t.test('a certificate that is not valid yet does not replace a valid one', { skip }, async t => {
  const words = 'req -x509 -newkey rsa:2048 -nodes -keyout - -subj /CN=shop.test -addext subjectAltName=DNS:shop.test'
  const file = execFileSync('openssl', words.split(' '), { encoding: 'utf8', stdio: 'pipe' })
  const yesterday = Date.now() - 86_400_000
  t.intercept(Date, 'now', { value: () => yesterday })
  const valid = { ...NEW, names: ['shop.test'], source: 'imported', issuedAt: '2020-01-01', expiresAt: '2100-01-01' }
  const cluster = await start(resource('certificate', 'shop.test', valid))
  await t.rejects(cluster.ask('certificate-import', { file }), /is not valid before/)
  t.same(cluster.written, [])
})

t.test('a certificate is not valid until it is imported with its chain', { skip }, async t => {
  const cwd = t.testdir()
  const issue = (options: string): string =>
    execFileSync('openssl', `req -x509 -newkey ed25519 -nodes ${options}`.split(' '), {
      cwd,
      encoding: 'utf8',
      stdio: 'pipe'
    })
  issue('-subj /CN=root -keyout ca.key -out ca.crt')
  const file = issue('-subj /CN=shop -addext subjectAltName=DNS:shop.test -CA ca.crt -CAkey ca.key -keyout -')
  const cluster = await start()
  t.has(await cluster.ask('certificate-import', { file }), { state: 'chain missing' })
  const complete = file + readFileSync(join(cwd, 'ca.crt'), 'utf8')
  t.has(await cluster.ask('certificate-import', { file: complete }), { state: 'valid' })
  t.match(await cluster.lossesOfAsk('certificate-import', { file }), [
    {
      kind: 'unprotects',
      name: 'shop.test',
      text: 'replaces the certificate shop.test with one whose chain is missing'
    }
  ])
})
