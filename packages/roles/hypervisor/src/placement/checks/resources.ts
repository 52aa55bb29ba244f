/** Checks a resource before it is written, by a command of this role or by `hivemind resource`. Pure. */
import type { ResourceRow } from '@hivemind/role'
import { IMAGE_KIND, readImage } from '../../shared/image.ts'
import { NETWORK_KIND, readNetwork } from '../../shared/network.ts'
import { readVm, VM_KIND } from '../../shared/vm.ts'
import type { PlacementView } from '../view.ts'
import { volumeProblem } from '../volumes/checks.ts'
import { backupProblem } from './backups.ts'
import { imageProblem } from './images.ts'
import { installationProblem } from './installations.ts'
import { networkProblem } from './networks.ts'
import { runOptionsProblem } from './run-options.ts'

const READERS = { [VM_KIND]: readVm, [NETWORK_KIND]: readNetwork, [IMAGE_KIND]: readImage }

/** @returns why it is invalid, or cannot have its image, networks, addresses or storage; null if it is fine */
export function resourceProblem (row: ResourceRow, view: PlacementView): string | null {
  const read = READERS[row.kind as keyof typeof READERS]?.(row)
  if (typeof read === 'string') return read
  return (
    networkProblem(row, view) ?? imageProblem(row, view) ?? installationProblem(row, view) ??
    volumeProblem(row, view) ?? runOptionsProblem(row, view) ?? backupProblem(row, view)
  )
}
