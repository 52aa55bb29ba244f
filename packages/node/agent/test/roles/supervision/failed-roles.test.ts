/** The facts of failing holders and the leader's choice, together and in simulated time. */
import { index, type NodeId, nodeId } from '@hivemind/base'
import { type Role, start } from '@hivemind/control'
import { nextGrant } from '@hivemind/kernel'
import t from 'tap'
import { FailedRoles } from '../../../src/roles/supervision/failed-roles.ts'

/** @returns each grant as its node and minute */
function grantsIn(minutes: number, nodes: string, broken: string, over: object = {}): string {
  const control = start()
  const role = { id: 'r', holders: 1, members: [], changedIndex: 1, proposes: { resources: [], events: [] }, ...over }
  control.roles.set('r', role as unknown as Role)
  const facts = new Map<NodeId, number | null>()
  const agents = [...nodes].map(nodeId).map(id => {
    control.members.set(id, { id } as never)
    const failed = new FailedRoles({
      self: { id },
      control: () => control,
      log: { warn() {} } as never,
      publishFacts: ([fact]) => {
        facts.set(id, fact?.value ? Number(Buffer.from(fact.value).toString()) : null)
      }
    })
    return (nowMs: number) => failed.update(nowMs, () => (broken.includes(id) ? 'it exits' : ''))
  })
  const grants: string[] = []
  for (let second = 1; second < minutes * 60; second++) {
    for (const update of agents) update(second * 1_000)
    const { member } =
      nextGrant(
        control,
        role as unknown as Role,
        id => facts.get(id) ?? null,
        () => 'connected'
      ) ?? {}
    if (member === undefined) continue
    control.grants.clear()
    control.grants.set(`r/${member}`, { role: 'r', member, fence: index(second) } as never)
    grants.push(`${member}${Math.floor(second / 60)}`)
  }
  return grants.join(' ')
}

t.test('a role leaves the node on which it fails, and stays where it works', async t => {
  t.equal(grantsIn(60, 'abc', 'a'), 'a0 b0')
})

t.test('a role that fails everywhere moves ever more rarely', async t => {
  t.equal(grantsIn(60, 'a', 'a'), 'a0')
  t.equal(grantsIn(60, 'ab', 'ab'), 'a0 b0 a5 b10 a20 b30 a50')
})

t.test('after three nodes a role waits, and then tries those on which it has not failed', async t => {
  t.equal(grantsIn(60, 'abcde', 'abc'), 'a0 b0 c0 d5')
})

t.test('a version that fails during its update does not move', async t => {
  t.equal(grantsIn(60, 'ab', 'a', { update: { turn: 'a' } }), 'a0')
})
