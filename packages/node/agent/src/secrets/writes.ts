/** How a voter writes the entries about secrets. */
import { randomBytes } from 'node:crypto'
import { invariant } from '@hivemind/base'
import type { Draft, EntryBodies } from '@hivemind/control'
import type { Answer, ProposeResult, Request } from '@hivemind/kernel'
import type { ChangeNote } from './voter-requests.ts'

export interface WriteNeeds {
  readonly request: (request: Request, deadlineMs: number) => Promise<Answer>
  /** Apply everything that was committed before the call. @returns false if that is impossible within the time */
  readonly catchUp: (timeoutMs: number) => Promise<boolean>
}

export const WRITE_MS = 5_000
export const CATCH_UP_MS = 2_000

export const draftOf = <Type extends keyof EntryBodies>(
  type: Type, body: EntryBodies[Type], { actor = 'operator', reason }: ChangeNote
): Draft => ({
  type, version: 1, txid: randomBytes(16).toString('hex'), actor, cause: '', reason, trace: '', session: '',
  sequence: 0, body
})

/** Write entries, and wait until they are applied here. @returns one result for each */
export async function writeAll (
  { request, catchUp }: WriteNeeds, drafts: readonly Draft[]
): Promise<readonly ProposeResult[]> {
  const answer = await request({ type: 'propose', drafts }, WRITE_MS)
  if (answer.type === 'refused') return drafts.map(() => ({ type: 'refused', error: answer.error }))
  invariant(answer.type === 'proposed', 'a proposal has results')
  await catchUp(CATCH_UP_MS)
  return answer.results
}
