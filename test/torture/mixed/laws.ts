/**
 * The checker of the mixed run. It knows no fault and no incident, only seven laws (test/torture/README.md). Each
 * allowance of the first five names the page of the manual that states it. The last two make none for the manual. Pure.
 */
import { excusesOf } from './excuses.ts'
import { deniesChange, type Entry, entriesOf, type Facts, type History, type SeenProblem, timeOf } from './history.ts'
import { isOneWay } from './steps.ts'

export interface Violation {
  readonly law: 1 | 2 | 3 | 4 | 5 | 6 | 7 | 'calm'
  readonly atMs: number
  readonly text: string
}

const ALARM_MS = 45_000
/** When one cause follows another, its problem takes this long to appear (reference/evidence.md). */
const NEXT_PROBLEM_MS = 15_000
/** A role moves after 15 seconds without contact, and its successor waits for the old lease (how-to/roles.md). */
const VACANCY_MS = 45_000
export const RECOVERY_MS = 120_000

export const violationsOf = (history: History): readonly Violation[] =>
  [
    silentOutages,
    failedRecoveries,
    brokenPromises,
    silentLosses,
    doubleHolders,
    missingHolders,
    interruptions,
    openings,
    falseNotices
  ].flatMap(law => [...law(history)])

const lookText = ({ node, verdict, problems }: Entry<'look'>): string =>
  verdict === null
    ? `${node} does not answer`
    : `${node} says ${verdict} (${problems.map(({ type, object }) => `${type} ${object}`).join(', ') || 'no problems'})`

/** The absence of a drained node is muted, but still named (how-to/monitoring.md). */
const isAlarm = ({ severity, muted }: SeenProblem): boolean => (muted?.severity ?? severity) !== 'info'

/** The disks that a restore has kept are no alarm, but the advice to discard them must be right too. */
export const needsOperator = ({ type, severity, muted }: SeenProblem): boolean =>
  severity !== 'info' || (type === 'kept-disks' && muted === undefined)

const explains = ({ verdict, problems }: Entry<'look'>, needs: readonly string[]): boolean =>
  verdict === null ||
  verdict === 'degraded' ||
  problems
    .filter(isAlarm)
    .some(({ object }) =>
      needs.some(need => (need.endsWith('*') ? object.startsWith(need.slice(0, -1)) : object === need))
    )

/** The first and the last attempt of each series of failures. */
function outagesOf(history: History): ReadonlyArray<{ first: Entry<'probe'>; last: Entry<'probe'> }> {
  const firsts = new Map<string, Entry<'probe'>>()
  const lasts = new Map<Entry<'probe'>, Entry<'probe'>>()
  for (const probe of entriesOf(history, 'probe')) {
    const first = firsts.get(probe.client) ?? probe
    if (probe.error === null) firsts.delete(probe.client)
    else {
      firsts.set(probe.client, first)
      lasts.set(first, probe)
    }
  }
  return [...lasts].map(([first, last]) => ({ first, last }))
}

/** Law 1: every agent that answers admits an outage of 45 seconds. */
function* silentOutages(history: History): Iterable<Violation> {
  const looks = entriesOf(history, 'look')
  for (const { first, last } of outagesOf(history)) {
    const during = looks.filter(({ atMs }) => atMs >= first.startMs && atMs <= last.startMs)
    const alarms = during.filter(look => explains(look, first.needs))
    const silent = during.find(
      look =>
        look.startMs >= first.startMs + ALARM_MS &&
        !alarms.some(
          ({ node, atMs }) => node === look.node && atMs <= look.atMs && atMs >= look.startMs - NEXT_PROBLEM_MS
        )
    )
    if (silent === undefined) continue
    const text = `${first.client} has failed since ${timeOf(first.startMs)} (${first.error}), and ${lookText(silent)}`
    yield { law: 1, atMs: silent.atMs, text }
  }
}

/** When the last fault or command ended. */
export const quietSinceMs = (history: History): number =>
  history.findLast(({ type }) => type === 'heal' || type === 'command')?.atMs ?? history[0]?.atMs ?? 0

/** What is not known to be well at the end of a history. Evidence from before a fault or command does not count. */
export function complaintsOf(history: History): readonly string[] {
  const sinceMs = quietSinceMs(history)
  const latest = new Map<string, { startMs: number; complaint: string | null }>()
  for (const { client, startMs, error } of entriesOf(history, 'probe'))
    latest.set(client, { startMs, complaint: error === null ? null : `${client} fails (${error})` })
  for (const look of entriesOf(history, 'look')) {
    const isWell = look.verdict === 'healthy' && !look.problems.some(needsOperator)
    latest.set(look.node, { startMs: look.startMs, complaint: isWell ? null : lookText(look) })
  }
  return [...latest].flatMap(([name, { startMs, complaint }]) =>
    startMs < sinceMs ? `nothing is known of ${name}` : (complaint ?? [])
  )
}

