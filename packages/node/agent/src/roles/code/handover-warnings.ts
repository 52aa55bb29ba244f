/**
 * Which events a version skips or repeats, because it adds, removes or brings back consumers, or follows a disabled
 * role. Each warning completes "this ...". Pure.
 */
import type { ConsumerBacklog } from '@hivemind/api'
import { type ErrorDetails, type EventSpan, eventSpanText, shellWord } from '@hivemind/base'
import {
  type Consumer,
  type ConsumerSpec,
  type Control,
  errorOf,
  formerEvents,
  heirsAmong,
  isUnreachable,
  positionsOf,
  type Retirement,
  recordsHandovers,
  runsOn,
  shareEvents,
  typesTakenOver
} from '@hivemind/control'
import { consumerOf, type NextRole } from './consumer-changes.ts'

type Tables = Pick<Control, 'roles' | 'consumers' | 'releases' | 'members' | 'failures' | 'eventTypes'>
type Subscriber = Pick<ConsumerSpec, 'name' | 'events'>

/** The consumers of a role, by what a change does with them. */
interface ConsumerDiff {
  readonly kept: readonly Subscriber[]
  /** Without those that have only waited. */
  readonly leaving: readonly Subscriber[]
  /** Those that it removes while they wait for an admin. */
  readonly abandoned: readonly Subscriber[]
  readonly returning: readonly Subscriber[]
  /** New ones that begin at this change. */
  readonly fresh: readonly Subscriber[]
  /** Those that have stopped earlier, and that nobody has replaced yet. */
  readonly stopped: readonly Subscriber[]
  readonly retirementsOf: (name: string) => readonly Retirement[]
}

function diffConsumers({ roles, consumers }: Tables, next: NextRole): ConsumerDiff {
  const present = roles.get(next.role)
  const own = [...consumers.values()].filter(({ role }) => role === next.role)
  const records = Map.groupBy(own, ({ name }) => name)
  const retirementsOf = (name: string): Retirement[] => records.get(name)?.flatMap(one => one.retirement ?? []) ?? []
  const arriving = (next.consumes ?? []).filter(({ name }) => consumerOf(present, name) === undefined)
  const removed = (present?.consumes ?? []).filter(({ name }) => consumerOf(next, name) === undefined)
  const isWaiting = ({ name }: Subscriber): boolean => retirementsOf(name).some(one => one.isWaiting)
  return {
    kept: (present?.consumes ?? []).filter(({ name }) => consumerOf(next, name) !== undefined),
    leaving: removed.filter(spec => !isWaiting(spec)),
    abandoned: removed.filter(isWaiting),
    returning: arriving.filter(({ name }) => records.has(name)),
    fresh: arriving.filter(({ name, from }) => !records.has(name) && from === 'now'),
    stopped: [...records.keys()].flatMap(name => {
      const retirement = retirementsOf(name).find(
        one => one.successors.length === 0 && one.takenOverAfter === undefined
      )
      return retirement === undefined || consumerOf(next, name) !== undefined ? [] : { name, events: retirement.events }
    }),
    retirementsOf
  }
}

const namesSharing = (specs: readonly Subscriber[], spec: Subscriber): string =>
  specs
    .filter(other => shareEvents(other, spec))
    .map(({ name }) => name)
    .join(', ')

/** A consumer that waits has no position from which we could name the events that a new name would skip. */
export function waitingError(control: Tables, next: NextRole): ErrorDetails | null {
  const { abandoned, fresh } = diffConsumers(control, next)
  const waiting = abandoned.find(spec => namesSharing(fresh, spec) !== '')
  if (waiting === undefined) return null
  const message =
    `consumer ${waiting.name} of ${next.role} is waiting for an admin, and ${namesSharing(fresh, waiting)} would ` +
    'skip the events that have arrived since'
  const hint = `Let ${waiting.name} continue first, as hivemind problems advises, and rename it afterwards.`
  return errorOf('HIVE_CONSUMER_POSITION', message, { hint })
}

/** The consumers whose unread events the warnings need. */
export function consumersAtStake(control: Tables, next: NextRole): Subscriber[] {
  const { kept, leaving, returning, fresh, stopped } = diffConsumers(control, next)
  const overtaken = [...kept, ...stopped].filter(spec => namesSharing(fresh, spec) !== '')
  return [...leaving, ...returning, ...overtaken].map(({ name, events }) => ({ name, events }))
}

