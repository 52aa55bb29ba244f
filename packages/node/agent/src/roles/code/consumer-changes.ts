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
    'Rename the consumer in the same release, so that it continues where it stops. Or give the store the option ' +
    'initialPosition: sql => THE OLD POSITION.',
  'returns to an outdated position in its store': 'Rename the consumer, so that it continues where it stops.',
  'changes between one holder and every node': 'Rename the consumer, so that it starts from scratch.'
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
  if (present === undefined && records.length === 0) return null
  const wasOnEveryNode = present === undefined ? records.some(({ member }) => member !== '') : enabled?.holders === 0
  if (wasOnEveryNode !== (holders === 0)) return 'changes between one holder and every node'
  if (startsEmpty === undefined || present?.startsEmpty !== undefined) return null
  if (!records.some(({ hadSdkStore }) => hadSdkStore)) return startsEmpty ? 'gets an empty store' : null
  return present === undefined ? null : 'returns to an outdated position in its store'
}

export const consumerWarnings = ({ roles, consumers }: Tables, next: NextRole): string[] =>
  (next.consumes ?? []).flatMap(({ name, events, resumes }) => {
    const present = consumerOf(roles.get(next.role), name)
    if (present === undefined) return []
    const own = [...consumers.values()].filter(({ role }) => role === next.role)
    // The events of a type that the role has had a reader for are not skipped.
    const known = [...(roles.get(next.role)?.consumes ?? []), ...own.flatMap(({ retirement }) => retirement ?? [])]
      .flatMap(one => one.events)
      .concat(own.flatMap(({ owed = [] }) => owed))
    const gained = events.filter(type => !known.includes(type))
    const replay = resumes ? '' : `, or replay all its types with: hivemind role seek ${next.role} ${name} --to INDEX`
    return gained.length === 0
      ? []
      : `adds ${gained.join(', ')} to the consumer ${name} of ${next.role}, which has skipped such events so far; ` +
          `to receive past events, add a consumer with from: 'oldest'${replay}`
  })
