/** What `doctor` and `plan` warn of on the nodes that run containers, although it may be no problem yet. */
import type { Client } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'

export interface Warning { readonly object: string, readonly cause: string, readonly remedy: string }

const ANSWER_MS = 3_000

/** None if `placement` is off, does not answer, or is of release 0.1.2: other checks report that. */
export async function hypervisorWarnings (client: Client): Promise<readonly Warning[]> {
  try {
    const reply = await client.askRole({ role: 'placement', ask: 'warnings', reads: true, deadlineMs: ANSWER_MS })
    return reply.type === 'reply' ? reply.reply.item.answer as unknown as readonly Warning[] : []
  } catch (error) {
    if (error instanceof HivemindError) return []
    throw error
  }
}
