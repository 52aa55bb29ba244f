/** Says that the disk of a container is full, and what helps. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { ProblemCode } from '@hivemind/contracts'
import { isReplica, isServiceReplica, type Replica } from '../../../../shared/vm.ts'
import { CodedError, type Process } from '../../../driver.ts'
import type { Guest, GuestPlace } from '../../../own-driver.ts'
import { fillAt, sizeMiBOf } from '../../../volumes/file-system.ts'
import { sizeForMoreInodesMiB } from '../../../volumes/formats/ext4.ts'
import { floorProblem, URGENT_PERCENT } from '../../../volumes/growth.ts'
import { isMounted } from '../../../volumes/mounts.ts'
import { rootOf } from '../paths.ts'
import { sharedDiskOf } from './shared-disks.ts'
import { ROOT_FILE } from './volumes.ts'

const FULL_PERCENT = 98

/** @returns what to add to the status of a container that runs */
export function fullDisk(place: GuestPlace): Pick<Process, 'problem' | 'problemCode' | 'sizeMiB'> {
  if (!existsSync(rootOf(place))) return {}
  const { vm } = place
  const { usedPercent, isByInodes } = fillAt(rootOf(place))
  const shared = vm.replica?.diskGroup === undefined ? null : sharedDiskOf(place)
  // The size of a shared disk is left out, because `placement` would count it for each replica.
  if (shared !== null && isReplica(vm))
    return explain(place, sharedDiskProblem(vm, shared, usedPercent), 'full-shared-disk')
  const file = join(place.disks, ROOT_FILE)
  if (vm.grows === true) {
    const sizeMiB = sizeMiBOf(file)
    return { sizeMiB, ...explain(place, floorProblem('its disk', file, { sizeMiB, usedPercent })) }
  }
  if (usedPercent < FULL_PERCENT) return {}
  const size = isByInodes === true && existsSync(file) ? `${sizeForMoreInodesMiB(sizeMiBOf(file))}m` : 'SIZE'
  const advice = isReplica(vm)
    ? 'give its service a volume for that data, or a larger disk'
    : `enlarge it (hivemind vm define ${vm.name} --disk ${size}), and reboot it`
  return explain(place, `its disk is full; ${advice}`)
}

function sharedDiskProblem({ grows }: Replica, file: string, usedPercent: number): string {
  if (usedPercent < (grows === true ? URGENT_PERCENT : FULL_PERCENT) || !existsSync(file)) return ''
  return grows === true
    ? floorProblem('its shared disk', file, { sizeMiB: sizeMiBOf(file), usedPercent })
    : 'the disk that it shares with other previews is full'
}

/** Add a lack of inodes, which `df` does not show by default, and the command for another disk. */
function explain(
  place: GuestPlace,
  problem: string,
  problemCode: ProblemCode = 'full-disk'
): Pick<Process, 'problem' | 'problemCode'> {
  if (problem === '') return {}
  const { vm } = place
  const sentences = [problem]
  if (fillAt(rootOf(place)).isByInodes === true) sentences.push('It is short of inodes, because it has too many files')
  if (isReplica(vm) && isServiceReplica(vm))
    sentences.push(`For a fresh disk, run: hivemind app restart ${vm.replica.application} ${vm.replica.service}`)
  return { problem: sentences.join('. '), problemCode }
}

/** Add the cause and the remedy to a step that fails on a full disk. Linux may mount an overlay read-only there. */
export const explainingFullDisk =
  (step: (guest: Guest) => Promise<void>) =>
  async (guest: Guest): Promise<void> =>
    await step(guest).catch((cause: Error) => {
      const mayBeFull = /no space left|read-only file system/i.test(cause.message) && isMounted(rootOf(guest))
      const { problem, problemCode } = mayBeFull ? fullDisk(guest) : {}
      throw problemCode === undefined ? cause : new CodedError(problemCode, `${problem} (${cause.message})`, { cause })
    })
