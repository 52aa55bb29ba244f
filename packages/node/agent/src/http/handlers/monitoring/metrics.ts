/**
 * The handlers for metrics, the resource usage of nodes, and service discovery. The targets for Prometheus have the
 * format of its `http_sd_configs`.
 */
import type { NodeUsage, TargetGroup } from '@hivemind/api'
import { errorOf, METRICS_MEDIA } from '@hivemind/api/internal'
import { usageSample } from '@hivemind/api/requests'
import { HivemindError } from '@hivemind/base'
import type { MemberView } from '@hivemind/kernel'
import { SERVICES } from '@hivemind/role/protocol'
import { SAMPLES_MAX } from '../../../facts/node-usage.ts'
import { instancesIn } from '../../../monitoring/services/instances.ts'
import { nodeTargets, serviceTargets } from '../../../monitoring/targets.ts'
import { exposition, olderText } from '../../../status/metrics.ts'
import { accepts, type Call, type HandlersOf, list } from '../../call/call.ts'
import { findMember, memberNamed, unknownMember } from '../../call/lookups.ts'

/** After its start a voter has the facts of all nodes within two rounds of anti-entropy. */
const FACTS_KNOWN_MS = 10_000

/** How many nodes `usage-list` asks. Each one takes a connection. */
const NODES_MAX = 100
/** A list should not wait for a node that is slow. */
const NODE_MS = 2_000

export const handlers: HandlersOf<'metrics'> = {
  async metrics(call) {
    const text = await metricsOf(call)
    const isOlder = accepts(call, 'text/plain') && !accepts(call, 'application/openmetrics-text')
    call.reply.header('content-type', isOlder ? 'text/plain; version=0.0.4; charset=utf-8' : METRICS_MEDIA)
    return isOlder ? olderText(text) : text
  },

  async 'service-list'(call) {
    const {
      node: { monitor },
      query: { service: wanted }
    } = call
    const remote = monitor.knowsAll ? null : await call.reads.fromLeader('service-list', call)
    if (remote !== null) return { ...list(call, 'ServiceInstanceList', remote.items), complete: remote.complete }
    const items = instancesIn(call.node.control(), monitor.topic(SERVICES)).filter(
      ({ service }) => wanted === undefined || service === wanted
    )
    return { ...list(call, 'ServiceInstanceList', items), complete: monitor.knowsAll }
  },

  async 'usage-list'(call) {
    const { node: name } = call.query
    if (name === undefined) {
      const members = call.node.view().members.slice(0, NODES_MAX)
      return list(call, 'NodeUsageList', await Promise.all(members.map(async member => await usageOf(call, member, 1))))
    }
    const member = findMember(call, name)
    if (member === undefined) throw unknownMember(call, name)
    return list(call, 'NodeUsageList', [await usageOf(call, member, SAMPLES_MAX)])
  },

  'prometheus-nodes'(call) {
    checkKnown(call)
    return nodeTargets(call.node.control(), id => call.node.monitor.httpsOf(id), call.request.headers.host ?? '')
  },

  'prometheus-services'(call): TargetGroup[] {
    checkKnown(call)
    return serviceTargets(call.node.control(), call.node.monitor.topic(SERVICES), call.query.service)
  }
}

async function metricsOf(call: Call<'metrics'>): Promise<string> {
  const { node, query, deadlineMs } = call
  const member = query.node === undefined ? null : await memberNamed(call, query.node)
  if (member === null || member.condition === 'self') return await exposition(call)
  const signal = AbortSignal.timeout(deadlineMs)
  return await node.monitor.expositionOf(member.id, signal).catch((error: unknown) => {
    throw notKnown(`${member.name} did not return its metrics: ${(error as Error).message}`)
  })
}

/**
 * Fail unless this agent knows all targets. Prometheus keeps its old targets after an error, whereas an incomplete list
 * would make it drop the missing ones.
 */
function checkKnown({ node }: Call<'prometheus-nodes'> | Call<'prometheus-services'>): void {
  const { phase, degraded, leader } = node.clusterStatus()
  if (phase !== 'member' || degraded || leader === null)
    throw notKnown('this agent cannot reach a quorum, so its targets may be out of date')
  if (!node.monitor.knowsAll) throw notKnown('only a voter knows the targets of all nodes')
  if (Math.abs(Date.now() - node.agentStatus().startedAt) < FACTS_KNOWN_MS)
    throw notKnown('this agent has just started, and does not know the targets of all nodes yet')
}

const notKnown = (message: string): HivemindError => new HivemindError(errorOf('HIVE_API_NOT_KNOWN', message))

async function usageOf(
  { node, deadlineMs }: Call<'usage-list'>,
  { id, name, condition }: MemberView,
  count: number
): Promise<NodeUsage> {
  const withoutSamples = (problem: string): NodeUsage => ({ node: name, samples: [], problem })
  if (condition === 'unreachable') return withoutSamples('it is unreachable')
  try {
    const answer = await node.askUsage(id, count, AbortSignal.timeout(Math.min(NODE_MS, deadlineMs)))
    const { data: samples } = usageSample.array().max(count).safeParse(answer)
    return samples === undefined ? withoutSamples('its answer is invalid') : { node: name, samples }
  } catch (error) {
    return withoutSamples((error as Error).message)
  }
}
