/** What the guests of this node use, and what has happened to its replicas. Pure. */
import { hasMemoryLimit } from '@hivemind/contracts'
import { counter, gauge, type Metric } from '@hivemind/role'
import type { GuestFact } from '../shared/facts.ts'
import type { Declared } from '../shared/vm.ts'
import type { Usage } from './driver.ts'
import { MIB } from './os/files.ts'

export const guestMetrics = (guests: ReadonlyArray<readonly [name: string, Usage]>): readonly Metric[] => [
  counter(
    'guest_cpu_seconds',
    'CPU time of a guest since it started on this node.',
    guests.map(([guest, { cpuSeconds }]) => [{ guest }, cpuSeconds])
  ),
  gauge(
    'guest_memory_bytes',
    'Memory used by a guest on this node.',
    guests.map(([guest, { memoryBytes }]) => [{ guest }, memoryBytes])
  )
]

export interface CountedReplica {
  readonly vm: Pick<Declared, 'name' | 'memoryMiB' | 'replica'>
  readonly fact: Pick<GuestFact, 'allRestarts' | 'memoryKills'> | null
}

export const replicaMetrics = (replicas: readonly CountedReplica[]): readonly Metric[] => [
  counter(
    'guest_restarts',
    'Restarts of a replica on this node, for any reason.',
    replicas.map(({ vm, fact }) => [{ guest: vm.name }, fact?.allRestarts ?? 0])
  ),
  counter(
    'guest_memory_kills',
    'Processes of a replica that were killed for lack of memory on this node.',
    replicas.map(({ vm, fact }) => [{ guest: vm.name }, fact?.memoryKills ?? 0])
  ),
  gauge(
    'guest_memory_limit_bytes',
    'Memory limit of a replica, if set.',
    replicas.filter(({ vm }) => hasMemoryLimit(vm.replica)).map(({ vm }) => [{ guest: vm.name }, vm.memoryMiB * MIB])
  )
]
