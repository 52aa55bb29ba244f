/** NDJSON RPC answers as HTTP does, and has the same limits. */

import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { Socket } from 'node:net'
import { connect } from '@hivemind/api'
import { contract, type RouteContract } from '@hivemind/api/contract'
import { API_LIMITS, CALLS_PATH, CALLS_PROTOCOL, STREAM_ROUTES, TEXT_ROUTES } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import t from 'tap'
import { LOAD_LIMITS } from '../../src/http/gate/gate.ts'
import { newSocketPath, startServer, type TestServer } from './fixtures/server.ts'

const UPGRADE = { connection: 'Upgrade', upgrade: CALLS_PROTOCOL }

interface Answer {
  readonly id: number
  readonly status: number
  readonly answer?: unknown
  readonly problem?: unknown
}

/** A raw NDJSON RPC connection. */
async function openRpc({ socketPath }: Pick<TestServer, 'socketPath'>): Promise<Socket> {
  const sent = request({ socketPath, path: CALLS_PATH, headers: UPGRADE, agent: false })
  sent.end()
  const [, socket] = (await once(sent, 'upgrade')) as [unknown, Socket]
  return socket
}

/** Write text, and wait for `count` answers. */
async function answers(socket: Socket, text: string | Buffer, count: number): Promise<Answer[]> {
  const { promise, resolve } = Promise.withResolvers<void>()
  let received = ''
  socket.on('data', chunk => {
    received += String(chunk)
    if (received.split('\n').length > count) resolve()
  })
  socket.write(text)
  await promise
  socket.removeAllListeners('data')
  return received
    .trim()
    .split('\n')
    .map(one => JSON.parse(one) as Answer)
}

const usesRpc = ({ lines }: TestServer): boolean => /^[0-9a-f]{12}-\d+$/.test(String(lines.at(-1)?.fields['req']))

/** Call until the client uses NDJSON RPC. */
async function callUntilRpc(run: TestServer): Promise<void> {
  while (!usesRpc(run)) {
    await run.client.status()
    await new Promise(setImmediate)
  }
}

t.test('a client that calls often changes to NDJSON RPC, and gets the same answers', async t => {
  const run = await startServer(t)
  const { client, lines } = run
  const first = await client.status()
  t.notOk(usesRpc(run), 'the first call uses HTTP')
  const codeOf = async (work: Promise<unknown>): Promise<string> =>
    await work.then(
      () => 'none',
      error => (error instanceof HivemindError ? error.details.code : String(error))
    )
  const missing = (): Promise<string> => codeOf(client.log.show(999))
  const wrong = (): Promise<string> => codeOf(client.call('log-read', { query: { limit: 0 } }))
  const byHttp = [await missing(), await wrong()]
  await callUntilRpc(run)
  t.same(await client.status(), first)
  t.same([await missing(), await wrong()], byHttp)
  t.same(byHttp, ['HIVE_NOT_FOUND', 'HIVE_API_BAD_REQUEST'])
  t.match(await client.log.append({ type: 'x', payload: { a: ['\n', 'ü'] } }), { index: 3 })
  t.match(lines.at(-1), { level: 'info', fields: { route: 'log-append', method: 'POST', status: 200, who: 'unix' } })
  t.match(await client.log.show(3, { consistency: 'stale' }), { type: 'x', payload: { a: ['\n', 'ü'] } })
  t.match((await client.log.read({ from: 3, limit: 1 })).items, [{ index: 3 }])
  t.match(await client.members(), [{ name: 'a' }, { name: 'b' }])
})

t.test('the routes without NDJSON RPC are those with text answers and streams', async t => {
  const routes: readonly [string, RouteContract][] = Object.entries(contract)
  t.same(
    [...TEXT_ROUTES],
    routes.filter(([, { media }]) => media !== undefined).map(([name, { media }]) => [name, media])
  )
  t.same(
    [...STREAM_ROUTES],
    routes.filter(([, { stream }]) => stream?.when === 'always').map(([name]) => name)
  )
})

