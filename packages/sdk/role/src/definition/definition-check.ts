/** Checks the parts of a role's definition that are no part of its manifest. */
import { type ErrorDetails, HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import { permissionProblem } from './permissions.ts'

interface Parts {
  readonly config?: unknown
  readonly select?: unknown
  readonly track?: unknown
  readonly reconcile?: unknown
  readonly asks?: Readonly<Record<string, Parameters<typeof permissionProblem>[0]>>
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST with the field that is missing or of another type */
export function checkDefinition (definition: Parts | undefined): void {
  const problem = problemOf(definition ?? {})
  if (problem !== null) throw new HivemindError(manifestError(problem))
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST when a time is no whole number of milliseconds from `min` to `max` */
export function checkMs (field: string, ms: number, max: number, min = 1): void {
  checkNumber(field, ms, min, max, 'whole milliseconds')
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST when a number is not whole, or out of range */
export function checkNumber (field: string, value: number, min: number, max: number, what = 'a whole number'): void {
  if (Number.isInteger(value) && value >= min && value <= max) return
  throw new HivemindError(manifestError(`${field}: expected ${what} from ${min} to ${max}`))
}

export const manifestError = (problem: string): ErrorDetails => errorOf('HIVE_ROLE_MANIFEST', problem)

function problemOf ({ config, select, track, reconcile, asks = {} }: Parts): string | null {
  if (typeof (config as { readonly safeParse?: unknown } | null | undefined)?.safeParse !== 'function')
    return 'config: expected a zod schema; a role without settings has z.object({})'
  if (typeof reconcile !== 'function') return 'reconcile: expected a function'
  for (const [name, ask] of Object.entries(asks)) {
    const problem = permissionProblem(ask)
    if (problem !== null) return `asks.${name}.${problem}`
  }
  return typeof (track ?? select) === 'function' ? null : 'select: expected a function, or "track"'
}
