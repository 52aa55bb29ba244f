/** Routes for monitoring: problems, metrics, and service discovery in the format of Prometheus's `http_sd_configs`. */
import { type EndedProblem, errorOf, METRICS_MEDIA, type TargetGroup } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { SERVICES } from '@hivemind/role/protocol'
import { exposition, olderText } from '../../status/metrics.ts'
import type { EndedEpisode } from '../../monitoring/problem-history.ts'
import { nodeTargets, serviceTargets } from '../../monitoring/targets.ts'
import { accepts, type Call, type Handler, list } from '../service.ts'
import { timeText } from '../../os/time.ts'
import { memberNamed } from '../write-commands.ts'
import { shownProblem } from '../../status/status.ts'

/** After its start a voter has the facts of all nodes within two rounds of anti-entropy. */
const FACTS_KNOWN_MS = 10_000

export const listProblems: Handler<'problem-list'> = async call => {
  const { problems, complete } = await call.node.monitor.problems(call.deadlineMs)
  return { ...list(call, 'ProblemList', problems.map(shownProblem)), complete }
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
