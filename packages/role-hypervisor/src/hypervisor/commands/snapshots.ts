/** The snapshots of the guests on this node, for `hivemind vm snapshot`. */
import { type Ask, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import { withDefinition } from '../../shared/vm.ts'
import type { GuestPlace, Snapshot, Snapshots } from '../drivers/driver.ts'

/** A guest that is on this node. */
export interface SnapshotGuest {
  readonly place: GuestPlace
  readonly startedWith: Readonly<Record<string, unknown>>
  readonly snapshots: Snapshots
  /** Ids of the guests of the node whose snapshots are being changed. They do not begin to move meanwhile. */
  readonly changing: Set<string>
  /** Its files have changed. */
  readonly wake: () => void
}

const MIB = 1_048_576

const snapshot = z.string().min(1).max(63)

/** @param find - throws when it is not here, or moves */
export function snapshotAsks (find: (vm: string) => SnapshotGuest): Readonly<Record<string, Ask>> {
  /** A copy of large disks takes minutes, and a stream may be silent for so long. */
  async function * change (
    id: string, before: string, after: string, work: (snapshots: Snapshots, place: GuestPlace) => Promise<void>
  ): AsyncGenerator<{ readonly message: string }, void, void> {
    const { name } = find(id).place.vm
    yield { message: `${name}: ${before}` }
    // Since the message was read, it may have begun to move.
    const { place, startedWith, snapshots, changing, wake } = find(id)
    if (changing.has(id)) throw new Error(`another snapshot of ${name} is in progress; try again when it is complete`)
    changing.add(id)
    try {
      // The disks that it runs with may differ from its definition.
      const { disks } = withDefinition(place.vm, startedWith)
      await work(snapshots, { ...place, vm: { ...place.vm, disks } })
    } finally {
      changing.delete(id)
      wake()
    }
    yield { message: `${name}: ${after}` }
  }
  return {
    snapshots: defineAsk(z.strictObject({ vm: z.string() }), async ({ vm }) => {
      const { place, snapshots } = find(vm)
      return (await snapshots.list(place)).map(describe)
    }, { reads: true, local: true }),
    snapshot: defineAsk(z.strictObject({ vm: z.string(), snapshot }), ({ vm, snapshot }) =>
      change(vm, 'copying its disks', `has the snapshot ${snapshot}`, async (snapshots, place) =>
        await snapshots.create(place, snapshot)), { local: true }),
    restore: defineAsk(z.strictObject({ vm: z.string(), snapshot }), ({ vm, snapshot }) =>
      change(vm, 'restoring its disks', `is as in the snapshot ${snapshot}`, async (snapshots, place) =>
        await snapshots.restore(place, snapshot)), { local: true }),
    'snapshot-remove': defineAsk(z.strictObject({ vm: z.string(), snapshot }), ({ vm, snapshot }) =>
      change(vm, 'removing a snapshot', `has no snapshot ${snapshot} any more`, async (snapshots, place) =>
        await snapshots.remove(place, snapshot)), { local: true })
  }
}

const describe = ({ name, createdAt, bytes }: Snapshot): object =>
  ({ name, createdAt, sizeMiB: Math.ceil(bytes / MIB) })
