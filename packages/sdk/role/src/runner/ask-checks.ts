/**
 * Checks the permission and the input of an ask before the role's code runs, and classifies the errors that this code
 * throws. Pure.
 */
import { HivemindError } from '@hivemind/base'
import { type Ask, type Caller, namedAsks, requireApp } from '../definition/asks.ts'
import type { Role } from '../definition/definition.ts'
import { errorOf, RootNeededError, roleError } from '../errors.ts'
import { describeIssue } from '../manifest/manifest.ts'
import { type AskRight, missingRight, scopeRefusal } from '../manifest/permissions.ts'
import type { AskTerms } from '../protocol/messages.ts'
import { programmingErrorMessage } from '../source-location.ts'

/**
 * Find an ask, check who sends it, and read its input.
 *
 * @throws {HivemindError} HIVE_ROLE_ASK, HIVE_ROLE_ELSEWHERE, HIVE_ROLE_FORBIDDEN
 */
export function checkAsk(
  { asks, manifest: { name: role } }: Role,
  name: string,
  given: unknown,
  { readsOnly, passedOn, asker, dryRun, standby }: AskTerms
): { readonly ask: Ask; readonly input: never } {
  const ask = Object.hasOwn(asks, name) ? asks[name] : undefined
  if (standby === true && ask !== undefined && ask.fromLog !== true)
    throw roleError('HIVE_ROLE_ELSEWHERE', `only a holder of role ${role} can answer "${name}"`)
  if (ask === undefined || (readsOnly && !ask.reads)) {
    const problem = ask === undefined ? `has no request "${name}"` : `allows "${name}" only with write access`
    throw roleError(
      'HIVE_ROLE_ASK',
      `role ${role} ${problem}; its requests are: ${namedAsks(asks).join(', ') || 'none'}`
    )
  }
  if (passedOn === true && ask.local === true)
    throw roleError(
      'HIVE_ROLE_ELSEWHERE',
      `"${name}" of role ${role} applies to a specific node; choose one with --on NODE`
    )
  const demand = (needs: AskRight | undefined, when = ''): void => {
    const ownNode = ask.ownNode === true && asker?.scope === undefined // A deployer is not advised to become root.
    const missing = needs === undefined || asker === undefined ? null : missingRight({ ownNode, needs }, asker)
    if (missing === null) return
    const details = errorOf('HIVE_ROLE_FORBIDDEN', `"${name}" of role ${role}${when} needs ${missing}`)
    throw needs === 'root' ? new RootNeededError(details) : new HivemindError(details)
  }
  const { permission, scope } = asker ?? {}
  const refusal = scope === undefined ? null : scopeRefusal(ask, scope)
  if (refusal !== null) throw roleError('HIVE_ROLE_FORBIDDEN', `"${name}" of role ${role} ${refusal}`)
  if (permission !== 'deployer' || scope === undefined) demand(ask.needs)
  if (dryRun === true && ask.dryRun !== true)
    throw roleError('HIVE_ROLE_ASK', `"${name}" of role ${role} cannot be tried with --dry-run`)
  const read = ask.input.safeParse(given)
  if (!read.success) {
    const [first] = read.error.issues
    const issue = first && { field: String(first.path[0] ?? '').slice(0, 100), text: first.message.slice(0, 500) }
    throw roleError('HIVE_ROLE_ASK', `${role} ${name}: ${describeIssue(read.error)}`, { issue })
  }
  const input = read.data as never
  if (ask.stricter?.when(input) === true) demand(ask.stricter.needs, ` ${ask.stricter.about}`)
  if (scope !== undefined && ask.scoped?.app) requireApp({ scope }, ask.scoped.app(input))
  return { ask, input }
}

/**
 * Whether an ask must wait for a current view, because it could answer "nothing to do" from an old one. That does not
 * apply to keystrokes, which have `audit: false`, or to a role that follows neither resources nor events.
 */
export function needsCurrentView({ manifest: { watches, consumes } }: Role, ask: Ask): boolean {
  if (ask.reads || ask.local === true || ask.allowsStale === true || ask.audit === false) return false
  return watches.resources.length > 0 || consumes !== undefined
}

/** The error for an ask that has not begun, because the view could not be refreshed. */
export function staleViewError(error: unknown): HivemindError {
  const { details } = askError(error)
  if (details.code === 'HIVE_DEGRADED') return new HivemindError({ ...details, changed: 'no' })
  return roleError('HIVE_ROLE_STALE', `the role cannot confirm that its view is current: ${details.message}`)
}

export const callerOf = ({ author = '', asker, reason }: AskTerms): Caller => ({
  author,
  isAdmin: asker === undefined || missingRight({ needs: 'admin' }, asker) === null,
  ...(asker?.scope && { scope: asker.scope }),
  ...(reason && { reason })
})

/** The same error, for an ask that may have changed something before it. */
export const afterChanges = (error: unknown): HivemindError =>
  new HivemindError({ ...askError(error).details, changed: 'unknown' })

/** Whether an ask was cut short, and did not refuse by itself. `fetch` fails with a TypeError. */
export const isInterruption = (error: unknown): boolean =>
  error instanceof TypeError || error instanceof ReferenceError || askError(error).code === 'HIVE_ROLE_REVOKED'

const ASK_ERRORS: readonly string[] = [
  'HIVE_ROLE_DECLINED',
  'HIVE_ROLE_INCOMPLETE',
  'HIVE_ROLE_FORBIDDEN',
  'HIVE_BUSY',
  'HIVE_LOSS_REFUSED'
]

const FREE_SPACE = "A disk of the role's node is full. Free some space there; hivemind problems names the node."

/** What the caller gets for an error that the code of an ask has thrown. */
export function askError(error: unknown): HivemindError {
  if (error instanceof HivemindError) return error
  // A role with a copy of this package has a class of its own.
  const { details, code } = (error ?? {}) as Partial<Pick<HivemindError, 'details'> & { code: string }>
  if (details && ASK_ERRORS.includes(details.code)) return new HivemindError(details)
  const message = programmingErrorMessage(error).slice(0, 1_000)
  return roleError('HIVE_ROLE_DECLINED', message, code === 'ENOSPC' ? { hint: FREE_SPACE } : {})
}

/** Asks and actions that do not say who may use them, as "ask launch". */
export const undeclaredIn = ({ asks, manifest: { actions } }: Role): string[] => [
  ...namedAsks(asks)
    .filter(name => asks[name]?.reads === false && asks[name].needs === undefined)
    .map(name => `ask ${name}`),
  ...actions.filter(({ needs }) => needs === undefined).map(({ name }) => `action ${name}`)
]

export const isStream = (value: unknown): value is AsyncIterable<unknown> =>
  typeof value === 'object' && value !== null && Symbol.asyncIterator in value
