/**
 * The events that a shipped role appends only if one of its settings asks for them: when its manifest declares them
 * after an upgrade, and what a change means for their consumers. Pure.
 */
import { HivemindError, type Loss } from '@hivemind/base'
import { enableCommandOf, SHIPPED_ROLES, shippedRoleOf } from '@hivemind/catalogue'
import { type Control, declaredBy, errorOf, everyoneRuns, type Role, type RoleSpec } from '@hivemind/control'
import { consumersOf } from '../../events/type-users.ts'
import { consumerOf, type NextRole } from './consumer-changes.ts'

type Roles = Pick<Control, 'roles'>
type Version = RoleSpec & Pick<Role, 'source'> & { readonly role: string }

const PRODUCERS = SHIPPED_ROLES.flatMap(({ name, optionalEvents }) =>
  optionalEvents === undefined ? [] : optionalEvents.types.map(type => ({ name, type, ...optionalEvents }))
)
type Producer = (typeof PRODUCERS)[number]

export const isShippedEvent = (type: string): boolean => PRODUCERS.some(producer => producer.type === type)

/**
 * The version of a role that may be written now. Until the upgrade is finished, a shipped role keeps a manifest without
 * its events, so that nodes can go back to the earlier release.
 *
 * @param isRefresh - whether only the manifest is to change, as in `upgrade finish`
 * @throws {HivemindError} HIVE_UPGRADE_PENDING if the settings ask for the events too early
 */
export function withoutEarlyEvents<Next extends Version>(
  control: Roles & Pick<Control, 'members' | 'releases'>,
  next: Next,
  isRefresh: boolean
): Next {
  const optional = shippedRoleOf(next.role, next.source)?.optionalEvents
  if (optional === undefined) return next
  const { types, setting, since, capabilities } = optional
  const isCurrent = control.roles.get(next.role)?.performs.some(one => capabilities.includes(one)) ?? true
  if (everyoneRuns(control, since) && (isRefresh || isCurrent || control.releases.has(since))) return next
  if (next.config[setting] !== undefined) {
    const message =
      `the setting "${setting}" of ${next.role} is new in release ${since}, and the upgrade of the cluster is not ` +
      'finished; when every node is upgraded, run: hivemind upgrade finish'
    throw new HivemindError(errorOf('HIVE_UPGRADE_PENDING', message))
  }
  const { events: _events, sdk: _sdk, ...earlier } = next
  return {
    ...earlier,
    performs: next.performs.filter(one => !capabilities.includes(one)),
    proposes: { ...next.proposes, events: next.proposes.events.filter(one => !types.includes(one)) }
  } as unknown as Next
}

/** @throws {HivemindError} if a role declares or proposes the events of a shipped role */
export function requireOwnEvents(next: NextRole): void {
  const written = [...declaredBy(next).map(({ type }) => type), ...next.proposes.events]
  const owner = PRODUCERS.find(({ name, type }) => name !== next.role && written.includes(type))
  if (owner === undefined) return
  const message = `only the ${owner.name} role may append ${owner.type}, but role ${next.role} lists it as its own`
  const hint = 'Leave it out of "events" and "proposes", and list it only in a consumer.'
  throw new HivemindError(errorOf('HIVE_EVENT_TYPE_TAKEN', message, { hint }))
}

/** Each warning completes "this ...", and is given only by the change that causes it. */
export const shippedEventWarnings = (control: Roles, next: NextRole): string[] =>
  PRODUCERS.flatMap(producer => (next.role === producer.name ? [] : newConsumers(control, next, producer)))

export const shippedEventLosses = (control: Roles, next: NextRole): Loss[] =>
  PRODUCERS.flatMap(producer => (next.role === producer.name ? endedEvents(control, next, producer) : []))

const isOn = (version: RoleSpec | undefined, { setting }: Producer): boolean => version?.config[setting] !== undefined

function endedEvents(control: Roles, next: NextRole, producer: Producer): Loss[] {
  const readers = consumersOf(control, producer.type)
  if (readers.length === 0 || isOn(next, producer) || !isOn(control.roles.get(next.role), producer)) return []
  const text = `turns off ${producer.setting}, so ${readers.join(', ')} will get no more ${producer.type} events`
  return [{ kind: 'skips', name: `event-type/${producer.type}`, text, remedy: `Keep the setting ${producer.setting}.` }]
}

function newConsumers({ roles }: Roles, next: NextRole, producer: Producer): string[] {
  const { name, type, setting, example } = producer
  const present = roles.get(next.role)
  const added = next.consumes?.some(
    ({ name, events }) => events.includes(type) && !consumerOf(present, name)?.events.includes(type)
  )
  if (added !== true) return []
  const enabled = roles.get(name)
  if (isOn(enabled?.update?.to ?? enabled, producer)) {
    if (type !== producer.repeated) return []
    return [
      `consumes ${type}, which ${name} appends only when something changes; to get everything once, run ` +
        `afterwards: hivemind role restart ${name}`
    ]
  }
  const first = enabled === undefined ? `${enableCommandOf(name, roles)}, and then: ` : ''
  return [
    `consumes ${type}, which is turned off; to turn it on, run: ` +
      `${first}hivemind role update ${name} --set ${setting}=${example}`
  ]
}
