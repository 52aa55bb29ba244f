/** A node that is behind has the leader confirm each token. */
import { newAccessToken } from '@hivemind/api/internal'
import type { Authority } from '@hivemind/control'
import t from 'tap'
import { unknownCall } from '../../../src/calls/dispatcher.ts'
import { asViewer, type Caller } from '../../../src/http/auth/authentication.ts'
import { TokenAuthority } from '../../../src/http/auth/token-authority.ts'

const { text: token } = newAccessToken('deploy')
const ADMIN: Caller = { name: 'x', actor: 'token:deploy', permission: 'admin', token, shown: { token, address: '::1' } }

function behindLeader(answer: Authority | null | Error, lagTicks = 251) {
  const asked: unknown[] = []
  const node = {
    clusterStatus: () => ({ leader: { id: 'b', name: 'b' }, lagTicks, stateAgeMs: lagTicks * 20 })
  }
  const ask = async (_to: string, _name: string, input: unknown): Promise<unknown> => {
    asked.push(input)
    return answer instanceof Error ? await Promise.reject(answer) : answer
  }
  const authority = new TokenAuthority(node as never, null as never, { ask } as never)
  return { asked, authority, read: async (caller = ADMIN) => await authority.callerOf(caller, 'member-list', 1_000) }
}

t.test('a token has the rights that the leader gives it, and reads share one question without its secret', async t => {
  const { asked, read } = behindLeader({ actor: 'token:deploy', permission: 'operator' })
  t.strictSame([(await read()).permission, (await read(asViewer(ADMIN))).permission], ['operator', 'viewer'])
  t.strictSame(
    asked.map(input => Object.keys(input as object)),
    [['name', 'hash']]
  )
})

t.test('the leader cannot raise the permission of a token', async t => {
  const { read } = behindLeader({ actor: 'token:deploy', permission: 'admin' })
  t.equal((await read({ ...ADMIN, permission: 'viewer' })).permission, 'viewer')
})

t.test('a revoked token is refused, also with the read-only header, and its stream ends', async t => {
  const { authority, read } = behindLeader(null)
  for (const caller of [ADMIN, asViewer(ADMIN)]) await t.rejects(read(caller), { code: 'HIVE_API_UNAUTHENTICATED' })
  await t.rejects(authority.callerOf(ADMIN, 'member-drain', 1_000), { code: 'HIVE_API_UNAUTHENTICATED' })
  t.equal(await authority.isRevoked(ADMIN), true)
})

t.test('a token that was limited to other networks meanwhile is refused', async t => {
  const { read } = behindLeader({ actor: 'token:deploy', permission: 'admin', from: ['192.0.2.0/24'] })
  await t.rejects(read(), { code: 'HIVE_API_UNAUTHENTICATED' })
})

t.test('without an answer of the leader, a call may be retried, and a stream stays for half a minute', async t => {
  const { authority, read } = behindLeader(new Error('timeout'))
  await t.rejects(read(), { code: 'HIVE_NODE_BEHIND', details: { retry: 'yes', changed: 'no' } })
  t.equal(await authority.isRevoked(ADMIN), false)
  t.equal(await behindLeader(new Error('timeout'), 1_501).authority.isRevoked(ADMIN), true)
})

t.test('a node that is current asks nobody', async t => {
  const { asked, read } = behindLeader(null, 250)
  t.strictSame([(await read()).permission, asked], ['admin', []])
})

t.test('a leader whose agent is still starting confirms no token', async t => {
  await t.rejects(behindLeader(unknownCall('token-authority')).read(), { code: 'HIVE_NODE_BEHIND' })
})
