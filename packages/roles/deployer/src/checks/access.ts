/** Checks who can read the data of an application after a change, and who gets in at its routes. Pure. */

import {
  type Consequence,
  hashCostRefusal,
  hostBitsFlaw,
  listUsers,
  type PrivatePart,
  parseUsers,
  type RouteUser
} from '@hivemind/contracts'
import { someOf } from '../lists.ts'
import { accessWarnings, openedVolumes } from '../releases/admin-only.ts'
import { forecastAccess } from '../releases/consequences/access.ts'
import { type NamedSpec, ownValue } from '../state/applications.ts'
import { presentServices } from '../state/history.ts'
import { adminReasons } from '../state/rights.ts'
import { supportsRouteAccess } from '../stored.ts'
import { warningOf } from '../warning-types.ts'
import { type Change, type ChangeWith, isChosen, isOnlyShadow, writesRelease } from './change.ts'
import { announce, note, refuse, requireConsent, warn } from './check.ts'

/** A first start has been accepted with its release. */
export function volumesChangingHands(change: Change): Consequence[] {
  const { app, after, snapshot } = change
  const opened = openedVolumes(app, after.services, snapshot)
  if (!isChosen(change) || opened.length === 0 || isOnlyShadow(change))
    return warn('opens', warningOf('earlier-writers', accessWarnings(app, after.services, snapshot)))
  return requireConsent({
    kind: 'opens',
    name: app,
    text: `lets operators read ${someOf(opened)}, because the release no longer needs an admin`,
    remedy: `To keep ${app} admin-only, keep the keys that need an admin.`
  })
}

/** Backups are found by name, so they may be those of an earlier application with other rights. */
export function backupWithOtherRights({ app, application, restore, inventory }: ChangeWith<'restore'>): Consequence[] {
  const { backup } = restore.selection
  if (application === undefined || backup?.subject !== `app/${app}`) return []
  const isClosed = adminReasons(application, inventory.running).length > 0
  if (isClosed === backup.isAdminOnly) return []
  if (isClosed)
    return warn(
      'opens',
      warningOf('earlier-writers', `${app} is admin-only, but operators could write the data of that backup`)
    )
  return requireConsent({
    kind: 'opens',
    name: app,
    text: `lets operators read the data of an admin-only backup, because ${app} is not admin-only`,
    remedy: `To keep them out, first apply a file that makes ${app} admin-only.`
  })
}

/** These lines tell of the routes of others. A refused plan may name any host, so its caller must not read them. */
export function routeRules(change: ChangeWith<'release'>): Consequence[] {
  const {
    release: { record, takeover },
    snapshot
  } = change
  const { losses, announcements, notes } = forecastAccess(record, takeover.routed, snapshot.view)
  if (!writesRelease(change) || isOnlyShadow(change)) return note(notes)
  const openings = isChosen(change)
    ? requireConsent(losses)
    : announce(
        'opens',
        warningOf(
          'earlier-release',
          losses.map(({ text }) => text)
        )
      )
  return [...openings, ...announce('interrupts', warningOf('service-stops', announcements)), ...note(notes)]
}

const allowedBy = ({ spec }: NamedSpec): string[] => spec.routes.flatMap(({ settings }) => settings?.allow ?? [])

export function networksWithHostBits({ before, after }: Change): Consequence[] {
  const stored = before.services.flatMap(allowedBy)
  return after.services.flatMap(service => {
    const flaw = hostBitsFlaw(allowedBy(service), stored)
    return flaw === null ? [] : refuse(`service ${service.name}: allow: ${flaw}`)
  })
}

/** @throws {SyntaxError} */
export const usersIn = ({ secrets }: PrivatePart, name: string): string =>
  parseUsers(Buffer.from(ownValue(secrets, name) ?? '', 'base64').toString())

const authSecretsOf = ({ spec }: NamedSpec): string[] => [...new Set(spec.routes.flatMap(({ auth }) => auth ?? []))]

export function invalidUsers({ release, snapshot }: ChangeWith<'release'>): Consequence[] {
  return refuse(
    release.draft.services.flatMap(service =>
      authSecretsOf(service).flatMap(name => {
        if (!supportsRouteAccess(snapshot.view))
          return (
            `service ${service.name}: release 0.1.4 does not support auth; upgrade all nodes, ` +
            'and run: hivemind upgrade finish'
          )
        try {
          if (name !== '') usersIn(service.private, name)
          return []
        } catch (error) {
          return `service ${service.name}: the secret ${name} of auth: ${(error as Error).message}`
        }
      })
    )
  )
}

/** An invalid secret has no users here, because `invalidUsers` reports it. */
function validUsersIn(part: PrivatePart | undefined, name: string): readonly RouteUser[] {
  try {
    return part === undefined ? [] : listUsers(usersIn(part, name))
  } catch {
    return []
  }
}

export function costlyHashes({ application, release: { draft, parts } }: ChangeWith<'release'>): Consequence[] {
  const stored = presentServices(application).flatMap(one =>
    authSecretsOf(one).flatMap(name => validUsersIn(parts.get(one.secret), name))
  )
  return draft.services.flatMap(service =>
    authSecretsOf(service).flatMap(name => {
      const refusal = hashCostRefusal(validUsersIn(service.private, name), stored)
      return refusal === null ? [] : refuse(`service ${service.name}: the secret ${name} of auth: ${refusal}`)
    })
  )
}
