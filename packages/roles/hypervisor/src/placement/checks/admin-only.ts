/**
 * Keeps operators away from the resources that are marked as admin-only, and records what an admin hands over. See
 * `admin-only.ts` in `@hivemind/contracts`. Pure.
 */
import { ADMIN_ONLY_MARK, APPLICATION_TAG, handedTo, isHandedOver, isMarked, markOf } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { NETWORK_KIND } from '../../shared/network.ts'
import { declared, isVolume, readVm, VM_KIND } from '../../shared/vm.ts'
import { resourceNameOf } from '../../shared/volume.ts'
import type { PlacementAskContext, PlacementView } from '../view.ts'

type View = Pick<PlacementView, 'rows'>

const markedIn = ({ rows }: View): readonly ResourceRow[] => [...rows.values()].filter(isMarked)

/** The marked volumes and networks that a guest names. */
function closedPartsOf(row: ResourceRow | undefined, view: View): readonly ResourceRow[] {
  const vm = row?.kind === VM_KIND ? readVm(row) : 'no guest'
  if (typeof vm === 'string') return []
  const named = new Set([
    ...(vm.volumes ?? []).map(({ name }) => `${VM_KIND}/${resourceNameOf(name)}`),
    ...declared(vm).networks.map(({ network }) => `${NETWORK_KIND}/${network}`)
  ])
  return markedIn(view).filter(({ kind, name }) => named.has(`${kind}/${name}`))
}

/** Why an operator may not change or remove a resource that exists; null if nothing closes it. */
export function closedProblem({ id }: Pick<ResourceRow, 'id'>, { rows }: View): string | null {
  const row = rows.get(id)
  const isClosed = row !== undefined && (isMarked(row) || (row.kind === NETWORK_KIND && isHandedOver(row)))
  return isClosed ? `${row.name} is admin-only, so only an admin can change or remove it` : null
}

/** @throws if one of these resources is closed to the caller */
export function expectOpen(
  resources: ReadonlyArray<Pick<ResourceRow, 'id'>>,
  { view, caller }: Pick<PlacementAskContext, 'view' | 'caller'>
): void {
  const [problem] = caller.isAdmin ? [] : resources.flatMap(one => closedProblem(one, view) ?? [])
  if (problem !== undefined) throw new Error(`${problem}. Nothing was changed`)
}

const isClosedApplication = (app: string, view: View): boolean =>
  markedIn(view).some(({ tags }) => tags[APPLICATION_TAG] === app)

/** The tags of a volume that an admin brings into an application from an archive. */
export const importedTags = (app: string, view: View): ResourceRow['tags'] => ({
  ...handedTo(app),
  ...(isClosedApplication(app, view) && ADMIN_ONLY_MARK)
})

/** Why an operator may not write a resource. With another image, a guest would give away what it mounts or reaches. */
export function adminOnlyProblem(row: ResourceRow, view: View): string | null {
  const before = view.rows.get(row.id)
  const [part] = [...closedPartsOf(row, view), ...closedPartsOf(before, view)]
  if (part !== undefined) return `${part.name} is admin-only, so only an admin can define a guest that uses it`
  const app = row.tags[APPLICATION_TAG]
  const joinsClosed =
    app !== undefined &&
    (app !== before?.tags[APPLICATION_TAG] || row.name !== before.name) &&
    isClosedApplication(app, view)
  return (
    closedProblem(row, view) ??
    (joinsClosed ? `${app} is admin-only, so only an admin can hand resources over to it` : null)
  )
}

/**
 * The tags that an admin's `vm define` writes. A volume whose tags name an application is handed to it, and a guest
 * that gets a marked volume or network is marked too. New tags drop no mark that is still needed.
 */
export function tagsByAdmin(row: ResourceRow, hasNewTags: boolean, view: View): ResourceRow['tags'] {
  const vm = readVm(row)
  const before = view.rows.get(row.id)
  const app = row.tags[APPLICATION_TAG]
  if (typeof vm !== 'string' && isVolume(vm)) {
    if (!hasNewTags || app === undefined) return row.tags
    return { ...(app === before?.tags[APPLICATION_TAG] && markOf(before)), ...row.tags, ...handedTo(app) }
  }
  const parts = closedPartsOf(row, view)
  const earlier = closedPartsOf(before, view)
  if (parts.some(part => !earlier.includes(part))) return { ...row.tags, ...ADMIN_ONLY_MARK }
  return { ...(parts.length > 0 && markOf(before)), ...row.tags }
}
