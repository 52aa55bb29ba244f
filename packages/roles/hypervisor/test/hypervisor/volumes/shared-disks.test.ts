/** Replicas join and leave a shared disk also when it is full, damaged or at another path. The disks are real. */

import { execFileSync } from 'node:child_process'
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync
} from 'node:fs'
import { basename, join } from 'node:path'
import t, { type Test } from 'tap'
import { problemCodeOf } from '../../../src/hypervisor/driver.ts'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { explainingFullDisk } from '../../../src/hypervisor/drivers/container/mounts/full-disk.ts'
import { mayBeMounted, mountOverlay, unmount } from '../../../src/hypervisor/drivers/container/mounts/root.ts'
import { sharedDiskOf, sharedDiskStatus } from '../../../src/hypervisor/drivers/container/mounts/shared-disks.ts'
import { mountChanges } from '../../../src/hypervisor/drivers/container/mounts/volumes.ts'
import { rootOf } from '../../../src/hypervisor/drivers/container/paths.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { hypervisorProblems } from '../../../src/hypervisor/problems.ts'
import { fileSystemProblem } from '../../../src/hypervisor/volumes/file-system.ts'
import { declared, restoreVm } from '../../../src/shared/vm.ts'
import { replicaOf } from '../../placement/replica-order.ts'

const skip = fileSystemProblem() ?? false

/** Two replicas that have their disk mounted, which by default is the same. */
async function createPair(t: Test, order: { diskGroup?: string } = { diskGroup: 'previews' }) {
  const home = mkdtempSync('/var/tmp/hm-')
  function guestOf(id: string, storage = 'disks'): Guest {
    const directory = join(home, 'guests', id)
    const disks = join(home, storage, id)
    for (const path of [directory, disks]) mkdirSync(path, { recursive: true })
    const vm = declared(restoreVm(id, id, replicaOf({ container: { diskMiB: 64 } }, order)))
    return { vm, directory, disks, image: null, links: [], signal: new AbortController().signal, log: () => {} }
  }
  const one = guestOf('one')
  const other = guestOf('other')
  t.teardown(async () => {
    for (const guest of [one, other]) await unmount(guest)
    rmSync(home, { recursive: true })
  })
  const [folder] = await Promise.all([mountChanges(one), mountChanges(other)])
  mkdirSync(join(folder, 'upper'), { recursive: true })
  const file = join(folder, 'upper/file')
  writeFileSync(file, 'kept')
  return { home, guestOf, one, other, folder, file }
}

t.test(
  'in a storage with a new path, a replica keeps its files, and the last one frees the disk',
  { skip },
  async t => {
    const { home, guestOf, one, other, file } = await createPair(t)
    for (const guest of [one, other]) await unmount(guest)
    renameSync(join(home, 'disks'), join(home, 'moved'))
    await mountChanges(guestOf('one', 'moved'))
    t.equal(readFileSync(file, 'utf8'), 'kept')
    await container.deprovision(guestOf('one', 'moved'))
    t.strictSame(readdirSync(join(home, 'moved/shared-disks')), [basename(sharedDiskOf(other) ?? '')])
    await container.deprovision(guestOf('other', 'moved'))
    t.strictSame(readdirSync(join(home, 'moved/shared-disks')), [])
  }
)

t.test('on a full disk, a start names the remedy, and works once the writer is removed', { skip }, async t => {
  const { home, one, other, folder } = await createPair(t)
  t.throws(
    () => {
      for (let count = 0; ; count++) writeFileSync(join(folder, String(count)), '.')
    },
    { code: 'ENOSPC' }
  )
  mkdirSync(join(home, 'image'))
  const start = explainingFullDisk(async guest => {
    await unmount(guest)
    writeFileSync(join(await mountOverlay(guest, [join(home, 'image')], await mountChanges(guest)), 'pid'), '1')
  })
  await t.rejects(start(other), /shares with other previews is full.* hivemind app restart shop web /)
  await container.deprovision(one)
  await t.resolves(start(other))
})

for (const [kind, order, remedy] of [
  ['shared', { diskGroup: 'previews' }, /^Restart the service that filled the disk.* page in the console/],
  ['private', {}, /^Replacing the replica deletes its files/]
] as const) {
  t.test(`a start on a ${kind} disk without inodes names cause and remedy, and leaves no mount`, { skip }, async t => {
    const { home, one, folder } = await createPair(t, order)
    t.throws(
      () => {
        for (let name = 0; ; name++) writeFileSync(join(folder, `${name}`), '')
      },
      { code: 'ENOSPC' }
    )
    const image = { sha256: 'a'.repeat(64), format: 'rootfs', path: join(home, 'image.tar'), parameters: '' } as const
    execFileSync('tar', ['-cf', image.path, '-C', join(folder, 'upper'), '.'])
    writeFileSync(join(one.disks, 'root/image.json'), JSON.stringify(image))
    const error = await container.define({ ...one, image }).then(
      () => undefined,
      (error: Error) => error
    )
    const failure = error?.message ?? ''
    t.match(failure, /is full.* It is short of inodes.* hivemind app restart shop web /)
    const guest = { name: 'one', vm: one.vm, shouldRun: true, failure, code: problemCodeOf(error) }
    t.match(hypervisorProblems([guest], new Map(), 'a'), [{ remedy }])
    t.equal(mayBeMounted(one), false)
  })
}

t.test('a disk is reported as open until it fills up, and a deleted file does not undo that', { skip }, async t => {
  const { one, other, file } = await createPair(t)
  const id = sharedDiskStatus(other, false).sharedDisk?.id
  t.strictSame(sharedDiskStatus(one, true), { sharedDisk: { id, isOpen: true } })
  execFileSync('fallocate', ['--length', '20M', file])
  t.strictSame(sharedDiskStatus(one, true), { sharedDisk: { id, isOpen: false } })
  rmSync(file)
  t.strictSame(sharedDiskStatus(other, true), { sharedDisk: { id, isOpen: false } })
})

t.test('a damaged file neither holds up a removal, nor returns', { skip }, async t => {
  const { one, other } = await createPair(t)
  for (const guest of [one, other]) await unmount(guest)
  execFileSync('debugfs', ['-w', '-R', 'clri one/upper/file', sharedDiskOf(one) ?? ''], { stdio: 'ignore' })
  await container.deprovision(one)
  t.strictSame(readdirSync(join(await mountChanges(one), 'upper')), [])
  t.not(sharedDiskOf(one), sharedDiskOf(other))
})

t.test('a link in place of a folder or a disk is not followed', { skip }, async t => {
  const { home, one, other, folder } = await createPair(t)
  rmSync(folder, { recursive: true })
  symlinkSync(home, folder)
  await t.rejects(mountChanges(one), /one is a link/)
  const disk = sharedDiskOf(one) ?? ''
  renameSync(disk, join(home, 'foreign'))
  symlinkSync(join(home, 'foreign'), disk)
  await container.deprovision(one)
  t.strictSame(readdirSync(rootOf(other)).sort(), ['lost+found', 'one', 'other'])
})
