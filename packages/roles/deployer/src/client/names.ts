/** Lets commands take the names of applications and services as the user gave them to `apply`. Pure. */
import type { AnyCommand } from '@hivemind/command'
import { dockerNameOf, labelOf } from '@hivemind/contracts'

/**
 * Other texts stay as they are, and are refused. Otherwise `app remove "shop-$BRANCH"` with an empty variable, or
 * `app remove 'shop-*'`, would remove `shop`.
 */
const WHOLE_NAME = /^[a-z0-9]([^*?]*[a-z0-9])?$/i

export const applicationNameOf = (text: string): string => (WHOLE_NAME.test(text) ? labelOf(dockerNameOf(text)) : text)

export function normalizeOperands(
  { name: command, operands }: Pick<AnyCommand, 'name' | 'operands'>,
  given: readonly string[]
): string[] {
  return given.map((text, at) => {
    const { name } = operands[at] ?? operands.at(-1) ?? {}
    // `app backup` also takes volumes and machines, whose names may have dots and underscores.
    if ((name === 'NAME' && at === 0) || (name === 'APP' && command !== 'app backup')) return applicationNameOf(text)
    return name === 'SERVICE' || name === 'SERVICE=COUNT' ? text.replace(/^[^=]+/, labelOf) : text
  })
}