t.test('each call is answered under its id as soon as it is done', async t => {
  const run = await startServer(t)
  const release = Promise.withResolvers<void>()
  run.node.before = () => release.promise
  const socket = await openRpc(run)
  const event = '{"events":[{"type":"x","payload":1}]}'
  const [one] = await answers(socket, `{"id":1,"call":"log-append","body":${event}}\n{"id":2,"call":"status"}\n`, 1)
  t.match(one, { id: 2, status: 200, answer: { kind: 'Status' } })
  const later = answers(socket, '', 1)
  release.resolve()
  t.match(await later, [{ id: 1, status: 200, answer: { items: [{ type: 'appended', index: 3 }] } }])
  socket.destroy()
})

t.test('an invalid call is refused without affecting others', async t => {
  const run = await startServer(t)
  const socket = await openRpc(run)
  const asked = [
    { id: 1, call: 'nothing' },
    { id: 2, call: 'log-follow' },
    { id: 3, call: 'toString' },
    { id: 4, call: 'status', deadlineMs: 0 },
    { id: 5, call: 'log-show', params: { index: 'x' } },
    { id: 6, call: 'log-append', body: { events: [] } }
  ]
  const received = await answers(socket, asked.map(one => `${JSON.stringify(one)}\n`).join(''), asked.length)
  const codes = received.toSorted((a, b) => a.id - b.id).map(({ problem }) => (problem as { code: string }).code)
  t.same(codes, [...Array(3).fill('HIVE_API_NO_ROUTE'), ...Array(3).fill('HIVE_API_BAD_REQUEST')])
  t.match(await answers(socket, '{"id":7,"call":"status"}\n', 1), [{ id: 7, status: 200 }])
  socket.destroy()
})

t.test('a line with the key __proto__ is refused, and the other calls of the connection go on', async t => {
  const run = await startServer(t)
  const socket = await openRpc(run)
  for (const key of ['__proto__', '\\u005f_proto__']) {
    const line = `{"id":1,"call":"log-append","body":{"events":[{"type":"x","payload":{"${key}":{}}}]}}\n`
    t.match(await answers(socket, line, 1), [{ id: 1, status: 400, problem: { detail: /__proto__/ } }])
  }
  t.same(run.node.asked, [])
  socket.destroy()
})

t.test('a line without a valid id closes the connection', async t => {
  const run = await startServer(t)
  for (const text of [
    '\n',
    'x\n',
    '{}\n',
    '{"id":"1","call":"status"}\n',
    'x'.repeat(API_LIMITS.callLineBytesMax + 1)
  ]) {
    const socket = await openRpc(run)
    socket.on('error', () => undefined)
    socket.write(text)
    socket.resume()
    await once(socket, 'close')
  }
  t.same(run.node.asked, [])
})

t.test('a call that parsing would change silently is refused, as over HTTP', async t => {
  const run = await startServer(t)
  const socket = await openRpc(run)
  for (const [payload, message] of [
    ['{"a":1,"a":2}', /payload\.a is there twice/],
    ['1e400', /payload is 1e400/],
    ['1234567890123456789', /payload is 1234567890123456789/],
    ['"Zo\xeb"', /is not UTF-8/]
  ] as const) {
    const call = `{"id":1,"call":"log-append","body":{"events":[{"type":"x","payload":${payload}}]}}\n`
    const [answer] = await answers(socket, Buffer.from(call, 'latin1'), 1)
    t.match(answer, { id: 1, status: 400, problem: { code: 'HIVE_API_BAD_REQUEST', detail: message } }, payload)
  }
  t.same(run.node.asked, [])
  socket.destroy()
})

t.test('the load limits of HTTP apply', async t => {
  const run = await startServer(t, { limits: { calls: 1, bodyBytes: 2_000, streams: 1 } })
  const release = Promise.withResolvers<void>()
  run.node.before = () => release.promise
  const socket = await openRpc(run)
  const received = await answers(socket, '{"id":1,"call":"log-read"}\n{"id":2,"call":"status"}\n', 1)
  t.match(received, [{ id: 2, status: 429, problem: { code: 'HIVE_BUSY' } }])
  const later = answers(socket, '', 1)
  release.resolve()
  t.match(await later, [{ id: 1, status: 200 }])
  const large = JSON.stringify({ events: [{ type: 'x', payload: 'x'.repeat(2_000) }] })
  t.match(await answers(socket, `{"id":3,"call":"log-append","body":${large}}\n`, 1), [{ id: 3, status: 429 }])
  socket.destroy()
})

