/**
 * Counts how often a replica was started on this node, and how often one of its processes was killed for memory. The
 * kernel forgets its own count when the container starts again, so the numbers are in a file beside the guest.
 */
import { join } from 'node:path'
import { replaceFileSync } from '@hivemind/system'
import * as z from 'zod'
import type { GuestFact } from '../../shared/facts.ts'
import { isReplica } from '../../shared/vm.ts'
import { cgroupOf } from '../drivers/container/cgroup-paths.ts'
import { countKills, identityOf } from '../os/cgroups.ts'
import { unlessFull } from '../os/files.ts'
import { jsonReader } from '../os/polled-files.ts'
import type { GuestPlace } from '../own-driver.ts'
import type { Suspect } from '../problem-types/node.ts'

type Place = Pick<GuestPlace, 'vm' | 'directory'>

/** How long a kill is reported as a problem. */
const REPORTED_MS = 3_600_000

const suspect = z.object({ id: z.string(), application: z.string(), service: z.string(), grownMiB: z.int() })

const incidents = z.object({
  starts: z.int().default(0),
  kills: z.int().default(0),
  /** In milliseconds since 1970. */
  killedAt: z.number().default(0),
  /** The control group of the last kill by the kernel, and its count then. */
  group: z.string().default(''),
  groupKills: z.int().default(0),
  /** The likely cause of the last kill. */
  suspect: suspect.optional()
})
type Incidents = z.output<typeof incidents>

const pathOf = (directory: string): string => join(directory, 'incidents.json')

const readIncidents = jsonReader(incidents)
const read = (directory: string): Incidents => readIncidents(pathOf(directory)) ?? incidents.parse({})

const write = (directory: string, counts: Incidents): void =>
  unlessFull(() => replaceFileSync(pathOf(directory), JSON.stringify(counts), { durable: false }))

export function recordStart({ vm, directory }: Place): void {
  if (!isReplica(vm)) return
  const known = read(directory)
  // Each start has a new control group, which after a boot may get the identity of the last one.
  write(directory, { ...known, starts: known.starts + 1, group: '' })
}

/** Record a kill by the role itself, which the kernel does not count. */
export function recordKill({ directory }: Pick<Place, 'directory'>): void {
  const known = read(directory)
  write(directory, { ...known, kills: known.kills + 1, killedAt: Date.now() })
}

export const recordSuspect = (directory: string, blamed: Suspect | undefined): void =>
  write(directory, { ...read(directory), suspect: suspect.optional().parse(blamed) })

export const recordedSuspect = (directory: string): Suspect | undefined => read(directory).suspect

/**
 * Record the kernel's kills that are new. Call it also between the end of a container and its next start.
 *
 * @returns the counts that are not zero
 */
export function noticeIncidents(place: Place): Pick<GuestFact, 'allRestarts' | 'memoryKills'> {
  const { vm, directory } = place
  if (!isReplica(vm)) return {}
  const known = read(directory)
  const groupKills = countKills(cgroupOf(place))
  const group = groupKills === 0 ? '' : String(identityOf(cgroupOf(place)))
  const added = Math.max(0, groupKills - (group === known.group ? known.groupKills : 0))
  const kills = known.kills + added
  if (added > 0) write(directory, { ...known, kills, killedAt: Date.now(), group, groupKills })
  return { ...(known.starts > 1 && { allRestarts: known.starts - 1 }), ...(kills > 0 && { memoryKills: kills }) }
}

/** @returns all kills of a replica, or 0 unless the last one is recent */
export function countRecentKills(directory: string): number {
  const { kills, killedAt } = read(directory)
  return Math.abs(Date.now() - killedAt) < REPORTED_MS ? kills : 0
}
