/**
 * Decides whether a remedy may advise discarding kept disks. While anything else is wrong with their application, they
 * may be the only good copy, and somebody who works through the list of problems must not be told to delete them. A
 * mere lack of space is the exception, or the two remedies would wait for each other.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { APPLICATION_TAG, membershipOf } from '@hivemind/contracts'
import type { Context, Problem } from '@hivemind/role'
import { neverExpires } from '../../shared/kept.ts'
import { isReplica, type Vm } from '../../shared/vm.ts'
import { allKept } from '../cluster/kept-disks.ts'
import { currentFact } from '../cluster/nodes.ts'
import { guestState } from '../guests/state.ts'
import type { PlacementView } from '../view.ts'

/** The problems of the cluster; null if they are not all known. */
export type Listed = ReadonlyArray<Pick<Problem, 'type' | 'object' | 'dependsOn'>> | null

/** The agent waits only two seconds for the problems of a role. */
const ANSWER_MS = 1_000

/** Ask only if there is a remedy to choose. A muted problem counts, because it still exists. */
export async function readListed(context: Pick<Context<unknown, PlacementView>, 'view' | 'problems'>): Promise<Listed> {
  if (!allKept(context.view).some(neverExpires)) return null
  const answer = await Promise.race([context.problems().catch(() => null), delay(ANSWER_MS, null, { ref: false })])
  return answer?.complete === true ? answer.problems.filter(one => (one.muted ?? one).severity !== 'info') : null
}

/** With these problems, the present data works. Discarding kept disks may be the only way to end them. */
const OF_SPACE: ReadonlySet<string> = new Set([
  'restore-lacks-space',
  'standby-missing',
  'conversion-fails',
  'growth-fails',
  'disk-oversized'
])

function onlyLacksSpace(
  { type, object }: Pick<Problem, 'type' | 'object'>,
  guests: readonly Vm[],
  view: PlacementView
): boolean {
  if (type !== 'guest-fails') return OF_SPACE.has(type)
  const vm = guests.find(({ name }) => `vm/${name}` === object)
  const code = vm && currentFact(vm, view)?.problemCode
  return code === 'full-disk' || code === 'full-shared-disk'
}

/** @returns why the kept disks of a guest or volume should stay; empty if nothing speaks for that. Pure. */
export function discardObstacle(name: string, view: PlacementView, listed: Listed): string {
  if (listed === null) return 'not all problems of the cluster are known'
  const all = [...view.vms.values()]
  const owner = all.find(vm => vm.name === name)
  const usesIt = ({ volumes = [] }: Vm): boolean =>
    owner?.type === 'volume' && volumes.some(volume => volume.name === owner.volumeName)
  const users = all.filter(vm => vm === owner || usesIt(vm))
  const apps = new Set(users.flatMap(({ tags }) => tags[APPLICATION_TAG] ?? []))
  const guests = all.filter(vm => users.includes(vm) || apps.has(vm.tags[APPLICATION_TAG] ?? ''))
  const names = new Set([name, ...guests.map(vm => vm.name)])
  if (all.some(vm => names.has(membershipOf(vm)?.name ?? ''))) return 'a restore or promotion is under way'
  const isRelated = (object: string): boolean => {
    const [kind, part = ''] = object.split('/')
    return kind === 'app' ? apps.has(part) : kind === 'vm' && names.has(part)
  }
  // The problem of a route that names no provider may be about this application.
  const other = listed.find(
    ({ type, object, dependsOn }) =>
      type !== 'kept-disks' &&
      !onlyLacksSpace({ type, object }, guests, view) &&
      (isRelated(object) || (dependsOn?.some(isRelated) ?? (apps.size > 0 && object.startsWith('route/'))))
  )
  if (other !== undefined) return `${other.object} has the problem ${other.type}`
  // A fault is listed only after it has lasted.
  const down = guests.find(
    vm =>
      vm.wanted === 'running' &&
      !(isReplica(vm) && vm.exit?.run === vm.run) &&
      (!guestState(vm, view).isSettled || (currentFact(vm, view)?.health ?? 'healthy') !== 'healthy')
  )
  return down === undefined ? '' : `${down.name} does not work`
}
