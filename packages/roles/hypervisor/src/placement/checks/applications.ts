/**
 * Checks for callers who are not admins. The services of an application may have the rights of an admin, so an operator
 * must not give a guest the volumes or networks of an application. Pure.
 */
import { APPLICATION_TAG, closedTagIn } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { NETWORK_KIND } from '../../shared/network.ts'
import { declared, isReplica, isVolume, readVm, VM_KIND, type Vm, type Volume } from '../../shared/vm.ts'
import type { PlacementView } from '../view.ts'

type View = Pick<PlacementView, 'vms' | 'rows'>

const partsOf = (vm: Vm): readonly string[] => [
  ...(vm.volumes ?? []).map(({ name }) => `volume ${name}`),
  ...declared(vm).networks.map(({ network }) => `network ${network}`)
]

/** The application that owns each volume and network, as told by its tag or by a replica that uses it. */
function ownersIn({ vms, rows }: View): ReadonlyMap<string, string | undefined> {
  const networks = [...rows.values()].filter(({ kind }) => kind === NETWORK_KIND)
  const guests = [...vms.values()]
  return new Map([
    ...networks.map(({ name, tags }) => [`network ${name}`, tags[APPLICATION_TAG]] as const),
    ...guests.filter(isVolume).map(volume => [`volume ${volume.volumeName}`, volume.tags[APPLICATION_TAG]] as const),
    ...guests.filter(isReplica).flatMap(vm => partsOf(vm).map(part => [part, vm.replica.application] as const))
  ])
}

/**
 * Why only an admin may write this resource, or null. Volumes and networks that a guest has already are not checked.
 */
export function applicationProblem(row: ResourceRow, view: View): string | null {
  const vm = row.kind === VM_KIND ? readVm(row) : 'another kind'
  if (typeof vm === 'string' || vm.type === 'replica') return null
  const before = view.vms.get(vm.id)
  if (before !== undefined && isVolume(before)) return ownershipProblem(before, vm) ?? scheduleProblem(before, vm, view)
  const added = partsOf(vm).filter(part => before === undefined || !partsOf(before).includes(part))
  if (added.length === 0) return null
  const owners = ownersIn(view)
  const taken = added.find(part => owners.get(part) !== undefined)
  return taken === undefined
    ? null
    : `the ${taken} belongs to the application ${owners.get(taken)}; only an admin can give it ` +
        'to a guest, with hivemind vm define'
}

/** Why an operator may not change or remove a resource by hand: it is a volume that an application has or mounts. */
export function ownedVolumeProblem({ id }: ResourceRow, view: View): string | null {
  const volume = view.vms.get(id)
  if (volume === undefined || !isVolume(volume)) return null
  const owner = ownersIn(view).get(`volume ${volume.volumeName}`)
  return owner === undefined
    ? null
    : `the volume ${volume.volumeName} belongs to the application ${owner}; only an admin can edit its resource ` +
        'directly, so use hivemind volume define or hivemind volume remove'
}

/**
 * Why an operator's command may not give a guest or volume these tags. An external volume has no tag of an application,
 * and with one it would be open to the operator's own application of that name.
 */
export function tagsProblem({ id, tags }: ResourceRow, view: View): string | null {
  const before = view.vms.get(id)
  const closed = closedTagIn(tags, before?.tags)
  if (closed !== undefined) return `only an admin can set or remove the tag ${closed}`
  if (before === undefined || !isVolume(before) || tags[APPLICATION_TAG] === before.tags[APPLICATION_TAG]) return null
  const owner = ownersIn(view).get(`volume ${before.volumeName}`)
  return owner === undefined
    ? null
    : `the application ${owner} uses the volume ${before.volumeName}; only an admin can change ` +
        `its tag ${APPLICATION_TAG}`
}

/** Another schedule could end the backups or standbys of an application, or stop its replicas to convert the volume. */
function scheduleProblem({ volumeName, backup, standbySeconds }: Volume, next: Vm, view: View): string | null {
  const isSame = backup === next.backup && standbySeconds === next.standbySeconds
  const owner = isSame ? undefined : ownersIn(view).get(`volume ${volumeName}`)
  return owner === undefined
    ? null
    : `the volume ${volumeName} belongs to the application ${owner}; only an admin can change ` +
        'its backup schedule or standby'
}

/** Under another name, or without its tag, the volume of an application would be open to every guest. */
function ownershipProblem(before: Volume, { name, tags, driver }: Vm): string | null {
  const owner = before.tags[APPLICATION_TAG]
  if (owner === undefined || (name === before.name && driver === before.driver && tags[APPLICATION_TAG] === owner))
    return null
  return (
    `the volume ${before.volumeName} belongs to the application ${owner}; only an admin can detach it, ` +
    `by changing its tags with hivemind vm define ${before.name}`
  )
}
