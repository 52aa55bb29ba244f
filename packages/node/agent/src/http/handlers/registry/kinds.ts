/** The handlers for resource kinds and their schemas. */
import type { Kind as ApiKind } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import type { Kind } from '@hivemind/control'
import { timeText } from '../../../os/time.ts'
import { type AnyCall, type HandlersOf, list, one } from '../../call/call.ts'
import { catchUp, checkOne, draft, proposeOne, waitForApplied } from '../../call/write-commands.ts'

export const handlers: HandlersOf<'kinds'> = {
  'kind-list'(call) {
    return list(
      call,
      'KindList',
      [...call.node.control().kinds.values()].map(kind => kindOf(call, kind))
    )
  },

  async 'kind-show'(call) {
    const { name } = call.params
    if (!call.node.control().kinds.has(name)) await catchUp(call)
    return one(call, 'Kind', kindOf(call, requireKind(call, name)))
  },

  async 'kind-define'(call) {
    const { name: kind, schema, revision, dryRun, reason } = call.body
    const from = revision ?? call.node.control().kinds.get(kind)?.revision ?? 0
    const entry = draft(call, 'kind-defined', { kind, schema, from }, { reason })
    const written = await (dryRun === true ? checkOne : proposeOne)(call, entry)
    await waitForApplied(call, written.index)
    return one(call, 'KindDefined', { ...written, kind: { name: kind, revision: from + 1 } }, 'linearizable')
  },

  async 'kind-remove'(call) {
    const { name: kind } = call.params
    const { revision: from } = requireKind(call, kind)
    const written = await proposeOne(call, draft(call, 'kind-removed', { kind, from }, { reason: call.query.reason }))
    await waitForApplied(call, written.index)
    return one(call, 'KindRemoved', { ...written, kind: { name: kind, revision: from } }, 'linearizable')
  }
}

function requireKind({ node }: AnyCall, name: string): Kind {
  const found = node.control().kinds.get(name)
  if (found !== undefined) return found
  throw new HivemindError(
    errorOf('HIVE_NOT_FOUND', `kind ${name} has no schema`, { hint: 'List kinds with a schema: hivemind kind list.' })
  )
}

function kindOf({ node }: AnyCall, { id, role, schema, revision, changedIndex, changedAt }: Kind): ApiKind {
  const resources = node.control().idsByKind.get(id)?.size ?? 0
  return {
    name: id,
    schema: schema as unknown as ApiKind['schema'],
    role: role ?? null,
    revision,
    resources,
    changedIndex,
    changedAt: timeText(changedAt)
  }
}
