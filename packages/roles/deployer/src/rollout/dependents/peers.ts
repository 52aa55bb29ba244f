/** Sums up the *peers* of a service: all that it depends on, directly or through other services. Pure. */
import { sha256 } from '../../state/names.ts'
import type { Replica } from '../../state/snapshot.ts'
import { LIMITS_MS } from '../model/clock.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import type { ServicePlan } from '../services/service-plan.ts'

/**
 * - `changed`: the release on trial has a new revision of it.
 * - `incomplete`: not all of its replicas are live.
 * - `unready`: it does not work yet, so a test of its dependents would say nothing about them.
 * - `settling`: it works, but its replicas are still being admitted or tested.
 * - `leaving`: a former replica still runs, and hides that a dependent has kept its address.
 * - `stopped`: it is scaled to 0.
 */
type Condition = 'changed' | 'incomplete' | 'unready' | 'settling' | 'leaving' | 'stopped'

export interface Peers {
  /** Digests of the live replicas, and of their addresses. */
  readonly replicas: string
  readonly addresses: string
  /** The conditions in which at least one peer is. */
  readonly conditions: ReadonlySet<Condition>
}

export const digestOf = (parts: readonly unknown[]): string => sha256(parts.join()).slice(0, 12)

export const combinePeers = (all: readonly Peers[]): Peers => ({
  replicas: digestOf(all.map(({ replicas }) => replicas)),
  addresses: digestOf(all.map(({ addresses }) => addresses)),
  conditions: new Set(all.flatMap(({ conditions }) => [...conditions]))
})

export const mayAnswer = ({ phase }: Replica): boolean => phase === 'running' || phase === 'stopping'

/** One service as its dependents see it. @param isTested - whether its own tests are being repeated */
export function asPeer({ service, next, passed }: ServicePlan, isTested: boolean, rollout: RolloutState): Peers {
  const { name, target, replicas } = service
  if (target === undefined) return combinePeers([])
  const { members = [], wanted = target.replicas } = next ?? {}
  const live = replicas.filter(({ isLive }) => isLive)
  const staying = new Set(members)
  const isComplete = members.filter(({ isLive }) => isLive).length === wanted
  const isChanged = rollout.isChanged(target)
  // A lost replica may never get a successor, and the dependents must then make do with the others.
  const staysShort =
    !isChanged &&
    passed > 0 &&
    passed < wanted &&
    rollout.clock.hasLasted(`short ${rollout.name} ${name}`, LIMITS_MS.missing)
  const holds: Readonly<Record<Condition, boolean>> = {
    changed: isChanged,
    incomplete: !isComplete,
    unready: passed < wanted && !staysShort,
    settling: isTested || (passed === wanted && !isComplete),
    leaving: replicas.some(one => !staying.has(one) && mayAnswer(one)),
    stopped: wanted === 0
  }
  return {
    replicas: digestOf(live.map(({ row }) => row.id)),
    addresses: digestOf(live.map(({ address }) => address).sort()),
    conditions: new Set((Object.keys(holds) as Condition[]).filter(condition => holds[condition]))
  }
}
