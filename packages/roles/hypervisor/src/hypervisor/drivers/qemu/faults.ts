/**
 * Finds what is wrong with a machine that is in the ordered state: it has lost a disk, is frozen, or its kernel panics.
 * Nothing is restarted for these. While an order is carried out they are not reported, or it would count as failed.
 */
import { hasDisks, isMoving, wasCompleted } from '@hivemind/contracts'
import { isStopped } from '@hivemind/system'
import type { Process } from '../../driver.ts'
import type { GuestPlace } from '../../own-driver.ts'
import { newOutputReader, recentOutput } from './console.ts'
import { describeLostDisk, markDisks } from './lost-disks.ts'
import { endsInPanic, PanicLoop } from './panics.ts'
import { processId, type QemuProcess } from './qemu-process.ts'

type Fault = Pick<Process, 'problem' | 'problemCode'>

/** It also marks the disks that a restore, a move or an earlier release has made. */
function checkDisks(place: GuestPlace): string | undefined {
  markDisks(place)
  return describeLostDisk(place)
}

export function faultOfStopped(place: GuestPlace): Fault {
  const { vm } = place
  const problem = hasDisks(vm) && wasCompleted(vm) && !isMoving(vm) ? checkDisks(place) : undefined
  return problem === undefined ? {} : { problem, problemCode: 'missing-disk' }
}

/** @param run - number of the start that the process is for */
export function faultOfRunning(place: GuestPlace, qemu: QemuProcess, run: number): Fault {
  const { vm } = place
  if (vm.wanted !== 'running' || vm.run !== run || isMoving(vm)) return {}
  // This comes first, because the restart that cures everything else would lose the data.
  const loss = checkDisks(place)
  if (loss !== undefined)
    return { problem: `${loss}. Its data is lost when the machine stops`, problemCode: 'deleted-disk' }
  const problem = describeHalt(place, qemu)
  return problem === undefined ? {} : { problem, problemCode: 'halted' }
}

function describeHalt(place: GuestPlace, qemu: QemuProcess): string | undefined {
  if (isStopped(processId(place) ?? 0)) return 'it is frozen, because QEMU was stopped by a signal'
  if (endsInPanic(recentOutput(place).toString('latin1'))) return 'it has halted in a kernel panic'
  return loopOf(place, qemu).lasts(performance.now()) ? 'it keeps rebooting after a kernel panic' : undefined
}

const loops = new WeakMap<QemuProcess, PanicLoop>()

function loopOf(place: GuestPlace, qemu: QemuProcess): PanicLoop {
  const known = loops.get(qemu)
  if (known !== undefined) return known
  const loop = new PanicLoop()
  const readNew = newOutputReader(place)
  qemu.qmp.listen(({ event }) => {
    if (event === 'RESET') loop.noteReset(readNew(), performance.now())
  })
  loops.set(qemu, loop)
  return loop
}
