/**
 * All kept disks of this node: what it tells about them, and the images that they need.
 *
 * With `unknownGuests=ignore`, a kept guest that is running makes a drain of its node wait until it times out.
 */
import { replacedIn } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import { IMAGE_KIND, type Image, readImage } from '../../shared/image.ts'
import { neverExpires, savedFacts } from '../../shared/kept.ts'
import { isReplica, readVm, VM_KIND } from '../../shared/vm.ts'
import type { View } from '../view.ts'
import type { GuestWorker } from './guest-worker.ts'
import type { LogAccess } from './services.ts'

/**
 * The share for saved resources of the 1 MiB of facts about guests. What does not fit is published once other kept
 * disks are adopted or deleted.
 */
const SAVED_LENGTH_MAX = 400_000
/** Observations are small, and one name is enough to keep the node in the cluster. */
const NAMES_MAX = 12

export const logAccess = (context: () => Context<unknown, View>, hasCaughtUp: () => boolean): LogAccess => ({
  now() {
    const { cluster, self, view } = context()
    return { cluster: cluster.id, lineage: view.tracked.lineage, self: self.id, hasCaughtUp: hasCaughtUp() }
  },
  rowsOf(vm) {
    const { vms, tracked } = context().view
    const row = vms.get(vm.id)
    return row === undefined ? [] : [row, ...tracked.needsOf(vm)]
  },
  successorOf: id => [...context().view.vms.values()].find(row => replacedIn(row)?.ids.includes(id)),
  liveReplicasOf: ({ application, service }) =>
    [...context().view.vms.values()]
      .map(readVm)
      .flatMap(vm => (typeof vm !== 'string' && isReplica(vm) && vm.ready === true ? vm.replica : []))
      .filter(one => one.application === application && one.service === service),
  refresh: async () => {
    await context().refresh()
  }
})

/** This includes guests outside the log whose disks have not been checked yet, or cannot be. */
export const countKept = (workers: Iterable<GuestWorker>, { here }: View): number =>
  [...workers].filter(({ id, fact }) => fact?.kept !== undefined || !here.has(id)).length

/** An observation on this node that keeps it from being removed with kept disks. Disks that expire do not count. */
export function keptData(workers: Iterable<GuestWorker>, self: string): Readonly<Record<string, unknown>> {
  const names = [...workers].flatMap(({ fact }) =>
    fact?.kept !== undefined && neverExpires(fact.kept) ? [`${VM_KIND}/${fact.kept.name}`] : []
  )
  return names.length === 0 ? {} : { [self]: { data: names.slice(0, NAMES_MAX) } }
}

/** The saved resources that `placement` needs to adopt kept disks. Guests that were not undefined come first. */
export function adoptionFacts(workers: Iterable<GuestWorker>): Readonly<Record<string, string>> {
  const expires = ({ fact }: GuestWorker): number => Number((fact?.kept?.deleteAt ?? 0) > 0)
  const kept = [...workers].filter(({ keeper }) => keeper.saved !== null).sort((a, b) => expires(a) - expires(b))
  const facts: Record<string, string> = {}
  let length = 0
  for (const {
    keeper: { saved }
  } of kept) {
    const parts = saved === null ? [] : savedFacts(saved)
    length += parts.reduce((sum, [, text]) => sum + text.length, 0)
    if (length > SAVED_LENGTH_MAX) break
    Object.assign(facts, Object.fromEntries(parts))
  }
  return facts
}

/**
 * The images of kept guests, which must stay on this node. That includes kernels, which no disk refers to. The names
 * are cleared, so that no other guest can choose these images.
 */
export const keptImages = (workers: Iterable<GuestWorker>): readonly Image[] =>
  [...workers]
    .flatMap(({ keeper }) => keeper.saved?.needs ?? [])
    .filter(({ kind }) => kind === IMAGE_KIND)
    .map(row => readImage({ ...row, name: '' }))
    .filter(image => typeof image !== 'string')
