/**
 * Planted bugs where logic meets I/O: the delivery of events, the attempts of tasks, and copies that delete.
 *
 * Pure.
 */
import type { Mutant } from '../mutant.ts'

export const ROLE_IO: readonly Mutant[] = [
  {
    id: 'agent-delivers-repeated-entries',
    rows: ['C2', 'RF25'],
    file: 'events/local-events.ts',
    bug: 'an event that a client has sent twice is delivered twice',
    text: "outcome === 'refused' || outcome === 'repeated' ? []",
    becomes: "outcome === 'refused' ? []"
  },
  {
    id: 'agent-delivers-across-a-seek',
    rows: ['C2'],
    file: 'roles/consumers/delivery.ts',
    test: 'role-consumers',
    bug: 'a batch that was read before a seek is delivered',
    text: ' || this.#mustLocateAgain(record)) return\n',
    becomes: ') return\n'
  },
  {
    id: 'agent-consumes-across-grants',
    rows: ['C2', 'T3'],
    file: 'roles/consumers/role-consumers.ts',
    bug: 'a consumer keeps its position and its fence under a new grant',
    text: ' && (holders === 0 || fence === this.#terms.fence)',
    becomes: ' && fence >= 0'
  },
  {
    id: 'agent-never-begins-once',
    rows: ['T1'],
    file: 'roles/task-runner.ts',
    test: 'task-guards',
    bug: 'the start of an action that must not be repeated is not marked',
    text: 'beginsOnce(control, task) && { once: true }',
    becomes: 'beginsOnce(control, task) && {}'
  },
  {
    id: 'role-applies-without-a-lease',
    rows: ['C1'],
    file: 'runner/consumers.ts',
    test: 'consumer-guards',
    bug: 'a consumer applies events without confirming its lease',
    text: 'await context.confirm()',
    becomes: ''
  },
  {
    id: 'system-deletes-on-other-file-systems',
    rows: ['R2'],
    file: 'copy/leftovers.ts',
    bug: 'a copy with `--delete` enters another file system',
    text: 'if (found.dev !== device) throw',
    becomes: 'if (device === undefined) throw'
  },
  {
    id: 'role-hypervisor-deletes-in-inner-mounts',
    rows: ['R2'],
    file: 'hypervisor/drivers/container/copy/deletion-bounds.ts',
    bug: 'a copy with `--delete` is allowed in a folder that contains another mount',
    text: 'point !== top && isAtOrBelow(point, target)',
    becomes: 'point !== top && point === target'
  }
]
