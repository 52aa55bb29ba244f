/** Replicas join and leave a shared disk also when it is full, damaged or at another path. The disks are real. */
import { execFileSync } from 'node:child_process'
import {
  mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync
} from 'node:fs'
import { basename, join } from 'node:path'
import t, { type Test } from 'tap'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { mountOverlay, unmount } from '../../../src/hypervisor/drivers/container/mounts/root.ts'
import { sharedDiskOf } from '../../../src/hypervisor/drivers/container/mounts/shared-disks.ts'
import { explainingFullDisk, mountChanges } from '../../../src/hypervisor/drivers/container/mounts/volumes.ts'
import { rootOf } from '../../../src/hypervisor/drivers/container/paths.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { fileSystemProblem } from '../../../src/hypervisor/volumes/file-system.ts'
import { declared, restoreVm } from '../../../src/shared/vm.ts'
import { replicaOf } from '../../placement/replica-order.ts'

const skip = fileSystemProblem() ?? false

/** Two replicas that have one disk mounted. */
async function createPair (t: Test) {
  const home = mkdtempSync('/var/tmp/hm-')
  function guestOf (id: string, storage = 'disks'): Guest {
    const [directory, disks] = [join(home, 'guests', id), join(home, storage, id)]
    for (const path of [directory, disks]) mkdirSync(path, { recursive: true })
    const vm = declared(restoreVm(id, id, replicaOf({ container: { diskMiB: 64 } }, { diskGroup: 'previews' })))
    return { vm, directory, disks, image: null, links: [], signal: new AbortController().signal, log: () => {} }
  }
  const [one, other] = [guestOf('one'), guestOf('other')]
  t.teardown(async () => {
    for (const guest of [one, other]) await unmount(guest)
    rmSync(home, { recursive: true })
  })
  const [folder] = await Promise.all([mountChanges(one), mountChanges(other)])
  const file = join(folder, 'upper/file')
  writeFileSync(file, 'kept')
  return { home, guestOf, one, other, folder, file }
}

t.test('in a storage with a new path, a replica keeps its files, and the last one frees the disk', { skip }, async t => {
  const { home, guestOf, one, other, file } = await createPair(t)
  for (const guest of [one, other]) await unmount(guest)
  renameSync(join(home, 'disks'), join(home, 'moved'))
  await mountChanges(guestOf('one', 'moved'))
  t.equal(readFileSync(file, 'utf8'), 'kept')
  await container.deprovision(guestOf('one', 'moved'))
  t.strictSame(readdirSync(join(home, 'moved/shared-disks')), [basename(sharedDiskOf(other) ?? '')])
  await container.deprovision(guestOf('other', 'moved'))
  t.strictSame(readdirSync(join(home, 'moved/shared-disks')), [])
})

t.test('on a full disk, a start names the remedy, and works once the writer is removed', { skip }, async t => {
  const { home, one, other, folder } = await createPair(t)
  t.throws(() => { for (let count = 0; ; count++) writeFileSync(join(folder, String(count)), '.') }, { code: 'ENOSPC' })
  mkdirSync(join(home, 'image'))
  const start = explainingFullDisk(async guest => {
    await unmount(guest)
    writeFileSync(join(await mountOverlay(guest, [join(home, 'image')], await mountChanges(guest)), 'pid'), '1')
  })
  await t.rejects(start(other), /shares with other previews is full.* hivemind app restart shop web /)
  await container.deprovision(one)
  await t.resolves(start(other))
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