t.test('an upgrade needs the token, the right path and the right protocol', async t => {
  const {
    server: { tcpPort }
  } = await startServer(t, { tcpToken: 'secret-token' })
  const status = async (path: string, headers: Record<string, string>): Promise<number | undefined> => {
    const sent = request({ host: '127.0.0.1', port: tcpPort ?? 0, path, headers, agent: false })
    sent.end()
    const { promise, resolve } = Promise.withResolvers<number | undefined>()
    sent.once('response', response => {
      resolve(response.statusCode)
      response.resume()
    })
    sent.once('upgrade', (response, socket: Socket) => {
      resolve(response.statusCode)
      socket.destroy()
    })
    return await promise
  }
  t.equal(await status(CALLS_PATH, UPGRADE), 401)
  t.equal(await status(CALLS_PATH, { ...UPGRADE, authorization: 'Bearer wrong' }), 401)
  t.equal(await status(CALLS_PATH, { ...UPGRADE, authorization: 'Bearer secret-token' }), 101)
  t.equal(await status('/v1/status', { ...UPGRADE, authorization: 'Bearer secret-token' }), 400)
  t.equal(await status(CALLS_PATH, { connection: 'Upgrade', upgrade: 'websocket' }), 400)
})

t.test('a stopping server answers calls in progress, refuses new ones, and closes the connection', async t => {
  const run = await startServer(t)
  const entered = Promise.withResolvers<void>()
  const release = Promise.withResolvers<void>()
  run.node.before = async () => {
    entered.resolve()
    await release.promise
  }
  const socket = await openRpc(run)
  const idle = await openRpc(run)
  const first = answers(socket, '{"id":1,"call":"log-read"}\n', 2)
  await entered.promise
  const stopped = run.server.stop()
  idle.resume()
  await once(idle, 'close')
  socket.write('{"id":2,"call":"status"}\n')
  while (!run.lines.some(({ fields }) => fields['status'] === 503)) await new Promise(setImmediate)
  release.resolve()
  t.match(await first, [
    { id: 2, problem: { code: 'HIVE_AGENT_STOPPING' } },
    { id: 1, status: 200 }
  ])
  await stopped
})

t.test('a client whose connection broke continues with HTTP', async t => {
  const socketPath = newSocketPath()
  const run = await startServer(t, { socketPath })
  await callUntilRpc(run)
  await run.server.stop(0)
  const again = await startServer(t, { socketPath, node: run.node })
  t.equal((await run.client.status()).name, 'a')
  t.equal(again.lines.length, 1)
})

t.test('an agent without NDJSON RPC is always called over HTTP', async t => {
  const socketPath = newSocketPath()
  const asked: string[] = []
  const server = createServer((incoming, response) => {
    asked.push(incoming.url ?? '')
    response.writeHead(incoming.url === CALLS_PATH ? 404 : 200, { 'content-type': 'application/json' })
    response.end('{"item":1}')
  }).listen(socketPath)
  await once(server, 'listening')
  const client = connect({ addr: `unix://${socketPath}` })
  t.teardown(() => {
    client.close()
    server.close()
  })
  for (let count = 0; count < 40; count++) await client.status()
  t.equal(asked.filter(path => path === CALLS_PATH).length, 1)
})

t.test('a line with too many JSON values is refused, and the connection stays', async t => {
  const socket = await openRpc(await startServer(t))
  t.teardown(() => socket.destroy())
  for (const id of [1_300_000, 200_000]) {
    const line = { id, call: 'role-ask', params: { name: 'x', ask: 'x' }, body: { input: Array(id).fill({}) } }
    const [answer] = await answers(socket, `${JSON.stringify(line)}\n`, 1)
    t.strictSame([answer?.id, answer?.status], [id, 413])
  }
})

t.test('a line counts against the share while its call waits, also without a body', async t => {
  const run = await startServer(t, { limits: { ...LOAD_LIMITS, bodyBytes: 1_000_000 } })
  const { promise, resolve: proceed } = Promise.withResolvers<void>()
  run.node.before = () => promise
  t.teardown(proceed)
  const line = (id: number): string => `{"id":${id},"call":"log-read","note":"${'x'.repeat(400_000)}"}\n`
  const socket = await openRpc(run)
  t.match(await answers(socket, [1, 2, 3].map(line).join(''), 1), { 0: { problem: { code: 'HIVE_BUSY' } } })
  socket.destroy()
})
