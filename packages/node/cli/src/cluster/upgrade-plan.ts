/**
 * The next step of a rolling upgrade: plain members first, where a bad release does the least harm, then voters, and
 * the leader last, so that leadership moves once.
 *
 * Pure. Made from what every release of the agent reports, so that it works while the cluster is mixed.
 */
import type { ControlPlanePeer, Member, Status } from '@hivemind/api'
import { isOlder } from '@hivemind/base'

/** A voter that misses more entries than this is still catching up after its restart. */
const LAG_MAX = 1_000

export interface UpgradePlan {
  /** The release that all nodes are to run: the given one, or the newest that a node runs. */
  readonly target: string
  readonly mixed: boolean
  readonly versions: ReadonlyArray<{ readonly version: string; readonly nodes: readonly string[] }>
  /** Nodes that still run an older release, in the order of the upgrade. */
  readonly remaining: readonly string[]
  /** The node to upgrade now; null when there is none, or when one must wait. */
  readonly next: { readonly name: string; readonly part: Part } | null
  /** Why no node should be upgraded now; empty when one can be. */
  readonly wait: string
}

type Part = 'member' | 'voter' | 'leader'
const PARTS: readonly Part[] = ['member', 'voter', 'leader']

type Cluster = Pick<Status, 'degraded' | 'leader'>

export function planUpgrade(
  { degraded, leader }: Cluster,
  members: readonly Member[],
  peers: readonly ControlPlanePeer[],
  to?: string
): UpgradePlan {
  const versions = groupByVersion(members)
  const target = to ?? versions.at(-1)?.version ?? ''
  const partOf = ({ id, raft }: Member): Part => (id === leader?.id ? 'leader' : raft === 'none' ? 'member' : 'voter')
  const remaining = members
    .filter(({ version }) => isOlder(version, target))
    .sort((one, other) => PARTS.indexOf(partOf(one)) - PARTS.indexOf(partOf(other)) || compare(one.name, other.name))
  const [next] = remaining.filter(isUp)
  const wait =
    remaining.length === 0
      ? ''
      : next === undefined
        ? `none of the remaining nodes is reachable: ${listed(remaining)}`
        : degraded
          ? 'the control plane has no quorum; start its missing voters first'
          : reasonToWait(next, members, peers)
  return {
    target,
    mixed: versions.length > 1,
    versions,
    remaining: remaining.map(({ name }) => name),
    next: next === undefined || wait !== '' ? null : { name: next.name, part: partOf(next) },
    wait
  }
}

/** Oldest release first. */
export function groupByVersion(members: readonly Member[]): UpgradePlan['versions'] {
  const names = new Map<string, string[]>()
  for (const { version, name } of members) names.set(version, [...(names.get(version) ?? []), name])
  return [...names]
    .map(([version, nodes]) => ({ version, nodes: nodes.sort(compare) }))
    .sort((one, other) => (isOlder(one.version, other.version) ? -1 : isOlder(other.version, one.version) ? 1 : 0))
}

/** A voter may only stop while the others have a quorum. One or two voters never have one without it. */
function reasonToWait(next: Member, members: readonly Member[], peers: readonly ControlPlanePeer[]): string {
  if (next.raft === 'none') return ''
  const voters = members.filter(({ raft }) => raft === 'voter')
  const others = voters.filter(({ id }) => id !== next.id)
  const needed = Math.floor(voters.length / 2) + 1
  const down = others.filter(member => !isUp(member))
  if (down.length > 0 && others.length - down.length < needed)
    return `without ${next.name} there would be no quorum, because ${listed(down)} cannot be reached`
  const late = peers.filter(
    ({ id, lag, raft, wanted }) =>
      (id !== next.id && (lag ?? 0) > LAG_MAX) || (raft === 'learner' && wanted === 'voter')
  )
  return late.length === 0 ? '' : `${listed(late)} must catch up with the log first`
}

const isUp = ({ condition }: Member): boolean => condition !== 'unreachable' && condition !== 'unknown'
const compare = (one: string, other: string): number => (one < other ? -1 : one > other ? 1 : 0)
const listed = (rows: ReadonlyArray<{ readonly name: string }>): string => rows.map(({ name }) => name).join(', ')
