/** Who gets the WebSocket of a tunnel. test/applications/tunnels.test.ts has tunnels that reach a role. */
import { once } from 'node:events'
import { mock } from 'node:test'
import { connect } from '@hivemind/api'
import { TUNNEL_PATH } from '@hivemind/api/internal'
import t from 'tap'
import { WebSocket } from 'ws'
import { LOAD_LIMITS } from '../../../src/http/gate/gate.ts'
import { raw, startServer } from '../fixtures/server.ts'

const ASK = { role: 'hypervisor', ask: 'exec' }

t.test('a caller without a valid token is refused', async t => {
  const { server } = await startServer(t, { tcpToken: 'right' })
  const client = connect({ addr: `http://127.0.0.1:${server.tcpPort}`, token: 'wrong' })
  await t.rejects(client.openTunnel(ASK), { code: 'HIVE_API_UNAUTHENTICATED' })
})

t.test('a web page and a read-only caller are refused, even on the socket', async t => {
  const { socketPath } = await startServer(t)
  for (const header of [{ origin: 'https://example.com' }, { 'hivemind-read-only': 'true' }]) {
    const headers = { connection: 'Upgrade', upgrade: 'websocket', ...header }
    t.equal((await raw({ socketPath }, 'GET', TUNNEL_PATH, { headers })).status, 403)
  }
})

t.test('a tunnel counts as a stream, and ends when the agent stops', async t => {
  const { client, server, socketPath } = await startServer(t, { limits: { ...LOAD_LIMITS, streams: 1 } })
  const first = new WebSocket(`ws+unix:${socketPath}:${TUNNEL_PATH}`)
  await once(first, 'open')
  await t.rejects(client.openTunnel(ASK), { code: 'HIVE_BUSY' })
  await Promise.all([once(first, 'close'), server.stop()])
})

t.test('an invalid ask gets the error of the API', async t => {
  const { client } = await startServer(t)
  await t.rejects(client.openTunnel({ ...ASK, ask: '.commands' }), { code: 'HIVE_API_BAD_REQUEST' })
})

t.test('the first message is checked like a body', async t => {
  const { socketPath } = await startServer(t)
  for (const [field, why] of [
    ['"input":{"__proto__":1}', /__proto__/],
    ['"deadlineMs":{"toString":1}', /deadline/]
  ]) {
    const socket = new WebSocket(`ws+unix:${socketPath}:${TUNNEL_PATH}`)
    await once(socket, 'open')
    socket.send(`{"role":"hypervisor","ask":"exec",${field}}`)
    t.match(JSON.parse(String((await once(socket, 'message'))[0])).problem, { status: 400, detail: why })
  }
})

t.test('a client that sends no first message is cut off after ten seconds', async t => {
  const { socketPath } = await startServer(t)
  mock.timers.enable({ apis: ['setInterval'] })
  t.teardown(() => mock.timers.reset())
  const socket = new WebSocket(`ws+unix:${socketPath}:${TUNNEL_PATH}`)
  await once(socket, 'open')
  mock.timers.tick(10_000)
  await t.resolves(once(socket, 'close'))
})
