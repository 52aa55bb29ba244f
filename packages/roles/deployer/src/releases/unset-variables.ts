/**
 * Refuses a release that would lose a value because a variable is not set, as when CI lacks the `.env` of a laptop.
 *
 * A release records which variables had a value. It may not know a variable: release 0.1.3 recorded none, and moving a
 * value from the file into `.env` may make no new release. Such a variable is taken to have had a value if the field
 * that it goes into would get shorter. Only lengths are compared, so that dry runs cannot spell out a secret. Pure.
 */

import type { UnsetVariable } from '@hivemind/contracts'
import { hivemind, shellLine } from '@hivemind/role'
import { someOf } from '../lists.ts'
import { type Application, ownValue, predecessorsOf, servicesOf } from '../state/applications.ts'
import { presentRelease } from '../state/stops.ts'
import type { PrivateParts, WantedService } from './draft.ts'

/** The number of characters in all texts at a path, without the padding of Base64. */
function lengthAt(value: unknown, [key, ...rest]: readonly string[]): number {
  if (typeof value === 'string') return value.replace(/==?$/, '').length
  if (typeof value !== 'object' || value === null) return 0
  return key === undefined
    ? Object.values(value).reduce((sum: number, child) => sum + lengthAt(child, []), 0)
    : lengthAt(ownValue(value as Record<string, unknown>, key), rest)
}

export function unsetVariableRefusals(
  unset: readonly UnsetVariable[],
  wanted: readonly WantedService[],
  application: Application | undefined,
  parts: PrivateParts
): string[] {
  const release = application?.releases.get(presentRelease(application.app))
  if (application === undefined || release === undefined) return []
  const serving = servicesOf(application, release.number).map(({ name, spec, secret }) => ({
    name,
    spec,
    private: parts.get(secret)
  }))
  const successions = wanted.map(after => ({ after, before: predecessorsOf(after.name, serving, wanted)[0] }))
  const shrinks = ({ service, field }: UnsetVariable): boolean =>
    field !== undefined &&
    successions.some(
      ({ before, after }) => after.name === (service ?? after.name) && lengthAt(after, field) < lengthAt(before, field)
    )
  const filled = new Set(release.variables?.filled)
  const blank = new Set(release.variables?.blank)
  const lost = unset.filter(one => filled.has(one.name) || (!blank.has(one.name) && shrinks(one)))
  const names = [...new Set(lost.map(({ name }) => name))].sort()
  const store = shellLine(hivemind`app env set ${release.app} ${names.slice(0, 1)}`)
  return names.length === 0
    ? []
    : [
        `release ${release.number} has values that would be lost, because these variables are not set: ${someOf(names)}. ` +
          `Store them with ${store}, or set them in your shell, in .env or with ` +
          `--env-file. To empty one on purpose, set it to nothing: ${names[0]}=`
      ]
}
