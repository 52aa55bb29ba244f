/** A node fetches the package from others: a download goes on where it ended, and what they send is checked. */
import { createHash, randomBytes } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync
} from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { PackageStore } from '../src/store.ts'

const BYTES = randomBytes(300_000)
const WANTED = { sha256: createHash('sha256').update(BYTES).digest('hex'), bytes: BYTES.length }
const signal = AbortSignal.timeout(60_000)

function makeStore(t: Test): { readonly store: PackageStore; readonly directory: string; readonly part: string } {
  const directory = mkdtempSync(join(tmpdir(), 'hm-'))
  t.teardown(() => rmSync(directory, { recursive: true }))
  const store = new PackageStore(join(directory, 'packages'))
  return { store, directory, part: `${store.pathOf(WANTED.sha256)}.part` }
}

/** A node that sends these bytes, and breaks off after some. It notes the ranges that it was asked for. */
async function serve(t: Test, bytes: Buffer, breaksAfter = Infinity) {
  const ranges: string[] = []
  const server = createServer(({ headers: { range = '' } }, response) => {
    ranges.push(range)
    const rest = bytes.subarray(Number(/^bytes=(\d+)-$/.exec(range)?.[1]))
    response.writeHead(206, { 'content-length': rest.length })
    if (rest.length <= breaksAfter) response.end(rest)
    else response.write(rest.subarray(0, breaksAfter), () => response.destroy())
  })
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => server.close())
  return { url: `http://127.0.0.1:${(server.address() as { readonly port: number }).port}/`, ranges }
}

t.test('a download that breaks off goes on at the next node', async t => {
  const { store, part } = makeStore(t)
  const broken = await serve(t, BYTES, 100_000)
  const whole = await serve(t, BYTES)
  await t.rejects(store.fetch(WANTED, [broken.url], signal), /^cannot fetch the package: http/)
  const { length } = readFileSync(part)
  t.ok(length > 0 && length < BYTES.length)
  await store.fetch(WANTED, [whole.url], signal)
  t.same(whole.ranges, [`bytes=${length}-`])
  t.ok(readFileSync(store.pathOf(WANTED.sha256)).equals(BYTES))
  t.notOk(existsSync(part))
})

t.test('a node that sends something else, or too much, is passed over', async t => {
  const { store } = makeStore(t)
  const [other, endless, good] = await Promise.all([
    serve(t, randomBytes(BYTES.length)),
    serve(t, Buffer.alloc(BYTES.length + 1)),
    serve(t, BYTES)
  ])
  await t.rejects(store.fetch(WANTED, [other.url], signal), /it sent different data, with the SHA-256/)
  await t.rejects(store.fetch(WANTED, [endless.url], signal), /it sent more than 300000 bytes/)
  await t.rejects(store.fetch(WANTED, [], signal), /no other node serves it/)
  await store.fetch(WANTED, [other.url, good.url], signal)
  t.ok(readFileSync(store.pathOf(WANTED.sha256)).equals(BYTES))
})

t.test('a package that is added is copied, and replaces older ones', async t => {
  const { store, directory } = makeStore(t)
  const file = join(directory, 'hivemind.deb')
  writeFileSync(file, '')
  await t.rejects(store.add(file), /has 0 bytes; expected a package/)
  writeFileSync(file, BYTES)
  t.match(await store.add(file), WANTED)
  mkdirSync(join(directory, 'packages'), { recursive: true })
  for (const [name, ageMs] of [
    ['old.deb', 3_700_000],
    ['new.deb', 0]
  ] as const) {
    const path = join(directory, 'packages', name)
    writeFileSync(path, 'x')
    utimesSync(path, new Date(), new Date(Date.now() - ageMs))
  }
  store.prune(WANTED.sha256, Date.now())
  t.same(readdirSync(join(directory, 'packages')).toSorted(), [`${WANTED.sha256}.deb`, 'new.deb'].toSorted())
})
