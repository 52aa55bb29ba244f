/** Images between nodes: two stores with real files and connections, downloads, and which nodes keep copies. */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { gzipSync, zstdCompressSync } from 'node:zlib'
import t from 'tap'
import { type ImageNode, imagesToFetch, unusedImages } from '../../../src/hypervisor/images/retention.ts'
import type { Image } from '../../../src/shared/image.ts'
import { randomFrom } from '../../model/random.ts'
import { lacksForGuests } from '../../support/guest-image.ts'
import { StoreNode } from './image-node.ts'

const HOST = '127.0.0.1'
const DAY_MS = 86_400_000
const directory = t.testdir({})
const { signal } = new AbortController()
const images: Image[] = []

/** An archive with one file, as far as it is looked at. */
const archive = Buffer.alloc(3_000_000, 'data')
archive.write('ustar', 257)

const nodeOf = (id: string): StoreNode => new StoreNode(id, directory, images)
const first = nodeOf('A')
const second = nodeOf('B')
first.peers.push(second)
second.peers.push(first)
t.before(async () => await first.transfer.serve(HOST, 0))
t.teardown(() => first.transfer.close())

async function add(name: string, content: Buffer): Promise<Image> {
  const source = join(directory, name)
  writeFileSync(source, content)
  const facts = await first.store.import({ source, initrd: '', parameters: '', sha256: '' }, signal, () => {})
  const image = { id: name, name, ...facts }
  images.push(image)
  return image
}

void t.test('guests that need an image at the same time fetch it once', async t => {
  const { sha256 } = await add('files', archive)
  t.equal(sha256, createHash('sha256').update(archive).digest('hex'))
  const said = new Set<string>()
  const files = await Promise.all(
    [1, 2, 3].map(async () => await second.store.get('files', signal, text => said.add(text)))
  )
  t.equal(second.fetches, 1)
  t.ok(said.has('fetching the image, 100 %'))
  t.same(new Set(files.map(({ path }) => path)), new Set([join(directory, 'B/images', sha256)]))
  t.ok(readFileSync(files[0]?.path ?? '').equals(archive))
})

void t.test('the copies of removed images do not crowd out those in the log, or the newest', async t => {
  const hashOf = (nth: number): string => String(nth).padStart(64, '0')
  const { store } = new StoreNode('busy', directory, [{ sha256: hashOf(5) } as Image])
  mkdirSync(join(directory, 'busy/images'))
  for (let nth = 1; nth <= 10; nth++) {
    const path = join(directory, 'busy/images', hashOf(nth))
    writeFileSync(path, '')
    utimesSync(path, nth, nth)
  }
  t.same(store.announced(3), [5, 9, 10].map(hashOf))
  t.equal(store.announced(10).length, 10)
})

void t.test(
  'a raw disk is converted, also a compressed one, and the file of the user stays',
  {
    skip: lacksForGuests()
  },
  async t => {
    const disk = Buffer.alloc(1_048_576, 'data')
    disk.write('\x55\xaa', 510, 'latin1')
    const raw = await add('disk.raw', disk)
    t.match(raw, { format: 'qcow2', sizeMiB: 1 })
    t.ok(readFileSync(join(directory, 'disk.raw')).equals(disk))
    const frames = [disk.subarray(0, 600_000), disk.subarray(600_000)].map(part => zstdCompressSync(part))
    const packed = [await add('disk.gz', gzipSync(disk)), await add('disk.zst', Buffer.concat(frames))]
    t.same(
      packed.map(({ sha256 }) => sha256),
      [raw.sha256, raw.sha256],
      'the same content has the same hash'
    )
    images.length -= 3
  }
)

void t.test('disks get the image that they need by its hash, when its name is gone', async t => {
  const { sha256 } = await add('former', Buffer.concat([archive, Buffer.from('former')]))
  images.pop()
  const path = join(directory, 'B/images', sha256)
  t.match(await second.store.get(sha256, signal), { sha256, format: 'rootfs', path })
  await t.rejects(second.store.get('former', signal), { message: /there is no image "former"/ })
})

void t.test('a download follows redirects, and keeps the bytes that the publisher has', async t => {
  const file = gzipSync(archive)
  const sha256 = createHash('sha256').update(file).digest('hex')
  const server = createServer(({ url }, response) => {
    if (url === '/latest?key=secret') response.writeHead(302, { location: '/1.tgz' }).end()
    // So do some servers for names that end in .gz, also when nobody has asked for compression.
    else if (url === '/1.tgz') response.writeHead(200, { 'content-encoding': 'gzip' }).end(file)
    else response.writeHead(200, { 'content-length': 100_000 }).write(file, () => response.destroy())
  }).listen(0, HOST)
  t.teardown(() => server.close())
  await once(server, 'listening')
  const base = `http://${HOST}:${(server.address() as AddressInfo).port}`
  const get = async (path: string, sha256: string) =>
    await first.store.import({ source: `${base}${path}`, initrd: '', parameters: '', sha256 }, signal, () => {})
  t.match(await get('/latest?key=secret', sha256), { format: 'rootfs', bytes: archive.length })
  await t.rejects(get('/latest?key=secret', ''), {
    message: /latest could be tampered with in transit; use https:, or add --sha256/
  })
  await t.rejects(get('/1.tgz', 'a'.repeat(64)), {
    message: `the file has the SHA-256 ${sha256}, expected ` + `${'a'.repeat(64)}. Nothing was imported`
  })
  await t.rejects(get('/broken', sha256), { message: /the download of .*\/broken was interrupted: .*; try again/ })
  t.same(
    readdirSync(join(directory, 'A/images')).filter(name => name.startsWith('import-')),
    []
  )
})

