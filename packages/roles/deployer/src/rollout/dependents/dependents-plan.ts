/**
 * Finds out whether the services that keep running still work when what they depend on gets other replicas, through a
 * release, scaling, a restore or the loss of a node. Each service is tested after its own dependencies. Pure.
 */
import type { Problem } from '@hivemind/role'
import type { Failure } from '../../kinds.ts'
import { operationsOf, type Planned } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import type { ServicePlan } from '../services/service-plan.ts'
import { planNeighbours } from './neighbours.ts'
import { asPeer, combinePeers, type Peers } from './peers.ts'
import { dependentProblems } from './problems.ts'
import { planRetest, type Retest } from './retest.ts'

/** A service is in the first of these states that one of its replicas has. */
const STATES = ['broken', 'testing', 'failed', 'provisional'] as const

export interface DependentsPlan extends Planned {
  /** By service. Those that are idle are absent. */
  readonly retests: ReadonlyMap<string, Retest>
  readonly failure: Failure | undefined
  readonly problems: readonly Problem[]
}

/** @param plans - in their start order */
export function planDependents(plans: readonly ServicePlan[], rollout: RolloutState): DependentsPlan {
  const needed = new Set([...rollout.target.values()].flatMap(({ spec }) => spec.dependsOn.map(one => one.service)))
  const summaries = new Map<string, Peers>()
  const retests = new Map<string, Retest>()
  const all: Retest[] = []
  for (const plan of needed.size === 0 ? [] : plans) {
    const { name, target } = plan.service
    const links = rollout.target.get(name)?.spec.dependsOn ?? []
    const peers = combinePeers(links.flatMap(({ service }) => summaries.get(service) ?? []))
    // A revision on trial starts after its peers, and has its gates.
    const own =
      target === undefined || rollout.isChanged(target)
        ? []
        : (plan.next?.members.filter(({ isLive }) => isLive).map(one => planRetest(one, target, peers, rollout)) ?? [])
    const [worst] = STATES.flatMap(state => own.find(one => one.state === state) ?? [])
    if (worst !== undefined) retests.set(name, worst)
    if (needed.has(name)) summaries.set(name, combinePeers([peers, asPeer(plan, worst?.state === 'testing', rollout)]))
    all.push(...own)
  }
  const having = (state: Retest['state']) => [...retests].filter(([, retest]) => retest.state === state)
  const [failure] = having('broken').map(([service, { problem: why }]) => ({
    service,
    replica: '',
    reason: `${service} depends on what has changed, and no longer works: ${why}`
  }))
  const problems = dependentProblems(plans, new Map(having('failed')), rollout)
  const operations = [...operationsOf(all), ...plans.flatMap(plan => planNeighbours(plan, rollout))]
  return { retests, failure, problems, operations }
}

export const hasRetest = ({ retests }: DependentsPlan, state: Retest['state']): boolean =>
  [...retests.values()].some(retest => retest.state === state)
