/** Saves and restores virtual machines. A snapshot has complete disks, which need no image, and a list of them. */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { BackupPart } from '@hivemind/contracts'
import { syncDirectory } from '@hivemind/system'
import { description, diskEntry } from '../../shared/archive.ts'
import type { Vm } from '../../shared/vm.ts'
import { checkDisks } from '../archives/machines.ts'
import { diskPath } from '../drivers/qemu/command-line.ts'
import { ownDirectory } from '../os/untrusted-paths.ts'
import type { GuestPlace } from '../own-driver.ts'
import type { Repository } from './repository.ts'

const LIST = 'disks.json'
const LIST_BYTES_MAX = 4_096

const unusable = (why: string): Error => new Error(`its backup is unusable: ${why}`)

/** @param work - has these disks, from `copyMachine`. @returns a part with the size of the first disk */
export async function saveMachine(
  repository: Repository,
  vm: Vm,
  disks: readonly string[],
  work: string
): Promise<BackupPart> {
  writeFileSync(join(work, LIST), JSON.stringify(disks))
  // Check the disks as a restore will, so that an unusable backup fails today and not when it is needed.
  const [first] = await checkDisks(vm, { disks: [...disks] }, work, repository.use.signal, unusable)
  const paths = [LIST, ...disks.map(diskEntry)]
  const part = await repository.save({ type: 'machine', name: vm.name, directory: work, paths })
  return { ...part, files: disks.length, sizeMiB: first?.sizeMiB }
}

/** Each node that has had the password may have written the disks, so they are checked like those of an import. */
export async function restoreDisks(repository: Repository, snapshot: string, place: GuestPlace): Promise<void> {
  const work = ownDirectory(place.disks, 'restored')
  try {
    await repository.download(snapshot, LIST, join(work, LIST), LIST_BYTES_MAX)
    const disks = description.shape.disks.safeParse(JSON.parse(readFileSync(join(work, LIST), 'utf8'))).data
    if (disks === undefined) throw new Error(`the snapshot ${snapshot.slice(0, 8)} is not a backup of a machine`)
    for (const disk of disks) await repository.download(snapshot, diskEntry(disk), join(work, diskEntry(disk)))
    await checkDisks(place.vm, { disks }, work, repository.use.signal, unusable)
    for (const disk of disks) renameSync(join(work, diskEntry(disk)), diskPath(place.disks, disk))
  } finally {
    rmSync(work, { recursive: true })
  }
  syncDirectory(place.disks)
}
