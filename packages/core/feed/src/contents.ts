/**
 * The facts of one origin: publishing new ones, applying a delta to stored ones, and checking them.
 *
 * Pure. Contents are never changed, only replaced.
 */
import { type ErrorDetails, LIMITS, NAMES, type NodeId, type WallMs, wallMs } from '@hivemind/base'
import { errorOf } from './errors.ts'
import type { ContentsDelta, Publication } from './input.ts'
import { FEED_LIMITS } from './limits.ts'
import type { Contents, Fact } from './state.ts'

/** The contents of an origin that has just started. */
export const emptyContents = (origin: NodeId, boot: number): Contents => ({
  origin,
  boot,
  seq: 0,
  floor: 0,
  at: wallMs(0),
  facts: []
})

/**
 * Publish facts.
 *
 * @returns the same object when nothing changed, or an error; then none of the facts is published
 */
export function publish(
  contents: Contents,
  published: readonly Publication[],
  at: WallMs,
  bytesMax: number = LIMITS.feedBytesMax
): Contents | ErrorDetails {
  const facts = new Map(contents.facts.map(fact => [fact.key, fact]))
  let { seq, floor } = contents
  for (const { key, value } of published) {
    const error = checkFact(key, value)
    if (error !== null) return error
    if (sameValue(facts.get(key)?.value ?? null, value)) continue
    facts.delete(key) // The newest goes to the end: facts are ordered by their numbers.
    facts.set(key, { key, seq: ++seq, value })
  }
  if (seq === contents.seq) return contents
  const tombstonesMax = Math.max(FEED_LIMITS.tombstonesMax, factsMax(bytesMax) / 8)
  const all = [...facts.values()]
  // Tombstones take space too, and must not keep out facts that fit without them.
  if (all.filter(({ value }) => value === null).length > tombstonesMax || checkSize(all, bytesMax) !== null) floor = seq
  const left = all.filter(({ value, seq: number }) => value !== null || number > floor)
  return checkSize(left, bytesMax) ?? { ...contents, seq, floor, at, facts: left }
}

/** The same facts under another boot: a higher one is newer for every node that has them. */
export const withBoot = (contents: Contents, boot: number): Contents => ({ ...contents, boot })

/**
 * Apply a delta to the stored contents. A sender only sends one when no deletion can be missing (`deltaSuffices`).
 *
 * @returns null when the delta does not fit what is stored
 */
export function applyDelta(stored: Contents | undefined, delta: ContentsDelta): Contents | null {
  const { after, signature: _signature, ...contents } = delta
  if (after === 0) return contents
  if (stored === undefined || stored.boot !== delta.boot || stored.seq < after) return null
  const replaced = new Set(delta.facts.map(({ key }) => key))
  const kept = stored.facts.filter(({ key, seq }) => seq <= after && !replaced.has(key))
  return { ...contents, facts: [...kept, ...delta.facts] }
}

/** Whether contents are as `publish` makes them: within limits, each key once, numbers in order. */
export function isWellFormed({ boot, seq, floor, facts }: Contents, bytesMax: number = LIMITS.feedBytesMax): boolean {
  if (boot < 1 || seq < 1 || floor > seq) return false
  let before = 0
  for (const fact of facts) {
    if (fact.seq <= before || fact.seq > seq || (fact.value === null && fact.seq <= floor)) return false
    before = fact.seq
  }
  if (new Set(facts.map(({ key }) => key)).size !== facts.length) return false
  return facts.every(({ key, value }) => checkFact(key, value) === null) && checkSize(facts, bytesMax) === null
}

/** Keys are ASCII, so their length is their size. */
export const bytesOf = (facts: readonly Fact[]): number =>
  facts.reduce((bytes, { key, value }) => bytes + key.length + (value?.length ?? 0), 0)

function checkFact(key: string, value: Uint8Array | null): ErrorDetails | null {
  const { feedValueBytesMax } = LIMITS
  const { pattern, expected } = NAMES.fact
  if (!pattern.test(key)) {
    return errorOf('HIVE_FEED_FACT', `the fact is named ${JSON.stringify(key.slice(0, 80))}, expected ${expected}`)
  }
  if (value === null || value.length <= feedValueBytesMax) return null
  const message = `fact ${key} has ${value.length} bytes, expected at most ${feedValueBytesMax}`
  return errorOf('HIVE_FEED_FACT', message)
}

/** How many facts a node may publish on a topic of this size. */
export const factsMax = (bytesMax: number): number => bytesMax / LIMITS.feedFactBytes

function checkSize(facts: readonly Fact[], bytesMax: number): ErrorDetails | null {
  const countMax = factsMax(bytesMax)
  if (facts.length > countMax) return errorOf('HIVE_FEED_FULL', `${facts.length} facts, expected at most ${countMax}`)
  const bytes = bytesOf(facts)
  return bytes <= bytesMax ? null : errorOf('HIVE_FEED_FULL', `facts of ${bytes} bytes, expected at most ${bytesMax}`)
}

const sameValue = (one: Uint8Array | null, other: Uint8Array | null): boolean =>
  one === null || other === null
    ? one === other
    : one.length === other.length && one.every((byte, at) => byte === other[at])
