/** What hypervisors exchange, with real connections and files: broken connections, holes, and who gets nothing. */
import { execFileSync } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import {
  closeSync,
  existsSync,
  linkSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
  writeSync
} from 'node:fs'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { PeerTransfer, type PeerTransferOptions } from '../../../src/hypervisor/transfer/peer-transfer.ts'
import { fileMap, imagePath } from '../../../src/hypervisor/transfer/protocol.ts'
import { sourceOf } from '../../../src/hypervisor/transfer/sources.ts'
import { restoreVm } from '../../../src/shared/vm.ts'

const MIB = 1_048_576
const HOST = '127.0.0.1'
const directory = t.testdir({ present: {}, next: {} })
const present = join(directory, 'present')
const signal = new AbortController().signal
const vm = { ...restoreVm('V1', 'web', {}), install: 1, move: 3 }
const image = join(directory, 'image')
const imageData = randomBytes(9 * MIB + 123)
const sha256 = createHash('sha256').update(imageData).digest('hex')
writeFileSync(image, imageData)
let isStopped = true
let isRunning = false

const transfer = (self: string, more: Partial<PeerTransferOptions> = {}): PeerTransfer =>
  new PeerTransfer({
    self: () => self,
    secret: async () => Buffer.from('secret'),
    imageFile: hash => (hash === sha256 ? image : null),
    imageSources: () => [
      { name: 'lost', host: HOST, port: 1 },
      { name: 'a', host: HOST, port: source.port }
    ],
    disksOf: ({ vm, install, move, node }) =>
      isStopped && vm === 'V1' && install === 1 && move === 3 && node === 'B'
        ? { directory: present, guestDirectory: directory, isRunning }
        : null,
    log: () => {},
    changed: () => {},
    ...more
  })

const source = transfer('A')
const next = transfer('B')
t.before(async () => await source.serve(HOST, 0))
t.teardown(() => source.close())

/** An empty directory for a test. */
function target(name: string): string {
  const path = join(directory, 'next', name)
  mkdirSync(path)
  return path
}

/** Forwards to the source, and breaks the connections after so many bytes, the first times. */
async function breaking(bytes: number, times: number): Promise<{ readonly port: number; readonly server: Server }> {
  let left = times
  const end = (socket: Socket) => () => socket.destroy()
  const server = createServer(socket => {
    const onward = connect(source.port, HOST)
    let passed = 0
    onward.on('data', chunk => {
      passed += chunk.length
      if (passed < bytes || left === 0) return
      left--
      socket.destroy()
      onward.destroy()
    })
    socket.pipe(onward).pipe(socket)
    socket.on('close', end(onward)).on('error', () => {})
    onward.on('close', end(socket)).on('error', () => {})
  })
  await new Promise<void>(resolve => server.listen(0, HOST, resolve))
  return { port: (server.address() as { readonly port: number }).port, server }
}

t.test('disks arrive complete over broken connections, with their holes and directories', async t => {
  const disk = openSync(join(present, 'root'), 'w')
  const first = randomBytes(6 * MIB)
  const last = randomBytes(70_000)
  writeSync(disk, first, 0, first.length, 0)
  writeSync(disk, last, 0, last.length, 40 * 1_024 * MIB)
  closeSync(disk)
  truncateSync(join(present, 'root'), 50 * 1_024 * MIB)
  const tree = join(present, 'files')
  mkdirSync(tree)
  writeFileSync(join(tree, 'a'), 'text', { mode: 0o640 })
  linkSync(join(tree, 'a'), join(tree, 'b'))
  symlinkSync('/nowhere', join(tree, 'c'))
  const { port, server } = await breaking(5 * MIB, 2)
  t.teardown(() => server.close())
  const path = target('disks')
  await next.fetchDisks(vm, HOST, port, { directory: path }, signal)
  t.same(readdirSync(path).sort(), ['files', 'root'])
  const { size, blocks } = statSync(join(path, 'root'))
  t.equal(size, 50 * 1_024 * MIB)
  t.ok(blocks * 512 < 8 * MIB, `${blocks} blocks`)
  execFileSync('cmp', ['--bytes=8M', join(present, 'root'), join(path, 'root')])
  execFileSync('cmp', ['--ignore-initial=40G', '--bytes=1M', join(present, 'root'), join(path, 'root')])
  t.equal(statSync(join(path, 'files', 'a')).ino, statSync(join(path, 'files', 'b')).ino)
  t.equal(statSync(join(path, 'files', 'a')).mode & 0o777, 0o640)
})

t.test('an interrupted fetch is resumed, and files that do not belong to the disks are removed', async t => {
  const path = target('again')
  rmSync(join(present, 'files'), { recursive: true })
  const end = randomBytes(6 * MIB)
  writeFileSync(join(present, 'root'), Buffer.concat([Buffer.alloc(64 * MIB), end]))
  // Wrong in front of what is certainly on the disk, to see that it is not fetched again; and wrong behind it.
  writeFileSync(join(path, 'root.part'), Buffer.concat([Buffer.alloc(64 * MIB, 1), Buffer.alloc(5 * MIB, 2)]))
  writeFileSync(join(path, 'other.part'), '')
  await next.fetchDisks(vm, HOST, source.port, { directory: path }, signal)
  t.same(readdirSync(path), ['root'])
  t.ok(readFileSync(join(path, 'root')).equals(Buffer.concat([Buffer.alloc(64 * MIB, 1), end])))
})

