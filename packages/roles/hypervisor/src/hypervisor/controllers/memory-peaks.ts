/**
 * Measures the peak memory of the replicas without a limit, by which `placement` counts them. Each peak is in a file
 * beside its guest, so that it outlasts a restart of the role and a boot of the node.
 */
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { MemoryReport } from '@hivemind/contracts'
import { steadyNow } from '@hivemind/role'
import { replaceFileSync } from '@hivemind/system'
import * as z from 'zod'
import type { GuestFact } from '../../shared/facts.ts'
import { declared, type Vm } from '../../shared/vm.ts'
import { cgroupOf } from '../drivers/container/cgroup-paths.ts'
import { unreclaimableBytes } from '../os/cgroups.ts'
import { MIB, unlessFull } from '../os/files.ts'
import { jsonReader } from '../os/polled-files.ts'

/**
 * A peak lasts for one to two periods. So it covers nightly work, and a single import does not fill a node for good.
 */
const PERIOD_MS = 86_400_000
/** A replica has this long to grow to the size of its predecessor. */
const INHERITED_MS = 3_600_000
/** A program has settled when it has run for this long, and its health check has a result. */
const SETTLING_MS = 20_000
/** Peaks are rounded up to this, so that an idle replica causes no reports. */
const STEP_MIB = 4

const peaks = z.object({
  /** When the measurement and its present period began, in milliseconds since 1970. */
  beganAt: z.number(),
  periodAt: z.number(),
  presentMiB: z.int(),
  previousMiB: z.int(),
  /** The replica's count of kills for memory when the measurement began. */
  kills: z.int()
})
export type Peaks = z.output<typeof peaks>

type Fact = Pick<GuestFact, 'state' | 'since' | 'health' | 'memoryKills'>

/**
 * A kill for memory begins a new measurement. Otherwise a replica that has once allocated without end would keep
 * every other from its node, even its own correction. Pure.
 */
export function nextPeaks (known: Peaks | null, usedMiB: number, { memoryKills: kills = 0 }: Fact, now: number): Peaks {
  const presentMiB = Math.ceil(usedMiB / STEP_MIB) * STEP_MIB
  if (known?.kills !== kills) return { beganAt: now, periodAt: now, presentMiB, previousMiB: 0, kills }
  return Math.abs(now - known.periodAt) < PERIOD_MS
    ? { ...known, presentMiB: Math.max(known.presentMiB, presentMiB) }
    : { ...known, periodAt: now, presentMiB, previousMiB: known.presentMiB }
}

/** Pure. */
export function reportOf (known: Peaks, inheritedMiB: number, fact: Fact, now: number): MemoryReport {
  const inherits = known.kills === 0 && Math.abs(now - known.beganAt) < INHERITED_MS
  const hasLasted = [fact.since, known.beganAt].every(at => Math.abs(now - at) >= SETTLING_MS)
  return {
    peakMiB: Math.max(known.presentMiB, known.previousMiB, inherits ? inheritedMiB : 0),
    isSettled: fact.state === 'running' && fact.health !== 'starting' && hasLasted
  }
}

const readPeaks = jsonReader(peaks)

export interface MeasuredReplica { readonly vm: Vm, readonly directory: string, readonly fact: Fact }

function measure ({ vm, directory, fact }: MeasuredReplica, now: number): MemoryReport | undefined {
  const path = join(directory, 'memory-peaks.json')
  const known = readPeaks(path)
  const bytes = fact.state === 'running' ? unreclaimableBytes(cgroupOf({ vm: declared(vm), directory })) : null
  if (bytes === null && known === null) return undefined
  const next = nextPeaks(known, (bytes ?? 0) / MIB, fact, now)
  if (!isDeepStrictEqual(next, known)) unlessFull(() => replaceFileSync(path, JSON.stringify(next), { durable: false }))
  return reportOf(next, vm.replica?.inheritedMiB ?? 0, fact, now)
}

export class MemoryPeaks {
  #reports: ReadonlyMap<string, MemoryReport | undefined> = new Map()

  get (id: string): MemoryReport | undefined { return this.#reports.get(id) }

  /** @returns whether a report has changed */
  measure (replicas: readonly MeasuredReplica[]): boolean {
    const [before, now] = [this.#reports, steadyNow()]
    this.#reports = new Map(replicas.map(replica => [replica.vm.id, measure(replica, now)]))
    return !isDeepStrictEqual(this.#reports, before)
  }
}
