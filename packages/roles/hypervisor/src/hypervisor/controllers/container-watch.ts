/**
 * Finds containers that have a process and still cannot work, because they are frozen or have lost a disk. It reads
 * only what the kernel has in memory about them, so a storage that hangs does not block it.
 */
import { realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { Problem } from '@hivemind/role'
import { isStopped } from '@hivemind/system'
import { isContainer, type Vm } from '../../shared/vm.ts'
import { cgroupOf } from '../drivers/container/cgroup-paths.ts'
import { mountsOf } from '../drivers/container/paths.ts'
import { isPausedByRole } from '../drivers/container/pause.ts'
import { readRun } from '../drivers/container/run-record.ts'
import { isFrozen } from '../os/cgroups.ts'
import { deletedDiskProblem, impairedGuestProblem } from '../problems.ts'
import { deletedFileOf, type Mount, mounts } from '../volumes/file-system.ts'

/** How long a look that found nothing holds. A finding is checked again at each call. */
const VALID_MS = 14_000

export class ContainerWatch {
  #validUntilMs = 0

  /** @param guests - the directory of the node's guests */
  problems (running: readonly Vm[], guests: string, node: string): readonly Problem[] {
    const containers = running.filter(isContainer)
    if (containers.length === 0 || performance.now() < this.#validUntilMs) return []
    const [mounted, real] = [Map.groupBy(mounts(), ({ point }) => dirname(point)), realpathSync(guests)]
    const found = containers.flatMap(vm => {
      const disks = (mounted.get(mountsOf({ directory: join(real, vm.id) })) ?? [])
        .filter(({ device }) => device.startsWith('/dev/loop'))
      return diskProblem(vm, disks, node) ?? processProblem(vm, join(guests, vm.id), node) ?? []
    })
    if (found.length === 0) this.#validUntilMs = performance.now() + VALID_MS
    return found
  }
}

const titleOf = ({ point }: Mount): string =>
  basename(point).startsWith('volume-') ? `its ${basename(point).replace('-', ' ')}` : 'its disk'

/** A deleted file comes first, because the restart that cures everything else would lose its data. */
function diskProblem (vm: Vm, disks: readonly Mount[], node: string): Problem | undefined {
  for (const disk of disks) {
    const file = deletedFileOf(disk.device)
    if (file !== undefined) return deletedDiskProblem(vm, node, { title: titleOf(disk), device: disk.device, file })
  }
  const disk = disks.find(({ isWritable }) => !isWritable)
  return disk && impairedGuestProblem(vm, node,
    `${titleOf(disk)} has become read-only; if nobody remounted it, dmesg shows the errors of ${disk.device}`)
}

function processProblem (vm: Vm, directory: string, node: string): Problem | undefined {
  if (isFrozen(cgroupOf({ vm, directory })) && !isPausedByRole({ directory }))
    return impairedGuestProblem(vm, node, 'it is frozen, because something has paused its control group')
  return isStopped(readRun({ directory })?.pid ?? 0)
    ? impairedGuestProblem(vm, node, 'it is frozen, because a signal has stopped its main process')
    : undefined
}
