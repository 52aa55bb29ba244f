/** Calls that send the leader nothing, but depend on one, also wait through an election. */
import { TIMES } from '@hivemind/base'
import t from 'tap'
import { TokenAuthority } from '../../src/http/auth/token-authority.ts'
import { handlers } from '../../src/http/handlers/workloads/convergence.ts'
import { FakeNode } from './fixtures/fake-node.ts'

const DEADLINE_MS = 600_000
const readIndex = { read: async () => 1 } as never
const LAGGING = [{ node: 'b', cause: 'silent' }]

/** A node that has had no leader for `ageTicks`, and has one once it was asked five times. */
function electing(ageTicks: number): FakeNode {
  const node = new FakeNode()
  let looks = 0
  return Object.assign(node, {
    clusterStatus: () => (++looks > 5 ? node.view() : { ...node.view(), leader: null, degraded: true, ageTicks }),
    convergence: async () => ({ wait: async () => LAGGING })
  })
}

t.test('an ask waits for the new leader, and its token is then checked again', async t => {
  const revoked = {
    name: 'ann',
    actor: 'person:ann',
    permission: 'admin',
    token: 'x',
    shown: { token: 'x', address: '::1' }
  } as const
  const ask = (ageTicks: number) =>
    new TokenAuthority(electing(ageTicks), readIndex).callerOf(revoked, 'role-look', DEADLINE_MS)
  await t.rejects(ask(TIMES.electionWaitTicks), { code: 'HIVE_API_UNAUTHENTICATED' })
  t.strictSame(await ask(TIMES.electionWaitTicks + 1), { ...revoked, permission: 'viewer', isCutOff: true })
})

t.test('the wait for an effect outlasts an election, and ends at once without a quorum', async t => {
  async function lagging(ageTicks: number): Promise<unknown> {
    const call = { node: electing(ageTicks), readIndex, query: { sinceMs: 0 }, deadlineMs: DEADLINE_MS, tickMs: 20 }
    return ((await handlers['convergence-wait'](call as never)) as { items: unknown }).items
  }
  t.strictSame(await lagging(TIMES.electionWaitTicks), LAGGING)
  t.strictSame(await lagging(TIMES.electionWaitTicks + 1), [])
})
