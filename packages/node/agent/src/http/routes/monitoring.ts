/** Routes for monitoring: problems, metrics, and service discovery in the format of Prometheus's `http_sd_configs`. */
import {
  type ClusterProblem, type EndedProblem, errorOf, METRICS_MEDIA, type ProblemSummary, type TargetGroup
} from '@hivemind/api'
import { underCauses } from '@hivemind/api/health'
import { HivemindError } from '@hivemind/base'
import { type ClusterProblem as KnownProblem, SERVICES } from '@hivemind/role/protocol'
import { exposition } from '../../monitoring/metrics.ts'
import { olderText } from '../../monitoring/open-metrics.ts'
import type { EndedEpisode } from '../../monitoring/problem-history.ts'
import { nodeTargets, serviceTargets } from '../../monitoring/targets.ts'
import { accepts, type Call, type Handler, list, timeText } from '../service.ts'
import { memberNamed } from '../write-commands.ts'

const WORST_MAX = 5
const EFFECTS_MAX = 2
/** After its start a voter has the facts of all nodes within two rounds of anti-entropy. */
const FACTS_KNOWN_MS = 10_000

const shown = ({ since, nodes, dependsOn, ...rest }: KnownProblem): ClusterProblem =>
  ({ ...rest, since: timeText(since), nodes: [...nodes], ...dependsOn && { dependsOn: [...dependsOn] } })

export const listProblems: Handler<'problem-list'> = async call => {
  const { problems, complete } = await call.node.monitor.problems(call.deadlineMs)
  return { ...list(call, 'ProblemList', problems.map(shown)), complete }
}

export const shownEnded = (
  { role, type, object, severity, cause, since, endedAt, nodes }: EndedEpisode
): EndedProblem =>
  ({ role, type, object, severity, cause, since: timeText(since), endedAt: timeText(endedAt), nodes: [...nodes] })

export const listEndedProblems: Handler<'problem-history'> = async call => {
  const { node, query: { since }, deadlineMs } = call
  const { ended, complete } = await node.monitor.records.ended(since === undefined ? 0 : Date.parse(since), deadlineMs)
  return { ...list(call, 'EndedProblemList', ended.map(shownEnded)), complete }
}

/** The part of `status` about problems. */
export async function problemSummary (
  { node, deadlineMs }: Pick<Call<'status'>, 'node' | 'deadlineMs'>
): Promise<ProblemSummary> {
  const { problems, complete } = await node.monitor.problems(deadlineMs)
  const count = (wanted: string): number => problems.filter(({ severity }) => severity === wanted).length
  const muted = problems
    .filter(one => one.muted !== undefined)
    .map(({ role, type, object }) => ({ role, type, object }))
  const all = problems.map(shown)
  const groups = underCauses(all).slice(0, WORST_MAX)
    .map(({ problem, effects }) => ({ problem, effects: effects.slice(0, EFFECTS_MAX) }))
  return {
    critical: count('critical'), warning: count('warning'), info: count('info'), complete,
    worst: all.slice(0, WORST_MAX), ...all.some(({ causedBy }) => causedBy !== undefined) && { groups },
    ...muted.length > 0 && { muted }
  }
}

export const showMetrics: Handler<'metrics'> = async call => {
  const text = await metricsOf(call)
  const isOlder = accepts(call, 'text/plain') && !accepts(call, 'application/openmetrics-text')
  call.reply.header('content-type', isOlder ? 'text/plain; version=0.0.4; charset=utf-8' : METRICS_MEDIA)
  return isOlder ? olderText(text) : text
}

async function metricsOf (call: Call<'metrics'>): Promise<string> {
  const { node, query, deadlineMs } = call
  const member = query.node === undefined ? null : await memberNamed(call, query.node)
  if (member === null || member.condition === 'self') return await exposition(call)
  const signal = AbortSignal.timeout(deadlineMs)
  return await node.monitor.expositionOf(member.id, signal).catch((error: unknown) => {
    throw unknown(`${member.name} does not tell its metrics: ${(error as Error).message}`)
  })
}

export const listNodeTargets: Handler<'prometheus-nodes'> = call => {
  checkKnown(call)
  return nodeTargets(call.node.control(), id => call.node.monitor.httpsOf(id), call.request.headers.host ?? '')
}

export const listServiceTargets: Handler<'prometheus-services'> = (call): TargetGroup[] => {
  checkKnown(call)
  return serviceTargets(call.node.control(), call.node.monitor.topic(SERVICES), call.query.service)
}

/** Prometheus keeps its targets after an error, and drops those that a list lacks. */
function checkKnown ({ node }: Call<'prometheus-nodes'> | Call<'prometheus-services'>): void {
  const { phase, degraded, leader } = node.clusterStatus()
  if (phase !== 'member' || degraded || leader === null)
    throw unknown('this agent has no contact to a quorum, so its targets may be out of date')
  if (!node.monitor.knowsAll) throw unknown('only a voter knows the targets of all nodes')
  if (Date.now() - node.agentStatus().startedAt < FACTS_KNOWN_MS)
    throw unknown('this agent has just started, and does not know the targets of all nodes yet')
}

const unknown = (message: string): HivemindError => new HivemindError(errorOf('HIVE_API_NOT_KNOWN', message))
