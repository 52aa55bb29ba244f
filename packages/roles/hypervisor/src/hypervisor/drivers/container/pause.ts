/** Pauses containers, so that their files can be copied as they are at one moment. */
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { thaw, thawingOf } from '../../os/cgroups.ts'
import { type Holder, startHolder } from '../../os/holder.ts'
import type { GuestPlace } from '../../own-driver.ts'
import { cgroupOf } from './cgroup-paths.ts'
import { bundleOf, containerIdOf } from './paths.ts'
import { runcOptions } from './runtime.ts'

/**
 * The script exits with 0 only if the container stayed paused until the script's input ended.
 *
 * A process that waits for a stalled disk does not freeze. Under version 2 of control groups runc then gives up, leaves
 * the other processes frozen, and fails to resume them for the same reason. So the script thaws the group itself.
 */
const PAUSER = `seconds=$1; id=$2; freezer=$3; thawed=$4; shift 4
runc "$@" pause "$id" || { [ ! -e "$freezer" ] || echo "$thawed" > "$freezer"; exit 1; }
echo paused
timeout --foreground --signal=KILL "$seconds" cat
held=$?
runc "$@" resume "$id" && exit $held`

/**
 * This file is written before the pause, so that the container is resumed even if the role and the script are killed.
 */
const markOf = (place: Pick<GuestPlace, 'directory'>): string => join(bundleOf(place), 'paused')

export const isPausedByRole = (place: Pick<GuestPlace, 'directory'>): boolean => existsSync(markOf(place))

/** @param resume - resumes the containers before the work is done */
export type PausedWork = (resume: () => Promise<void>) => Promise<void>

/**
 * @param seconds - the time after which the containers resume in any case; 0 for no limit
 * @throws when a container has resumed before the work was done
 */
export async function whilePaused(places: readonly GuestPlace[], work: PausedWork, seconds = 0): Promise<void> {
  for (const place of places) writeFileSync(markOf(place), '')
  const pausers: readonly Holder[] = places.map(place =>
    startHolder(
      PAUSER,
      [String(seconds), containerIdOf(place), ...thawingOf(cgroupOf(place)), ...runcOptions(place)],
      `${place.vm.name} cannot be paused`
    )
  )
  const release = async (): Promise<readonly boolean[]> => await Promise.all(pausers.map(one => one.release()))
  const resume = async (): Promise<void> => {
    const early = places[(await release()).indexOf(false)]
    if (early !== undefined) throw new Error(`${early.vm.name} resumed while its files were being copied; try again`)
  }
  try {
    await Promise.all(pausers.map(({ ready }) => ready))
    await work(resume)
    await resume()
  } finally {
    await release()
    for (const place of places) endPause(place)
  }
}

export function endPause(place: GuestPlace): void {
  if (!isPausedByRole(place)) return
  thaw(cgroupOf(place))
  rmSync(markOf(place), { force: true })
}
