/** Reads errors and problems as a user does: only from their words. Pure. */
import { commandsOf } from '../../../rig/clients/remedies.ts'

/** The words with which a remedy offers a seek that neither skips nor repeats an event. */
const EXACT_WAYS = [
  'If its tables still have its work',
  'If its present code is to apply all events since then',
  'Continue where its replacement stopped'
]

/** The `role seek` that follows these words in a remedy. */
export function seekAfter(words: string, remedy: string): string | undefined {
  if (!remedy.includes(words)) return undefined
  return commandsOf(remedy.slice(remedy.indexOf(words))).find(command => command.startsWith('role seek '))
}

export const exactSeekIn = (remedy: string): string | undefined =>
  EXACT_WAYS.map(words => seekAfter(words, remedy)).find(Boolean)

export const asksForRelease = (remedy: string): boolean => remedy.includes('Release a version that reads this type')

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
