/** The likely mistakes that `log append` refuses before it sends an event. */
import { fstatSync } from 'node:fs'
import type { NewEvent } from '@hivemind/api'
import { distance, HivemindError, type Loss } from '@hivemind/base'
import { type Context, usageError } from '@hivemind/command'
import { requireAccepted } from '@hivemind/command/input'

/** Types that differ more, such as `user.created` and `user.deleted`, are both meant. */
const EDITS_MAX = 2

/**
 * Without a payload, stdin is never read, because a script may run the command in a loop that reads it.
 *
 * @throws {HivemindError} HIVE_CLI_USAGE if stdin is a pipe, or a file that is not empty
 */
export function refuseIgnoredInput({ io: { stdin } }: Context): void {
  const input = 'fd' in stdin && typeof stdin.fd === 'number' ? fstatSync(stdin.fd) : null
  if (input !== null && (input.isFIFO() || (input.isFile() && input.size > 0)))
    throw usageError(
      'stdin is redirected, but the command has no payload and would not read it',
      'To read events from stdin, end the command with -. For an event without a payload, end it with null.'
    )
}

/** Types that differ only in their digits, such as `order.v1` and `order.v2`, are both meant. */
const isNearMiss = (type: string, declared: string): boolean =>
  Math.abs(declared.length - type.length) <= EDITS_MAX &&
  declared.replaceAll(/\d/g, '') !== type.replaceAll(/\d/g, '') &&
  distance(declared, type) <= EDITS_MAX

/** The consumers of a declared type would skip an event with a mistyped one. */
export function mistypedTypeCheck(context: Context, dryRun: boolean): (events: readonly NewEvent[]) => Promise<void> {
  let listing: Promise<readonly string[]> | undefined
  return async events => {
    if (events[0] === undefined) return
    listing ??= declaredTypes(context, events[0])
    const declared = await listing
    const losses = [...new Set(events.map(({ type }) => type))].flatMap((name): Loss[] => {
      const meant = declared.includes(name) ? undefined : declared.find(one => isNearMiss(name, one))
      if (meant === undefined) return []
      const text = `appends "${name}", which no role declares, so the consumers of "${meant}" would not get it`
      return [{ kind: 'skips', name, text, remedy: `Did you mean "${meant}"?` }]
    })
    await requireAccepted(context, losses, { dryRun })
  }
}

/** @returns none if the agent does not tell */
async function declaredTypes(context: Context, event: NewEvent): Promise<readonly string[]> {
  try {
    const client = await context.client()
    if (!context.location.addr.startsWith('unix:') || context.io.env['HIVEMIND_TOKEN']) {
      // A producer's token may only append, and any other call is audited as a refusal. Its answers have no index.
      const { meta } = await client.call('log-append', { body: { events: [event], dryRun: true } })
      if (meta.index === 0) return []
    }
    return (await client.call('event-type-list')).items.map(({ type }) => type)
  } catch (error) {
    if (error instanceof HivemindError) return []
    throw error
  }
}
