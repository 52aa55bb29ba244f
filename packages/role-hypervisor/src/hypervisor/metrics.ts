/** What the guests of this node use. Pure. */
import { counter, gauge, type Metric } from '@hivemind/role'
import type { Usage } from './drivers/driver.ts'

export const guestMetrics = (guests: ReadonlyArray<readonly [name: string, Usage]>): readonly Metric[] => [
  counter('guest_cpu_seconds', 'CPU time of a guest since it has started on this node.',
    guests.map(([guest, { cpuSeconds }]) => [{ guest }, cpuSeconds])),
  gauge('guest_memory_bytes', 'Memory of this node that a guest uses.',
    guests.map(([guest, { memoryBytes }]) => [{ guest }, memoryBytes]))
]
