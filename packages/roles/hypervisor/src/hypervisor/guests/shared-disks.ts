/**
 * Disks on a shared storage belong to no node. So the number of their installation is in a file beside them, and not
 * in what a node remembers. The file also has the node that used them last, which deletes them when nobody needs them.
 */

import { readFileSync, rmSync } from 'node:fs'
import { replaceFileSync } from '@hivemind/system'
import type { Vm } from '../../shared/vm.ts'
import type { LocalGuest } from './step.ts'

interface Installation { readonly install: number, readonly node: string }

const fileOf = (disks: string): string => `${disks}.install`

/** @returns 0 as `install` when none is complete */
export function readInstallation (disks: string): Installation {
  try {
    const [number, node = ''] = readFileSync(fileOf(disks), 'utf8').split(' ')
    const install = Number(number)
    return { install: Number.isSafeInteger(install) ? install : 0, node }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return { install: 0, node: '' }
    throw error // It is there, and must not be installed again.
  }
}

/** It is on the storage when this returns. */
export const writeInstallation = (disks: string, install: number, node: string): void =>
  replaceFileSync(fileOf(disks), `${install} ${node}`)

/** This node has the guest now. */
export function claimDisks (disks: string, self: string): void {
  const { install, node } = readInstallation(disks)
  if (install > 0 && node !== self) writeInstallation(disks, install, self)
}

/** The disks were deleted for good. */
export const forgetInstallation = (disks: string): void => rmSync(fileOf(disks), { force: true })

/** What is true of shared disks. While a guest is received, the memory of this node says whether it is complete. */
export function sharedGuest (vm: Vm, self: string, local: LocalGuest, disks: string): LocalGuest {
  if (vm.moveTo === self && local.copy === 'live' && local.origin === vm.move) return local
  const { install, node } = readInstallation(disks)
  const isUnmarked = install === 0 && node === ''
  if (!isUnmarked || vm.parent !== self || local.install === 0 || !local.hasFiles)
    return { ...local, install, origin: vm.moved }
  // It was installed before its storage was shared.
  writeInstallation(disks, local.install, self)
  return { ...local, origin: vm.moved }
}
