/**
 * The advice for a command that is not repeatable, and may have taken effect although it has failed. Pure.
 *
 * It is never "check, and then retry": a write that timed out can be committed after the check.
 */
import { type ErrorDetails, shellLine } from '@hivemind/base'
import { type CallRecord, errors } from '@hivemind/command'
import type { Effect } from './effects.ts'

type Advice = Pick<CallRecord, 'exactRetry' | 'ownHint'>

/** @param argv - the command line, without the program's own name */
export function withSafeAdvice(
  error: ErrorDetails,
  { isRepeatable, check }: Effect,
  { exactRetry, ownHint }: Advice,
  argv: readonly string[]
): ErrorDetails {
  if (isRepeatable || exactRetry?.length === 0 || error.changed === 'no') return error
  const advise = (hint: string): ErrorDetails => ({ ...error, retry: 'no', hint })
  if (hasHintOfCommand(error)) return advise(error.hint)
  if (ownHint !== null) return advise(ownHint)
  if (exactRetry !== null) {
    const line = argv.toSpliced(argv.includes('--') ? argv.indexOf('--') : argv.length, 0, ...exactRetry)
    return advise(`It may still take effect. This command cannot do it twice: ${shellLine(['hivemind', ...line])}`)
  }
  const outcome = check === undefined ? '' : ` See the outcome with: ${shellLine(['hivemind', ...check])}`
  return advise(`It may have taken effect, or may still do so. A second run could do it twice.${outcome}`)
}

/** The hints of agents and roles, and the standard ones, are written without knowing the command. */
const hasHintOfCommand = ({ code, hint }: ErrorDetails): boolean =>
  Object.hasOwn(errors, code) && errors[code as keyof typeof errors].hint !== hint
