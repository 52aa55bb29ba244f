/** Whom a member admits when an operator vouches for the address of a node that its log does not name. */
import { nodeId } from '@hivemind/base'
import t from 'tap'
import { shutOutReporter } from '../../src/consensus/known-leader.ts'
import { memberAddresses } from '../../src/membership/eviction.ts'
import { isAdmitted, stamp } from '../../src/membership/peer-authorization.ts'
import type { JoinReply } from '../../src/message.ts'
import { Cluster, errorLike } from '../fixtures/cluster.ts'
import { clusterDisk, copyOf } from '../fixtures/disk.ts'

const STRANGER = nodeId('n')

/** @param code - of the stranger's refusal; null for a welcome */
function answered(code: string | null, isVouchedGreeting = true) {
  const cluster = new Cluster(() => {})
  const disk = clusterDisk([nodeId('a')], [nodeId('m')], cluster.now, '0.1.2')
  for (const id of ['a', 'm']) cluster.begin(nodeId(id), copyOf(disk), null)
  const member = cluster.at('m')
  const { kernel } = member
  const id = kernel.nextJoinId + (isVouchedGreeting ? 0 : 1)
  const reply: JoinReply =
    code === null
      ? { type: 'welcome', ...stamp(kernel), clusterName: 'test', standing: 'member', leader: null }
      : { type: 'refused', request: '', error: errorLike(code, '') }
  cluster.give(member, { type: 'vouched-stranger', address: 'elsewhere' })
  cluster.give(member, { type: 'join-answered', id, from: STRANGER, reply })
  return { cluster, kernel }
}

t.test('a stranger at a vouched address is admitted until the member has caught up', async t => {
  const { cluster, kernel } = answered(null)
  t.ok(isAdmitted(kernel, STRANGER))
  cluster.connectPeers()
  for (let tick = 0; tick < 300; tick++) cluster.tickAll()
  t.notOk(isAdmitted(kernel, STRANGER))
})

t.test('a stranger at another address or of another cluster is not admitted', async t => {
  const cases = [answered(null, false), answered('HIVE_MEMBER_CUT', false), answered('HIVE_JOIN_WRONG_CLUSTER')]
  for (const { kernel } of cases) t.strictSame([isAdmitted(kernel, STRANGER), kernel.phase], [false, 'member'])
})

t.test('a member learns from the stranger that it is removed, shut out, or has to join again there', async t => {
  t.equal(answered('HIVE_MEMBER_CUT').kernel.phase, 'fenced')
  t.equal(shutOutReporter(answered('HIVE_MEMBER_SHUT_OUT').kernel), STRANGER)
  const { kernel } = answered('HIVE_EPOCH_STALE')
  t.strictSame([kernel.phase, memberAddresses(kernel)[0]], ['fenced', 'elsewhere'])
})
