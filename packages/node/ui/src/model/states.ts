/** Rates the states of nodes and other objects, which gives them their colours. Pure. */
import type { ClusterProblem, Member } from '@hivemind/api'

export type Tone = 'good' | 'busy' | 'warning' | 'bad' | 'idle'

const STATES: Readonly<Record<Exclude<Tone, 'idle'>, readonly string[]>> = {
  good: [
    'alive',
    'ready',
    'running',
    'serving',
    'settled',
    'healthy',
    'valid',
    'active',
    'allowed',
    'same',
    'passed',
    'passing',
    'succeeded'
  ],
  busy: [
    'rolling',
    'canary',
    'shadow',
    'starting',
    'installing',
    'placing',
    'migrating',
    'stopping',
    'wiping',
    'removing',
    'leaving',
    'wanted',
    'requested',
    'booting',
    'joined',
    'deleting',
    'ordering',
    'waiting',
    'working',
    'info'
  ],
  warning: [
    'suspect',
    'draining',
    'preparing',
    'rolling-back',
    'incomplete',
    'restarting',
    'unknown',
    'paused',
    'warning',
    'suspended',
    'valid, renewal fails',
    'chain missing',
    'needs DNS',
    'not ordered',
    'doubtful',
    'missed'
  ],
  bad: [
    'unreachable',
    'failed',
    'failing',
    'lost',
    'unhealthy',
    'invalid',
    'expired',
    'critical',
    'different',
    'refused',
    'down',
    'stalled',
    'unconfirmed',
    'compacted',
    'misplaced',
    'replaced',
    'unread',
    'missing',
    'rewound'
  ]
}
const TONES = new Map(Object.entries(STATES).flatMap(([tone, states]) => states.map(state => [state, tone as Tone])))

/** A state may go on with a reason, as in `paused: load test`. */
export const toneOf = (state: string): Tone => TONES.get(state.split(':')[0] ?? '') ?? 'idle'

export function nodeState(node: Pick<Member, 'condition' | 'stopped' | 'draining' | 'preparing' | 'leaving'>): string {
  const { condition, stopped, draining, preparing, leaving } = node
  if (condition === 'unreachable') return stopped ? 'stopped' : condition
  if (condition === 'suspect') return condition
  if (leaving === true) return 'leaving'
  if (preparing !== undefined) return 'preparing'
  // An agent probes only a few of many nodes. One that the leader has not declared unreachable is a working member.
  return draining === true ? 'draining' : 'alive'
}

export const isReachable = ({ condition }: Pick<Member, 'condition'>): boolean => condition !== 'unreachable'

export const raftRole = ({ name, raft }: Pick<Member, 'name' | 'raft'>, leader: string | undefined): string =>
  name === leader ? 'leader' : raft === 'none' ? 'member' : raft

/** Nodes by their pool, or else their zone; the control plane first. */
export function nodeGroups<Node extends Pick<Member, 'raft' | 'tags'>>(
  nodes: readonly Node[]
): ReadonlyArray<readonly [string, readonly Node[]]> {
  const groupOf = ({ raft, tags: { pool, zone } = {} }: Node): string =>
    raft !== 'none' ? 'Control plane' : pool ? `Pool ${pool}` : zone ? `Zone ${zone}` : 'Members'
  return [...Map.groupBy(nodes, groupOf)].sort(([one], [other]) => (one < other ? -1 : 1))
}

export const worstTone = (problems: ReadonlyArray<Pick<ClusterProblem, 'severity'>>): Tone =>
  (['bad', 'warning'] as const).find(tone => problems.some(({ severity }) => toneOf(severity) === tone)) ?? 'good'

/** How much of a limit is used. */
export const toneOfShare = (share: number): Tone => (share >= 1 ? 'bad' : share >= 0.8 ? 'warning' : 'good')
