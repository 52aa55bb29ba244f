/** The commands for kept disks: `disks`, `adopt` and `discard`, of `hivemind vm` and of `hivemind volume`. */
import { setTimeout as delay } from 'node:timers/promises'
import { typedNameOf } from '@hivemind/contracts'
import { defineAsk, incomplete } from '@hivemind/role'
import * as z from 'zod'
import { factName } from '../../../shared/facts.ts'
import { isInUse } from '../../../shared/kept.ts'
import { resourceNameOf, volumeName, volumeNameOf } from '../../../shared/volume.ts'
import { allKept, expectNoWriter, findKept, type KeptDisks, whyKept } from '../../cluster/kept-disks.ts'
import { guestName, guestNames } from '../../cluster/lookup.ts'
import { type Adopted, adopt, expectNoRollback } from '../../kept/adoption.ts'
import { type Adoption, planAdoptions } from '../../kept/adoption-plan.ts'
import { sizeText } from '../../scheduler/scoring.ts'
import type { PlacementAskContext } from '../../view.ts'
import { type Asks, type Commands, WRITE_GUESTS } from '../asks.ts'
import { ageText } from './backup-status.ts'

const POLL_MS = 50
const WAIT_MS = 10_000
const COLUMNS = ['name', 'node', 'state', 'size', 'written', 'why', 'expiresAt', 'id']

const node = z.string().min(1).max(128).optional().describe('Node that keeps the disks, if there are several.')

function describeKeptDisks(kept: KeptDisks, view: PlacementAskContext['view']) {
  const { id, name, host, run, deleteAt, sizeMiB = null, writtenAt } = kept
  const why = whyKept(kept, view)
  const state = !host.reachable ? 'unknown' : run !== null ? 'running' : isInUse(kept) ? 'mounted' : 'stopped'
  const timeOf = (at = 0): string | null => (at === 0 ? null : new Date(at).toISOString())
  return {
    name,
    id,
    node: host.name,
    state,
    why,
    expiresAt: timeOf(deleteAt),
    sizeMiB,
    writtenAt: timeOf(writtenAt),
    size: sizeMiB === null ? '' : sizeText(sizeMiB),
    written: writtenAt ? ageText(writtenAt, Date.now()) : ''
  }
}

/** Wait until the nodes have seen the adoption, so that the user's next command does not find the disks still kept. */
async function awaitNodes(all: readonly KeptDisks[], context: PlacementAskContext): Promise<void> {
  const isKept = ({ id, host }: KeptDisks): boolean =>
    context.view.hosts.get(host.id)?.guests.get(factName(id))?.kept !== undefined
  const endMs = performance.now() + WAIT_MS
  while (performance.now() < endMs && all.some(isKept)) await delay(POLL_MS, undefined, { signal: context.signal })
}

/** Adopt in the planned order. One failure does not stop the others, and all failures are reported at the end. */
async function adoptAll(
  all: readonly Adoption[],
  check: (kept: KeptDisks) => void,
  context: PlacementAskContext
): Promise<readonly Adopted[]> {
  const done = new Map<KeptDisks, Adopted>()
  const failures: string[] = []
  for (const { kept, name, change } of all) {
    try {
      check(kept)
      done.set(kept, await adopt(kept, name, context, change))
    } catch (error) {
      if (all.length === 1) throw error
      failures.push(`${kept.name}: ${(error as Error).message.slice(0, 300)}`)
    }
  }
  if (!context.dryRun) await awaitNodes([...done.keys()], context)
  if (failures.length > 0)
    throw incomplete(`${failures.length} of ${all.length} guests were not adopted: ${failures.slice(0, 5).join('; ')}`)
  return [...done.values()]
}

const listKept = (view: PlacementAskContext['view']) =>
  allKept(view)
    .map(kept => describeKeptDisks(kept, view))
    .sort((one, other) => one.name.localeCompare(other.name))

const adoptInput = z.strictObject({
  names: guestNames,
  node,
  as: guestName.optional().describe('New name for the guest.'),
  force: z.boolean().default(false).describe('Adopt shared disks even if another node may still write to them.')
})

async function adoptNamed(
  { names, node, as, force }: z.output<typeof adoptInput>,
  context: PlacementAskContext
): Promise<readonly Adopted[]> {
  const all = findKept(names, node, context.view)
  if (as !== undefined && all.length > 1) throw new Error('--as needs one guest or volume. Nothing was changed')
  const check = (kept: KeptDisks): void => {
    if (!force) expectNoWriter(kept, context.view)
    const isChosen = node !== undefined && (names.includes(kept.name) || names.includes(kept.id))
    if (!isChosen) expectNoRollback(kept, context.view)
  }
  return await adoptAll(planAdoptions(all, as, context.view), check, context)
}

/** An adoption writes commands, environments and images, so it needs an admin. */
const ADOPT = { ...WRITE_GUESTS, needs: 'admin' } as const

const isOfVolume = ({ name }: Pick<KeptDisks, 'name'>): boolean => typedNameOf(name).noun === 'volume'
const withVolumeName = <Row extends { readonly name: string }>(row: Row): Row => ({ ...row, name: volumeNameOf(row) })

