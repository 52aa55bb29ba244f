/** Goal: a replica's disk is deleted only when its data outside volumes is saved, or was given up. */
import { mkdirSync, rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t, { type Test } from 'tap'
import { GuestFile } from '../../../src/hypervisor/guests/record.ts'
import type { NodeServices, WrittenPath } from '../../../src/hypervisor/guests/services.ts'
import { ReplicaFiles } from '../../../src/hypervisor/guests/written/replica-files.ts'
import type { GuestPlace } from '../../../src/hypervisor/own-driver.ts'
import type { SavedGuest } from '../../../src/shared/kept.ts'
import { restoreVm } from '../../../src/shared/vm.ts'
import { replicaOf } from '../../placement/replica-order.ts'

/** A replica with these `VOLUME`s, as its node finds it after a reboot. Its disk is a plain directory. */
function replicaWith(t: Test, volumes: string[], spec: object = {}) {
  const root = t.testdir({ guest: { container: {} }, disks: {} })
  const definition = { ...replicaOf(spec), disks: [{ name: 'root', sizeMiB: 0 }], wanted: 'running', run: 1 }
  const vm = { ...restoreVm('R', 'shop.web.1.1', definition), parent: 'a' }
  const place = { vm, directory: join(root, 'guest'), disks: join(root, 'disks') } as GuestPlace
  const needs = [{ kind: 'image', definition: { volumes } }]
  const kept: WrittenPath[] = []
  const successors: object[] = []
  const node = {
    self: 'a',
    log: () => {},
    keepMs: () => 60_000,
    clusterLog: { rowsOf: () => needs, liveReplicasOf: () => successors },
    keptFiles: { add: async (_: unknown, written: WrittenPath[]) => kept.push(...written) }
  } as unknown as NodeServices
  const file = new GuestFile(place.directory)
  file.write(vm, { install: 1 })
  const files = new ReplicaFiles(node, file, new AbortController().signal)
  const saved = { row: { name: vm.name, definition }, needs } as unknown as SavedGuest
  return {
    disks: place.disks,
    successors,
    write(path: string): void {
      mkdirSync(dirname(join(place.disks, 'root', path)), { recursive: true })
      writeFileSync(join(place.disks, 'root', path), 'row')
    },
    report: async (isRunning = false) => await files.report(place, isRunning),
    async save(): Promise<string[]> {
      await files.save(place, saved)
      return kept.map(({ path }) => path)
    }
  }
}

t.test('a disk that cannot be mounted may have data, and stays', async t => {
  const replica = replicaWith(t, ['/data'])
  rmSync(replica.disks, { recursive: true })
  writeFileSync(replica.disks, '')
  await t.rejects(replica.save(), /its disk stays/)
  t.strictSame(await replica.report(), { writtenVolumes: [0] })
})

for (const [what, target] of [
  ['that cannot be followed', 'x'.repeat(300)],
  ['to the root', '/']
] as const) {
  t.test(`a link ${what} at a VOLUME counts every written file, and holds nothing up`, async t => {
    const replica = replicaWith(t, ['/data'])
    for (const path of ['image.json', 'files/row']) replica.write(path)
    utimesSync(join(replica.disks, 'root/image.json'), 0, 0)
    symlinkSync(target, join(replica.disks, 'root/files/data'))
    t.strictSame(await replica.report(true), { writtenVolumes: [0] })
    t.strictSame(await replica.save(), ['/data'])
  })
}

for (const [what, replicas, expected] of [
  ['only the paths that were given up are not saved', ['R'], ['/other']],
  ['a replica that the order did not know of is saved', ['S'], ['/data', '/other']]
] as const) {
  t.test(what, async t => {
    const replica = replicaWith(t, ['/data', '/other'])
    for (const path of ['upper/data/row', 'upper/other/row']) replica.write(path)
    replica.successors.push({ discards: { replicas, paths: ['/data'] } })
    t.strictSame(await replica.save(), expected)
  })
}

t.test('the report does not grow with the length of the paths', async t => {
  const paths = Array.from({ length: 16 }, (_, index) => `/${index}${'\u0001'.repeat(200)}`)
  const replica = replicaWith(t, ['/tmp', ...paths])
  for (const path of paths.slice(1)) replica.write(`upper${path}/row`)
  t.strictSame(await replica.report(true), { writtenVolumes: paths.slice(1).map((_, index) => index + 2) })
})

t.test('a written copy that is a single file is reported as such', async t => {
  const files = ['/uploads', '/app.db'].map((path, index) => ({ source: `mount-${index}`, path }))
  const replica = replicaWith(t, [], { filesImage: 'files', files })
  for (const path of ['mount-0/photo', 'mount-1']) replica.write(`project/upper/${path}`)
  t.strictSame(await replica.report(true), { writtenCopies: [0, 1], singleFiles: [1] })
})
