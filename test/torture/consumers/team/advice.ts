/** Reads warnings, errors and problems as a user does: only from their words. Pure. */
import { commandsOf } from '../../../rig/clients/remedies.ts'
import type { NamedEntries } from '../examples/excuses.ts'

const SPAN = String.raw`entr(?:y|ies) (\d+)(?: to (\d+))?\)?`
/** A forecast excuses nothing, because it also names the events that the change then takes care of. */
const NAMINGS = [
  ['skipped', new RegExp(`stopped before [^,]*?${SPAN}`, 'g')],
  ['repeated', new RegExp(`${SPAN} may be repeated`, 'g')]
] as const

export const namedEntriesIn = (text: string): NamedEntries[] =>
  NAMINGS.flatMap(([as, words]) =>
    [...text.matchAll(words)].map(([, first, last = first]) => ({ as, first: Number(first), last: Number(last) }))
  )

/** Each `role seek` that the text spells out. */
export const seeksIn = (text: string): string[] =>
  text
    .split('\n')
    .flatMap(line => commandsOf(line))
    .filter(command => /^role seek .* --to /.test(command))

/** The entries that the first seek of the advice would apply, unless the team has made up for them. */
export function leftEntriesIn(text: string): readonly [number, number] | undefined {
  const [, first, last = first] = new RegExp(`had itself left [^,]*?${SPAN}`).exec(text) ?? []
  return first !== undefined && text.includes('apply them first') ? [Number(first), Number(last)] : undefined
}

export interface ReplayAdvice {
  /** It begins a transaction, and leaves it open. */
  readonly sql: string
  /** All work from this entry on must be undone in that transaction. */
  readonly undoFrom: number
}

/** @throws {Error} if a step is missing */
export function replayAdviceIn(text: string): ReplayAdvice {
  const steps =
    /^1\. Run this [^\n]*:\n(.+)^2\. In the same transaction, undo all work .*? from entry (\d+) .+^3\. Commit/ms
  const [, sql, undoFrom] = steps.exec(text) ?? []
  if (sql === undefined) throw new Error(`the team finds no steps for a replay in: ${text}`)
  return { sql: sql.trim(), undoFrom: Number(undoFrom) }
}

/** The schema, as SQL, to which a problem tells the team to give access; undefined if it advises something else. */
export const schemaToOpenIn = (cause: string, remedy: string): string | undefined =>
  /access to that schema, and put the schema first in its search_path/.test(remedy)
    ? /the schema ("[^"]+")/.exec(cause)?.[1]
    : undefined
