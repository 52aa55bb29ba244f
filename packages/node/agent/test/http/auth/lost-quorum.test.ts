/** Refusals of a node without a quorum name that as their cause. */
import { HivemindError } from '@hivemind/base'
import type { Permission } from '@hivemind/control'
import t from 'tap'
import { checkAccess } from '../../../src/http/auth/authorisation.ts'
import { TokenAuthority } from '../../../src/http/auth/token-authority.ts'
import { handlers } from '../../../src/http/handlers/workloads/role-asks.ts'

t.test('a refusal names the lost quorum, unless the permission is too low anyway', async t => {
  const authority = new TokenAuthority({ clusterStatus: () => ({ leader: null }) } as never, null as never)
  const mayDrain = async (permission: Permission): Promise<void> => {
    const caller = { name: 'ann', actor: 'person:ann', permission, token: 'x', shown: { token: 'x', address: '::1' } }
    checkAccess(await authority.callerOf(caller, 'access-show', 1_000), 'member-drain')
  }
  await t.rejects(mayDrain('admin'), { code: 'HIVE_API_FORBIDDEN', message: /^without a quorum, .* needs operator$/ })
  await t.rejects(mayDrain('viewer'), { message: /^person:ann has the permission viewer/ })
})

t.test('the error of a role that has stopped working names the lost quorum', async t => {
  const error = new HivemindError({ code: 'HIVE_ROLE_ELSEWHERE', message: 'shop does not work here now' } as never)
  const node = {
    control: () => ({ roles: new Map([['shop', {}]]) }),
    view: () => ({ degraded: true, degradedReason: 'b is gone' }),
    clusterStatus: () => ({}),
    roleReach: async () => ({ askAll: () => ({ next: () => Promise.reject(error) }) })
  }
  const call = { node, caller: { token: '' }, params: { name: 'shop', ask: 'list' }, query: { input: '{}', on: 'all' } }
  const query = async () => await handlers['role-look'](call as never)
  await t.rejects(query, { code: error.code, message: /now, and b is gone$/ })
})

t.test('the tunnel of a token outlasts an election but no outage, and one on the socket outlasts both', async t => {
  const lapsedAfter = (ageTicks: number): boolean[] => {
    const authority = new TokenAuthority({ clusterStatus: () => ({ leader: null, ageTicks }) } as never, null as never)
    return [{ shown: { token: 'x', address: '::1' } }, {}].map(caller => authority.hasLapsed(caller, 1_000))
  }
  t.strictSame(
    [lapsedAfter(30), lapsedAfter(31)],
    [
      [false, false],
      [true, false]
    ]
  )
})

t.test("on a node with a full log, an operator's token only reads what a viewer may", async t => {
  const node = { clusterStatus: () => ({ leader: { name: 'b' }, isLogFull: true }) }
  const operator = { permission: 'operator', shown: { token: 'revoked' } }
  const caller = await new TokenAuthority(node as never, {} as never).callerOf(operator as never, 'role-nodes', 100)
  t.match(caller, { permission: 'viewer', isCutOff: true })
})
