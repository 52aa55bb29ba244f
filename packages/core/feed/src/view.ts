/** Read access to the facts of an origin. Pure. */
import type { NodeId, WallMs } from '@hivemind/base'
import type { Feed } from './state.ts'

export interface FactsView {
  readonly boot: number
  readonly seq: number
  /** Time of the last change, by the origin's clock. */
  readonly at: WallMs
  readonly facts: ReadonlyMap<string, Uint8Array>
}

/** @returns null when the facts of the origin are not stored here */
export function factsOf(feed: Feed, origin: NodeId): FactsView | null {
  const contents = feed.stored.get(origin)?.contents
  if (contents === undefined) return null
  const { boot, seq, at, facts } = contents
  return { boot, seq, at, facts: new Map(facts.flatMap(({ key, value }) => (value === null ? [] : [[key, value]]))) }
}