/** @param unread - by consumer, what it has not read; absent for nothing */
export function backlogWarnings(control: Tables, next: NextRole, unread: ReadonlyMap<string, EventSpan>): string[] {
  const diff = diffConsumers(control, next)
  const warnOf = (specs: readonly Subscriber[], text: (spec: Subscriber, events: string) => string): string[] =>
    specs.flatMap(spec => {
      const span = unread.get(spec.name)
      return span === undefined ? [] : text(spec, eventSpanText(span))
    })
  const heirsOf = (spec: Subscriber): string => namesSharing(diff.fresh, spec)
  return [
    ...warnOf(diff.leaving, (spec, events) => leavingText(spec, events, heirsOf(spec))),
    ...warnOf(
      diff.stopped,
      (spec, events) =>
        `starts ${heirsOf(spec)} after ${events} that the consumer ${spec.name} has left unread; to avoid ` +
        `skipping them, bring ${spec.name} back first`
    ),
    ...warnOf(
      diff.kept,
      (spec, events) =>
        `starts ${heirsOf(spec)} while ${spec.name} still has ${events} to read; if the new consumer takes over ` +
        `its work, events that ${spec.name} has not read within ten seconds are skipped`
    ),
    ...diff.leaving.filter(spec => heirsOf(spec) !== '').flatMap(spec => absenceWarning(control, next, spec)),
    ...diff.returning.flatMap(spec => returningWarning(diff, spec, unread.get(spec.name), recordsHandovers(control)))
  ]
}

function leavingText({ name }: Subscriber, events: string, heirs: string): string {
  const found = `removes the consumer ${name} while it still has ${events} to read`
  if (heirs === '') return found
  return (
    `${found}, and ${heirs} receives only later events; if ${name} is stuck or needs more than ten seconds to ` +
    'read them, keep its name until it has caught up'
  )
}

function absenceWarning(control: Tables, next: NextRole, { name }: Subscriber): string[] {
  if (next.holders !== 0) return []
  const absent = [...control.members.values()].filter(
    ({ id }) => runsOn(control, next, id) && isUnreachable(control, id)
  )
  if (absent.length === 0) return []
  const nodes = absent.length > 1 ? `${absent[0]?.name} and ${absent.length - 1} more` : absent[0]?.name
  return [
    `skips the events that the consumer ${name} has not read on unreachable nodes (${nodes}); wait until they are ` +
      'back'
  ]
}

function returningWarning(
  diff: ConsumerDiff,
  spec: Subscriber,
  unread: EventSpan | undefined,
  waits: boolean
): string[] {
  const earlier = diff.retirementsOf(spec.name).flatMap(({ successors }) => successors)
  const present = diff.leaving.filter(other => shareEvents(other, spec)).map(({ name }) => name)
  const successors = [...new Set([...earlier, ...present])].join(', ')
  const events = unread === undefined ? 'events' : eventSpanText(unread)
  const subject = `brings back the consumer ${spec.name}`
  if (successors === '') {
    const siblings = namesSharing(diff.kept, spec)
    const advice =
      `; if ${siblings} has done its work meanwhile, the work is done twice, so give ${spec.name} a new name ` +
      'instead'
    return unread === undefined ? [] : [`${subject}, which then applies ${events}${siblings === '' ? '' : advice}`]
  }
  const replaced = `${subject}, which ${successors} had replaced`
  if (waits) return [`${replaced}; it waits for an admin's role seek, because it has missed ${events}`]
  return [
    `${replaced}, and which may apply ${events} a second time; to make it wait for an admin instead, first run: ` +
      'hivemind upgrade finish'
  ]
}

/** A consumer of a disabled role, whose types a consumer of the next version reads from now on. */
export interface Predecessor extends Subscriber {
  readonly role: string
  readonly holders: number
  readonly record: Consumer
  readonly heir: ConsumerSpec
}

const stoppedAt = ({ retirement, movedIndex }: Consumer): number => retirement?.index ?? movedIndex

