/** Checks a resource that somebody writes or removes directly, and not through a command of this role. Pure. */
import type { ResourceRow, ResourceWrite } from '@hivemind/role'
import { IMAGE_KIND } from '../../shared/image.ts'
import { isVolume } from '../../shared/vm.ts'
import { containersOf } from '../cluster/groups.ts'
import type { PlacementView } from '../view.ts'
import { adminOnlyProblem, closedProblem } from './admin-only.ts'
import { applicationProblem, ownedVolumeProblem } from './applications.ts'
import { imageRemovalProblem, neededImageProblem } from './images.ts'
import { guestsIn } from './networks.ts'
import { resourceProblem } from './resources.ts'

/** @returns why the write is refused, or null */
export function directWriteProblem(
  row: ResourceRow,
  view: PlacementView,
  { isAdmin, isRemoval }: ResourceWrite
): string | null {
  if (isRemoval === true) return ownedVolumeProblem(row, view) ?? inUseProblem(row, view) ?? closedProblem(row, view)
  const problem = resourceProblem(row, view) ?? applicationProblem(row, view)
  if (problem !== null || isAdmin === true) return problem
  return ownedVolumeProblem(row, view) ?? adminOnlyProblem(row, view) ?? neededImageProblem(row, view)
}

/** Guests name their images, networks and volumes, so whatever took the name of a removed one would become theirs. */
function inUseProblem({ id, kind, name }: ResourceRow, view: PlacementView): string | null {
  if (kind === IMAGE_KIND) return imageRemovalProblem(name, view)
  const network = view.networks.find(one => one.id === id)
  const vm = view.vms.get(id)
  const [user] = [
    ...(network === undefined ? [] : guestsIn(network, view)),
    ...(vm !== undefined && isVolume(vm) ? containersOf(vm, view) : [])
  ]
  return user === undefined ? null : `it is used by ${user.name}`
}
