/** The options of `hivemind vm define` that only virtual machines have. Pure. */
import * as z from 'zod'
import { BEST, PROCESSOR_NAMES } from '../../../shared/processors.ts'
import type { Disk, Vm } from '../../../shared/vm.ts'

export const machineOptions = {
  processor: z.enum([BEST, ...PROCESSOR_NAMES]).optional()
    .describe('Processor of a virtual machine; for a new one the best that all hypervisors have.'),
  firmware: z.enum(['bios', 'uefi']).optional().describe('What boots a virtual machine on x86; bios for a new one.'),
  'data-disk': z.array(z.string().max(64)).max(15).optional()
    .describe('Another disk of a virtual machine, such as data=100G. It is added or grown; data=none removes it.')
}

/**
 * The disks besides the first one.
 *
 * @param given - such as `data=100G`
 * @param present - the guest, with the driver that it gets
 */
export function dataDisks (given: readonly string[], present: Vm, parseMiB: (text: string) => number): Disk[] {
  const [root, ...others] = present.disks
  const disks = new Map(others.map(disk => [disk.name, disk]))
  for (const text of given) {
    const [, name, size] = /^([^=]+)=(.+)$/.exec(text) ?? []
    if (name === undefined || size === undefined)
      throw new Error(`--data-disk ${text}: expected NAME=SIZE, such as data=100G`)
    if (name === (root?.name ?? 'root')) throw new Error(`${name} is the first disk; set its size with --disk`)
    if (size !== 'none') {
      if (present.driver === 'container') throw new Error('--data-disk is for virtual machines, and not for containers')
      disks.set(name, { name, sizeMiB: parseMiB(size) })
    } else if (disks.delete(name) && present.installed)
      throw new Error(`the disk ${name} of ${present.name} may have data, which would be lost when it moves. To remove ` +
        `it, wipe all disks first: hivemind vm deprovision ${present.name}. Nothing was changed`)
  }
  return [...disks.values()]
}
