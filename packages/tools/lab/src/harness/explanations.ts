/** What `hivemind why` tells of the machines and guests of a demo, before their cluster is deleted. */
import type { Client, Explanation } from '@hivemind/api'
import { resourceIn } from '@hivemind/api/internal'
import { explanationText, localZone } from '@hivemind/command/health'
import type { Style } from '@hivemind/command/output'

const ENTRIES_MAX = 10_000
const OBJECTS_MAX = 100

/** Explain each machine and guest, the newest last. Errors are ignored, so that the demo still shows its figures. */
export async function explainCreated(client: Client): Promise<readonly Explanation[]> {
  const nothing = () => ({ items: [] })
  const { items } = await client.call('log-read', { query: { tail: ENTRIES_MAX, consistency: 'stale' } }).catch(nothing)
  const objects = items
    .flatMap(({ type, payload }) => resourceIn(type, payload) ?? [])
    .filter(({ kind }) => kind === 'machine' || kind === 'vm')
    .slice(-OBJECTS_MAX)
  const found = [] as Explanation[]
  const zone = localZone()
  for (const { id: object } of objects)
    found.push(...(await client.call('why', { query: { object, zone } }).catch(nothing)).items)
  return found
}

/** The newest explanation as lines of text. */
export const lastExplained = (explanations: readonly Explanation[], style: Style): readonly string[] =>
  explanations.slice(-1).flatMap(one => ['', `hivemind why ${explanationText(one, style)}`])
