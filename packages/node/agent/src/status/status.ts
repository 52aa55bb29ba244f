/** The status of this node in the form of the API. The routes, `hivemind-lite` and bug reports all show it. */
import type { ClusterProblem, DebugState, Joining, Meta, ProblemSummary, Status } from '@hivemind/api'
import { underCauses } from '@hivemind/api/health'
import { problemOf } from '@hivemind/api/internal'
import { isShutOut, missingCapabilities } from '@hivemind/control'
import { isBehindLeader, isStale, type NodeView } from '@hivemind/kernel'
import type { ClusterProblem as KnownProblem } from '@hivemind/role/protocol'
import { quorumOf } from '../monitoring/evidence/quorum.ts'
import { timeText } from '../os/time.ts'
import type { AgentStatus, LocalNode } from './local-node.ts'

/** A node and the length of its ticks, which is all that a report about it needs. */
export interface StatusSource {
  readonly node: LocalNode
  readonly tickMs: number
}

/** Unreachable members that a status lists by name. */
const NAMES_MAX = 16

/** Missing capabilities that a status lists. */
const UNMET_MAX = 16

export function statusOf(source: Pick<StatusSource, 'node'>, links = source.node.brokenLinks()): Status {
  const view = source.node.view()
  const {
    self,
    name,
    phase,
    cluster,
    epoch,
    lineage,
    degraded,
    degradedReason,
    leader,
    term,
    commitIndex,
    appliedIndex,
    lastIndex,
    snapshotIndex,
    stateHash
  } = view
  const observedAddress = source.node.behindNat().get(self)
  const shutOut = view.members
    .filter(({ id }) => isShutOut(source.node.control(), id))
    .map(one => one.name)
    .sort()
  return {
    id: self,
    name,
    phase,
    health: healthOf(view),
    cluster,
    epoch,
    lineage,
    degraded,
    degradedReason,
    leader,
    term,
    firstIndex: source.node.firstIndex(),
    commitIndex,
    leaderCommitIndex: Math.max(commitIndex, view.leaderCommitIndex),
    appliedIndex,
    lastIndex,
    snapshotIndex,
    stateHash,
    source: { ...view.source },
    quorum: quorumOf(view, links),
    members: membersOf(view),
    unmet: unmetNow(source),
    addressErrors: addressErrorsOf(view, source.node.agentStatus()),
    ...(observedAddress && { observedAddress }),
    joinsWaiting: view.requests.filter(({ status }) => status === 'waiting').length,
    ...(shutOut.length > 0 && { shutOut }),
    events: view.eventCount,
    unknownEntries: view.unknownCount,
    heldBack: view.heldBack.map(({ name, since, behind }) => ({ name, since, behind: [...behind] })),
    neededReleases: view.neededReleases.map(({ id: version, addition: feature, index }) => ({
      version,
      feature,
      index
    })),
    sessions: view.sessionCount,
    repair: view.repair && { index: view.repair.index, term: view.repair.term },
    joining: view.joining && joinProgress(source),
    refusedFrames: { ...view.refusedFrames },
    agent: agentOf(source.node.agentStatus())
  }
}

function healthOf({ phase, degraded, leader, repair, joining }: NodeView): Status['health'] {
  if (phase !== 'member') return phase
  if (degraded || leader === null) return 'degraded'
  if (joining?.step === 'requires') return 'joining'
  return repair === null ? 'healthy' : 'repairing'
}

function membersOf({ members }: NodeView): Status['members'] {
  const count = (condition: string): number => members.filter(member => member.condition === condition).length
  const names = members
    .filter(({ condition }) => condition === 'unreachable')
    .slice(0, NAMES_MAX)
    .map(({ name }) => name)
  const draining = members.filter(({ drainedIndex }) => drainedIndex !== undefined).length
  return {
    ...(draining === 0 ? {} : { draining }),
    total: members.length,
    alive: count('alive') + count('self'),
    suspect: count('suspect'),
    unreachable: count('unreachable'),
    unknown: count('unknown'),
    names
  }
}

function addressErrorsOf({ self, members }: NodeView, { peers, addressError }: AgentStatus): Status['addressErrors'] {
  const errors = new Map([...peers, { id: self, addressError }].map(({ id, addressError }) => [id, addressError]))
  return members
    .flatMap(({ id, name, addresses }) => {
      const error = errors.get(id)
      return error === undefined ? [] : [{ name, addresses: [...addresses], error }]
    })
    .slice(0, NAMES_MAX)
}

/** Capabilities that enabled roles require and no reachable node provides. */
function unmetNow({ node }: Pick<StatusSource, 'node'>): Status['unmet'] {
  const control = node.control()
  return [...control.roles.values()]
    .flatMap(role => missingCapabilities(control, role).map(capability => ({ role: role.id, capability })))
    .slice(0, UNMET_MAX)
}

