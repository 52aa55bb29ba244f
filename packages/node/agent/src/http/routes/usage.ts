/** The route that shows the CPU, memory and disk of nodes. */
import type { NodeUsage } from '@hivemind/api'
import { usageSample } from '@hivemind/api/requests'
import type { MemberView } from '@hivemind/kernel'
import { SAMPLES_MAX } from '../../facts/node-usage.ts'
import { type Call, type Handler, list } from '../service.ts'
import { findMember, unknownMember } from '../write-commands.ts'

/** Each node that is asked takes a connection. */
const NODES_MAX = 100
/** A list should not wait for a node that is slow. */
const NODE_MS = 2_000

export const listUsage: Handler<'usage-list'> = async call => {
  const { node: name } = call.query
  if (name === undefined) {
    const members = call.node.view().members.slice(0, NODES_MAX)
    return list(call, 'NodeUsageList', await Promise.all(members.map(async member => await usageOf(call, member, 1))))
  }
  const member = findMember(call, name)
  if (member === undefined) throw unknownMember(call, name)
  return list(call, 'NodeUsageList', [await usageOf(call, member, SAMPLES_MAX)])
}

async function usageOf (
  { node: { usage }, deadlineMs }: Call<'usage-list'>, { id, name, condition }: MemberView, count: number
): Promise<NodeUsage> {
  const unknown = (problem: string): NodeUsage => ({ node: name, samples: [], problem })
  if (condition === 'self') return { node: name, samples: [...usage.latest(count)] }
  if (condition === 'unreachable') return unknown('it is unreachable')
  try {
    const answer = await usage.ask(id, count, AbortSignal.timeout(Math.min(NODE_MS, deadlineMs)))
    const { data: samples } = usageSample.array().max(count).safeParse(answer)
    return samples === undefined ? unknown('its answer is invalid') : { node: name, samples }
  } catch (error) { return unknown((error as Error).message) }
}
