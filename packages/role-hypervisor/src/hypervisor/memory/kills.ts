/**
 * Remembers when a process of a replica was last killed for memory. The kernel only counts such kills, and forgets them
 * when the container starts again, so the time is in a file beside the guest.
 */
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { GuestPlace } from '../drivers/driver.ts'
import { unlessFull } from '../full-disk.ts'
import { cgroupOf } from './cgroup-paths.ts'
import { countKills, identityOf } from './controller.ts'

type Place = Pick<GuestPlace, 'vm' | 'directory'>

/** A kill is a problem for so long. */
const REPORTED_MS = 3_600_000

const markOf = (directory: string): string => join(directory, 'memory-kill')
const tallyOf = (place: Place): string => `${identityOf(cgroupOf(place))} ${countKills(cgroupOf(place))}`
const lastKillMs = (directory: string): number | undefined =>
  statSync(markOf(directory), { throwIfNoEntry: false })?.mtimeMs

export const recordKill = (place: Place): void =>
  unlessFull(() => writeFileSync(markOf(place.directory), tallyOf(place)))

/** Record kills by the kernel that are new. Call it also between the end of a container and its next start. */
export function noticeKills (place: Place): void {
  const { vm, directory } = place
  if (vm.type !== 'replica' || countKills(cgroupOf(place)) === 0) return
  const isKnown = lastKillMs(directory) !== undefined && readFileSync(markOf(directory), 'utf8') === tallyOf(place)
  if (!isKnown) recordKill(place)
}

export const hasRecentKill = (directory: string): boolean => Date.now() - (lastKillMs(directory) ?? 0) < REPORTED_MS
