/**
 * Tells a disk whose file is gone from one that the definition has only just gained. Each disk that has existed has a
 * mark beside it, which moves with the guest and is wiped with its disks.
 */
import { existsSync, lstatSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { syncDirectory } from '@hivemind/system'
import { markName } from '../../../shared/vm.ts'
import { CodedError } from '../../driver.ts'
import { unlessFull } from '../../os/files.ts'
import type { GuestPlace } from '../../own-driver.ts'
import { diskPath } from './command-line.ts'

type Disks = Pick<GuestPlace, 'vm' | 'disks'>

const MARK = 'While this file exists, hivemind does not replace the disk with an empty one.\n'

const isMarked = (disks: string, name: string): boolean =>
  lstatSync(join(disks, markName(name)), { throwIfNoEntry: false }) !== undefined

/** The first disk needs no mark, because every installation has it. */
export function markDisks({ vm, disks }: Disks): void {
  for (const { name } of vm.disks.slice(1)) {
    if (isMarked(disks, name) || !existsSync(diskPath(disks, name))) continue
    unlessFull(() => {
      // The flag follows no link that another node has put there.
      writeFileSync(join(disks, markName(name)), MARK, { flag: 'wx', mode: 0o600 })
      syncDirectory(disks)
    })
  }
}

/** For an installed machine. @returns a text about the first disk that is lost; undefined if none is */
export function describeLostDisk({ vm, disks }: Disks): string | undefined {
  const lost = vm.disks.find(
    ({ name }, at) => !existsSync(diskPath(disks, name)) && (at === 0 || isMarked(disks, name))
  )
  return lost && `the disk "${lost.name}" is missing: expected it at ${diskPath(disks, lost.name)}`
}

/** @throws if a disk is lost, which a start would hide with an empty one, and a backup by leaving it out */
export function expectAllDisks(place: Disks): void {
  const loss = describeLostDisk(place)
  if (loss !== undefined) throw new CodedError('missing-disk', loss)
}