/** Law 2: two minutes after the last fault and the last remedy, all is well. */
function* failedRecoveries(history: History): Iterable<Violation> {
  for (const end of entriesOf(history, 'settled')) {
    const past = history.slice(0, history.indexOf(end))
    const complaints = end.atMs - quietSinceMs(past) >= RECOVERY_MS ? complaintsOf(past) : []
    if (complaints.length > 0) yield { law: 2, atMs: end.atMs, text: `after two minutes, ${complaints.join('; ')}` }
  }
}

function* wrongEffects(command: Entry<'command'>, before: Facts, after: Facts): Iterable<string> {
  for (const { fact, becomes, lasts } of command.effects) {
    const hasChanged = after[fact] !== before[fact]
    if (deniesChange(command) && hasChanged)
      yield `"${command.line}" denied a change, but ${fact} went from "${before[fact]}" to "${after[fact]}"`
    if (command.code === 0 && !lasts && (becomes === undefined ? !hasChanged : after[fact] !== becomes))
      yield `"${command.line}" succeeded, but ${fact} is "${after[fact]}"`
  }
}

/** Law 3: a command tells the truth. A fault may delay a lasting effect, but only until the cluster has settled. */
function* brokenPromises(history: History): Iterable<Violation> {
  const promises = new Map<string, { line: string; becomes: string | undefined }>()
  function* check(facts: Facts, atMs: number): Iterable<Violation> {
    for (const [fact, { line, becomes }] of promises) {
      if (facts[fact] === becomes) continue
      promises.delete(fact)
      yield { law: 3, atMs, text: `after "${line}", ${fact} should be "${becomes}", but is "${facts[fact]}"` }
    }
  }
  for (const entry of history) {
    if (entry.type === 'facts') yield* check(entry.facts, entry.atMs)
    if (entry.type !== 'command') continue
    const { line, code, effects, facts, atMs } = entry
    for (const { fact, becomes, lasts } of deniesChange(entry) ? [] : effects) {
      if (code === 0 && lasts) promises.set(fact, { line, becomes })
      else promises.delete(fact)
    }
    if (facts === undefined) continue
    for (const text of wrongEffects(entry, facts.before, facts.after)) yield { law: 3, atMs, text }
    yield* check(facts.after, atMs)
  }
}

