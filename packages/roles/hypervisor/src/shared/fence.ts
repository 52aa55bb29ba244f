/**
 * The resource kind `fence`: an unreachable node that is switched off, so that its guests may start elsewhere. Pure.
 *
 * The fence is written before the node is switched off, and removed when the node is back. A node that boots in between
 * finds its fence, and starts none of the guests that may have another node by then.
 */
import { GUEST_KINDS } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import { declared, type Vm } from './vm.ts'

export const FENCE_KIND = GUEST_KINDS.fence

const fields = z.object({
  node: z.string().min(1).describe('Id of the node.'),
  isOff: z.boolean().default(false).describe('Whether the node is confirmed to be off.'),
  verified: z
    .int()
    .optional()
    .catch(undefined)
    .describe('Log index of the failure during which a provider or the fence command confirmed the power-off.'),
  reason: z.string().max(500).default('').describe('Why the node is being powered off, or how it is known to be off.')
})

export interface Fence extends z.output<typeof fields> {
  readonly id: string
}

export const FENCE = { name: FENCE_KIND, schema: fields }

/** The JSON Schema that the log enforces. */
export const fenceSchema = {
  type: 'object',
  required: ['node'],
  properties: { node: { type: 'string' }, isOff: { type: 'boolean' }, reason: { type: 'string', maxLength: 500 } }
}

/** @returns the fence, or the reason why the resource is invalid */
export function readFence({ id, definition }: ResourceRow): Fence | string {
  const read = fields.safeParse(definition)
  return read.success ? { ...read.data, id } : (read.error.issues[0]?.message ?? 'invalid')
}

/** Whether a guest starts on another node when its node is lost. */
export const mayRestartElsewhere = (vm: Vm, isShared: boolean): boolean =>
  declared(vm).whenLost === 'restart' && isShared