function agentOf(facts: AgentStatus): Status['agent'] {
  const {
    version,
    nodeVersion,
    pid,
    startedAt,
    dataDirectory,
    listen,
    advertise,
    tickMs,
    rssBytes,
    logBytes,
    eventLoopDelayMs,
    diskNotes,
    diskFull,
    flushMs,
    clockStep
  } = facts
  return {
    version,
    nodeVersion,
    pid,
    startedAt: timeText(startedAt),
    dataDirectory,
    listen: [...listen],
    advertise: [...advertise],
    tickMs,
    rssBytes,
    logBytes,
    eventLoopDelayMs,
    clockStep:
      clockStep === null
        ? null
        : { at: timeText(clockStep.at), byMs: Math.round(clockStep.byMs), used: clockStep.used },
    diskNotes: diskFull === null ? [...diskNotes] : [...diskNotes, diskFull],
    ...(diskFull !== null && { diskFull }),
    ...(flushMs !== null && { flushMs })
  }
}

export async function debugStateOf({ node }: Pick<StatusSource, 'node'>): Promise<DebugState> {
  const view = node.view()
  const {
    self,
    name,
    cluster,
    epoch,
    lineage,
    term,
    commitIndex,
    appliedIndex,
    appliedTerm,
    lastIndex,
    snapshotIndex,
    stateHash
  } = view
  const kept = appliedIndex > 0 && appliedIndex >= node.firstIndex()
  const [last] = kept ? await node.readLog(appliedIndex, 1) : []
  return {
    id: self,
    name,
    cluster: cluster?.id ?? null,
    epoch,
    lineage,
    term,
    firstIndex: node.firstIndex(),
    commitIndex,
    appliedIndex,
    appliedTerm,
    lastIndex,
    snapshotIndex,
    stateHash,
    chain: last === undefined ? null : { index: last.index, hash: last.hash },
    standing: view.source.standing,
    voters: [...view.voters],
    learners: [...view.learners],
    outgoing: [...view.outgoing],
    leaders: view.leaders.map(one => ({ term: one.term, leader: one.leader })),
    tombstones: view.tombstones.map(({ id, name, how, index, epoch, reason }) => ({
      id,
      name,
      how,
      index,
      epoch,
      reason
    })),
    events: view.eventCount,
    unknownEntries: view.unknownCount,
    sessions: view.sessionCount
  }
}

/** The present step. A member is `ready`; a fenced node is `refused`. */
export function joinProgress({ node }: Pick<StatusSource, 'node'>): Joining {
  const { joining, phase, cluster, appliedIndex } = node.view()
  if (joining === null) {
    const step = phase === 'member' ? 'ready' : phase === 'fenced' ? 'refused' : 'reach'
    return {
      step,
      peer: '',
      clusterName: cluster?.name ?? '',
      request: '',
      appliedIndex,
      targetIndex: appliedIndex,
      lacks: [],
      refusal: null
    }
  }
  const { step, peer, clusterName, request, targetIndex, received, lacks, error } = joining
  return {
    step,
    peer,
    clusterName,
    request,
    appliedIndex: joining.appliedIndex,
    targetIndex,
    ...(received && { received }),
    lacks: [...lacks],
    refusal: error && problemOf(error, '')
  }
}

const WORST_MAX = 5

const EFFECTS_MAX = 2

export const shownProblem = ({ since, nodes, dependsOn, ...rest }: KnownProblem): ClusterProblem => ({
  ...rest,
  since: timeText(since),
  nodes: [...nodes],
  ...(dependsOn && { dependsOn: [...dependsOn] })
})

/** The part of `status` about problems. @param forCaller - adapts a problem to whoever asks */
export async function problemSummary(
  { node, deadlineMs }: { readonly node: LocalNode; readonly deadlineMs: number },
  forCaller = (problem: ClusterProblem): ClusterProblem => problem
): Promise<ProblemSummary> {
  const { problems, complete } = await node.monitor.problems(deadlineMs)
  const count = (wanted: string): number => problems.filter(({ severity }) => severity === wanted).length
  const muted = problems
    .filter(one => one.muted !== undefined)
    .map(({ role, type, object }) => ({ role, type, object }))
  const all = problems.map(shownProblem).map(forCaller)
  const groups = underCauses(all)
    .slice(0, WORST_MAX)
    .map(({ problem, effects }) => ({ problem, effects: effects.slice(0, EFFECTS_MAX) }))
  return {
    critical: count('critical'),
    warning: count('warning'),
    info: count('info'),
    complete,
    worst: all.slice(0, WORST_MAX),
    ...(all.some(({ causedBy }) => causedBy !== undefined) && { groups }),
    ...(muted.length > 0 && { muted })
  }
}

/** Metadata of an answer: how recent and how reliable it is. */
export function metaOf({ node, tickMs }: StatusSource, consistency: Meta['consistency'] = 'stale'): Meta {
  const status = node.clusterStatus()
  const { epoch, appliedIndex, ageTicks, stateAgeMs = 0, leader, degraded, shutOut, isLogFull = false } = status
  const stale = consistency === 'stale' && (isStale(status) || isLogFull)
  return {
    epoch,
    index: appliedIndex,
    consistency,
    stale,
    ageMs: Math.max(ageTicks * tickMs, stateAgeMs),
    leader: leader?.name ?? null,
    degraded,
    ...(stale && isBehindLeader(status) && { behind: true }),
    ...(shutOut && { shutOut })
  }
}
