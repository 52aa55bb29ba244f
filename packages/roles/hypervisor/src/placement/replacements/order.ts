/** Orders a set of replacements for a command, and tells how it gets on. */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import {
  isStranded, type ReplacementDraft, replacementRows, restoreStatus, restoreText, stallWatch
} from '@hivemind/contracts'
import { incomplete, type ResourceRow } from '@hivemind/role'
import { definedFields, isGuest, VM_KIND, type Vm } from '../../shared/vm.ts'
import { volumeNameOf } from '../../shared/volume.ts'
import type { PlacementAskContext } from '../commands/asks.ts'
import { awaitGuests } from '../orders/progress.ts'
import type { PlacementView } from '../view.ts'
import { factAbout, isReachable, mountedBy, usersOf } from './sets.ts'

const LOOK_MS = 100
const START_MS = 3_600_000

export type Messages = AsyncGenerator<{ readonly message: string }, void, void>

export const newSetId = (): string => randomBytes(6).toString('hex')

export const rowNamed = (name: string, { rows }: PlacementView): ResourceRow | undefined =>
  [...rows.values()].find(row => row.kind === VM_KIND && row.name === name)

/** What the successor of a guest takes over from it. */
export const guestLike = (vm: Vm): ResourceRow['definition'] => ({
  ...definedFields(vm), wanted: vm.wanted, run: vm.run, commonProcessor: vm.commonProcessor,
  // An empty address would be a unique key.
  networks: vm.networks.map(card => Object.fromEntries(Object.entries(card).filter(([, value]) => value !== '')))
})

export const freshContainer = (vm: Vm): ReplacementDraft => ({
  name: vm.name, tags: vm.tags, definition: { ...guestLike(vm), imported: vm.install === 1 ? vm.imported : undefined }
})

/**
 * A container whose node is away cannot come to its new volumes, so it is installed afresh beside them.
 *
 * @throws when it has another volume there
 */
function strandedContainers (names: ReadonlySet<string>, view: PlacementView): readonly ReplacementDraft[] {
  const isAway = (name: string): boolean =>
    !names.has(name) && isStranded(rowNamed(name, view), node => isReachable(node, view))
  return usersOf(names, view).filter(({ name }) => !names.has(name)).flatMap(vm => {
    const other = mountedBy(vm).find(isAway)
    if (other !== undefined) {
      throw new Error(`${vm.name} also needs the volume ${volumeNameOf({ name: other })}, whose node is away. ` +
        'Restore it in the same command, or name it with --empty. Nothing was changed')
    }
    return vm.type === 'container' && isAway(vm.name) ? [freshContainer(vm)] : []
  })
}

export async function * orderReplacements (
  given: readonly ReplacementDraft[], set: string, context: PlacementAskContext
): Messages {
  const containers = strandedContainers(new Set(given.map(({ name }) => name)), context.view)
  for (const { name } of containers) yield { message: `${name}: its node is away, so it is installed afresh` }
  const drafts = [...given, ...containers]
  const rows = replacementRows(drafts, set, Date.now(), [...context.view.rows.values()])
  for (const body of rows) await context.propose({ type: 'resource-created', body }, { reason: 'a restore needs it' })
  if (context.dryRun) return
  await context.refresh()
  yield * awaitSwitch(rows.map(({ id }) => id), context)
  const names = new Set(drafts.map(({ name }) => name))
  const guests = (): readonly Vm[] => [...context.view.vms.values()].filter(vm =>
    isGuest(vm) && vm.type !== 'replica' && [vm.name, ...mountedBy(vm)].some(name => names.has(name)))
  while (guests().some(({ resumes }) => resumes)) await delay(LOOK_MS, undefined, { signal: context.signal })
  yield * awaitGuests(guests(), START_MS, context)
  yield { message: `restored ${[...names].join(', ')}; hivemind vm disks lists the data that this has replaced` }
}

async function * awaitSwitch (ids: readonly string[], context: PlacementAskContext): Messages {
  const isStalled = stallWatch()
  for (let shown = ''; ; await delay(LOOK_MS, undefined, { signal: context.signal })) {
    const { view } = context
    const status = restoreStatus(ids.flatMap(id => view.rows.get(id) ?? []), row => factAbout(row, view)?.problem ?? '')
    if (status === undefined) throw incomplete('the restore was cancelled, or a later one has superseded it')
    if (status.phase === 'done') return
    const message = restoreText(status)
    if (message !== shown) yield { message }
    shown = message
    if (isStalled(status.obstacle, performance.now()))
      throw incomplete(`${message}. The restore is tried further, unless you give it up with --cancel`)
  }
}
