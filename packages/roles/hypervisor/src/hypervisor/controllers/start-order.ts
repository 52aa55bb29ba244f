/**
 * Decides in which order the guests start after their node has booted. Only a few start at a time, so that they do not
 * starve each other, and a replica starts after the services that it depends on. Pure.
 */

import type { NamedGuest, ReplicaFields } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { Vm } from '../../shared/vm.ts'
import { namedGuests, type PresentGuest } from '../networks/presence.ts'
import type { View } from '../view.ts'

/** How long a guest counts as booting. This is a fixed time, because nothing tells us when it is ready. */
const BOOT_MS = { machine: 5_000, other: 1_000 } as const
/** After this time, a replica starts without the services that it depends on, whose node may be gone for good. */
const DEPENDENCIES_MS = 180_000
const FIRST_RUN = 1
const AT_ONCE = { least: 2, most: 8 } as const

export class StartPace {
  /** Number of the start that each guest was running for, by its id. */
  readonly #returning = new Map<string, unknown>()
  readonly #atOnce: number
  #bootsEndMs: number[] = []
  readonly #beganMs: number
  /** When a replica last had to wait for its volume, by the name of its application. */
  readonly #heldBackMs = new Map<string, number>()

  /** @param rows - the guests of this node when the role begins */
  constructor(rows: Iterable<Pick<ResourceRow, 'id' | 'definition'>>, cpus: number, nowMs: number) {
    this.#beganMs = nowMs
    for (const { id, definition } of rows) this.#returning.set(id, definition['run'])
    this.#atOnce = Math.min(AT_ONCE.most, Math.max(AT_ONCE.least, Math.floor(cpus / 2)))
  }

  /** A replica that waits on this node is not gone, so the others of its application go on waiting for it. */
  noteHeldBack({ replica }: Pick<Vm, 'replica'>, nowMs: number): void {
    if (replica !== undefined) this.#heldBackMs.set(replica.application, nowMs)
  }

  /**
   * Whether the guest may start now. A restart that was ordered after the role began never waits. A new replica does
   * wait for its dependencies, because it may take the place of one whose node boots later.
   */
  mayStart(
    { id, run, driver, replica }: Pick<Vm, 'id' | 'run' | 'driver' | 'replica'>,
    nowMs: number,
    areDependenciesUp: () => boolean
  ): boolean {
    const isReturning = this.#returning.get(id) === run
    const sinceMs = this.#heldBackMs.get(replica?.application ?? '') ?? this.#beganMs
    const mayWait = (isReturning || run === FIRST_RUN) && nowMs < sinceMs + DEPENDENCIES_MS
    if (mayWait && !areDependenciesUp()) return false
    if (!isReturning) return true
    this.#bootsEndMs = this.#bootsEndMs.filter(endMs => endMs > nowMs)
    if (this.#bootsEndMs.length >= this.#atOnce) return false
    this.#bootsEndMs.push(nowMs + (driver === 'qemu' ? BOOT_MS.machine : BOOT_MS.other))
    this.#returning.delete(id)
    return true
  }
}

/**
 * The guests that run in the cluster, each by the word of its own node. This node's report may be from before a power
 * cut, so `own` replaces it.
 */
export const runningGuests = (
  { net: { members, reports }, vms }: Pick<View, 'net' | 'vms'>,
  self: string,
  own: readonly PresentGuest[]
): readonly NamedGuest[] => [
  ...namedGuests(own),
  ...members
    .filter(({ id, reachable }) => id !== self && reachable)
    .flatMap(({ id }) => reports.get(id)?.guests.filter(guest => vms.get(guest.id)?.parent === id) ?? [])
]

/**
 * A service without a replica that should run is not waited for. Nor does one new replica wait for another, because
 * the deployer orders the starts of a release.
 *
 * @param rows - all guests of the cluster
 * @param earlier - the IDs of those that it had when the role began
 */
export function areDependenciesUp(
  { id, replica }: Pick<Vm, 'id' | 'replica'>,
  rows: Iterable<Pick<ResourceRow, 'id' | 'definition'>>,
  earlier: ReadonlySet<string>,
  findRunning: () => readonly NamedGuest[]
): boolean {
  if (replica?.after === undefined) return true
  const running = findRunning()
  const wanted = [...rows].flatMap(({ id, definition }) => {
    const other = definition['replica'] as Partial<ReplicaFields> | null | undefined
    return other?.application === replica.application && definition['wanted'] === 'running' ? { id, ...other } : []
  })
  return replica.after.every(({ service, mustBeHealthy }) => {
    const ids = new Set(wanted.filter(other => other.service === service && !other.job).map(({ id }) => id))
    if (ids.size === 0 || ![id, ...ids].some(one => earlier.has(one))) return true
    return running.some(({ id, isConfirmed }) => ids.has(id) && (isConfirmed || !mustBeHealthy))
  })
}
