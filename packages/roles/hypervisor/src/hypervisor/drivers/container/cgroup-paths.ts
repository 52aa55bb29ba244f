/** Where the control groups of containers are, as absolute paths in each hierarchy. Pure. */
import { hash } from 'node:crypto'
import { dirname } from 'node:path'
import type { GuestPlace } from '../../own-driver.ts'

const ROOT = '/hivemind'

/** Several nodes can run on one machine, and a guest that moves is on two of them. */
const suffixOf = (directory: string): string => hash('sha256', directory).slice(0, 8)

/** The parent of a node's replicas without a memory limit. @param guests - the directory of the node's guests */
export const sharedCgroupOf = (guests: string): string => `${ROOT}/shared-${suffixOf(guests)}`

export const guestIdOf = (group: string): string => group.slice(group.lastIndexOf('/') + 1, group.lastIndexOf('-'))

export function cgroupOf({ vm, directory }: Pick<GuestPlace, 'vm' | 'directory'>): string {
  const parent = vm.replica?.sharesMemory === true ? sharedCgroupOf(dirname(directory)) : ROOT
  return `${parent}/${vm.id}-${suffixOf(directory)}`
}