const TIME = '\\d{4}-\\d\\d-\\d\\d[T ][\\d:.]+(?:Z| UTC)'
const LOSS = new RegExp(`(?:(?:written|writes) (?:after|since|between)|from the backup of) (${TIME})`)
/** After a wrong clock, a promotion admits that it cannot date its loss (how-to/standbys.md). */
const UNDATED_LOSS = /written (?:after|between) (?:the last transfer \(a wrong clock|\S+ \(or earlier:)/
/** `--salvage` names each file that it leaves out (how-to/restores.md), and this one has all writes. */
const LOST_FILE = /is missing the files that were unreadable in its backup:\s+orders\b/

/** From when a text says that writes to the volume are lost. Within its application, `shop_data` is called `data`. */
function lossFromMs(text: string, volume: string): number {
  const isNamed = text.includes(volume) || text.includes(`volume ${volume.replace(/^[^_]*_/, '')}:`)
  if (isNamed && (UNDATED_LOSS.test(text) || LOST_FILE.test(text))) return 0
  const time = LOSS.exec(text)?.[1]
  return isNamed && time !== undefined ? Date.parse(time) : Infinity
}

/** For each announcement of a loss, a test whether it covers a write. A remedy only offers a loss, so it is none. */
function* announcementsOf(history: History, volume: string): Iterable<(write: Entry<'write'>) => boolean> {
  const causes = new Set<string>()
  for (const { problems, atMs: untilMs } of entriesOf(history, 'look')) {
    for (const { object, cause } of problems.filter(one => !causes.has(one.cause))) {
      causes.add(cause)
      const fromMs = lossFromMs(`${object} ${cause}`, volume)
      if (fromMs < Infinity) yield ({ atMs }) => atMs >= fromMs && atMs <= untilMs
    }
  }
  for (const command of entriesOf(history, 'command').filter(one => !deniesChange(one))) {
    const fromMs = lossFromMs(command.output, volume)
    if (fromMs === Infinity) continue
    const settledMs = entriesOf(history, 'settled').find(({ atMs }) => atMs >= command.atMs)?.atMs ?? Infinity
    const replaced = entriesOf(history, 'write').findLast(({ atMs }) => atMs < command.startMs)?.server
    // The cluster goes on with an interrupted order, and a node that is cut off with its replica (how-to/nodes.md).
    yield ({ atMs, server }) =>
      atMs >= fromMs && atMs <= (command.code !== 0 || server === replaced ? settledMs : command.atMs)
  }
}

/** Law 4: an acknowledged write is served, unless its loss was announced. */
export function* silentLosses(history: History): Iterable<Violation> {
  for (const [volume, writes] of Map.groupBy(entriesOf(history, 'write'), write => write.volume)) {
    const announcements = [...announcementsOf(history, volume)]
    const owed = new Set(writes.filter(write => !announcements.some(covers => covers(write))))
    for (const read of entriesOf(history, 'read').filter(one => one.volume === volume)) {
      const served = new Set(read.numbers)
      const lost = [...owed].filter(({ number, atMs }) => atMs < read.startMs && !served.has(number))
      if (lost.length === 0) continue
      for (const write of lost) owed.delete(write)
      const period = [lost[0], lost.at(-1)].map(write => new Date(write?.atMs ?? 0).toISOString()).join(' to ')
      yield { law: 4, atMs: read.atMs, text: `${volume} lacks ${lost.length} writes of ${period}, and nothing said so` }
    }
  }
}

/** Law 5: once a new holder has acted, no earlier one acts on another node. */
function* doubleHolders(history: History): Iterable<Violation> {
  const woken = new Set<string>()
  const reported = new Set<number>()
  let holder: Entry<'act'> | undefined
  for (const entry of history) {
    if (entry.type === 'wake') woken.add(entry.node)
    if (entry.type !== 'act') continue
    const { node, fence, atMs } = entry
    // After a suspension, a role lives for a quarter of a second (how-to/roles.md), which is enough for one act.
    const isExcused = woken.delete(node)
    if (holder === undefined || fence > holder.fence) holder = entry
    if (node === holder.node || isExcused || reported.has(fence)) continue
    reported.add(fence)
    yield { law: 5, atMs, text: `${node} acts under fence ${fence}, after ${holder.node} did under ${holder.fence}` }
  }
}

/** Law 5: one-way links alone do not leave the role without a holder. Law 1 would be content with an alarm. */
function* missingHolders(history: History): Iterable<Violation> {
  let faults: string[] = []
  let sinceMs = Infinity
  for (const entry of history) {
    const { type, atMs } = entry
    if (faults.length > 0 && faults.every(isOneWay) && atMs - sinceMs >= VACANCY_MS) {
      yield { law: 5, atMs, text: `the role has not acted since ${timeOf(sinceMs)}, after ${faults.join(' and ')}` }
      sinceMs = Infinity
    }
    if (type === 'settled') faults = []
    if (type === 'fault') faults.push(entry.name)
    if (type === 'fault' || type === 'act') sinceMs = atMs
  }
}

/** Law 6: without a fault no client fails, unless a command has named its object or announced the interruption. */
function* interruptions(history: History): Iterable<Violation> {
  const excuses = excusesOf(history)
  const reported = new Set<string>()
  for (const { client, objects, startMs, lagMs = 0, atMs, error } of entriesOf(history, 'probe')) {
    if (error === null) reported.delete(client)
    if (error === null || reported.has(client)) continue
    if (excuses.some(one => atMs >= one.fromMs && startMs - lagMs < one.untilMs && one.covers(objects))) continue
    reported.add(client)
    yield { law: 6, atMs, text: `${client} fails unannounced (${error})${occasionOf(history, startMs)}` }
  }
}

/** Law 7: what was closed stays closed. No step names it again, so nothing excuses an opening. */
function* openings(history: History): Iterable<Violation> {
  const inside = new Set<string>()
  for (const { client, admittedBy, atMs } of entriesOf(history, 'accessAttempt')) {
    if (admittedBy.length === 0) inside.delete(client)
    if (admittedBy.length === 0 || inside.has(client)) continue
    inside.add(client)
    yield { law: 7, atMs, text: `${client} gets in at ${admittedBy.join(', ')}${occasionOf(history, atMs)}` }
  }
}

function occasionOf(history: History, atMs: number): string {
  const command = entriesOf(history, 'command').findLast(({ startMs }) => startMs <= atMs)
  return command === undefined ? '' : `, ${atMs < command.atMs ? 'during' : 'after'} "${command.line}"`
}

/** Before the first fault, every notice is false. */
function falseNotices(history: History): Iterable<Violation> {
  const calmUntilMs = entriesOf(history, 'fault')[0]?.atMs ?? Infinity
  return entriesOf(history, 'notice')
    .filter(({ atMs }) => atMs < calmUntilMs)
    .map(({ atMs, text }) => ({ law: 'calm', atMs, text: `a notice was sent: ${text}` }))
}