t.test('only the directories beside the disks of a running guest are fetched', async t => {
  const snapshot = join(present, 'snapshots', 'one')
  mkdirSync(snapshot, { recursive: true })
  writeFileSync(join(snapshot, 'root'), 'text')
  isRunning = true
  const path = target('beside')
  await next.fetchDisks(vm, HOST, source.port, { directory: path }, signal)
  isRunning = false
  t.same(readdirSync(path, { recursive: true }), ['snapshots', 'snapshots/one', 'snapshots/one/root'])
  rmSync(join(present, 'snapshots'), { recursive: true })
})

t.test('only the next node of a stopped guest gets its disks, and only with the key', async t => {
  const path = target('denied')
  const other = transfer('C')
  await t.rejects(other.fetchDisks(vm, HOST, source.port, { directory: path }, signal), /guest V1 is not moving to C/)
  isStopped = false
  await t.rejects(next.fetchDisks(vm, HOST, source.port, { directory: path }, signal), /guest V1 is not moving to B/)
  isStopped = true
  const stranger = transfer('B', { secret: async () => Buffer.from('guess') })
  await t.rejects(stranger.fetchDisks(vm, HOST, source.port, { directory: path }, signal), /decrypt error|binder/)
  t.same(readdirSync(path), [])
})

t.test('an image is fetched from any node that has it, and checked', async t => {
  const path = join(directory, 'next', 'image')
  const seen: number[] = []
  await next.fetchImage({ sha256, path, signal, progress: done => seen.push(done) })
  t.ok(readFileSync(path).equals(imageData))
  t.equal(seen.at(-1), imageData.length)
  const wrong = 'a'.repeat(64)
  await t.rejects(next.fetchImage({ sha256: wrong, path: `${path}2`, signal }), /there is no image a/)
  const liar = transfer('A', { imageFile: () => image })
  await liar.serve(HOST, source.port) // In use, as in a cluster on one machine.
  t.not(liar.port, source.port)
  t.teardown(() => liar.close())
  const deceived = transfer('B', { imageSources: () => [{ name: 'liar', host: HOST, port: liar.port }] })
  await t.rejects(deceived.fetchImage({ sha256: wrong, path: `${path}2`, signal }), /does not match the hash a/)
  t.notOk(existsSync(`${path}2`))
})

/** A server of its own, whose secret can be replaced. */
async function rekeyable(t: Test) {
  let value = 'secret'
  const secret = async (): Promise<Buffer> => Buffer.from(value)
  const server = transfer('A', { secret })
  await server.serve(HOST, 0)
  t.teardown(() => server.close())
  const rekey = async (): Promise<void> => {
    value = 'successor'
    await server.refreshKey()
  }
  return { secret, rekey, address: { name: 'a', host: HOST, port: server.port } }
}

t.test('a replaced key gets nothing more, neither on its open connection nor on a new one', async t => {
  const { address, rekey } = await rekeyable(t)
  const client = await next.connectStandby(address, signal)
  t.teardown(() => client.close())
  const ask = async () => await client.json(`${imagePath(sha256)}?ranges`, fileMap)
  t.equal((await ask()).size, imageData.length)
  await rekey()
  await t.rejects(ask(), /decrypt error|binder/)
})

t.test('a fetch that has begun with a replaced key goes on with the new one', async t => {
  const { address, secret, rekey } = await rekeyable(t)
  const fetching = transfer('B', { imageSources: () => [address], secret: async () => await secret().finally(rekey) })
  const path = join(directory, 'next', 'rekeyed')
  await fetching.fetchImage({ sha256, path, signal })
  t.ok(readFileSync(path).equals(imageData))
})

t.test('only a node behind another router is dialled through the tunnel', async t => {
  const rows = [
    [undefined, undefined, 'advertised'],
    ['home', undefined, 'advertised'],
    ['home', 'home', 'advertised'],
    [undefined, 'home', 'tunnel'],
    ['office', 'home', 'tunnel']
  ] as const
  for (const [own, observedAddress, host] of rows) {
    const other = { name: 'b', port: 1, addresses: ['advertised'], ...(observedAddress && { observedAddress }) }
    t.equal(sourceOf(other, { observedAddress: own }, 'tunnel')?.host, host, `${own} to ${observedAddress}`)
  }
})

t.test('a probe needs an answer with the key of the hypervisors', async t => {
  const address = { name: 'a', host: HOST, port: source.port }
  await t.resolves(next.probe(address, signal))
  const stranger = transfer('B', { secret: async () => Buffer.from('other') })
  await t.rejects(stranger.probe(address, signal), { message: /^cannot fetch from a at TCP port \d+: / })
})

t.test('a node serves at its present address in the tunnel', async t => {
  const probe = (host: string) => next.probe({ name: 'a', host, port: source.port, isBehindNat: true }, signal)
  source.serveInTunnel('127.0.0.2')
  await t.resolves(probe('127.0.0.2'))
  source.serveInTunnel('127.0.0.3')
  await t.resolves(probe('127.0.0.3'))
  await t.rejects(probe('127.0.0.2'), { message: /^cannot fetch from a, which is behind NAT, through the tunnel: / })
})
