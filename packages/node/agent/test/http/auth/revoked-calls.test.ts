/** A call may revoke its own token, so the gate lets it be answered before it closes the connection. */
import { once } from 'node:events'
import { Agent, get } from 'node:http'
import { mock } from 'node:test'
import { newAccessToken } from '@hivemind/api/internal'
import { nameKey, TOKEN_KIND } from '@hivemind/control'
import t from 'tap'
import { until } from '../../../../../../test/rig/until.ts'
import { RECHECK_MS } from '../../../src/http/gate/gate.ts'
import { raw, startServer } from '../fixtures/server.ts'

t.test('a call in progress is answered when its token is revoked, and an idle connection is closed', async t => {
  const { node, server } = await startServer(t, { tcpToken: 'local' })
  mock.timers.enable({ apis: ['setInterval'] })
  t.teardown(() => mock.timers.reset())
  const { text, hash } = newAccessToken('ci')
  const usedOn = new Date().toISOString().slice(0, 10)
  const definition = { hash, permission: 'viewer', owner: '', expiresAt: Date.UTC(9999, 0), usedOn }
  const { resources, keys } = node.control()
  resources.set('R9', { id: 'R9', kind: TOKEN_KIND, name: 'ci', definition } as never)
  keys.set(nameKey(TOKEN_KIND, 'ci'), { resource: 'R9' } as never)
  const port = server.tcpPort ?? 0
  const headers = { authorization: `Bearer ${text}` }
  const agent = new Agent({ keepAlive: true })
  t.teardown(() => agent.destroy())

  const { promise: proceeding, resolve: proceed } = Promise.withResolvers<void>()
  node.before = () => proceeding
  const waiting = raw({ port, agent }, 'GET', '/v1/log', { headers })
  await until('the call', () => node.asked.length > 0)
  const [idle] = await once(get({ host: '127.0.0.1', port, agent, path: '/v1/status', headers }), 'response')
  const closed = once(idle.socket, 'close')
  await once(idle.resume(), 'end')

  resources.delete('R9')
  mock.timers.tick(RECHECK_MS)
  await closed
  proceed()
  t.match(await waiting, { status: 200, headers: { connection: 'close' } })
})
