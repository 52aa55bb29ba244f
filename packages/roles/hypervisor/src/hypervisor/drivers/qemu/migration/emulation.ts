/**
 * Before 9.0, QEMU misses writes of an emulated processor while it copies the memory, so that the guest arrives
 * corrupted. Only its fast way to collect changed pages has that bug, and it takes that way when the size of the memory
 * is a multiple of 64 pages. So emulated guests get two pages more.
 */
import * as z from 'zod'
import { processorOf } from '../../../../shared/processors.ts'
import { needsWholeMiB } from '../../../../stored.ts'
import type { GuestPlace } from '../../../own-driver.ts'
import type { Accelerator } from '../capabilities.ts'
import { readRun } from '../qemu-process.ts'
import type { Qmp } from '../qmp.ts'

const PADDING_KIB = 8
const FIXED_IN = 9

/** The KiB of memory that a guest gets beyond its definition. */
export const memoryPaddingFor = ({ vm }: Pick<GuestPlace, 'vm'>, accelerator: Accelerator): number =>
  accelerator === 'tcg' && !needsWholeMiB(processorOf(vm)) ? PADDING_KIB : 0

const version = z.object({ qemu: z.object({ major: z.int() }) })
const kvm = z.object({ enabled: z.boolean() })

/** Whether the guest has to pause while all of its memory is copied, because it was started without these pages. */
export async function missesWrites(place: Pick<GuestPlace, 'directory'>, qmp: Qmp): Promise<boolean> {
  if (readRun(place).paddingKiB > 0 || version.parse(await qmp.execute('query-version')).qemu.major >= FIXED_IN)
    return false
  return !kvm.parse(await qmp.execute('query-kvm')).enabled
}
