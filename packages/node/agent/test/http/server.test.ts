/** Access to the API, its load limits, and its shutdown. */
import { once } from 'node:events'
import { linkSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { connect, type RouteName } from '@hivemind/api'
import { PATHS, permissionOf } from '@hivemind/api/internal'
import t from 'tap'
import { startHttp } from '../../src/http/server.ts'
import { FakeNode } from './fixtures/fake-node.ts'
import { newDirectory, newSocketPath, raw, startServer } from './fixtures/server.ts'

const ignore = (): void => undefined
const noLog = { debug: ignore, info: ignore, warn: ignore, error: ignore }
const rest = { log: noLog, directory: newDirectory() }

t.test('the socket is open to its owner and group only', async t => {
  const { socketPath } = await startServer(t)
  t.equal(statSync(socketPath).mode & 0o777, 0o660)
})

t.test('the socket of a killed agent is replaced', async t => {
  const socketPath = newSocketPath()
  const left = createServer().listen(socketPath)
  await once(left, 'listening')
  // kill -9 leaves a socket file without a listener. Node removes its own file, so the test links a second name.
  linkSync(socketPath, `${socketPath}.left`)
  left.close()
  await once(left, 'close')
  const { client } = await startServer(t, { socketPath: `${socketPath}.left` })
  t.equal((await client.status()).name, 'a')
})

t.test('a socket in use and a file that is no socket are left alone', async t => {
  const { socketPath, client } = await startServer(t)
  await t.rejects(startHttp({ node: new FakeNode(), socketPath, ...rest }), { code: 'HIVE_API_LISTEN' })
  t.equal((await client.status()).name, 'a')
  const path = newSocketPath()
  writeFileSync(path, 'precious')
  await t.rejects(startHttp({ node: new FakeNode(), socketPath: path, ...rest }), { code: 'HIVE_API_LISTEN' })
  t.ok(statSync(path).isFile())
  await t.rejects(startHttp({ node: new FakeNode(), socketPath: `${path}${'x'.repeat(120)}`, ...rest }), {
    code: 'HIVE_API_LISTEN'
  })
})

t.test('over TCP every route except probes and the login needs the token', async t => {
  const { server, node } = await startServer(t, { tcpToken: 'secret-token' })
  const port = server.tcpPort!
  for (const name of Object.keys(PATHS) as RouteName[]) {
    const { method, path } = PATHS[name]
    if (permissionOf(name) === 'none') continue
    for (const headers of [
      {},
      { authorization: 'Bearer wrong' },
      { authorization: 'Bearer ' },
      { authorization: 'Basic secret-token' }
    ] as const) {
      const answer = await raw({ port }, method, path.replace(/\{\w+\}/g, '1'), { headers })
      t.match(JSON.parse(answer.text), { code: 'HIVE_API_UNAUTHENTICATED', status: 401, exit: 4 }, name)
    }
  }
  t.equal((await raw({ port }, 'GET', '/v1/nothing')).status, 401, 'without a token, unknown routes are not reported')
  t.equal((await raw({ port }, 'GET', '/livez')).status, 200)
  t.same(node.asked, [])
  const client = connect({ addr: `http://127.0.0.1:${port}`, token: 'secret-token' })
  t.teardown(() => client.close())
  t.match(await client.log.append({ type: 'x', payload: null }), { index: 3 })
  t.match(
    (await raw({ port }, 'GET', '/v1/nothing', { headers: { authorization: 'Bearer secret-token' } })).status,
    404
  )
})

t.test('the API never listens on the network without encryption', async t => {
  const socketPath = newSocketPath()
  for (const host of ['0.0.0.0', '::', '10.0.0.1']) {
    await t.rejects(startHttp({ node: new FakeNode(), socketPath, ...rest, tcp: { host, port: 0, token: 'x' } }), {
      code: 'HIVE_API_LISTEN'
    })
  }
  t.equal(statSync(socketPath, { throwIfNoEntry: false }), undefined, 'when one listener fails, none is opened')
})

t.test('calls, bytes and streams beyond the limits are refused with Retry-After', async t => {
  const { node, socketPath } = await startServer(t, { limits: { calls: 2, bodyBytes: 100, streams: 1 } })
  const entered = Promise.withResolvers<void>()
  const release = Promise.withResolvers<void>()
  node.before = async () => {
    entered.resolve()
    await release.promise
  }
  const slow = raw({ socketPath }, 'GET', '/v1/log')
  await entered.promise
  const large = await raw({ socketPath }, 'POST', '/v1/log', {
    body: JSON.stringify({ events: [{ type: 'x', payload: 'x'.repeat(100) }] })
  })
  t.match(large, { status: 429, headers: { 'retry-after': '1' } })
  t.match(JSON.parse(large.text), { code: 'HIVE_BUSY', changed: 'no', retry: 'yes' })
  const second = raw({ socketPath }, 'GET', '/v1/log')
  while (node.asked.length < 2) await new Promise(setImmediate)
  t.equal((await raw({ socketPath }, 'GET', '/v1/status')).status, 429)
  t.equal((await raw({ socketPath }, 'GET', '/livez')).status, 200, 'probes are always answered')
  release.resolve()
  t.equal((await slow).status, 200)
  t.equal((await second).status, 200)
  t.equal((await raw({ socketPath }, 'GET', '/v1/status')).status, 200)

  const client = connect({ addr: `unix://${socketPath}` })
  t.teardown(() => client.close())
  const first = client.log.follow({ from: 1 })
  await first.next()
  t.equal((await raw({ socketPath }, 'GET', '/v1/log/follow')).status, 429)
  await first.return?.()
  while (node.followers > 0) await new Promise(setImmediate)
  t.equal(
    (await raw({ socketPath }, 'GET', '/v1/log', { headers: { accept: 'application/x-ndjson' } })).status,
    200,
    'a closed stream does not count any more'
  )
})

t.test('a stopping server finishes calls in progress, ends streams, and refuses new calls', async t => {
  const { node, server, client, socketPath } = await startServer(t)
  const rows = client.log.follow({ from: 1 })
  await rows.next()
  const entered = Promise.withResolvers<void>()
  const release = Promise.withResolvers<void>()
  node.before = async () => {
    entered.resolve()
    await release.promise
  }
  const append = client.log.append({ type: 'last', payload: 1 })
  await entered.promise
  const stopped = server.stop()
  // Many attempts, so that a server without a grace period would have cut the append by now.
  for (let count = 0; count < 50; count++) {
    await t.rejects(raw({ socketPath }, 'GET', '/v1/status'), { code: 'ENOENT' })
  }
  release.resolve()
  t.match(await append, { index: 3 })
  await stopped
  t.equal(node.followers, 0)
  t.equal(statSync(socketPath, { throwIfNoEntry: false }), undefined)
})

t.test('each call has one line in the access log', async t => {
  const { client, lines, socketPath } = await startServer(t)
  await client.call('epoch-bump')
  const { headers } = await raw({ socketPath }, 'GET', '/v1/nothing', { headers: { 'x-request-id': 'mine-1' } })
  t.equal(headers['x-request-id'], 'mine-1')
  while (lines.length < 2) await new Promise(setImmediate)
  t.match(lines, [
    {
      level: 'info',
      message: 'api call',
      fields: { method: 'POST', route: 'epoch-bump', status: 200, who: 'unix', req: /^[0-9a-f]{16}$/, ms: Number }
    },
    { level: 'debug', fields: { route: 'none', status: 404, req: 'mine-1' } }
  ])
})

t.test('details of an internal error are logged, and not sent to the caller', async t => {
  const { node, socketPath, lines } = await startServer(t)
  node.readLog = async () => {
    throw new Error('secret detail')
  }
  const answer = await raw({ socketPath }, 'GET', '/v1/log')
  t.match(JSON.parse(answer.text), { code: 'HIVE_API_INTERNAL', status: 500, changed: 'unknown' })
  t.notMatch(answer.text, /secret detail/)
  t.match(lines.find(({ message }) => message === 'api call failed')?.fields['err'], { message: 'secret detail' })
})
