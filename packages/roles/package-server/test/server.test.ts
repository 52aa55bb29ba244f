/** The server has one file, under its hash, and limits how many download it and how fast. */
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { until } from '../../../../test/rig/until.ts'
import { PackageServer } from '../src/server.ts'
import { readPackage } from '../src/store.ts'

const BYTES = randomBytes(300_000)
const SHA256 = createHash('sha256').update(BYTES).digest('hex')

async function start(
  t: Test,
  bytesPerSecond = Infinity,
  downloads = 1
): Promise<{ readonly server: PackageServer; readonly url: string }> {
  const directory = mkdtempSync(join(tmpdir(), 'hm-'))
  const path = join(directory, 'hivemind.deb')
  writeFileSync(path, BYTES)
  const file = await readPackage(path)
  const server = new PackageServer({ file, port: 0, address: '127.0.0.1', downloads, bytesPerSecond })
  await server.listen()
  t.teardown(() => {
    server.close()
    rmSync(directory, { recursive: true })
  })
  return { server, url: `http://127.0.0.1:${server.port}` }
}

t.test('only the file is served, under its hash', async t => {
  const { url } = await start(t)
  const found = await fetch(`${url}/${SHA256}`)
  t.equal(found.headers.get('content-length'), String(BYTES.length))
  t.ok(Buffer.from(await found.arrayBuffer()).equals(BYTES))
  for (const path of ['', '/', '/hivemind.deb', `/${SHA256}/`, `/${SHA256}?a`, `//${SHA256}`, '/%2e%2e/etc/passwd'])
    t.equal((await fetch(`${url}${path}`)).status, 404, path)
  t.equal((await fetch(`${url}/${SHA256}`, { method: 'POST', body: 'x' })).status, 404)
})

t.test('a download that broke off goes on where it ended', async t => {
  const { url } = await start(t)
  const ask = async (range: string): Promise<Response> => await fetch(`${url}/${SHA256}`, { headers: { range } })
  const rest = await ask('bytes=299000-')
  t.equal(rest.status, 206)
  t.equal(rest.headers.get('content-range'), 'bytes 299000-299999/300000')
  t.ok(Buffer.from(await rest.arrayBuffer()).equals(BYTES.subarray(299_000)))
  t.equal((await ask('bytes=300000-')).status, 416)
  const whole = await ask('bytes=0-9,20-29')
  t.equal(whole.status, 200, 'other ranges are ignored')
  await whole.arrayBuffer()
})

t.test('a download has a limited speed', async t => {
  const { url } = await start(t, 1_000_000)
  const startedMs = performance.now()
  await (await fetch(`${url}/${SHA256}`)).arrayBuffer()
  t.ok(performance.now() - startedMs >= 200, 'the last chunk waits for those before it')
})

t.test('further downloads are told to come back, until a client has left', async t => {
  const { server, url } = await start(t, 1) // So slow that it never ends.
  const first = await fetch(`${url}/${SHA256}`)
  const second = await fetch(`${url}/${SHA256}`)
  t.equal(second.status, 503)
  t.equal(second.headers.get('retry-after'), '5')
  await first.body?.cancel()
  await until(() => server.downloads === 0)
  const third = await fetch(`${url}/${SHA256}`)
  t.equal(third.status, 200)
  await third.body?.cancel()
  await until(() => server.downloads === 0)
})

t.test('idle connections from one address do not keep a machine from its download', async t => {
  const { server, url } = await start(t)
  const to = { host: '127.0.0.1', port: server.port, localAddress: '127.0.0.2' }
  const idle = Array.from({ length: 300 }, () => connect(to))
  t.teardown(() => {
    for (const socket of idle) socket.destroy()
  })
  await Promise.all(idle.map(socket => once(socket, 'connect')))
  t.ok(Buffer.from(await (await fetch(`${url}/${SHA256}`)).arrayBuffer()).equals(BYTES))
})
