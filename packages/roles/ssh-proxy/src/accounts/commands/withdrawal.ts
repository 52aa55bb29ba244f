/** A command that takes access away waits until the proxies have applied that, and names those that have not. */

import { setTimeout as delay } from 'node:timers/promises'
import { type UserDefinition, warningLine } from '@hivemind/contracts'
import { type ResourceRow, steadyNow, type WriteResult } from '@hivemind/role'
import { isSuspended } from '../../shared/access.ts'
import { expiryTime } from '../../shared/expiry.ts'
import type { User } from '../../shared/user.ts'
import { warningOf } from '../../warning-types.ts'
import type { LaggingProxy } from '../proxies.ts'
import type { WriteContext } from '../view.ts'

/** The log calls a proxy reachable for some seconds after it was cut off, so only its answer tells. */
const CONFIRM_MS = 3_000
const POLL_MS = 20
const NAMED_MAX = 8

/** Whether a proxy that misses a change admits more than it should. A repeated order counts too, to be told again. */
export const takesAccess = (before: User, after: User, now: number): boolean =>
  !after.enabled ||
  isSuspended(after, now) ||
  expiryTime(after.expires) < expiryTime(before.expires) ||
  before.keys.some(key => !after.keys.includes(key)) ||
  before.groups.some(group => !after.groups.includes(group))

/**
 * @param who - the user or users, for the sentences
 * @param index - of the entry that takes the access away; Infinity while that is unknown
 * @returns sentences about the proxies that may still admit them
 */
export async function confirmWithdrawal(
  who: string,
  index: () => number,
  { view: { proxies }, dryRun, signal }: WriteContext
): Promise<readonly string[]> {
  if (dryRun)
    return warningsAbout(
      proxies.lagging(Infinity).filter(({ isAwaited }) => !isAwaited),
      who
    )
  const endMs = performance.now() + CONFIRM_MS
  while (proxies.lagging(index()).some(({ isAwaited }) => isAwaited) && performance.now() < endMs)
    await delay(POLL_MS, undefined, { signal })
  return warningsAbout(proxies.lagging(index()), who)
}

/** The same for a user who has just been written. Only the view knows the index of that, once it has the change. */
export async function confirmChange(written: ResourceRow, context: WriteContext): Promise<readonly string[]> {
  return await confirmWithdrawal(
    written.name,
    () => {
      const row = context.view.rows.get(written.id)
      return row === undefined || row.version < written.version ? Infinity : (row.changedIndex ?? context.index)
    },
    context
  )
}

/** `before` is null for a new user, and `fields` for a removal. */
interface UserChange {
  readonly before: User | null
  readonly fields: Partial<UserDefinition> | null
}

/** The same for many users. @param results - of the write of each change; none in a dry run */
export async function confirmBatch(
  changes: readonly UserChange[],
  results: readonly WriteResult[],
  context: WriteContext
): Promise<readonly string[]> {
  const now = steadyNow()
  const withdrawn = changes.flatMap(({ before, fields }, at) => {
    const index = context.dryRun ? 0 : results[at]?.position?.index
    if (before === null || index === undefined) return []
    return fields === null || takesAccess(before, { ...before, ...fields }, now) ? [{ name: before.name, index }] : []
  })
  const [first] = withdrawn
  if (first === undefined) return []
  const who = withdrawn.length === 1 ? first.name : `${first.name} and ${withdrawn.length - 1} more`
  const lastIndex = withdrawn.reduce((last, { index }) => Math.max(last, index), 0)
  return await confirmWithdrawal(who, () => lastIndex, context)
}

function warningsAbout(proxies: readonly LaggingProxy[], who: string): readonly string[] {
  if (proxies.length === 0) return []
  const more = proxies.length - NAMED_MAX
  return [
    ...proxies
      .slice(0, NAMED_MAX)
      .map(({ name, isReachable }) =>
        warningLine(
          warningOf(
            'proxy-lags',
            `the proxy ${name} ${isReachable ? 'has not confirmed this' : 'is unreachable'}, ` +
              `and may still admit ${who} as before`
          )
        )
      ),
    ...(more > 0 ? [warningLine(warningOf('proxy-lags', `so may ${more} more`))] : []),
    'Check progress with "hivemind user sync". To stop a proxy now, run this on its node: hivemind agent stop ' +
      '--processes'
  ]
}
