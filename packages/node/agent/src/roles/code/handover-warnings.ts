/**
 * Which events a version skips or repeats, because it adds, removes or brings back consumers. Each warning completes
 * "this ...". Pure.
 */
import { type ErrorDetails, type EventSpan, eventSpanText } from '@hivemind/base'
import {
  type ConsumerSpec,
  type Control,
  errorOf,
  isUnreachable,
  type Retirement,
  recordsHandovers,
  runsOn,
  shareEvents
} from '@hivemind/control'
import { consumerOf, type NextRole } from './consumer-changes.ts'

type Tables = Pick<Control, 'roles' | 'consumers' | 'releases' | 'members' | 'failures'>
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
    `consumer ${waiting.name} of ${next.role} waits for an admin, and ${namesSharing(fresh, waiting)} would skip ` +
    'the events that have come meanwhile'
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
        `starts ${heirsOf(spec)} after ${events} that the consumer ${spec.name} has left unread; to skip none, ` +
        `bring ${spec.name} back first`
    ),
    ...warnOf(
      diff.kept,
      (spec, events) =>
        `starts ${heirsOf(spec)} while ${spec.name} still has ${events} to read; if work moves from one to the ` +
        `other, nobody does it for the events that ${spec.name} has not read ten seconds later`
    ),
    ...diff.leaving.filter(spec => heirsOf(spec) !== '').flatMap(spec => absenceWarning(control, next, spec)),
    ...diff.returning.flatMap(spec => returningWarning(diff, spec, unread.get(spec.name), recordsHandovers(control)))
  ]
}

function leavingText({ name }: Subscriber, events: string, heirs: string): string {
  const found = `removes the consumer ${name} while it still has ${events} to read`
  if (heirs === '') return found
  return (
    `${found}, and ${heirs} gets only later ones; if ${name} is stuck or needs more than ten seconds for them, keep ` +
    'its name until it has caught up'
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
    `skips the events that the consumer ${name} has not read on unreachable nodes (${nodes}); wait for their return`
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
    const advice = `; if ${siblings} has done its work meanwhile, that doubles it, so give ${spec.name} a new name instead`
    return unread === undefined ? [] : [`${subject}, which then applies ${events}${siblings === '' ? '' : advice}`]
  }
  const replaced = `${subject}, which ${successors} had replaced`
  if (waits) return [`${replaced}; it waits for an admin's role seek, because it has missed ${events}`]
  return [
    `${replaced}, and which may apply ${events} a second time; to make it wait for an admin instead, first run: ` +
      'hivemind upgrade finish'
  ]
}
