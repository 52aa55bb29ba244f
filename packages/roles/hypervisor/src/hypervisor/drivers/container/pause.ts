/** Pauses containers, so that their files can be copied as they are at one moment. */
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bundleOf, containerIdOf } from './paths.ts'
import { findContainer, resumeContainer, runcOptions } from './runtime.ts'
import type { GuestPlace } from '../../driver.ts'
import { type Holder, startHolder } from '../../os/holder.ts'

/** It exits with 0 only if the container was paused until its input has ended. */
const PAUSER = `seconds=$1; id=$2; shift 2
runc "$@" pause "$id" || exit
echo paused
timeout --foreground --signal=KILL "$seconds" cat
held=$?
runc "$@" resume "$id" && exit $held`

/** It is written first, so that the container goes on also if this process and the holder are both killed. */
const markOf = (place: GuestPlace): string => join(bundleOf(place), 'paused')

/** @param resume - lets the containers go on before the work is done */
export type PausedWork = (resume: () => Promise<void>) => Promise<void>

/**
 * @param seconds - after which they go on in any case; 0 for no limit
 * @throws when one of them went on too early
 */
export async function whilePaused (places: readonly GuestPlace[], work: PausedWork, seconds = 0): Promise<void> {
  for (const place of places) writeFileSync(markOf(place), '')
  const pausers: readonly Holder[] = places.map(place => startHolder(
    PAUSER, [String(seconds), containerIdOf(place), ...runcOptions(place)], `${place.vm.name} cannot be paused`))
  const release = async (): Promise<readonly boolean[]> => await Promise.all(pausers.map(one => one.release()))
  const resume = async (): Promise<void> => {
    const early = places[(await release()).indexOf(false)]
    if (early !== undefined) throw new Error(`${early.vm.name} went on while its files were copied; try again`)
  }
  try {
    await Promise.all(pausers.map(({ ready }) => ready))
    await work(resume)
    await resume()
  } finally {
    await release()
    await Promise.all(places.map(endPause))
  }
}

export async function endPause (place: GuestPlace): Promise<void> {
  if (!existsSync(markOf(place))) return
  if ((await findContainer(place))?.status === 'paused') await resumeContainer(place)
  rmSync(markOf(place), { force: true })
}