/** Turn the names of volumes into those of their resources. An ID stays, unless it is that of a guest. */
function asResources(typed: readonly string[], view: PlacementAskContext['view']): string[] {
  const ids = new Set(
    allKept(view)
      .filter(isOfVolume)
      .map(({ id }) => id)
  )
  return typed.map(name => (ids.has(name) ? name : resourceNameOf(volumeNameOf({ name }))))
}

export const keptAsks: Asks = {
  'vm-disks': defineAsk(z.strictObject({}), (_, { view }: PlacementAskContext) => listKept(view), { reads: true }),
  'vm-adopt': defineAsk(
    adoptInput,
    async (input, context: PlacementAskContext) => {
      await context.refresh()
      return await adoptNamed(input, context)
    },
    ADOPT
  ),
  'vm-discard': defineAsk(
    z.strictObject({
      guest: guestName.describe('Name or id of the guest.'),
      node,
      name: guestName.optional().describe('Repeat the name to confirm deleting its data.'),
      force: z
        .boolean()
        .default(false)
        .describe('Stop the guest if it is using these disks, and delete shared disks last used by another node.')
    }),
    ({ guest, node, name, force }, { view }: PlacementAskContext) => {
      const [kept, ...others] = findKept([guest], node, view)
      if (kept === undefined || others.length > 0) throw new Error(`"${guest}" matches several guests; name one`)
      if (name !== kept.name) {
        throw new Error(
          `this deletes all data of ${kept.name} on ${kept.host.name}. To confirm it, add: ` +
            `--name ${kept.name}. Nothing was changed`
        )
      }
      if (!force) expectNoWriter(kept, view)
      return { on: kept.host.id, vm: kept.id, force }
    },
    { reads: true, dryRun: true }
  ),
  'volume-disks': defineAsk(
    z.strictObject({}),
    (_, { view }: PlacementAskContext) => listKept(view).filter(isOfVolume).map(withVolumeName),
    { reads: true }
  ),
  'volume-adopt': defineAsk(
    adoptInput.extend({
      names: z.array(volumeName).min(1).max(256).describe('Names of volumes, or ids of their kept disks.'),
      as: volumeName.optional().describe('New name for the volume.')
    }),
    async (input, context: PlacementAskContext) => {
      await context.refresh()
      return (await adoptNamed({ ...input, names: asResources(input.names, context.view) }, context)).map(
        withVolumeName
      )
    },
    ADOPT
  ),
  'volume-discard': defineAsk(
    z.strictObject({
      name: volumeName.describe('Name of the volume, or id of its kept disk.'),
      node,
      force: z.boolean().default(false).describe('Delete a shared disk last used by another node.')
    }),
    ({ name, node, force }, { view }: PlacementAskContext) => {
      const [kept] = findKept(asResources([name], view), node, view) as [KeptDisks]
      if (!force) expectNoWriter(kept, view)
      return { on: kept.host.id, vm: kept.id, force }
    },
    { reads: true, dryRun: true }
  )
}

export const keptCommands: Commands = {
  'vm disks': {
    about: 'List the retained disks of guests that are undefined, or newer than the log.',
    columns: COLUMNS,
    examples: ['hivemind vm disks']
  },
  'vm adopt': {
    about: 'Define guests again from their kept disks, with their images and networks.',
    details:
      'This undoes hivemind vm undefine, and brings guests back after a restore. A running guest keeps running. "*" ' +
      "stands for all guests except undefined ones. If a guest's name is taken, use --as. A volume whose name is " +
      'taken gets the name of its container as a prefix; adopt all containers that share it in one command. If a ' +
      "guest's address is taken, it gets a new one at its next start. If several nodes keep disks, choose one with " +
      '--node and discard the others. If the cluster has assigned the guest to another node, stop it there, and give ' +
      'the exact name and --node. The copy that you adopt may be older, so the other copy is kept.',
    arguments: ['names'],
    columns: ['name', 'node', 'note'],
    examples: ['hivemind vm adopt web', 'hivemind vm adopt "*"', 'hivemind vm adopt web --node b --as web-old']
  },
  'vm discard': {
    about: 'Delete the kept disks of a guest.',
    arguments: ['guest'],
    columns: ['message'],
    examples: ['hivemind vm discard web --name web'],
    next: { role: 'hypervisor', ask: 'discard' }
  },
  'volume disks': {
    about: 'List the retained disks of removed or replaced volumes.',
    columns: COLUMNS,
    examples: ['hivemind volume disks']
  },
  'volume adopt': {
    about: 'Define volumes again from their kept disks.',
    details:
      'This undoes hivemind volume remove. If the name is taken, use --as. If several disks are kept, give an ' +
      'id or --node.',
    arguments: ['names'],
    columns: ['name', 'node', 'note'],
    examples: ['hivemind volume adopt shop_data', 'hivemind volume adopt shop_data --node b --as old-data']
  },
  'volume discard': {
    about: 'Delete a kept disk of a volume.',
    details: 'A current volume with the same name is not affected. If several disks are kept, give an id or --node.',
    arguments: ['name'],
    columns: ['message'],
    confirm: 'permanently delete this kept disk',
    examples: ['hivemind volume discard shop_data'],
    next: { role: 'hypervisor', ask: 'discard' }
  }
}
