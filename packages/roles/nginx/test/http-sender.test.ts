/** Goal: the sender writes exactly the given request, and reports each way in which an exchange can end. */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import t, { type Test } from 'tap'
import { ConnectionPool, RequestTimeout, readBody, sendRequest } from '../src/http-sender.ts'

const GET = { method: 'GET', path: '/' }
const OK = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok'

/** Start a server that calls `respond` with each request. @returns its address */
async function serve(t: Test, respond: (socket: Socket, request: string) => void) {
  const server = createServer(socket => {
    socket.on('error', () => {}).on('data', bytes => respond(socket, bytes.toString('latin1')))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => {
    server.close()
  })
  return { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
}

t.test('the path and the headers keep their bytes and their order', async t => {
  const address = await serve(t, (socket, request) => socket.end(`HTTP/1.1 200 OK\r\n\r\n${request}`, 'latin1'))
  const request = { method: 'GET', path: '/a/..%2f', headers: { 'X-b': '\xe9', host: 'shop' } }
  const echo = await readBody(await sendRequest({ address }, request))
  t.equal(echo?.toString('latin1'), 'GET /a/..%2f HTTP/1.1\r\nX-b: \xe9\r\nhost: shop\r\nConnection: close\r\n\r\n')
})

t.test('a request is retried only if it failed on a reused connection', async t => {
  let requests = 0
  const address = await serve(t, socket => (++requests === 1 ? socket.write(OK) : socket.destroy()))
  const transport = new ConnectionPool({}).transportTo(address, null)
  const first = await sendRequest(transport, GET)
  await readBody(first)
  t.equal(await first.ended, 'complete')
  await t.rejects(sendRequest(transport, GET, { retry: () => transport }), { code: 'ECONNRESET' })
  t.equal(requests, 3)
})

t.test('both timeouts end a request to a silent server', async t => {
  const address = await serve(t, () => {})
  for (const options of [{ timeoutMs: 20 }, { idleTimeoutMs: 20 }])
    await t.rejects(sendRequest({ address }, GET, options), new RequestTimeout(20))
})

t.test('a body above the limit is not returned', async t => {
  const address = await serve(t, socket => socket.end(OK))
  t.equal(await readBody(await sendRequest({ address }, GET), 1), null)
})

t.test('a malformed body breaks the response off, and throws no uncaught error', async t => {
  const address = await serve(t, socket => socket.end('HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n'))
  t.equal(await (await sendRequest({ address }, GET)).ended, 'broken off')
})

t.test('a request fails if the server switches protocols without being asked', async t => {
  const address = await serve(t, socket => socket.end('HTTP/1.1 101 OK\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n'))
  await t.rejects(sendRequest({ address }, GET), { code: 'ECONNRESET' })
})
