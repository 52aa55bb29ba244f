/** The read-only header reduces any caller to a viewer, also on the socket, and calls from other sites are refused. */
import type { RouteName } from '@hivemind/api'
import { PATHS, permissionOf, READ_ONLY_HEADER } from '@hivemind/api/internal'
import t from 'tap'
import { raw, startServer } from '../fixtures/server.ts'

const headers = { [READ_ONLY_HEADER]: 'true' }

t.test('on the socket, a read-only caller may use no route that a viewer may not', async t => {
  const { socketPath, node } = await startServer(t)
  for (const name of Object.keys(PATHS) as RouteName[]) {
    if (['none', 'viewer'].includes(permissionOf(name))) continue
    const { method, path } = PATHS[name]
    const answer = await raw({ socketPath }, method, path.replace(/\{\w+\}/g, '1'), { headers })
    t.match(JSON.parse(answer.text), { code: 'HIVE_API_FORBIDDEN', detail: /^this is read-only/ }, name)
  }
  t.same(node.asked, [])
})

t.test('a role sees a read-only caller as a viewer, not as root on its node', async t => {
  const { socketPath } = await startServer(t)
  const answer = await raw({ socketPath }, 'GET', '/v1/roles/lead/asks/list?input=1&on=a', { headers })
  t.equal(answer.headers[READ_ONLY_HEADER], 'true')
  t.strictSame(JSON.parse(answer.text).item.answer.asker, { permission: 'viewer' })
  const here = await raw({ socketPath }, 'GET', '/v1/roles/lead/asks/list?input=1', { headers })
  t.equal(JSON.parse(here.text).item.answer.passedOn, false)
})

t.test('asking to be a viewer gives nothing to a caller without a token', async t => {
  const { server } = await startServer(t, { tcpToken: 'secret-token' })
  t.equal((await raw({ port: server.tcpPort ?? 0 }, 'GET', '/v1/status', { headers })).status, 401)
})

t.test('a page of another site cannot begin to sign in', async t => {
  const { server } = await startServer(t, { tcpToken: 'secret-token' })
  for (const site of ['cross-site', 'same-site']) {
    const given = { headers: { 'sec-fetch-site': site } }
    const { text } = await raw({ port: server.tcpPort ?? 0 }, 'POST', '/v1/sign-on', given)
    t.match(JSON.parse(text), { status: 403, detail: /another site/ })
  }
})

t.test('a viewer does not get the error with which the cleanup of a role has failed', async t => {
  const { node, socketPath } = await startServer(t)
  node.roleCleanupProblem = () => 'HIVE_ROLE_LOAD: cannot reach postgres://app:PASSWORD@db'
  t.match((await raw({ socketPath }, 'GET', '/v1/roles/gone')).text, /PASSWORD/)
  const { text } = await raw({ socketPath }, 'GET', '/v1/roles/gone', { headers })
  t.match(text, /could not clean up on this node: HIVE_ROLE_LOAD: its code cannot be loaded"/)
})
