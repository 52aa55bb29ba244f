/**
 * High-water marks, with which roles append events exactly once. A session would expire long before a consumer replays
 * its events, so the state keeps the number of the last event in each series.
 *
 * Pure. A number is compared when its entry is applied, since its predecessor may still be on its way when the leader
 * appends it. Marks outlive their role, as the positions of its consumers do.
 */
import {
  type ErrorDetails,
  followUpSeries,
  gapText,
  type Index,
  type NodeId,
  ordinalOf,
  seriesOf,
  sharedSequenceText,
  turnOf
} from '@hivemind/base'
import type { EntryBodies, RoleSpec } from '../entries/envelope.ts'
import type { HighWaterMark } from '../entries/events.ts'
import { errorOf } from '../errors.ts'
import type { Consumer, Control, Retirement } from '../state.ts'
import { put } from '../state-hash.ts'
import { numbering } from './shape.ts'

type Wrote = EntryBodies['role-wrote']
type Tables = Pick<Control, 'marks' | 'roles'>

function ownerOf({ roles }: Tables, role: string, holder: NodeId): NodeId | '' {
  return roles.get(role)?.holders === 0 ? holder : ''
}

const keyOf = (control: Tables, role: string, holder: NodeId, series: string): string =>
  `${role}/${ownerOf(control, role, holder)}/${series}`

/** The mark that a holder of the role continues from. */
export const highWaterMark = (
  control: Tables,
  role: string,
  holder: NodeId,
  series: string
): HighWaterMark | undefined => control.marks.get(keyOf(control, role, holder, series))

/** Release 0.1.6 stored unknown fields, so a number counts only for a role that could not be enabled then. */
function mayNumber({ roles }: Tables, name: string): boolean {
  const role = roles.get(name)
  return (role?.sdk ?? role?.update?.to.sdk) !== undefined
}

/**
 * Before an entry is written: refuse a number that would not count, or that several holders would share. Release 0.1.7
 * wrote such entries, so this is not checked when an entry is applied.
 */
export function checkNumberCounts(control: Tables, { role, once }: Wrote): ErrorDetails | null {
  if (once === undefined) return null
  const holders = control.roles.get(role)?.holders ?? 0
  // A role with several elected holders has no consumers, so its number is always a `sequence`.
  if (mayNumber(control, role))
    return holders > 1 ? errorOf('HIVE_EVENT_HOLDERS', sharedSequenceText(role, holders)) : null
  return errorOf('HIVE_ROLE_UNDECLARED', `role ${role} must list the type from defineEvent in "events" or "proposes"`)
}

/** Only what a manifest names can have a mark, which limits their number. */
export function checkNumbering(
  control: Control,
  wrote: Wrote,
  { proposes, consumes = [] }: RoleSpec
): ErrorDetails | null {
  const { role, fact, once } = wrote
  if (once === undefined || !mayNumber(control, role)) return null
  if (fact.type !== 'event-appended' || !numbering.holds(once))
    return errorOf('HIVE_FACT_MALFORMED', `once of ${fact.type}: expected an event with ${numbering.expected}`)
  if ('sequence' in once) {
    if (proposes.events.includes(fact.body.event)) return null
    return errorOf(
      'HIVE_ROLE_UNDECLARED',
      `role ${role} numbers the event ${fact.body.event}, and does not list it by name`
    )
  }
  // A follow-up that arrives after the takeover would not raise the mark of the successor, which appends it again.
  const { openTo, successors = [] } = retirementOfFollowUp(control, wrote) ?? {}
  if (!consumes.some(({ name }) => name === once.consumer) || (openTo !== undefined && successors.length > 0))
    return errorOf('HIVE_CONSUMER_UNKNOWN', `role ${role} has no consumer "${once.consumer}"`)
  // A source in the future would suppress the follow-ups of all events until then.
  const [source] = once.ordinal
  if (source <= control.appliedIndex) return null
  return errorOf(
    'HIVE_CONSUMER_POSITION',
    `entry ${source} is beyond the end of the log, which is ${control.appliedIndex}`
  )
}

