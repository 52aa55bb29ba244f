/**
 * Keeps the reads of a command that changes something current. Such a command computes its change from what it reads,
 * so on a node that is behind it would find nothing to do, and succeed.
 *
 * The agent first applies all that was committed before the command began (Raft thesis 6.4). Its state never goes back,
 * so a later read is repeated only if it lacks one of the command's own writes.
 */
import type { Client, Meta } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { catchUpThroughLog, lacksCurrentAccess } from './previous.ts'

type Paths = Pick<typeof import('@hivemind/api/internal'), 'PATHS'>

/** @throws {HivemindError} if the agent is behind, or has no quorum; nothing has changed then */
export async function withCurrentReads(client: Client, { PATHS }: Paths, signal: AbortSignal): Promise<Client> {
  await catchUp(client, signal)
  let written = 0
  return {
    ...client,
    call: async (route, ...args) => {
      const reply = await client.call(route, ...args)
      if (PATHS[route].method !== 'GET') {
        written = Math.max(written, indexWrittenBy(reply))
        return reply
      }
      const { meta } = reply as { readonly meta?: Meta }
      // The wait at the end of a command reports a node that is behind by itself.
      if (meta === undefined || meta.index >= written || route === 'convergence-wait') return reply
      await catchUp(client, signal)
      return await client.call(route, ...args)
    },
    askRole: async request => {
      const answer = await client.askRole(request)
      if (answer.type === 'reply') written = Math.max(written, indexWrittenBy(answer.reply))
      return answer
    }
  }
}

async function catchUp(client: Client, signal: AbortSignal): Promise<void> {
  try {
    await client.call('access-show', { query: { consistency: 'linearizable' } }, { signal }).catch(async error => {
      if (!lacksCurrentAccess(error)) throw error
      await catchUpThroughLog(client, signal)
    })
  } catch (cause) {
    if (!(cause instanceof HivemindError)) throw cause
    // The command's own request is refused too, with an error that names the permission which it needs.
    if (cause.code === 'HIVE_API_FORBIDDEN') return
    throw cause.details.changed === 'no' ? cause : new HivemindError({ ...cause.details, changed: 'no' })
  }
}

interface Position {
  readonly index?: number
}

/** The position of a write is the item of the reply, or one of two fields of that item. */
function indexWrittenBy(reply: unknown): number {
  const { item } = reply as { readonly item?: Position & Partial<Record<'place' | 'written', Position | null>> }
  return (item?.place ?? item?.written ?? item)?.index ?? 0
}
