/**
 * Pauses the containers of a file system that would be full before its step of growth has ended. A step waits for the
 * node's disk, while a program writes into the page cache, so `cp` can fill a small file system sooner.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { PAUSE_SECONDS, pauseUsers, type VolumeUser } from '../../guests/volume-users.ts'
import { fillAt } from '../../volumes/file-system.ts'

const POLL_MS = 10
/** This much lasts the fastest writer until runc has paused it. */
const BRAKING_MIB = 256
/** Containers that leave this share of the free space during the step are slow enough to go on. */
const SLOW_SHARE = 0.9

function freeMiBAt(point: string): number {
  try {
    const { sizeMiB, usedPercent } = fillAt(point)
    return sizeMiB * (1 - usedPercent / 100)
  } catch {
    return Infinity
  } // Its container does not run.
}

/** The step never waits for a pause, nor one pause for another, because the worker of a container may be busy. */
export async function brakeDuring(
  step: Promise<void>,
  points: readonly string[],
  users: readonly VolumeUser[],
  warn: (message: string) => void
): Promise<void> {
  const freeMiB = (): number => Math.min(...points.map(freeMiBAt))
  const limitMiB = Math.min(BRAKING_MIB, freeMiB() * SLOW_SHARE)
  const ended = step.then(() => true)
  while (freeMiB() >= limitMiB) if (await Promise.race([ended, delay(POLL_MS, false)])) return
  // The caller reports a step that fails.
  const awaitStep = async (): Promise<void> => await step.catch(() => {})
  for (const user of users) {
    pauseUsers([user], PAUSE_SECONDS, awaitStep).catch((error: Error) =>
      warn(`${user.vm.name} may fill its disk before the disk can grow: ${error.message}`)
    )
  }
  await ended
}
