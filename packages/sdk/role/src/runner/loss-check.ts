/** Refuses an ask that would cause a loss which its caller has not accepted. */
import { checkAccepted, type Impact, inGroup, type Loss, lossesIn } from '@hivemind/base'
import type { Ask } from '../definition/asks.ts'
import { readImpacts } from '../definition/losses.ts'
import { isStream } from './ask-checks.ts'
import type { AskCaller } from './host.ts'

/** @throws {HivemindError} HIVE_LOSS_REFUSED */
export function requireAccepted(role: string, { accept, acceptsAll }: AskCaller, losses: readonly Loss[]): void {
  if (acceptsAll !== true) checkAccepted(inGroup(role, lossesIn(readImpacts(losses))), accept)
}

/**
 * An ask that announces is tried as a dry run first. The refusal therefore comes before any write, and before the first
 * value of a streamed answer.
 *
 * @param answer - runs the code of the ask for a caller
 * @throws {HivemindError} HIVE_LOSS_REFUSED, or the error of the dry run
 */
export async function answerUnlessLosing(
  role: string,
  { announces }: Ask,
  caller: AskCaller,
  answer: (caller: AskCaller) => Promise<unknown>
): Promise<unknown> {
  if (announces !== true) return await answer(caller)
  const found: Array<readonly Impact[]> = []
  const tried = await answer({ ...caller, dryRun: true, announced: impacts => found.push(impacts) })
  if (isStream(tried)) for await (const _value of tried);
  requireAccepted(role, caller, lossesIn(found.flat()))
  if (caller.dryRun !== true || isStream(tried)) return await answer(caller)
  caller.announced?.(found.flat())
  return tried
}
