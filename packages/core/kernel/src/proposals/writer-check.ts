/** Checks that a member writes entries about its own roles and tasks only. Pure. */
import type { ErrorDetails } from '@hivemind/base'
import { checkWriter, type Draft, errorFromCode } from '@hivemind/control'
import type { Kernel, Requester } from '../state.ts'
import { isReturningVoter } from './resigned-voters.ts'

/** Entries in which a member reports on its own roles and tasks. */
const OWN_MEMBER_TYPES: ReadonlySet<string> = new Set([
  'role-wrote',
  'role-update-reported',
  'consumer-checkpointed',
  'consumer-succeeded',
  'task-begun',
  'task-reported'
])

/** @param draft - it is well-formed */
export function writerError(kernel: Kernel, requester: Requester, draft: Draft): ErrorDetails | null {
  // Only the leader's clock decides which scheduled runs are due.
  if (draft.type === 'cron-ticked' && requester.type === 'peer')
    return errorFromCode('HIVE_FACT_RESERVED', 'only the leader decides which scheduled runs are due')
  if (requester.type === 'own') return null
  const from = requester.type === 'peer' ? requester.peer : kernel.self
  if (isReturningVoter(kernel, from, draft)) return null
  if (!OWN_MEMBER_TYPES.has(draft.type)) return checkWriter(kernel.control, from, draft)
  const { member } = draft.body as { readonly member?: unknown }
  if (member === from) return checkWriter(kernel.control, from, draft)
  const other = JSON.stringify(member)?.slice(0, 140) ?? 'no member'
  return errorFromCode('HIVE_FACT_RESERVED', `${from} tried to write an entry for ${other}`)
}
