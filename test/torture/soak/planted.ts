/** Leaks in the hypervisor, inside and outside of its heap. They show that a soak can fail. */
import type { Trial } from '../mixed/planted.ts'

const text = 'this.#workers.set(id, worker)'

/** @param value - an expression whose result is kept for each guest that the node has had */
const keeping = (value: string): Omit<Trial, 'id' | 'bug' | 'finding'> => ({
  file: 'hypervisor/guests/guests.ts',
  text,
  becomes: `${text}; Reflect.set(this, id, ${value})`,
  prepare: () => ['--soak', '--replicas', '100']
})

export const SOAK_BUGS: readonly Trial[] = [
  {
    id: 'role-hypervisor-objects-kept',
    bug: 'each replica leaves 128 KiB in the heap',
    ...keeping('new Array(16_384).fill(id)'),
    finding: /VIOLATION: heap MiB of role hypervisor /
  },
  {
    id: 'role-hypervisor-buffers-kept',
    bug: 'each replica leaves 512 KiB outside of the heap',
    ...keeping('Buffer.alloc(524_288, id)'),
    finding: /VIOLATION: memory MiB of role hypervisor /
  }
]
