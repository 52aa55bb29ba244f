/** Pauses containers, so that their files can be copied as they are at one moment. */
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bundleOf } from '../drivers/container/paths.ts'
import { findContainer, pauseContainer, resumeContainer } from '../drivers/container/runtime.ts'
import type { GuestPlace } from '../drivers/driver.ts'

/** It is written first, so that the container goes on also if this process crashes. */
const markOf = (place: GuestPlace): string => join(bundleOf(place), 'paused')

/** @throws when one of them went on before the work was done */
export async function whilePaused (places: readonly GuestPlace[], work: () => Promise<void>): Promise<void> {
  try {
    for (const place of places) {
      writeFileSync(markOf(place), '')
      await pauseContainer(place)
    }
    await work()
    const resumed = places.find(place => !existsSync(markOf(place)))
    if (resumed !== undefined) throw new Error(`${resumed.vm.name} went on while its files were copied; try again`)
  } finally { await Promise.all(places.map(endPause)) }
}

export async function endPause (place: GuestPlace): Promise<void> {
  if (!existsSync(markOf(place))) return
  if ((await findContainer(place))?.status === 'paused') await resumeContainer(place)
  rmSync(markOf(place), { force: true })
}
