/** The checks that find nothing wrong, but tell what the reader of a plan may not expect. Pure. */

import { type Consequence, GUEST_KINDS } from '@hivemind/contracts'
import { activeDefaultVolumes, DEFAULT_SCHEDULE } from '../backups/default-schedule.ts'
import { listed, someOf } from '../lists.ts'
import { imageVolumeNotes, notesOf, scaleNotes, shadowNotes } from '../releases/notes.ts'
import { backupNotes, ownMountsOf, standbyNotes } from '../releases/protection.ts'
import { sizeText } from '../releases/space/fit.ts'
import { firstVolumeMiB } from '../rollout/model/first-sizes.ts'
import { newDefaultVolumes } from '../rollout/resources/default-backups.ts'
import { needsRestore } from '../rollout/resources/restores.ts'
import { protectionOf } from '../state/applications.ts'
import { presentServices } from '../state/history.ts'
import { volumeResource } from '../state/names.ts'
import { volumesAtRemoval } from '../state/preview-volumes.ts'
import type { Snapshot } from '../state/snapshot.ts'
import { namesIn, setsOf } from '../state/variable-sets.ts'
import { isLegacySpec, snapshotNotes } from '../stored.ts'
import type { Change, ChangeWith } from './change.ts'
import { note } from './check.ts'
import { volumeIdentityOf } from './data-loss.ts'
import { sharedNetworksOf } from './network.ts'
import { backupTermsAfter } from './storage/backups.ts'

/** What a release gets that its file does not say. */
export function aboutTerms({ app, release, snapshot }: ChangeWith<'release'>): Consequence[] {
  const {
    request: { shadow, preview },
    draft,
    completion
  } = release
  const lines = imageVolumeNotes(draft)
  if (shadow !== undefined && draft.changed) lines.push(...shadowNotes(shadow, draft))
  if (preview !== undefined) lines.push(...previewNotes(app, preview.expiresAt, snapshot))
  return note([...lines, ...completion.addedLimits])
}

function previewNotes(app: string, expiresAt: number, snapshot: Snapshot): string[] {
  const { kept } = volumesAtRemoval(app, snapshot)
  const variables = namesIn(setsOf(app, undefined, snapshot.view.resources).current)
  return [
    `${app} is a preview, without backups or standbys. Unless it is applied again, it is removed at ` +
      `${new Date(expiresAt).toISOString()}, and the volumes that it has created are deleted`,
    ...listed('these volumes will stay, because they are older or used by others', kept),
    ...listed('these stored variables will be deleted with it', variables)
  ]
}

export function aboutSchedules(change: ChangeWith<'release'>): Consequence[] {
  const {
    app,
    application,
    before: { schedules },
    release: { request, draft },
    snapshot: { view }
  } = change
  const isPreview = (request.preview ?? application?.app.preview) !== undefined
  const byDefault = activeDefaultVolumes(backupTermsAfter(change), change.snapshot)
  const lines = isPreview
    ? []
    : backupNotes(draft.services, draft.schedules, presentServices(application), schedules, byDefault)
  lines.push(...standbyNotes(app, draft.services, request.schedules.standbys, schedules.standbys, view))
  if (draft.changed) lines.push(...snapshotNotes(schedules.backups, view))
  return note(lines)
}

export function aboutServices(change: ChangeWith<'release'>): Consequence[] {
  const {
    application,
    release: { request, draft, takeover, variables },
    snapshot
  } = change
  const { safeguards = { volumeAliases: {}, empty: [] }, canaryPercent, origin } = request
  return note([
    ...takeover.notes,
    ...sharedNetworksOf(change).notes(draft.services),
    ...volumeIdentityOf(change).notes(draft.services, safeguards),
    ...notesOf(draft, application, snapshot, canaryPercent !== undefined, origin),
    ...variables.notes
  ])
}

/** A program such as NATS takes its limit from the free space at its start, and never sees its volume grow. */
export function aboutNewVolumes(change: ChangeWith<'release'>): Consequence[] {
  const { app, snapshot } = change
  const { draft } = change.release
  const byDefault = newDefaultVolumes(app, backupTermsAfter(change), snapshot)
  const mounts = ownMountsOf(draft.services.filter(({ spec }) => !isLegacySpec(spec)))
  const sizes = [...Map.groupBy(mounts, ({ name }) => name)].flatMap(([name, uses]) => {
    const exists = snapshot.find(GUEST_KINDS.guest, volumeResource(app, { name })) !== undefined
    if (exists || needsRestore(name, app, snapshot) || uses.some(({ sizeMiB }) => sizeMiB !== undefined)) return []
    const protection = byDefault.includes(name) ? { backup: DEFAULT_SCHEDULE } : protectionOf(name, draft.schedules)
    return `${name} (${sizeText(firstVolumeMiB({ grows: true, ...protection }, snapshot))})`
  })
  return note(
    listed(
      'these new volumes start at this size and grow; if a program sizes itself by the free space at startup, set ' +
        'x-hivemind.size on its volume',
      sizes
    )
  )
}

export function aboutFewerReplicas({ before, after }: Change): Consequence[] {
  return note(scaleNotes(before.services, new Map(after.services.map(({ name, replicas }) => [name, replicas]))))
}

export function aboutLeftovers({ app, application, snapshot }: Change): Consequence[] {
  const { deleted, kept } = volumesAtRemoval(app, snapshot)
  const lines = listed('it is a preview, so these volumes are deleted with it', deleted)
  if (kept.length > 0) {
    lines.push(`these volumes keep their data, and the next apply of ${app} uses them again: ${someOf(kept)}`)
    lines.push('to delete one: hivemind volume remove NAME')
  }
  const variables = namesIn(setsOf(app, application?.app, snapshot.view.resources).current)
  const fate = application?.app.preview === undefined ? `stay until hivemind app env unset ${app} NAME` : 'end with it'
  return note([...lines, ...listed(`these stored variables ${fate}`, variables)])
}
