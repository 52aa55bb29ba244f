/** How a voter writes the entries about secrets. */
import { invariant } from '@hivemind/base'
import type { Draft } from '@hivemind/control'
import type { Answer, ProposeResult, Request } from '@hivemind/kernel'

export interface LogWriter {
  readonly request: (request: Request, deadlineMs: number) => Promise<Answer>
  /** Apply everything that was committed before the call. @returns false if that is impossible within the time */
  readonly catchUp: (timeoutMs: number) => Promise<boolean>
}

export const WRITE_MS = 5_000
export const CATCH_UP_MS = 2_000

/** Write entries, and wait until they are applied here. @returns one result for each */
export async function writeAll(
  { request, catchUp }: LogWriter,
  drafts: readonly Draft[]
): Promise<readonly ProposeResult[]> {
  const answer = await request({ type: 'propose', drafts }, WRITE_MS)
  if (answer.type === 'refused') return drafts.map(() => ({ type: 'refused', error: answer.error }))
  invariant(answer.type === 'proposed', 'a proposal has results')
  await catchUp(CATCH_UP_MS)
  return answer.results
}
