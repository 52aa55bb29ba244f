/** Finds a join request by its ID, or by the name of the node that waits. */
import type { Client } from '@hivemind/api'
import { usageError } from '@hivemind/command'

export const requestOperand = {
  name: 'ID', about: 'ID of a request from hivemind join-request list, or the name of a node that waits.'
} as const

/**
 * A node chooses its own name, so a name that several requests claim decides nothing.
 *
 * @returns the word itself if no waiting node has that name
 */
export async function requestIdOf (word: string, client: Client): Promise<string> {
  if (word.startsWith('J-')) return word // Names of nodes have no capitals.
  const { items } = await client.call('join-request-list', { query: { status: 'waiting' } })
  const ids = items.filter(({ claim }) => claim.name === word.toLowerCase()).map(({ id }) => id)
  if (ids.length <= 1) return ids[0] ?? word
  throw usageError(`${ids.length} nodes named ${word} wait: ${ids.slice(0, 10).join(', ')}`,
    'Find the one whose node ID your machine has printed: hivemind join-request show ID')
}
