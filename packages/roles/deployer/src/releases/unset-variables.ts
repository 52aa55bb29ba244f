/**
 * Refuses a release that would lose a value because a variable is not set, as when CI lacks the `.env` of a laptop.
 * A default in the file is no substitute, unless it gives the same result.
 *
 * A release records which variables had a value. It may not know a variable: release 0.1.3 recorded none, and moving a
 * value from the file into `.env` may make no new release. Such a variable is taken to have had a value if the field
 * that it goes into would get shorter. Lengths are compared, so that dry runs cannot spell out a secret. Pure.
 */

import { isDeepStrictEqual } from 'node:util'
import { type UnsetVariable, withPlainPrograms } from '@hivemind/contracts'
import { hivemind, shellLine } from '@hivemind/role'
import { someOf } from '../lists.ts'
import { type Application, ownValue, predecessorsOf, servicesOf } from '../state/applications.ts'
import { presentRelease } from '../state/stops.ts'
import type { DraftedService, PrivateParts } from './draft.ts'

const valueAt = (root: unknown, path: readonly string[]): unknown =>
  path.reduce(
    (value, key) =>
      typeof value === 'object' && value !== null ? ownValue(value as Record<string, unknown>, key) : undefined,
    root
  )

/** The number of characters in all texts of a value, without the padding of Base64. */
function lengthOf(value: unknown): number {
  if (typeof value === 'string') return value.replace(/==?$/, '').length
  if (typeof value !== 'object' || value === null) return 0
  return Object.values(value).reduce((sum: number, child) => sum + lengthOf(child), 0)
}

/** Whether a service changes in more than its code and its private part. */
const hasOtherOptions = ({ change: { action, changes } }: DraftedService): boolean =>
  action === 'add' || changes.some(name => !/^(image|files)$|^(environment|secrets) /.test(name))

export function unsetVariableRefusals(
  unset: readonly UnsetVariable[],
  wanted: readonly DraftedService[],
  application: Application | undefined,
  parts: PrivateParts
): string[] {
  const release = application?.releases.get(presentRelease(application.app))
  if (application === undefined || release === undefined) return []
  const serving = servicesOf(application, release.number).map(({ name, spec, secret }) =>
    withPlainPrograms({ name, spec, private: parts.get(secret) })
  )
  const successions = wanted.map(after => ({
    after: withPlainPrograms(after),
    before: predecessorsOf(after.name, serving, wanted)[0]
  }))
  const usersOf = ({ service }: UnsetVariable) =>
    successions.filter(({ after }) => after.name === (service ?? after.name))
  const shrinks = ({ field, ...use }: UnsetVariable): boolean =>
    field !== undefined &&
    usersOf(use).some(({ before, after }) => lengthOf(valueAt(after, field)) < lengthOf(valueAt(before, field)))
  function mayDiffer({ field = [], ...use }: UnsetVariable): boolean {
    if (use.service === undefined && field.length === 0) return true
    return usersOf(use).some(
      ({ before, after }) =>
        (field.length > 0 && !isDeepStrictEqual(valueAt(after, field), valueAt(before, field))) ||
        (field[0] !== 'private' && hasOtherOptions(after))
    )
  }
  const filled = new Set(release.variables?.filled)
  const blank = new Set(release.variables?.blank)
  const lost = unset.filter(one => (filled.has(one.name) ? mayDiffer(one) : !blank.has(one.name) && shrinks(one)))
  const names = [...new Set(lost.map(({ name }) => name))].sort()
  const store = shellLine(hivemind`app env set ${release.app} ${names.slice(0, 1)}`)
  return names.length === 0
    ? []
    : [
        `release ${release.number} has values that would be lost, because these variables are not set: ${someOf(names)}. ` +
          `Store them with ${store}, or set them in your shell, in .env or with ` +
          '--env-file. In such a file, a literal $ needs single quotes. ' +
          `To drop a value on purpose, set it to nothing: ${names[0]}=`
      ]
}
