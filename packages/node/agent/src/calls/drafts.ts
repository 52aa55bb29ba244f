/** Drafts of the log entries that the agent proposes on its own, outside of a client session. */
import { randomBytes } from 'node:crypto'
import type { Draft, EntryBodies } from '@hivemind/control'

/** The actor and the reason for the entries of a request. Agents of 0.1.1 name no actor. */
export interface ChangeNote { readonly actor?: string, readonly reason: string }

export const draftOf = <Type extends keyof EntryBodies>(
  type: Type, body: EntryBodies[Type], { actor = 'operator', reason }: ChangeNote
): Draft => ({
  type, version: 1, txid: randomBytes(16).toString('hex'), actor, cause: '', reason, trace: '', session: '',
  sequence: 0, body
})
