/** Reads the errors that a node keeps for a team's role, whose texts must stay out of the log. */
import { roleMessage } from '@hivemind/api/requests'
import { HivemindError, type NodeId } from '@hivemind/base'
import { isUnreachable } from '@hivemind/control'
import type { AnyCall } from './call.ts'

/** An answer is worth more than its details, so a slow node is left out. */
const NODE_MS = 2_000

export const mayReadOutput = ({ permission }: Pick<AnyCall['caller'], 'permission'>): boolean =>
  permission === 'admin' || permission === 'operator'

/** @returns the errors by subject; none if the caller may not read them, or the node does not give them */
export async function keptErrors(
  call: AnyCall,
  node: NodeId | undefined,
  role: string,
  subjects: readonly string[]
): Promise<ReadonlyMap<string, string>> {
  if (node === undefined || !mayReadOutput(call.caller) || isUnreachable(call.node.control(), node)) return new Map()
  const query = { role, subjects, count: subjects.length, sinceMs: 0 }
  const reach = await call.node.roleReach()
  try {
    for await (const { part } of reach.askNode(node, 'role-messages', query, NODE_MS, call.stopping)) {
      // A node of release 0.1.6 withholds nothing, and answers with messages that have no subject.
      const kept = KEPT_ERRORS.safeParse(part).data ?? []
      return new Map(kept.map(({ subject, text }) => [subject, text]))
    }
  } catch (error) {
    if (!(error instanceof HivemindError) && !call.stopping.aborted) throw error
  }
  return new Map()
}

const KEPT_ERRORS = roleMessage.pick({ text: true }).extend({ subject: roleMessage.shape.text }).array()
