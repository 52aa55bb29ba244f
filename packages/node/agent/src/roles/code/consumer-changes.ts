/**
 * What the next version of a role changes about its consumers. Each warning completes "this ...", and is given only by
 * the change that causes it. Pure.
 */
import type { ErrorDetails } from '@hivemind/base'
import { type ConsumerSpec, type Control, errorOf, type Placement, type RoleSpec } from '@hivemind/control'

type Tables = Pick<Control, 'roles' | 'consumers'>
export type NextRole = RoleSpec & Placement & { readonly role: string }

export const consumerOf = (version: RoleSpec | undefined, name: string): ConsumerSpec | undefined =>
  version?.consumes?.find(one => one.name === name)

const REPLAY_HINTS = {
  'gets an empty store':
    'Give the store the option initialPosition: sql => THE OLD POSITION, or () => null to ' +
    'replay on purpose. To start with new events only, rename the consumer.',
  'returns to an outdated position in its store':
    'Rename the consumer, and let initialPosition return its current position.',
  'changes between one holder and every node': 'Rename the consumer, so that it starts from scratch.',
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
      `adds ${gained.join(', ')} to the consumer ${next.name} of ${role}, which has skipped such events so far; ` +
        `to receive past events, add a consumer with from: 'oldest'${replay}`
    )
  }
  if (present.startsEmpty !== undefined && next.startsEmpty === undefined) {
    warnings.push(
      `detaches the consumer ${next.name} of ${role} from its store, so it continues from ` +
        `${next.resumes ? 'the position that its own resume returns' : 'its last checkpoint'}, and may apply events again`
    )
  }
  return warnings
}
