/** The asks that change a guest's disks on this node: `hivemind vm snapshot`, its relatives, and `vm discard`. */
import { isMarked } from '@hivemind/contracts'
import { type Ask, type AskContext, defineAsk, notFound } from '@hivemind/role'
import * as z from 'zod'
import { withDefinition } from '../../shared/vm.ts'
import type { Snapshot } from '../driver.ts'
import type { GuestWorker } from '../guests/guest-worker.ts'
import { bytesOfDisks } from '../guests/kept/disk-use.ts'
import { MIB } from '../os/files.ts'
import { checkRoomForCopy } from '../os/storages.ts'
import type { SnapshotGuest } from '../own-driver.ts'

const snapshot = z.string().min(1).max(63)

interface Change {
  readonly method: 'create' | 'restore' | 'remove'
  /** The messages that the user reads before and after the change. */
  readonly begun: string
  readonly done: string
}

/** The answer is a stream, because copying large disks takes minutes, and only a stream may be silent for so long. */
async function* change(
  find: () => SnapshotGuest,
  snapshot: string,
  { method, begun, done }: Change,
  { dryRun, caller }: Pick<AskContext<unknown>, 'dryRun' | 'caller'>
): AsyncGenerator<{ readonly message: string }, void, void> {
  const guest = find()
  const { id, name, storage } = guest.place.vm
  // A snapshot may hold what an operator had put there before an admin closed the guest.
  if (method !== 'create' && isMarked(guest.place.vm) && !caller.isAdmin)
    throw new Error(`${name} is admin-only, so only an admin may ${method} its snapshots. Nothing was changed`)
  const found = (await guest.snapshots.list(guest.place)).find(one => one.name === snapshot)
  const exists = found !== undefined
  if (method === 'create' && exists)
    throw new Error(`there is a snapshot "${snapshot}" already; remove it first, or use another name`)
  if (method !== 'create' && !exists)
    throw notFound(`there is no snapshot "${snapshot}"; hivemind vm snapshots ${name} shows all`)
  if (dryRun && method === 'restore' && guest.place.vm.wanted === 'running')
    throw new Error(`${name} is running; shut it down first: hivemind vm shutdown ${name}`)
  // A restore replaces the disks only when its copy is complete.
  if (method !== 'remove')
    checkRoomForCopy(guest.place.disks, storage, found?.bytes ?? bytesOfDisks(guest.place), method === 'create')
  yield { message: dryRun ? `${name}: would ${method} the snapshot ${snapshot}` : `${name}: ${begun}` }
  if (dryRun) return
  // Find the guest again, because it may have begun to move while the client read the message.
  const { place, startedWith, snapshots, snapshotting, wake } = find()
  if (snapshotting.has(id)) throw new Error(`another snapshot of ${name} is in progress; try again when it is complete`)
  snapshotting.add(id)
  try {
    // The disks that the guest runs with may differ from its definition.
    const { disks } = withDefinition(place.vm, startedWith)
    await snapshots[method]({ ...place, vm: { ...place.vm, disks } }, snapshot)
  } finally {
    snapshotting.delete(id)
    wake()
  }
  yield { message: `${name}: ${done}` }
}

/** @param find - throws when the guest is not here, or moves */
export function snapshotAsks(find: (vm: string) => SnapshotGuest): Readonly<Record<string, Ask>> {
  const changeAsk = (changeOf: (snapshot: string) => Change): Ask =>
    defineAsk(
      z.strictObject({ vm: z.string(), snapshot }),
      ({ vm, snapshot }, context) => change(() => find(vm), snapshot, changeOf(snapshot), context),
      {
        local: true,
        needs: 'operator',
        ownNode: true,
        dryRun: true,
        audit: ({ vm, snapshot }) => `${vm} ${snapshot}`
      }
    )
  return {
    snapshots: defineAsk(
      z.strictObject({ vm: z.string() }),
      async ({ vm }) => {
        const { place, snapshots } = find(vm)
        return (await snapshots.list(place)).map(describe)
      },
      { reads: true, local: true }
    ),
    snapshot: changeAsk(name => ({ method: 'create', begun: 'copying its disks', done: `has the snapshot ${name}` })),
    restore: changeAsk(name => ({
      method: 'restore',
      begun: 'restoring its disks',
      done: `is reverted to the snapshot ${name}`
    })),
    'snapshot-remove': changeAsk(name => ({
      method: 'remove',
      begun: 'removing a snapshot',
      done: `has no snapshot ${name} any more`
    }))
  }
}

const describe = ({ name, createdAt, bytes }: Snapshot): object => ({
  name,
  createdAt,
  sizeMiB: Math.ceil(bytes / MIB)
})

export const discardAsk = (find: (id: string) => GuestWorker | undefined): Ask =>
  defineAsk(
    z.strictObject({ vm: z.string().max(128), force: z.boolean() }),
    async function* ({ vm, force }, { caller, dryRun, refresh, self }): AsyncGenerator<{ message: string }, void> {
      await refresh() // The guest may just have been adopted.
      const worker = find(vm)
      const kept = worker?.fact?.kept
      if (worker === undefined || kept === undefined) throw notFound(`${self.name} keeps no disks of ${vm}`)
      if (worker.keeper.isAdminOnly && !caller.isAdmin)
        throw new Error(`${kept.name} is admin-only, so only an admin may discard its kept disks. Nothing was changed`)
      if (kept.isMounted === true)
        throw new Error(`a container on ${self.name} uses ${kept.name}; stop or discard it first. Nothing was changed`)
      if (kept.run !== null && !force)
        throw new Error(`${kept.name} runs on ${self.name}; add --force to stop it. Nothing was changed`)
      if (dryRun) return yield { message: `${kept.name}: would delete its disks on ${self.name}` }
      const done = worker.keeper.discard()
      worker.wake()
      await done
      yield { message: `${kept.name}: deleted its disks on ${self.name}` }
    },
    { local: true, needs: 'operator', ownNode: true, dryRun: true, audit: ({ vm }) => vm }
  )
