/** Goal: no machine is deleted while people may be connected to it. */
import t from 'tap'
import { nextStep } from '../../src/machines/machine-lifecycle.ts'
import { PROVISION_MS } from '../../src/pool.ts'

const machine = (state: 'joined' | 'failed' | 'deleting') => ({ state, since: 0, instance: '7' })
const joined = { instance: '7', node: 'reachable' as const, report: null, drainMs: 0 }

t.test('a machine whose node has joined is kept while its connections are unknown', async t => {
  for (const state of ['joined', 'failed', 'deleting'] as const)
    t.same(nextStep(machine(state), joined, PROVISION_MS * 10), { type: 'wait' }, state)
  const unreachable = { ...joined, node: 'unreachable' as const }
  t.same(nextStep(machine('joined'), unreachable, PROVISION_MS * 10), { type: 'wait' }, 'unreachable')
  t.match(nextStep(machine('failed'), { ...joined, report: { active: 3, at: 1 } }, 1), { state: 'draining' })
  t.match(nextStep(machine('failed'), { ...joined, report: { active: 0, at: 1 } }, 1), { type: 'delete' })
})

t.test('a machine that can never report is deleted when an operator wants that, after 15 minutes', async t => {
  const draining = { ...machine('deleting'), state: 'draining' as const }
  for (const node of ['reachable', 'unreachable', null] as const) {
    const silent = { ...joined, node, isRetired: true, silentMs: PROVISION_MS }
    t.match(nextStep(draining, silent, PROVISION_MS), { state: 'deleting' }, `node: ${node}`)
    t.same(nextStep(machine('deleting'), silent, 1), { type: 'delete', instance: '7' }, `node: ${node}`)
    for (const seen of [{ isRetired: false }, { silentMs: PROVISION_MS - 1 }, { report: { active: 1, at: 1 } }])
      t.same(nextStep(draining, { ...silent, ...seen }, PROVISION_MS), { type: 'wait' }, JSON.stringify(seen))
    t.same(nextStep(draining, silent, PROVISION_MS - 1), { type: 'wait' }, 'its users have time to leave')
  }
})

t.test('a node is removed only when its machine is gone and nobody can reach it', async t => {
  const gone = { instance: null, node: 'reachable' as const, report: { active: 0, at: 1 }, drainMs: 0 }
  t.same(nextStep(machine('deleting'), gone, 1), { type: 'wait' })
  t.same(nextStep(machine('deleting'), { ...gone, instance: undefined, node: 'unreachable' }, 1), { type: 'wait' })
  t.same(nextStep(machine('deleting'), { ...gone, node: 'unreachable' }, 1), { type: 'remove-node' })
  t.same(nextStep(machine('deleting'), { ...gone, node: null }, 1), { type: 'remove' })
})

t.test('a machine whose node has been removed does not drain again', async t => {
  const seen = { ...joined, node: null, report: { active: 1, at: 1 } }
  t.same(nextStep(machine('deleting'), seen, 1), { type: 'delete', instance: '7' })
})

t.test('a machine is ready when all roles of its node are, and given up if they never are', async t => {
  const seen = { instance: '7', node: 'reachable' as const, report: { active: 0, at: 1 }, drainMs: 0 }
  const unready = 'ssh-proxy is failing'
  t.match(nextStep({ ...machine('joined'), state: 'booting' }, { ...seen, unready: null }, 1), { state: 'joined' })
  t.same(nextStep(machine('joined'), { ...seen, unready }, 1), { type: 'wait' })
  t.same(nextStep(machine('joined'), seen, 1), { type: 'wait' }, 'it was not asked')
  t.match(nextStep(machine('joined'), { ...seen, unready: null }, 1), { state: 'ready' })
  t.match(nextStep(machine('joined'), { ...seen, unready }, PROVISION_MS), { state: 'failed', reason: /ssh-proxy/ })
  const used = { ...seen, unready, report: { active: 1, at: 1 } }
  t.same(nextStep(machine('joined'), used, PROVISION_MS), { type: 'wait' }, 'somebody is connected')
})

t.test('a machine has 15 seconds to appear after an error, however long its order took', async t => {
  const requested = { state: 'requested' as const, since: 0, instance: '' }
  const seen = { instance: null, node: null, report: null, drainMs: 0, orderError: { message: '504', at: 20_000 } }
  t.same(nextStep(requested, seen, 34_999), { type: 'wait' })
  t.match(nextStep(requested, seen, 35_000), { state: 'failed', reason: /504/ })
})

t.test('a machine that has failed, or is being deleted by force, stays while it holds data', async t => {
  const seen = { instance: '7', node: 'unreachable', report: null, drainMs: 0, holdsData: true } as const
  for (const state of ['failed', 'deleting'] as const)
    t.same(nextStep({ state, since: 0, instance: '7', forced: true }, seen, 86_400_000), { type: 'wait' })
})

t.test('a drained machine waits until its replicas are replaced, for a limited time', async t => {
  const draining = { state: 'draining', since: 0, instance: '7' } as const
  const seen = { ...joined, report: { active: 0, at: 1 }, runsReplicas: true }
  t.same(nextStep(draining, seen, PROVISION_MS - 1), { type: 'wait' })
  t.match(nextStep(draining, { ...seen, runsReplicas: false }, 1), { state: 'deleting' })
  t.match(nextStep(draining, seen, PROVISION_MS), { state: 'deleting' })
  t.match(nextStep(draining, { ...seen, drainLimitMs: 5 }, 5), { state: 'deleting' })
})

t.test('a machine whose node was never set up is given up at the boot limit, even if it does not answer', async t => {
  for (const seen of [{ unready: 'firewall is failing' }, { node: 'unreachable' as const }]) {
    const preparing = { ...joined, ...seen, isPreparing: true }
    t.same(nextStep(machine('joined'), preparing, PROVISION_MS - 1), { type: 'wait' })
    t.match(nextStep(machine('joined'), preparing, PROVISION_MS), { state: 'failed', reason: 'not set up in time' })
  }
})
