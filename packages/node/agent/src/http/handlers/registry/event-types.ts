/** The handlers for the types of events that roles have declared. */
import type { DeclaredEventType } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import { declaredBy, type EventType } from '@hivemind/control'
import { consumersOf, producersOf, versionsOf } from '../../../events/type-users.ts'
import { type AnyCall, type HandlersOf, list, one } from '../../call/call.ts'
import { catchUp, draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'

export const handlers: HandlersOf<'event-types'> = {
  'event-type-list'(call) {
    const names = [...call.node.control().eventTypes.keys()].sort()
    return list(
      call,
      'EventTypeList',
      names.map(type => describeType(call, type))
    )
  },

  async 'event-type-show'(call) {
    const { type } = call.params
    if (!call.node.control().eventTypes.has(type)) await catchUp(call)
    return one(call, 'EventType', describeType(call, type))
  },

  async 'event-type-remove'(call) {
    const {
      params: { type },
      query: { reason }
    } = call
    requireType(call, type)
    const written = await proposeOne(call, draft(call, 'event-type-removed', { type }, { reason }))
    await waitForApplied(call, written.index)
    return one(call, 'EventTypeRemoved', { ...written, type }, 'linearizable')
  }
}

function requireType({ node }: AnyCall, type: string): EventType {
  const found = node.control().eventTypes.get(type)
  if (found !== undefined) return found
  const hint = 'List the declared types: hivemind event-type list.'
  throw new HivemindError(errorOf('HIVE_NOT_FOUND', `no role has declared the event type ${type}`, { hint }))
}

function describeType(call: AnyCall, type: string): DeclaredEventType {
  const { role, schema, restriction, declaredIndex } = requireType(call, type)
  const control = call.node.control()
  return {
    type,
    role,
    enabled: versionsOf(control.roles.get(role))
      .flatMap(declaredBy)
      .some(spec => spec.type === type),
    needs: restriction?.needs ?? null,
    restrictedIndex: restriction?.sinceIndex ?? null,
    schema: schema as unknown as DeclaredEventType['schema'],
    producers: producersOf(control, type),
    consumers: consumersOf(control, type),
    declaredIndex
  }
}
