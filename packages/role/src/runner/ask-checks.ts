/** Why an ask is refused: before the role's code sees it, or by that code. Pure. */
import { HivemindError } from '@hivemind/base'
import { namedAsks } from '../context/broadcasts.ts'
import { roleError } from '../context/context.ts'
import type { Ask, AskRight } from '../definition/asks.ts'
import type { Role } from '../definition/definition.ts'
import { describeIssue } from '../definition/manifest.ts'
import type { AskTerms } from '../protocol.ts'
import { programmingErrorMessage } from '../source-location.ts'

/** Each one includes those before it. */
const RIGHTS: readonly AskTerms['right'][] = ['none', 'operator', 'admin', 'local']

const NEEDED: Readonly<Record<AskRight, string>> = {
  operator: 'needs an operator, or root on the node that answers',
  admin: 'needs an admin, or root on the node that answers',
  local: 'reads a file of the node that answers, so it must be run there, by root'
}

/**
 * Find an ask, and read its input.
 *
 * @throws {HivemindError} HIVE_ROLE_ASK, HIVE_ROLE_ELSEWHERE, HIVE_ROLE_FORBIDDEN
 */
export function checkAsk (
  { asks, manifest: { name: role } }: Role, name: string, given: unknown,
  { readsOnly, passedOn, right = 'local', dryRun, standby }: AskTerms
): { readonly ask: Ask, readonly input: never } {
  const ask = Object.hasOwn(asks, name) ? asks[name] : undefined
  if (standby === true && ask?.fromLog !== true)
    throw roleError('HIVE_ROLE_ELSEWHERE', `only a holder of role ${role} answers "${name}"`)
  if (ask === undefined || (readsOnly && !ask.reads)) {
    const problem = ask === undefined ? `has no request "${name}"` : `allows "${name}" only with write access`
    throw roleError('HIVE_ROLE_ASK', `role ${role} ${problem}; its requests are: ${namedAsks(asks).join(', ') || 'none'}`)
  }
  if (passedOn === true && ask.local === true)
    throw roleError('HIVE_ROLE_ELSEWHERE', `"${name}" of role ${role} is about the node that answers; choose one with --on NODE`)
  if (dryRun === true && ask.dryRun !== true)
    throw roleError('HIVE_ROLE_ASK', `"${name}" of role ${role} cannot be tried with --dry-run`)
  const read = ask.input.safeParse(given)
  if (!read.success) throw roleError('HIVE_ROLE_ASK', `${role} ${name}: ${describeIssue(read.error)}`)
  const input = read.data as never
  const needed = typeof ask.needs === 'function' ? ask.needs(input) : ask.needs
  if (needed !== undefined && RIGHTS.indexOf(right) < RIGHTS.indexOf(needed))
    throw roleError('HIVE_ROLE_FORBIDDEN', `this "${name}" of role ${role} ${NEEDED[needed]}`)
  return { ask, input }
}

/** What the caller gets for an error that the code of an ask has thrown. */
export function askError (error: unknown): HivemindError {
  if (error instanceof HivemindError) return error
  // A role with a copy of this package has a class of its own.
  const { details } = (error ?? {}) as Partial<HivemindError>
  return details?.code === 'HIVE_ROLE_DECLINED' || details?.code === 'HIVE_ROLE_INCOMPLETE'
    ? new HivemindError(details)
    : roleError('HIVE_ROLE_DECLINED', programmingErrorMessage(error).slice(0, 1_000))
}
