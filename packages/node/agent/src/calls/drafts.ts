/** The log entries that the agent proposes on its own, outside of a client session, and the size of any draft. */
import { randomBytes } from 'node:crypto'
import { type ErrorDetails, HivemindError, invariant, wallMs } from '@hivemind/base'
import { type Draft, type EntryBodies, errorFromCode, validate } from '@hivemind/control'
import type { Answer, ProposeResult, Request } from '@hivemind/kernel'
import { encodeEnvelope } from '@hivemind/wire'

/** The actor and the reason for the entries of a request. */
export interface ChangeNote {
  readonly actor?: string | undefined
  readonly reason: string
}

export const draftOf = <Type extends keyof EntryBodies>(
  type: Type,
  body: EntryBodies[Type],
  { actor = 'operator', reason }: ChangeNote
): Draft => ({
  type,
  version: 1,
  txid: randomBytes(16).toString('hex'),
  actor,
  cause: '',
  reason,
  trace: '',
  session: '',
  sequence: 0,
  body
})

export type Submit = (request: Request, deadlineMs: number) => Promise<Answer>

/** A refusal of the whole request becomes the result of the draft. */
export async function proposeDraft(submit: Submit, draft: Draft, deadlineMs: number): Promise<ProposeResult> {
  const answer = await submit({ type: 'propose', drafts: [draft] }, deadlineMs)
  const result = answer.type === 'proposed' ? answer.results[0] : answer
  invariant(result?.type === 'applied' || result?.type === 'refused', 'a draft is applied or refused')
  return result
}

/** @returns the bytes of its entry, or why it fits into none */
export function entrySize(draft: Draft): number | ErrorDetails {
  try {
    return encodeEnvelope({ ...draft, at: wallMs(0) }).length
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return (
      validate(draft) ??
      errorFromCode('HIVE_FACT_MALFORMED', `the write does not fit into a log entry: ${error.message}`)
    )
  }
}