/** The retirement of the consumer whose follow-up this is, if its source is from before that. */
export function retirementOfFollowUp(
  control: Tables & Pick<Control, 'consumers'>,
  { role, member, once }: Wrote
): Retirement | undefined {
  const { consumer } = Object(once) // Its shape is not checked yet.
  if (once === undefined || typeof consumer !== 'string') return undefined
  const { retirement } = control.consumers.get(`${role}/${consumer}/${ownerOf(control, role, member)}`) ?? {}
  return retirement !== undefined && numbering.holds(once) && ordinalOf(once)[0] <= retirement.index
    ? retirement
    : undefined
}

/** Move the mark to a numbered event. @returns why the event has no effect; null if it has, or has no number */
export function advanceMark(control: Control, wrote: Wrote): ErrorDetails | 'repeated' | null {
  const { role, member, fact, once } = wrote
  if (once === undefined || fact.type !== 'event-appended' || !mayNumber(control, role)) return null
  const id = keyOf(control, role, member, seriesOf(fact.body.event, once))
  const mark = control.marks.get(id)?.ordinal
  const turn = turnOf(once, mark)
  if (turn === 'repeated') return turn
  if (turn === 'gap') return errorOf('HIVE_EVENT_GAP', gapText(fact.body.event, once, mark))
  put(control, 'marks', id, {
    id,
    member: ownerOf(control, role, member),
    ordinal: [...ordinalOf(once)],
    index: control.appliedIndex
  })
  if ('consumer' in once) passOnMark(control, wrote, once.consumer)
  return null
}

interface Inheritance {
  readonly role: string
  readonly member: NodeId | ''
  /** The names of the two consumers. */
  readonly from: string
  readonly to: string
  /** The last entry that the successor does not read. */
  readonly through: Index
}

/** A successor continues the series of its predecessor, so that a replay of that one's events repeats no follow-ups. */
export function inheritFollowUps(control: Control, { role, member, from, to, through }: Inheritance): void {
  const [inherited, id] = [from, to].map(name => `${role}/${member}/${followUpSeries(name)}`) as [string, string]
  const mark = control.marks.get(inherited)
  const own = control.marks.get(id)?.ordinal[0] ?? 0
  if (mark !== undefined && mark.ordinal[0] > own && mark.ordinal[0] <= through)
    put(control, 'marks', id, { ...mark, id })
}

function passOnMark(control: Control, wrote: Wrote, from: string): void {
  const { successors = [], takenOverAfter: through } = retirementOfFollowUp(control, wrote) ?? {}
  if (through === undefined) return
  const member = ownerOf(control, wrote.role, wrote.member)
  for (const to of successors) inheritFollowUps(control, { role: wrote.role, member, from, to, through })
}

function raiseMark(control: Control, id: string, mark: HighWaterMark | undefined): void {
  const [source = 0, nth = 0] = control.marks.get(id)?.ordinal ?? []
  if (mark !== undefined && (mark.ordinal[0] - source || mark.ordinal[1] - nth) > 0)
    put(control, 'marks', id, { ...mark, id })
}

type Owned = Pick<Consumer, 'role' | 'name' | 'member'>

export const followUpMarkId = ({ role, member, name }: Owned): string => `${role}/${member}/${followUpSeries(name)}`

/** A batch that was never committed may have its follow-ups in the log, so the mark can be beyond the position. */
export function inheritMark(control: Control, predecessor: Owned, successor: Owned): void {
  raiseMark(control, followUpMarkId(successor), control.marks.get(followUpMarkId(predecessor)))
}

/** A renamed role continues the sequences of its former name. */
export function inheritSequences(control: Control, former: string, role: string): void {
  for (const mark of [...control.marks.values()]) {
    const prefix = `${former}/${mark.member}/`
    const series = mark.id.slice(prefix.length)
    if (mark.id.startsWith(prefix) && !series.startsWith(followUpSeries('')))
      raiseMark(control, `${role}/${mark.member}/${series}`, mark)
  }
}
