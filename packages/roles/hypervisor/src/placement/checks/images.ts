/** Why an image cannot be changed, or a guest cannot have it. Pure. */
import type { ResourceRow } from '@hivemind/role'
import { IMAGE_KIND, type Image, LAYERS_FEATURE, readImage } from '../../shared/image.ts'
import { readVm, VM_KIND } from '../../shared/vm.ts'
import type { Host, PlacementView } from '../view.ts'

type ImageView = Pick<PlacementView, 'vms' | 'images' | 'hosts'>
type Checked = Pick<ResourceRow, 'id' | 'name' | 'definition'>

/** Names of the guests with an image. */
export function guestsOf (name: string, { vms, images }: ImageView): readonly string[] {
  const sha256 = images.find(one => one.name === name)?.sha256 ?? ''
  return [...vms.values()]
    .filter(vm => vm.image === name || vm.replica?.filesImage === sha256)
    .map(vm => vm.name)
    .sort()
}

/** @returns null for other resources, and those that can be written */
export function imageProblem (row: ResourceRow, view: ImageView): string | null {
  if (row.kind === IMAGE_KIND) return replacementProblem(row, view)
  return row.kind === VM_KIND ? guestProblem(row, view) : null
}

/** @returns null when no guest uses the image */
export function useProblem (name: string, view: ImageView): string | null {
  const guests = guestsOf(name, view)
  const some = guests.slice(0, 5).join(', ') + (guests.length > 5 ? ' and others' : '')
  return guests.length === 0 ? null : `the image ${name} is used by ${some}`
}

/** The disks of guests only have what differs from their image. */
export function replacementProblem (row: Checked, view: ImageView): string | null {
  const image = readImage(row)
  if (typeof image === 'string') return image
  const before = view.images.find(({ id }) => id === row.id)
  if (before === undefined || (before.sha256 === image.sha256 && before.name === image.name)) return null
  const problem = useProblem(before.name, view)
  return problem === null ? null : `${problem}, whose disks need it: give the new one another name`
}

/** A hypervisor of release 0.1.1 knows no layers. Nothing is known of one that has not reported. */
export const canUse = (image: Image | undefined, { offer }: Host): boolean =>
  image?.layers === undefined || offer === null || offer.features?.includes(LAYERS_FEATURE) === true

/** A guest can keep the image that it has. */
function guestProblem (row: ResourceRow, { vms, images, hosts }: ImageView): string | null {
  const vm = readVm(row)
  if (typeof vm === 'string') return vm
  const { image: name, driver } = vm
  const before = vms.get(vm.id)
  if (name === '' || (before?.image === name && before.driver === driver)) return null
  const image = images.find(one => one.name === name)
  if (image === undefined) return `there is no image "${name}"; hivemind image list shows all`
  const host = hosts.get(vm.parent)
  if (host !== undefined && !canUse(image, host))
    return `the image ${name} has layers, which the release on ${host.name} cannot use; upgrade that node first`
  const isArchive = image.format === 'rootfs'
  if (driver === 'container' && !isArchive)
    return `the image ${name} is a ${image.format === 'kernel' ? 'kernel' : 'disk'}; a container needs an archive of files`
  return driver === 'qemu' && isArchive ? `the image ${name} is for containers: --driver container` : null
}
