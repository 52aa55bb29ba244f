/**
 * What the next version of a role changes about its consumers. Each warning completes "this ...", and is given only by
 * the change that causes it. Pure.
 */
import { type ErrorDetails, type EventSpan, eventSpanText } from '@hivemind/base'
import {
  type ConsumerSpec,
  type Control,
  errorOf,
  isUnreachable,
  type Placement,
  type Retirement,
  type RoleSpec,
  recordsHandovers,
  runsOn,
  shareEvents
} from '@hivemind/control'

type Tables = Pick<Control, 'roles' | 'consumers'>
export type NextRole = RoleSpec & Placement & { readonly role: string }

const consumerOf = (version: RoleSpec | undefined, name: string): ConsumerSpec | undefined =>
  version?.consumes?.find(one => one.name === name)

const REPLAY_HINTS = {
  'gets an empty store':
    'Give the store the option initialPosition: sql => THE OLD POSITION, or () => null to ' +
    'replay on purpose. To start with new events only, rename the consumer.',
  'returns to an outdated position in its store':
    'Rename the consumer, and let initialPosition return its present position.',
  'changes between one holder and every node': 'Rename the consumer, so that it starts afresh.',
  'replaces another one from the oldest event':
    "Keep the old name, or leave out from: 'oldest'. To replay on " +
    'purpose, remove the old consumer in one update, and add the new one in the next.'
} as const

/** Why a version is refused: one of its consumers would not find the position up to which it has worked. */
export function replayError(control: Tables, next: NextRole): ErrorDetails | null {
  for (const spec of next.sdk === undefined ? [] : (next.consumes ?? [])) {
    const cause = replayCause(control, next, spec)
    if (cause === null) continue
    const message = `consumer ${spec.name} of ${next.role} ${cause}, and would apply its events again`
    return errorOf('HIVE_CONSUMER_POSITION', message, { hint: REPLAY_HINTS[cause] })
  }
  return null
}

/** Checkpoints lag or stay on the nodes, so the state cannot prove that a consumer has applied nothing. */
function replayCause(
  { roles, consumers }: Tables,
  next: NextRole,
  spec: ConsumerSpec
): keyof typeof REPLAY_HINTS | null {
  const { role, holders } = next
  const { name, startsEmpty } = spec
  const enabled = roles.get(role)
  const present = consumerOf(enabled, name)
  const records = [...consumers.values()].filter(record => record.role === role && record.name === name)
  if (present === undefined && records.length === 0)
    return repeatsDropped(enabled, next, spec) ? 'replaces another one from the oldest event' : null
  const wasOnEveryNode = present === undefined ? records.some(({ member }) => member !== '') : enabled?.holders === 0
  if (wasOnEveryNode !== (holders === 0)) return 'changes between one holder and every node'
  if (startsEmpty === undefined || present?.startsEmpty !== undefined) return null
  if (!records.some(({ hadSdkStore }) => hadSdkStore)) return startsEmpty ? 'gets an empty store' : null
  return present === undefined ? null : 'returns to an outdated position in its store'
}

/** A new name has no position and no high-water mark, so a mere rename would double all work and all follow-ups. */
function repeatsDropped(enabled: RoleSpec | undefined, next: RoleSpec, spec: ConsumerSpec): boolean {
  if (spec.from !== 'oldest' || spec.startsEmpty === false) return false
  return (enabled?.consumes ?? []).some(
    ({ name, events }) => consumerOf(next, name) === undefined && events.some(type => spec.events.includes(type))
  )
}

export const consumerWarnings = (present: RoleSpec | undefined, next: NextRole): string[] =>
  (next.consumes ?? []).flatMap(spec => consumerChanges(next.role, consumerOf(present, spec.name), spec))

function consumerChanges(role: string, present: ConsumerSpec | undefined, next: ConsumerSpec): string[] {
  if (present === undefined) return []
  const warnings: string[] = []
  const gained = next.events.filter(type => !present.events.includes(type))
  if (gained.length > 0) {
    const replay = next.resumes
      ? ''
      : `, or replay all its types with: hivemind role seek ${role} ${next.name} --to INDEX`
    warnings.push(
      `adds ${gained.join(', ')} to the consumer ${next.name} of ${role}, which has skipped such events ` +
        `so far; to get those, add a consumer with from: 'oldest'${replay}`
    )
  }
  if (present.startsEmpty !== undefined && next.startsEmpty === undefined) {
    warnings.push(
      `takes the consumer ${next.name} of ${role} off its store, so it continues from ` +
        `${next.resumes ? 'the position that its own resume returns' : 'its last checkpoint'}, and may apply events again`
    )
  }
  return warnings
}

