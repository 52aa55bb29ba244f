/** Checks data that passes from its owner to somebody else: into a copy, or back from a kept disk. Pure. */

import { type Consequence, isMarked, keptDiskWarnings, needsAdminToUndo } from '@hivemind/contracts'
import { coversApp } from '@hivemind/role'
import { listed, someOf } from '../lists.ts'
import { validDeployerTokens } from '../releases/scope/tokens.ts'
import { labelOf } from '../state/ownership.ts'
import { disposableVolumes } from '../state/preview-volumes.ts'
import { isRestricted } from '../state/rights.ts'
import { warningOf } from '../warning-types.ts'
import type { Change, ChangeWith } from './change.ts'
import { refuse, requireAdmin, requireConsent, warn } from './check.ts'

/** Names the tokens that cover a copy but not its source. A deployer does not learn the names of other tokens. */
function newReaderLines(source: string, { app, after, caller, snapshot, now }: Change): string[] {
  const names = validDeployerTokens(snapshot.view, now)
    .filter(({ scope }) => coversApp(scope, app) && !coversApp(scope, source))
    .map(({ name }) => name)
  if (names.length === 0) return []
  const readable = after.services.some(isRestricted) ? 'the logs of its copy' : 'its data and secrets in'
  const line = `deployer tokens that do not cover ${source} can read ${readable} ${app}`
  return [caller.scope === undefined ? `${line}: ${someOf(names)}` : line]
}

function readerLosses(app: string, lines: readonly string[]): Consequence[] {
  const remedy = 'To keep them out, choose a name that their patterns do not match.'
  return requireConsent(lines.map(line => ({ kind: 'reveals', name: app, text: `means that ${line}`, remedy })))
}

/** `backup verify` names its copy so that it is closed like its source. An older or another client may not. */
export function readersOfNewCopy(change: Change): Consequence[] {
  const copy = change.after.services[0]?.spec.copy
  if (change.origin !== 'copy' || copy === undefined) return []
  const lines = newReaderLines(copy.of, change)
  if (!copy.isTemporary) return readerLosses(change.app, lines)
  return refuse(
    lines.map(line => `${line}. Test the backup under another name: hivemind app restore ${copy.of} --as NAME`)
  )
}

export function readersOfRefreshedCopy(change: ChangeWith<'restore'>): Consequence[] {
  return readerLosses(change.app, newReaderLines(change.restore.request.name, change))
}

export function adminOnlyKeptDisks({ restore: { selection } }: ChangeWith<'restore'>): Consequence[] {
  const closed = selection.volumes.filter(({ undone }) => undone !== undefined && needsAdminToUndo(undone))
  return requireAdmin(
    listed(
      'the earlier data of these volumes is admin-only',
      closed.map(({ shown }) => shown.name)
    )
  )
}

/** A preview that was opened to operators keeps its earlier volumes, and deletes them when it ends. */
export function adminOnlyDisposableVolumes({ app, application, origin, release, snapshot }: Change): Consequence[] {
  const expiresAt = release?.request.preview?.expiresAt ?? Infinity
  const endsSooner = origin === 'remove' || expiresAt < (application?.app.preview?.expiresAt ?? 0)
  const closed = endsSooner ? disposableVolumes(app, snapshot).filter(isMarked) : []
  return requireAdmin(listed('removing it deletes these admin-only volumes', closed.map(labelOf)))
}

export function keptDisksWithOtherRights({ app, restore: { selection } }: ChangeWith<'restore'>): Consequence[] {
  return selection.volumes
    .flatMap(({ undone }) => undone ?? [])
    .flatMap(row => {
      if (isMarked(row) || !needsAdminToUndo(row))
        return warn('opens', warningOf('earlier-writers', keptDiskWarnings(row)))
      return requireConsent({
        kind: 'opens',
        name: app,
        text: `lets operators read the earlier data of ${labelOf(row)}, which is admin-only`,
        remedy: `To keep them out, first apply a file that makes ${app} admin-only.`
      })
    })
}
