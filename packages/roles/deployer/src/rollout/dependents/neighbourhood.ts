/**
 * Sums up the neighbours of a service. The networks are counted once in a pass, and each service subtracts itself and
 * its declared peers, so that it need not look at every replica. Pure.
 */
import { TAGS } from '../../state/names.ts'
import type { Replica, Snapshot } from '../../state/snapshot.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import { digestOf, mayAnswer } from './peers.ts'

export interface Neighbours {
  /** The number of services that may answer, a dot, and a checksum of the addresses at which they may. */
  readonly state: string
  readonly isChanging: boolean
  /** Whether one runs that is not live. It may hide that the replica has kept its address. */
  readonly isLeaving: boolean
}

/** Sums over replicas. `addresses` adds up digests, because a sum has no order and can be subtracted from. */
interface Tally {
  readonly changing: number
  readonly leaving: number
  readonly addresses: bigint
}

interface Network {
  readonly total: Tally
  readonly byService: ReadonlyMap<string, Tally>
  /** The services that may answer. */
  readonly answering: ReadonlySet<string>
}

/** A set of networks. A service that may answer in several of them counts once. */
interface Neighbourhood {
  readonly networks: readonly Network[]
  readonly services: number
}

export function neighboursOf(own: string, names: readonly string[], rollout: RolloutState): Neighbours {
  const { networks, services } = neighbourhoodOf(names, rollout.snapshot)
  const declared = withPeers(own, rollout).map(service => keyOf(rollout.name, service))
  const all = sum(networks.map(({ total }) => total))
  const peers = sum(networks.flatMap(({ byService }) => declared.flatMap(key => byService.get(key) ?? [])))
  const answeringPeers = declared.filter(key => networks.some(({ answering }) => answering.has(key)))
  return {
    state: `${services - answeringPeers.length}.${(all.addresses - peers.addresses).toString(16)}`,
    isChanging: all.changing > peers.changing,
    isLeaving: all.leaving > peers.leaving
  }
}

function withPeers(own: string, { target }: RolloutState): readonly string[] {
  const names = new Set([own])
  for (const name of names) for (const { service } of target.get(name)?.spec.dependsOn ?? []) names.add(service)
  return [...names]
}

const neighbourhoodOf = oncePerPass((names: readonly string[], snapshot: Snapshot): Neighbourhood => {
  const networks = names.map(name => networkOf(name, snapshot))
  // The largest is not walked, since every application may have it beside a network of its own.
  const [largest = new Set<string>(), ...others] = networks
    .map(({ answering }) => answering)
    .sort((one, other) => other.size - one.size)
  const further = new Set(others.flatMap(keys => [...keys]).filter(key => !largest.has(key)))
  return { networks, services: largest.size + further.size }
})

const networkOf = oncePerPass((name: string, snapshot: Snapshot): Network => {
  const { replicas } = snapshot.replicasIn(name)
  const byService = new Map([...Map.groupBy(replicas, serviceOf)].map(([key, own]) => [key, sum(own.map(tallyOf))]))
  return { total: sum([...byService.values()]), byService, answering: new Set(replicas.filter(answers).map(serviceOf)) }
})

const keyOf = (app: string | undefined, service: string): string => `${app} ${service}`
const serviceOf = ({ row, service }: Replica): string => keyOf(row.tags[TAGS.app], service)
const answers = (replica: Replica): boolean => replica.isLive || mayAnswer(replica)

const tallyOf = (replica: Replica): Tally => ({
  changing: Number(!replica.isLive),
  leaving: Number(!replica.isLive && mayAnswer(replica)),
  addresses: answers(replica) ? BigInt(`0x${digestOf([replica.address])}`) : 0n
})

const sum = (tallies: readonly Tally[]): Tally => ({
  changing: tallies.reduce((total, { changing }) => total + changing, 0),
  leaving: tallies.reduce((total, { leaving }) => total + leaving, 0),
  addresses: tallies.reduce((total, { addresses }) => total + addresses, 0n)
})

/** Each pass has its own snapshot, so the results end with that. */
function oncePerPass<Key extends string | readonly string[], Result>(
  compute: (key: Key, snapshot: Snapshot) => Result
): typeof compute {
  const passes = new WeakMap<Snapshot, Map<string, Result>>()
  return (key, snapshot) => {
    const results = passes.get(snapshot) ?? new Map<string, Result>()
    const result = results.get(String(key)) ?? compute(key, snapshot)
    passes.set(snapshot, results.set(String(key), result))
    return result
  }
}
