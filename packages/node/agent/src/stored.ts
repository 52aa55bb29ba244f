/**
 * Reads what earlier releases have stored. Each item names the release that needs it, and stays for good.
 * This file is loaded at startup, so it imports little.
 */
import type { SecretKey } from '@hivemind/control'
import type { ClusterProblem } from '@hivemind/role/protocol'
import type { Entry, History } from './history/history.ts'

/** Logged for a cron job that release 0.1.0 ran on other days. */
export const CHANGED_DAYS_WARNING =
  'a day field begins with "*", so the day of the month and the day of the week must both match; ' +
  'release 0.1.0 ran the job when either did. See its next runs: hivemind cron show'

/** The cluster is founded by one of the first entries. */
const FIRST_ENTRIES = [1, 2]
const FOUNDER_ENTRIES_MAX = 1_000

/**
 * Whether a key of secrets was created for a role's write, which shows its recovery key to nobody. Releases up to 0.1.2
 * did that without recording it: when the previous key was lost, or when the founder, which alone had the key of
 * `hivemind init`, was away.
 */
export async function wasMadeUnseen({ index }: SecretKey, history: History): Promise<boolean> {
  const entry = await history.entry(index)
  // Later releases give a reason.
  if (entry?.type !== 'secret-key-changed' || entry.reason !== '' || !/(^| via )role:/.test(entry.actor)) return false
  if (entry.body.from !== '') return true
  const first = await Promise.all(FIRST_ENTRIES.map(async at => await history.entry(at)))
  const [founder] = first.flatMap(one => (one?.type === 'cluster-created' ? one.body.founder.id : []))
  return founder !== undefined && wasAway(founder, await history.about(founder, FOUNDER_ENTRIES_MAX, index))
}

/** Whether the founder was unreachable, or had stopped voting and so deleted its key. Its latest entry comes first. */
function wasAway(founder: string, entries: readonly Entry[]): boolean {
  const own = entries.filter(({ body }) => 'member' in body && body.member === founder).map(({ type }) => type)
  return (
    own.some(type => ['voter-unwanted', 'voter-replaced', 'member-left', 'member-removed'].includes(type)) ||
    own.find(type => type === 'member-failed' || type === 'member-returned') === 'member-failed'
  )
}

/** An agent of 0.1.4 also saved the problems of its debug switches, which have ended with it. */
export const withoutDebugSwitches = <Saved extends Pick<ClusterProblem, 'role' | 'type'>>(saved: readonly Saved[]) =>
  saved.filter(({ role, type }) => role !== '' || (type !== 'log-level-changed' && type !== 'trace-on'))
