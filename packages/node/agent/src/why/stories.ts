/**
 * Tells how an object came to its state: each story begins with a change, and follows the causes back to a person or a
 * measurement. It knows the entries of the log, but no role: their words come from the reasons of their writes.
 *
 * Limit: entries that an earlier release wrote may tell less.
 */
import type { Explanation, Story } from '@hivemind/api'
import { authorOf, type Entry, type History, isMeasurement, resourceOf } from '../history/history.ts'
import { timeText } from '../os/time.ts'
import { clauseOf } from './clauses.ts'
import type { Subject } from './subjects.ts'

/** Limits the stories of an object, besides those of its `lasting` entries. */
const STORIES_MAX = 3
const CAUSES_MAX = 200
/** Limits the entries that are followed for one object, including those that turn out to belong to an earlier story. */
const FOLLOWED_MAX = 500
const STEPS_MAX = 8

/**
 * Entries of which each was caused by the next. It ends at its `origin`, where the log has `lost` the next cause, or
 * where it is too `far` to follow.
 */
interface Chain {
  readonly entries: readonly Entry[]
  readonly end: 'origin' | 'lost' | 'far'
}

/** A time in milliseconds since 1970, as people read it. */
export type Clock = (at: number) => string

export async function storiesOf(
  subject: Subject,
  history: History,
  clock: Clock
): Promise<Pick<Explanation, 'stories' | 'notes'>> {
  const { lasting, createdAt } = subject
  const chains = await chainsOf(subject, history)
  const stories = await Promise.all(chains.map(async chain => await storyOf(chain, history, clock)))
  const notes = chains.flatMap((chain, at) => (stories[at]?.origin.type === 'unknown' ? gapIn(chain) : []))
  const first = history.node.firstIndex()
  const isCut = first > 1 && (lasting.at(-1) ?? first) < first
  if (isCut && createdAt !== undefined) notes.push(`It has existed since ${clock(createdAt)}.`)
  if (isCut || chains.some(({ end }) => end === 'lost'))
    notes.push(
      `This node's log does not go back that far: it begins with entry ${first}. Another node may have more ` +
        'history.'
    )
  return { stories, notes: [...new Set(notes)] }
}

/** @param changes - of any objects, the latest first */
export async function storiesFrom(changes: readonly Entry[], history: History, clock: Clock): Promise<Story[]> {
  const chains = await chainsOf({ changes, lasting: [] }, history)
  return await Promise.all(chains.map(async chain => await storyOf(chain, history, clock)))
}

/** Changes that have the same origin are one story, which the latest of them begins. */
async function chainsOf(
  { changes, lasting }: Pick<Subject, 'changes' | 'lasting'>,
  history: History
): Promise<readonly Chain[]> {
  const chains: Chain[] = []
  const followed = new Set<number>()
  for (const change of changes) {
    if (chains.length === STORIES_MAX) break
    const chain = await follow(change, history, followed)
    if (chain !== null) chains.push(chain)
  }
  for (const index of lasting) {
    const entry = await history.entry(index)
    if (entry === null || chains.some(({ entries }) => entries.includes(entry))) continue
    const chain = await follow(entry, history, new Set())
    if (chain !== null) chains.push(chain)
  }
  return chains.sort((one, other) => (other.entries[0]?.index ?? 0) - (one.entries[0]?.index ?? 0))
}

/** @returns null if it leads to an entry that was followed before */
async function follow(change: Entry, history: History, followed: Set<number>): Promise<Chain | null> {
  const entries: Entry[] = []
  for (let entry: Entry | null = change; entry !== null;) {
    if (followed.has(entry.index)) return null
    followed.add(entry.index)
    entries.push(entry)
    const cause: number | null = await history.causeOf(entry)
    if (cause === null)
      return { entries, end: namesRemoval(entry) && history.node.firstIndex() > 1 ? 'lost' : 'origin' }
    if (cause < history.node.firstIndex()) return { entries, end: 'lost' }
    if (entries.length === CAUSES_MAX || followed.size >= FOLLOWED_MAX) return { entries, end: 'far' }
    entry = await history.entry(cause)
  }
  return { entries, end: 'origin' }
}

const namesRemoval = (entry: Entry): boolean => entry.cause.startsWith('removed ') && !authorOf(entry).isPerson

async function storyOf({ entries, end }: Chain, history: History, clock: Clock): Promise<Story> {
  const ids = await Promise.all(entries.map(async entry => resourceOf(entry) || (await history.memberOf(entry))))
  // Of consecutive changes to one object, keep the earliest, because its cause leads to another object.
  const turns = entries
    .map((entry, at) => ({ entry, id: ids[at] ?? '' }))
    .filter(({ id }, at) => at === 0 || id === '' || id !== ids[at + 1])
  const told = turns.filter((_, at) => at < STEPS_MAX - 1 || at === turns.length - 1)
  const steps = await Promise.all(
    told.map(async ({ entry, id }, at) => {
      const object = id === '' ? 'a node' : id === told[at - 1]?.id ? 'it' : await history.label(id)
      const time = clock(entry.at)
      const clause = await clauseOf(entry, object, history)
      const text = at === 0 ? `At ${time}, ${clause}.` : `That goes back to ${time}, when ${clause}.`
      return { text, index: entry.index, at: timeText(entry.at) }
    })
  )
  const last = entries.at(-1) as Entry
  const { name, isPerson } = authorOf(last)
  const type = isPerson ? 'person' : end === 'origin' && isMeasurement(last) ? 'measurement' : 'unknown'
  return { steps, origin: { type, name } }
}

function gapIn({ entries, end }: Chain): readonly string[] {
  const last = entries.at(-1) as Entry
  if (end === 'far') return [`There are earlier causes before entry ${last.index}: hivemind log show ${last.index}.`]
  const { name, text } = authorOf(last)
  return end === 'origin' && name.startsWith('role:') ? [`The log does not show why ${text} did that.`] : []
}
