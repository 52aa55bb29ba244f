/**
 * A role that takes over an event type of a disabled role, as after a rename, also takes the kinds that both define,
 * and its consumers become the successors of that role's (successions.ts). Pure.
 */
import type { Index } from '@hivemind/base'
import type { ConsumerSpec } from '../entries/consumers.ts'
import type { RoleSpec } from '../entries/envelope.ts'
import { declareRoleEvents, typesTakenOver } from '../events/declarations.ts'
import type { Consumer, Control } from '../state.ts'
import { put } from '../state-hash.ts'
import { shareEvents } from './handovers.ts'
import { recordsSuccessions } from './predecessors.ts'
import { offerConsumers } from './successions.ts'

type Subscriber = Pick<ConsumerSpec, 'name' | 'events'>

/** The roles whose event types a version would take over. */
export const rolesReplacedBy = (control: Pick<Control, 'eventTypes'>, role: string, spec: RoleSpec): string[] => [
  ...new Set(typesTakenOver(control, role, spec).map(type => type.role))
]

/** Store the event types of a role's version, and pass on what goes with those that change their owner. */
export function declareAndTakeOver(control: Control, role: string, spec: RoleSpec, index: Index): void {
  const wanted = typesTakenOver(control, role, spec)
  declareRoleEvents(control, role, spec, index)
  const taken = wanted.filter(({ id }) => control.eventTypes.get(id)?.role === role)
  for (const former of new Set(taken.map(type => type.role))) {
    const passOn = recordsSuccessions(control) ? offerConsumers : succeedRole
    passOn(control, former, role, spec.consumes ?? [])
    for (const { kind } of spec.kinds ?? []) {
      const before = control.kinds.get(kind)
      if (before?.role === former) put(control, 'kinds', kind, { ...before, role })
    }
  }
}

/** Of the consumers of another role, those that continue the work of one: its namesake, or else all of its types. */
function heirsAmong<Spec extends Subscriber>(specs: readonly Spec[], former: Subscriber): Spec[] {
  const sharing = specs.filter(spec => shareEvents(spec, former))
  const namesake = sharing.find(({ name }) => name === former.name)
  return namesake === undefined ? sharing : [namesake]
}

/**
 * The types that a consumer of a disabled role has read. If it stopped before handovers were recorded, we assume those
 * of its namesake in the other role.
 */
const formerEvents = ({ name, retirement }: Consumer, specs: readonly Subscriber[]): readonly string[] =>
  retirement?.events ?? specs.find(spec => spec.name === name)?.events ?? []

/** The records with the positions of a role's consumers, which for a role on every node are those of the nodes. */
export function positionsOf({ consumers }: Pick<Control, 'consumers'>, role: string): Consumer[] {
  const records = [...consumers.values()].filter(record => record.role === role)
  const onEveryNode = new Set(records.filter(({ member }) => member !== '').map(({ name }) => name))
  return records.filter(({ name, member }) => member !== '' || !onEveryNode.has(name))
}

/** Under the rules of 0.1.8, the consumers of the former role wait for an admin if it is enabled again. */
function succeedRole(control: Control, former: string, role: string, specs: readonly Subscriber[]): void {
  for (const record of positionsOf(control, former)) {
    const events = [...formerEvents(record, specs)]
    const heirs = heirsAmong(specs, { name: record.name, events }).map(({ name }) => `${role}/${name}`)
    if (heirs.length === 0) continue
    const { retirement = { index: record.movedIndex, events, successors: [] } } = record
    const successors = [...new Set([...retirement.successors, ...heirs])]
    put(control, 'consumers', record.id, { ...record, retirement: { ...retirement, successors } })
  }
}
