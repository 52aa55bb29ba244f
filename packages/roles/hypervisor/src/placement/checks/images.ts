/** Checks a change of an image, and the image that a guest is to get. Each returns the problem, or null. Pure. */
import { usersOfImage } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { readImage } from '../../shared/image.ts'
import { type Declared, declared, isQemuMachine } from '../../shared/vm.ts'
import { architectureRefusals } from '../scheduler/feasibility.ts'
import type { PlacementView } from '../view.ts'

type ImageView = Pick<PlacementView, 'vms' | 'images' | 'hosts'>
type Checked = Pick<ResourceRow, 'id' | 'name' | 'definition'>

/** Names of the guests with an image. */
export function guestsOf(name: string, { vms, images }: ImageView): readonly string[] {
  const sha256 = images.find(one => one.name === name)?.sha256 ?? ''
  return [...vms.values()]
    .filter(vm => declared(vm).image === name || vm.replica?.filesImage === sha256)
    .map(vm => vm.name)
    .sort()
}

/** @returns null when no guest uses the image */
function imageInUseProblem(name: string, view: ImageView): string | null {
  const guests = guestsOf(name, view)
  const some = guests.slice(0, 5).join(', ') + (guests.length > 5 ? ' and others' : '')
  return guests.length === 0 ? null : `the image ${name} is used by ${some}`
}

/** An application needs its images even while it has no guest. */
export function imageRemovalProblem(name: string, view: PlacementView): string | null {
  const [user] = usersOfImage(name, [...view.rows.values()])
  if (user === undefined) return imageInUseProblem(name, view)
  return (
    imageInUseProblem(name, view) ??
    `the application ${user.app} needs the image ${name} to start; first apply another image, or remove ${user.app}`
  )
}

/**
 * Why an operator may not change an image that an application needs. Another name removes it. After new content, the
 * application must be applied again, which an operator cannot do for an admin-only one.
 */
export function neededImageProblem({ id, name, definition }: Checked, view: PlacementView): string | null {
  const before = view.images.find(one => one.id === id)
  if (before === undefined) return null
  if (before.name !== name) return imageRemovalProblem(before.name, view)
  if (before.sha256 === definition['sha256']) return null
  const isClosed = usersOfImage(name, [...view.rows.values()]).some(({ isAdminOnly }) => isAdminOnly)
  return isClosed ? `an admin-only application needs the image ${name}: give the new one another name` : null
}

/** The disk of a guest stores only its differences from the image, so an image in use keeps its content and name. */
export function imageChangeProblem(row: Checked, view: ImageView): string | null {
  const image = readImage(row)
  if (typeof image === 'string') return image
  const before = view.images.find(({ id }) => id === row.id)
  if (before === undefined || (before.sha256 === image.sha256 && before.name === image.name)) return null
  const problem = imageInUseProblem(before.name, view)
  return problem === null ? null : `${problem}, whose disks need it: give the new one another name`
}

/** The image must exist, and suit the guest's driver and node. An unchanged image and driver are not checked again. */
export function guestImageProblem(vm: Declared, { vms, images, hosts }: ImageView): string | null {
  const { image: name, driver } = vm
  const before = vms.get(vm.id)
  if (name === '' || (before !== undefined && declared(before).image === name && before.driver === driver)) return null
  const image = images.find(one => one.name === name)
  if (image === undefined) return `there is no image "${name}"; hivemind image list shows all`
  const host = hosts.get(vm.parent)
  const [refusal] = host === undefined ? [] : architectureRefusals(vm, image, host)
  if (refusal !== undefined) return `${host?.name} cannot run the image ${name}: ${refusal}`
  const isArchive = image.format === 'rootfs'
  if (driver === 'container' && !isArchive)
    return `the image ${name} is a ${image.format === 'kernel' ? 'kernel' : 'disk'}; a container needs an archive of files`
  return isQemuMachine(vm) && isArchive ? `the image ${name} is for containers: --driver container` : null
}