/** The consumers that a change removes, and those that it brings back. */
export function leavingAndReturning(
  { roles, consumers }: Tables,
  next: NextRole
): Readonly<Record<'leaving' | 'returning', readonly ConsumerSpec[]>> {
  const present = roles.get(next.role)
  const known = new Set([...consumers.values()].filter(({ role }) => role === next.role).map(({ name }) => name))
  return {
    leaving: (present?.consumes ?? []).filter(({ name }) => consumerOf(next, name) === undefined),
    returning: (next.consumes ?? []).filter(({ name }) => known.has(name) && consumerOf(present, name) === undefined)
  }
}

/** @param unread - by consumer, what it has not read; absent for nothing */
export function backlogWarnings(
  control: Tables & Pick<Control, 'releases' | 'members' | 'failures'>,
  next: NextRole,
  unread: ReadonlyMap<string, EventSpan>
): string[] {
  const { leaving, returning } = leavingAndReturning(control, next)
  const present = control.roles.get(next.role)
  const arriving = (next.consumes ?? []).filter(({ name }) => consumerOf(present, name) === undefined)
  const isWaiting = ({ name }: ConsumerSpec): boolean =>
    retirementsOf(control, next.role, name).some(({ isWaiting }) => isWaiting)
  const working = leaving.filter(spec => !isWaiting(spec))
  const fresh = arriving.filter(spec => !returning.includes(spec))
  return [
    ...working.flatMap(spec => leavingWarning(spec, fresh, unread.get(spec.name))),
    ...working
      .filter(spec => namesSharing(fresh, spec).length > 0)
      .flatMap(spec => absenceWarning(control, next, spec)),
    ...returning.flatMap(spec => {
      const earlier = retirementsOf(control, next.role, spec.name).flatMap(({ successors }) => successors)
      const successors = [...new Set([...earlier, ...namesSharing(working, spec)])]
      return returningWarning(spec, successors, unread.get(spec.name), recordsHandovers(control))
    })
  ]
}

const retirementsOf = ({ consumers }: Tables, role: string, name: string): Retirement[] =>
  [...consumers.values()].flatMap(record => (record.role === role && record.name === name && record.retirement) || [])

const namesSharing = (specs: readonly ConsumerSpec[], spec: ConsumerSpec): string[] =>
  specs.filter(other => shareEvents(other, spec)).map(({ name }) => name)

function leavingWarning(spec: ConsumerSpec, fresh: readonly ConsumerSpec[], unread: EventSpan | undefined): string[] {
  if (unread === undefined) return []
  const found = `removes the consumer ${spec.name} while it still has ${eventSpanText(unread)} to read`
  const skipping = namesSharing(
    fresh.filter(({ from }) => from === 'now'),
    spec
  )
  if (skipping.length === 0) return [found]
  return [
    `${found}, and ${skipping.join(', ')} gets only later ones; to skip none, keep the name ${spec.name} until ` +
      'it has caught up'
  ]
}

function absenceWarning(
  control: Pick<Control, 'members' | 'failures'>,
  next: NextRole,
  { name }: ConsumerSpec
): string[] {
  if (next.holders !== 0) return []
  const absent = [...control.members.values()].filter(
    ({ id }) => runsOn(control, next, id) && isUnreachable(control, id)
  )
  if (absent.length === 0) return []
  const nodes = absent.length > 1 ? `${absent[0]?.name} and ${absent.length - 1} more` : absent[0]?.name
  return [
    `skips the events that the consumer ${name} has not read on unreachable nodes (${nodes}); wait for their return`
  ]
}

function returningWarning(
  { name }: ConsumerSpec,
  successors: readonly string[],
  unread: EventSpan | undefined,
  waits: boolean
): string[] {
  const events = unread === undefined ? 'events' : eventSpanText(unread)
  const subject = `brings back the consumer ${name}`
  if (successors.length === 0) return unread === undefined ? [] : [`${subject}, which then applies ${events}`]
  const replaced = `${subject}, which ${successors.join(', ')} had replaced`
  if (waits) return [`${replaced}; it waits for an admin's role seek, because it could apply ${events} a second time`]
  return [
    `${replaced}, and which may apply ${events} a second time; to make it wait for an admin instead, first run: ` +
      'hivemind upgrade finish'
  ]
}
