/** The facts that roles get on a topic. Check results from before a node's return do not count as passing. Pure. */
import type { StoredContents } from '@hivemind/feed'
import { type Kernel, outdatedOrigins } from '@hivemind/kernel'
import { parseFacts } from '../../facts/observations.ts'
import { SERVICES_TOPIC } from '../../facts/topics.ts'

const NO_CONTENTS: ReadonlyMap<string, StoredContents> = new Map()

/** Roles are sent whatever is a new object, so each version is converted only once. */
const converted = new WeakMap<StoredContents, StoredContents>()

export function watchedTopic(kernel: Kernel, topic: string): ReadonlyMap<string, StoredContents> {
  const stored = kernel.topics.get(topic)?.stored ?? NO_CONTENTS
  const outdated = new Set<string>(topic === SERVICES_TOPIC ? outdatedOrigins(kernel, topic) : [])
  if (outdated.size === 0) return stored
  return new Map([...stored].map(([origin, one]) => [origin, outdated.has(origin) ? asUnconfirmed(one) : one]))
}

/** With the health `unknown`, name servers and balancers treat an instance as they did while its node was away. */
function asUnconfirmed(stored: StoredContents): StoredContents {
  const known = converted.get(stored)
  if (known !== undefined) return known
  const values = parseFacts(stored.contents.facts)
  const facts = stored.contents.facts.map(fact => {
    const instance = Object(values[fact.key])
    if (instance.health !== 'passing') return fact
    return { ...fact, value: Buffer.from(JSON.stringify({ ...instance, health: 'unknown' })) }
  })
  const unconfirmed = { ...stored, contents: { ...stored.contents, facts } }
  converted.set(stored, unconfirmed)
  return unconfirmed
}
