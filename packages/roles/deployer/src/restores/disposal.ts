/** Chooses the kept disks that a refresh deletes: see `disposal.ts` in `@hivemind/contracts`. Pure. */

import { GUEST_KINDS, replacedIn } from '@hivemind/contracts'
import { disposableDisksOf } from '../rollout/resources/restores.ts'
import type { Snapshot } from '../state/snapshot.ts'
import type { Selection } from './volumes.ts'

interface RefreshTerms {
  /** The disks in the plan that the user has seen; undefined if there was none. */
  readonly shown: readonly string[] | undefined
  readonly isAdmin: boolean
  /** The services that are meant to run. */
  readonly services: string[]
}

/** Make the volumes of a restore those of a refresh, which name the disks that go when it has succeeded. */
export function withDiscards(
  selection: Selection,
  { shown, isAdmin, services }: RefreshTerms,
  snapshot: Snapshot
): Selection {
  const volumes = selection.volumes.map(volume => {
    const row = snapshot.find(GUEST_KINDS.guest, volume.draft.name)
    const { adminOnly = [] } = (row && replacedIn(row)) ?? {}
    const discards = disposableDisksOf(row, snapshot).filter(
      ({ id }) => (shown?.includes(id) ?? true) && (isAdmin || !adminOnly.includes(id))
    )
    const ids = discards.map(({ id }) => id)
    return { ...volume, discards, draft: { ...volume.draft, discards: { ids, services } } }
  })
  return { ...selection, volumes }
}