void t.test('an image that refers to other files is not taken from another node', async t => {
  const hostile = Buffer.alloc(65_536)
  hostile.write('QFI\xfb', 'latin1')
  hostile.writeUInt32BE(3, 4)
  hostile.writeBigUInt64BE(512n, 8)
  await t.rejects(add('hostile', hostile), { message: /backing file/ })
  // Another hypervisor has it nevertheless, and somebody has named it.
  const sha256 = createHash('sha256').update(hostile).digest('hex')
  const other = nodeOf('C')
  other.peers.push(first)
  mkdirSync(join(directory, 'A/images'), { recursive: true })
  writeFileSync(join(directory, 'A/images', sha256), hostile)
  images.push({ id: 'h', name: 'hostile', sha256, bytes: 65_536, format: 'qcow2', sizeMiB: 1, parameters: '' })
  const again = nodeOf('A')
  await again.transfer.serve(HOST, 0)
  t.teardown(() => again.transfer.close())
  other.peers.splice(0, 1, again)
  await t.rejects(other.store.get('hostile', signal), { message: /backing file/ })
  t.same(other.store.hashes, [])
  images.pop()
})

void t.test('an image is deleted a day after the last guest needed it', async t => {
  const { sha256 } = await add('old', Buffer.concat([archive, Buffer.from('old')]))
  const path = join(directory, 'A/images', sha256)
  const age = (): void => utimesSync(path, new Date(), new Date(Date.now() - 2 * DAY_MS))
  age()
  await first.store.tend(signal)
  t.ok(existsSync(path), 'it is in the log')
  images.pop()
  const disk = join(directory, 'A/disks/V1')
  mkdirSync(disk)
  writeFileSync(join(disk, 'root.qcow2'), `QFI and the path of its image: ${path}`)
  await first.store.tend(signal)
  t.ok(existsSync(path), 'a disk refers to it')
  writeFileSync(join(disk, 'root.qcow2'), 'another one')
  await first.store.tend(signal)
  t.ok(existsSync(path), 'it was needed just now')
  age()
  await first.store.tend(signal)
  t.notOk(existsSync(path))
})

void t.test('two nodes always keep an image, whatever they know of each other', async t => {
  for (let seed = 1; seed <= 50; seed++) {
    const next = randomFrom(seed)
    const ids = Array.from({ length: 2 + Math.floor(next() * 5) }, (_, at) => `N${at}`)
    const holders = new Set(ids.filter((_, at) => at === 0 || next() < 0.5))
    const lacking = new Map(ids.map(id => [id, new Map<string, number>()]))
    const had = holders.size
    for (let round = 0; round < 20; round++) {
      // All decide at the same time.
      const before = new Set(holders)
      for (const id of ids) {
        const others: ImageNode[] = ids
          .filter(one => one !== id)
          .map(one => ({ id: one, reachable: next() < 0.9, images: before.has(one) ? ['I'] : [] }))
        const here = {
          self: id,
          others,
          wanted: new Set(['I']),
          present: new Map(before.has(id) ? [['I', 0]] : []),
          nowMs: 10 * DAY_MS + round * 60_000
        }
        if (unusedImages(here).length > 0) holders.delete(id)
        if (imagesToFetch(here, lacking.get(id) ?? new Map()).length > 0) holders.add(id)
      }
      if (holders.size < Math.min(2, had)) t.fail(`seed ${seed}: ${holders.size} copies`)
    }
    if (holders.size < 2) t.fail(`seed ${seed}: ${holders.size} copies in the end`)
  }
})

void t.test('a node keeps its copy of an image while the other copies cannot be reached', async t => {
  const ids = ['a', 'b', 'c', 'd']
  const deleting = (reachable: boolean): string[] =>
    ids.filter(
      self =>
        unusedImages({
          self,
          others: ids.filter(id => id !== self).map(id => ({ id, reachable, images: ['I'] })),
          wanted: new Set(['I']),
          present: new Map([['I', 0]]),
          nowMs: 10 * DAY_MS
        }).length > 0
    )
  t.equal(deleting(true).length, 2)
  t.same(deleting(false), [])
})

void t.test('a public node fetches at once and keeps an image that only nodes behind NAT have', async t => {
  const others = [...'bcdefgh'].map(id => ({ id, reachable: true, images: id < 'f' ? ['I'] : [], observedAddress: id }))
  for (const self of 'wxyz') {
    const here = { self, others, wanted: new Set(['I']), present: new Map(), nowMs: 10 * DAY_MS }
    t.strictSame(imagesToFetch(here, new Map()), ['I'])
    t.strictSame(imagesToFetch({ ...here, isBehindNat: true }, new Map()), [])
    t.strictSame(unusedImages({ ...here, present: new Map([['I', 0]]) }), [])
  }
})