/** For each consumer that the role does not have at present, the predecessor that has stopped last. */
export function predecessorsOf(control: Tables, next: NextRole): Predecessor[] {
  const specs = next.consumes ?? []
  const owners = new Set([...control.consumers.values()].map(({ role }) => role))
  const found = [...owners]
    .filter(role => role !== next.role && !control.roles.has(role))
    .flatMap(role => positionsOf(control, role))
    .filter(({ retirement }) => !retirement?.successors.length)
    .sort((one, other) => stoppedAt(other) - stoppedAt(one))
    .flatMap(record => {
      const { role, name, member } = record
      const former = { name, events: formerEvents(record, specs) }
      return heirsAmong(specs, former).map(heir => {
        const events = former.events.filter(type => heir.events.includes(type))
        return { role, name, events, holders: member === '' ? 1 : 0, record, heir }
      })
    })
  return specs
    .filter(({ name }) => consumerOf(control.roles.get(next.role), name) === undefined)
    .flatMap(spec => {
      const own = found.filter(one => one.heir === spec && !isOvertaken(control, next, one))
      return own.find(({ name }) => name === spec.name) ?? own[0] ?? []
    })
}

/**
 * Whether a consumer of its types has begun since it stopped. That change gave the warning, and we repeat it only for
 * what looks like its rename: a role that takes over its event types, or the first consumer with its name.
 */
function isOvertaken(control: Tables, next: NextRole, former: Predecessor): boolean {
  if (typesTakenOver(control, next.role, next).some(({ role }) => role === former.role)) return false
  const isNamesake = former.name === former.heir.name
  return [...control.consumers.values()].some(({ role, name, member, movedIndex, retirement }) => {
    if (role === former.role || member !== '' || movedIndex <= stoppedAt(former.record)) return false
    const { events = [] } = consumerOf(control.roles.get(role), name) ?? retirement ?? {}
    return shareEvents({ events }, former) && (!isNamesake || name === former.name)
  })
}

const NODES_SHOWN = 5

/** @param backlogs - what the predecessor has not read, for each of its holders */
export function predecessorWarning(
  control: Tables,
  next: NextRole,
  { role, name, holders, record, heir }: Predecessor,
  backlogs: ReadonlyArray<Pick<ConsumerBacklog, 'node' | 'unread'>>
): string[] {
  const former = `the consumer ${name} of the disabled role ${role}`
  const hasWorked = holders === 0 || record.checkpoint.applied !== null
  const own = positionsOf(control, next.role).filter(one => one.name === heir.name)
  if (own.length > 0) {
    // One with a successor waits for an admin, and `returningWarning` says so.
    const repeats = own.some(one => !one.retirement?.successors.length && stoppedAt(one) < record.movedIndex)
    const advice = `if ${former} has done its work meanwhile, give ${heir.name} a new name instead`
    return repeats && hasWorked ? [`may double work: ${advice}`] : []
  }
  const unless = heir.resumes && heir.startsEmpty !== true ? ', unless its store supplies a position' : ''
  if (heir.from === 'oldest') {
    const found = `starts ${heir.name} at the oldest event, so it repeats the work of ${former}${unless}`
    return hasWorked ? [`${found}; to continue that work instead, leave out from: 'oldest'`] : []
  }
  const spans = backlogs.flatMap(({ node, unread }) => (unread === null ? [] : { ...unread, node }))
  const [largest] = spans.toSorted((one, other) => other.count - one.count)
  // Without a counted event, the log has most likely dropped those entries, as for a role that is long gone.
  if (largest === undefined || (largest.count === 0 && name !== heir.name)) return []
  const seek = (first: number): string => `hivemind role seek ${next.role} ${heir.name} --to ${first}`
  const isUniform = next.holders !== 0 || backlogs.every(({ unread }) => unread?.first === largest.first)
  const commands = isUniform
    ? [seek(largest.first)]
    : spans.map(({ node, first }) => `${seek(first)} --node ${shellWord(node ?? '')}`)
  const more = commands.length > NODES_SHOWN ? `, and likewise on ${commands.length - NODES_SHOWN} more nodes` : ''
  return [
    `starts ${heir.name} after ${eventSpanText(largest)} that ${former} has left unread${unless}; to apply them, ` +
      `run this before producers append more: ${commands.slice(0, NODES_SHOWN).join(' && ')}${more}`
  ]
}
