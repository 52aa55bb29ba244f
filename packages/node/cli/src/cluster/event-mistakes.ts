/** Warnings of `log append` about likely mistakes that it has to accept. */
import { fstatSync } from 'node:fs'
import { distance, HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'

/** Types that differ more, such as `user.created` and `user.deleted`, are both meant. */
const EDITS_MAX = 2

/** Without a payload, stdin is never read, because a script may run the command in a loop that reads it. */
export function warnOfIgnoredInput({ io: { stdin }, progress }: Context): void {
  const input = 'fd' in stdin && typeof stdin.fd === 'number' ? fstatSync(stdin.fd) : null
  if (input?.isFIFO() === true || input?.isFile() === true)
    progress.print('warning: stdin is not read, so the payload is null; to read it, end the command with -')
}

export async function warnOfMistypedType(context: Context, type: string): Promise<void> {
  const meant = (await declaredTypesUnless(context, type)).find(
    one => Math.abs(one.length - type.length) <= EDITS_MAX && distance(one, type) <= EDITS_MAX
  )
  if (meant !== undefined) context.progress.print(`warning: no role declares "${type}"; did you mean "${meant}"?`)
}

/** @returns none if the type is among them, or if the agent does not tell */
async function declaredTypesUnless(context: Context, type: string): Promise<readonly string[]> {
  const client = await context.client()
  try {
    await client.call('event-type-show', { params: { type } })
    return []
  } catch (error) {
    if (!(error instanceof HivemindError) || error.code !== 'HIVE_NOT_FOUND') return []
  }
  const listed = await client.call('event-type-list').catch(() => null)
  return listed?.items.map(one => one.type) ?? []
}
