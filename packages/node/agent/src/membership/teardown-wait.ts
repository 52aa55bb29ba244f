/** Waits for the teardown of a leaving member, which the member itself performs and reports in the log. */
import { setTimeout as pause } from 'node:timers/promises'
import { HivemindError, type NodeId } from '@hivemind/base'
import { type Control, isUnreachable, teardownFailures } from '@hivemind/control'
import { errorOf } from '../errors.ts'

const POLL_MS = 25

/**
 * @param control - it must include the entry that began the attempt
 * @returns the roles whose teardown has failed; none if the member has become unreachable, or is gone
 * @throws {HivemindError} HIVE_MEMBER_LEAVING if the attempt has not ended in time, HIVE_MEMBER_STAYS
 */
export async function awaitTeardown(
  control: () => Pick<Control, 'members' | 'failures'>,
  { id, name }: { readonly id: NodeId; readonly name: string },
  waitMs: number
): Promise<readonly string[]> {
  const outcome = (): readonly string[] | null => {
    const member = control().members.get(id)
    if (member === undefined || isUnreachable(control(), id)) return []
    if (member.departure !== undefined) return teardownFailures(member)
    throw new HivemindError(errorOf('HIVE_MEMBER_STAYS', `the departure of "${name}" was cancelled`))
  }
  for (const endMs = performance.now() + waitMs; ; await pause(POLL_MS)) {
    const failed = outcome()
    if (failed !== null) return failed
    if (performance.now() >= endMs) throw stillLeaving(`"${name}" is still being torn down`)
  }
}

export const stillLeaving = (message: string): HivemindError =>
  new HivemindError(errorOf('HIVE_MEMBER_LEAVING', message))
