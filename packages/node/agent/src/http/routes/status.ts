/** Routes of the agent itself: its status, state for checkers, and shutdown. */
import type { DebugState, Status } from '@hivemind/api'
import { missingCapabilities } from '@hivemind/control'
import type { NodeView } from '@hivemind/kernel'
import { quorumOf } from '../../monitoring/quorum.ts'
import type { AgentStatus } from '../local-node.ts'
import { type Handler, one, type Service, timeText } from '../service.ts'
import { joinProgress } from './join-progress.ts'
import { problemSummary } from './monitoring.ts'

/** Unreachable members that a status lists by name. */
const NAMES_MAX = 16
/** Missing capabilities that a status lists. */
const UNMET_MAX = 16

export const showStatus: Handler<'status'> = async call => {
  const problems = await problemSummary(call)
  return one(call, 'Status', { ...statusOf(call), problems })
}

export function statusOf (service: Pick<Service, 'node'>): Status {
  const view = service.node.view()
  const {
    self, name, phase, cluster, epoch, lineage, degraded, degradedReason, leader, term, commitIndex, appliedIndex,
    lastIndex, snapshotIndex, stateHash
  } = view
  return {
    id: self, name, phase, health: healthOf(view), cluster, epoch, lineage, degraded, degradedReason, leader,
    term, firstIndex: service.node.firstIndex(), commitIndex, appliedIndex, lastIndex, snapshotIndex, stateHash,
    source: { ...view.source },
    quorum: quorumOf(view),
    members: membersOf(view),
    unmet: unmetNow(service),
    addressErrors: addressErrorsOf(view, service.node.agentStatus()),
    joinsWaiting: view.requests.filter(({ status }) => status === 'waiting').length,
    events: view.eventCount,
    unknownEntries: view.unknownCount,
    heldBack: view.heldBack.map(({ name, since, behind }) => ({ name, since, behind: [...behind] })),
    neededReleases: view.neededReleases.map(({ id: version, addition: feature, index }) =>
      ({ version, feature, index })),
    sessions: view.sessionCount,
    repair: view.repair && { index: view.repair.index, term: view.repair.term },
    joining: view.joining && joinProgress(service),
    refusedFrames: { ...view.refusedFrames },
    agent: agentOf(service.node.agentStatus())
  }
}

function healthOf ({ phase, degraded, leader, repair, joining }: NodeView): Status['health'] {
  if (phase !== 'member') return phase
  if (degraded || leader === null) return 'degraded'
  if (joining?.step === 'requires') return 'joining'
  return repair === null ? 'healthy' : 'repairing'
}

function membersOf ({ members }: NodeView): Status['members'] {
  const count = (condition: string): number => members.filter(member => member.condition === condition).length
  const names = members
    .filter(({ condition }) => condition === 'unreachable')
    .slice(0, NAMES_MAX)
    .map(({ name }) => name)
  const draining = members.filter(({ drainedIndex }) => drainedIndex !== undefined).length
  return {
    ...draining === 0 ? {} : { draining },
    total: members.length,
    alive: count('alive') + count('self'),
    suspect: count('suspect'),
    unreachable: count('unreachable'),
    unknown: count('unknown'),
    names
  }
}

function addressErrorsOf ({ self, members }: NodeView, { peers, addressError }: AgentStatus): Status['addressErrors'] {
  const errors = new Map([...peers, { id: self, addressError }].map(({ id, addressError }) => [id, addressError]))
  return members.flatMap(({ id, name, addresses }) => {
    const error = errors.get(id)
    return error === undefined ? [] : [{ name, addresses: [...addresses], error }]
  }).slice(0, NAMES_MAX)
}

/** Capabilities that enabled roles require and no reachable node provides. */
function unmetNow ({ node }: Pick<Service, 'node'>): Status['unmet'] {
  const control = node.control()
  return [...control.roles.values()].flatMap(role =>
    missingCapabilities(control, role).map(capability => ({ role: role.id, capability }))).slice(0, UNMET_MAX)
}

function agentOf (facts: AgentStatus): Status['agent'] {
  const {
    version, nodeVersion, pid, startedAt, dataDirectory, listen, advertise, tickMs, rssBytes, logBytes,
    eventLoopDelayMs, diskNotes, diskFull, clockStep
  } = facts
  return {
    version,
    nodeVersion,
    pid,
    startedAt: timeText(startedAt),
    dataDirectory,
    listen: [...listen],
    advertise: [...advertise],
    tickMs, rssBytes, logBytes, eventLoopDelayMs,
    clockStep: clockStep === null ? null
      : { at: timeText(clockStep.at), byMs: Math.round(clockStep.byMs), used: clockStep.used },
    diskNotes: diskFull === null ? [...diskNotes] : [...diskNotes, diskFull]
  }
}

export const showDebugState: Handler<'debug-state'> = async call => one(call, 'DebugState', await debugStateOf(call))

export async function debugStateOf ({ node }: Pick<Service, 'node'>): Promise<DebugState> {
  const view = node.view()
  const {
    self, name, cluster, epoch, lineage, term, commitIndex, appliedIndex, appliedTerm, lastIndex, snapshotIndex,
    stateHash
  } = view
  const kept = appliedIndex > 0 && appliedIndex >= node.firstIndex()
  const [last] = kept ? await node.readLog(appliedIndex, 1) : []
  return {
    id: self, name, cluster: cluster?.id ?? null, epoch, lineage, term, firstIndex: node.firstIndex(),
    commitIndex, appliedIndex, appliedTerm, lastIndex, snapshotIndex, stateHash,
    chain: last === undefined ? null : { index: last.index, hash: last.hash },
    standing: view.source.standing,
    voters: [...view.voters],
    learners: [...view.learners],
    outgoing: [...view.outgoing],
    leaders: view.leaders.map(one => ({ term: one.term, leader: one.leader })),
    tombstones: view.tombstones.map(({ id, name, how, index, epoch, reason }) => ({
      id, name, how, index, epoch, reason
    })),
    events: view.eventCount,
    unknownEntries: view.unknownCount,
    sessions: view.sessionCount
  }
}

export const stopAgent: Handler<'agent-stop'> = call => {
  const answer = one(call, 'AgentStopping', { pid: call.node.agentStatus().pid })
  // A graceful shutdown finishes calls in progress, including this one.
  call.node.stop(call.body.reason || `requested over the API by ${call.caller.name}`)
  return answer
}
