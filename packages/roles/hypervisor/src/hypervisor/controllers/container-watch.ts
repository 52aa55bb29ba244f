/**
 * Finds containers that have a process and still cannot work, because they are frozen or have lost a disk, their image
 * or a route, and those that have lost their limits or their profile. Of their disks it reads only what the kernel has
 * in memory, so a storage that hangs does not block it.
 */
import { lstatSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import type { Problem } from '@hivemind/role'
import { isStopped } from '@hivemind/system'
import { declared, isContainer, isVolume, type Vm } from '../../shared/vm.ts'
import { resourceNameOf } from '../../shared/volume.ts'
import { cgroupOf } from '../drivers/container/cgroup-paths.ts'
import { damagedLower } from '../drivers/container/images/integrity.ts'
import { mountsOf } from '../drivers/container/paths.ts'
import { isPausedByRole } from '../drivers/container/pause.ts'
import { isAlive, type RunRecord, readRun } from '../drivers/container/run-record.ts'
import { appArmor } from '../drivers/container/spec/apparmor.ts'
import { routesOf } from '../networks/routes.ts'
import { isFrozen } from '../os/cgroups.ts'
import { lostControllers } from '../os/systemd-cgroups.ts'
import { deletedDiskProblem, impairedGuestProblem, unconfinedGuestProblem } from '../problems.ts'
import { contentOf } from '../volumes/driver.ts'
import { deletedFileOf, type Mount, mounts } from '../volumes/mounts.ts'

/** How long a look that found nothing holds. A finding is checked again at each call. */
const VALID_MS = 14_000

export class ContainerWatch {
  #validUntilMs = 0

  /**
   * @param here - all guests and volumes of the node
   * @param guests - the directory of the node's guests
   */
  problems(running: readonly Vm[], here: readonly Vm[], guests: string, node: string): readonly Problem[] {
    const containers = running.filter(isContainer)
    if (containers.length === 0 || performance.now() < this.#validUntilMs) return []
    const mounted = Map.groupBy(mounts(), ({ point }) => dirname(point))
    const real = realpathSync(guests)
    const found = containers.flatMap(vm => {
      const disks = (mounted.get(mountsOf({ directory: join(real, vm.id) })) ?? []).filter(({ device }) =>
        device.startsWith('/dev/loop')
      )
      return (
        diskProblem(vm, disks, node) ??
        volumeProblem(vm, disks, here, node) ??
        processProblem(vm, join(guests, vm.id), node) ??
        []
      )
    })
    if (found.length === 0) this.#validUntilMs = performance.now() + VALID_MS
    return found
  }
}

const titleOf = ({ point }: Mount): string =>
  basename(point).startsWith('volume-') ? `its ${basename(point).replace('-', ' ')}` : 'its disk'

/** A deleted file comes first, because the restart that cures everything else would lose its data. */
function diskProblem(vm: Vm, disks: readonly Mount[], node: string): Problem | undefined {
  for (const disk of disks) {
    const file = deletedFileOf(disk.device)
    if (file !== undefined) return deletedDiskProblem(vm, node, { title: titleOf(disk), device: disk.device, file })
  }
  const disk = disks.find(({ isWritable }) => !isWritable)
  return (
    disk &&
    impairedGuestProblem(
      vm,
      node,
      `${titleOf(disk)} has become read-only; if nobody remounted it, dmesg shows the errors of ${disk.device}`
    )
  )
}

/** Any other error than a missing entry is no reason to give the data up. */
function lacksContent({ point }: Mount): boolean {
  try {
    return lstatSync(contentOf(point), { throwIfNoEntry: false }) === undefined
  } catch {
    return false
  }
}

function volumeProblem(vm: Vm, disks: readonly Mount[], here: readonly Vm[], node: string): Problem | undefined {
  const emptied = disks.filter(disk => basename(disk.point).startsWith('volume-') && lacksContent(disk))
  if (emptied.length === 0) return undefined
  const volume = here
    .filter(isVolume)
    .find(
      ({ name, volumeName, copy }) =>
        copy === undefined &&
        name === resourceNameOf(volumeName) &&
        emptied.some(({ point }) => basename(point) === `volume-${volumeName}`)
    )
  return volume && deletedDiskProblem(vm, node, { volume })
}

/** Whether a container has lost something that each start sets up. */
function setupProblem(vm: Vm, directory: string, run: RunRecord, node: string): Problem | undefined {
  const lower = damagedLower({ directory })
  if (lower !== undefined) return impairedGuestProblem(vm, node, `the files of its image were deleted from ${lower}`)
  const present = run.routes && routesOf(run.pid)
  const lost = run.routes?.filter(route => present?.every(({ text }) => text !== route)) ?? []
  return lost.length === 0 ? undefined : impairedGuestProblem(vm, node, `it has lost its route ${lost.join(' and ')}`)
}

function confinementProblem(vm: Vm, directory: string, run: RunRecord, node: string): Problem | undefined {
  const lost = lostControllers(cgroupOf({ vm: declared(vm), directory }), run.pid)
  if (lost.length > 0) return impairedGuestProblem(vm, node, `it has lost its limits for ${lost.join(' and ')}`)
  return run.profileFailure !== undefined && appArmor.isUnconfined(run.pid)
    ? unconfinedGuestProblem(vm, node, run.profileFailure || 'the profile was unloaded')
    : undefined
}

function processProblem(vm: Vm, directory: string, node: string): Problem | undefined {
  if (isFrozen(cgroupOf({ vm: declared(vm), directory })) && !isPausedByRole({ directory }))
    return impairedGuestProblem(vm, node, 'it is frozen, because its control group was paused')
  const run = readRun({ directory })
  if (run === null || !isAlive(run)) return undefined
  return isStopped(run.pid)
    ? impairedGuestProblem(vm, node, 'it is frozen, because its main process was stopped by a signal')
    : (setupProblem(vm, directory, run, node) ?? confinementProblem(vm, directory, run, node))
}
