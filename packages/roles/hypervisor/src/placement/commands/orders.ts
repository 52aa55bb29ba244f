/** Commands that give guests an order, and wait for its result. */

import { hasDisks, isMoving, isPlaced, keepsDisks, moveOf, movesTo } from '@hivemind/contracts'
import { defineAsk, parseDuration } from '@hivemind/role'
import * as z from 'zod'
import type { Vm } from '../../shared/vm.ts'
import { volumeName } from '../../shared/volume.ts'
import { expectOpen } from '../checks/admin-only.ts'
import { groupOf, leaderOf, leadersOf } from '../cluster/groups.ts'
import { findVms, guestNames, rowsOf } from '../cluster/lookup.ts'
import { expectNoPendingJob } from '../cluster/replicas.ts'
import { awaitGuests, describeProgress, giveOrder, type Progress } from '../guests/order-execution.ts'
import {
  cancelMove,
  deprovision,
  migrate,
  type Order,
  provisionAnywhere,
  reboot,
  shutdown,
  start,
  stop,
  withProcessor
} from '../guests/orders.ts'
import { expectStopped, guestState } from '../guests/state.ts'
import { ClusterCapacity } from '../scheduler/rank.ts'
import { capacityOf } from '../scheduler/scorers.ts'
import type { PlacementAskContext, PlacementView } from '../view.ts'
import { type Asks, type Commands, type PlacementAsk, WRITE_GUESTS, WRITE_ONE } from './asks.ts'
import { findVolume } from './disks/volumes.ts'

const waitOptions = {
  detach: z.boolean().default(false).describe('Return without waiting.'),
  wait: z.string().max(32).default('10m').describe('Maximum time to wait, such as 90s.')
}

interface OrderInput {
  readonly names: readonly string[]
  readonly detach: boolean
  readonly wait: string
}

/**
 * Give an order to the named guests, and yield their progress.
 *
 * @param prepare - makes the order, or throws if it cannot be given
 */
async function* executeOrder(
  { names, detach, wait }: OrderInput,
  context: PlacementAskContext,
  prepare: (view: PlacementView, vms: readonly Vm[]) => Order
): AsyncGenerator<Progress, void, void> {
  const waitMs = parseDuration(wait, 's')
  await context.refresh()
  const { view } = context
  const vms = findVms(names, view)
  const ordered = await giveOrder(withProcessor(prepare(view, vms), view), rowsOf(vms, view), context)
  if (!detach && !context.dryRun) return yield* awaitGuests(ordered, waitMs, context)
  for (const after of ordered) {
    const vm = context.view.vms.get(after.id)
    if (vm === undefined) continue
    const progress = describeProgress(vm.name, guestState(vm, context.view))
    yield context.dryRun ? { ...progress, message: `${vm.name}: ${describeOrder(vm, after, view)}` } : progress
  }
}

/** Describe the effect of an order, for `--dry-run`. */
function describeOrder(before: Vm, after: Vm, { hosts }: PlacementView): string {
  const move = moveOf(after)
  const steps = [
    move !== undefined && !movesTo(before, move.to) && `move to ${hosts.get(move.to)?.name}`,
    isMoving(before) && !isMoving(after) && 'stay on its node',
    hasDisks(before) && !hasDisks(after) && 'be wiped',
    hasDisks(after) && !keepsDisks(before, after) && (hasDisks(before) ? 'be installed afresh' : 'be installed'),
    after.run !== before.run && (before.wanted === 'running' ? 'restart' : 'start'),
    after.wanted === 'stopped' && before.wanted === 'running' && (after.force ? 'stop' : 'shut down')
  ].filter(step => step !== false)
  return steps.length === 0 ? 'nothing to do' : `would ${steps.join(' and ')}`
}

const orderAsk = (prepare: (view: PlacementView) => Order): PlacementAsk =>
  defineAsk(
    z.strictObject({ names: guestNames, ...waitOptions }),
    (input, context: PlacementAskContext) => executeOrder(input, context, prepare),
    WRITE_GUESTS
  )

const confirmation = z.array(z.string().max(128)).max(10_000).default([])

/** A command that deletes data must have the right to, and repeat the names of the guests in `--name`. */
function checkWipe(
  vms: readonly Vm[],
  confirmed: readonly string[],
  command: string,
  context: PlacementAskContext
): void {
  expectOpen(vms, context)
  const missing = vms.filter(vm => hasDisks(vm) && !confirmed.includes(vm.name)).map(({ name }) => name)
  if (missing.length === 0) return
  const names = missing.slice(0, 10).join(',')
  throw new Error(
    `this deletes all data of ${names}. To confirm it, repeat the names: ` +
      `hivemind vm ${command} ${names.replaceAll(',', ' ')} --name ${names}. Nothing was changed`
  )
}

const moveInput = z.strictObject({
  names: guestNames,
  to: z.string().min(1).max(128).optional().describe('Target node; by default the best one.'),
  cancel: z.boolean().default(false).describe('Cancel the migration, and leave the guests where they are.'),
  ...waitOptions
})

function move({ to, cancel, ...input }: z.output<typeof moveInput>, context: PlacementAskContext) {
  const { view } = context
  const leaders = cancel ? leadersOf(findVms(input.names, view), view) : []
  return executeOrder({ ...input, names: [...input.names, ...leaders] }, context, (view, vms) => {
    if (cancel && to !== undefined) throw new Error('expected either --to or --cancel. Nothing was changed')
    if (!cancel) for (const vm of vms) expectNoPendingJob(vm, view)
    return cancel ? cancelMove(view) : migrate(to, view, capacityOf(view))
  })
}

export const orderAsks: Asks = {
  'vm-start': orderAsk(view => start(new ClusterCapacity(view))),
  'vm-stop': orderAsk(() => stop),
  'vm-shutdown': orderAsk(() => shutdown),
  'vm-reboot': orderAsk(() => reboot),
  'vm-migrate': defineAsk(moveInput, move, { ...WRITE_GUESTS, announces: true }),
  'volume-migrate': defineAsk(
    moveInput.omit({ names: true }).extend({
      name: volumeName.describe('Name of the volume.'),
      cancel: z.boolean().default(false).describe('Cancel the migration, and leave the volume where it is.')
    }),
    async function* ({ name, ...input }, context: PlacementAskContext) {
      await context.refresh()
      const volume = findVolume(name, context.view)
      // A volume follows its containers, so the order goes to their leader.
      const leader = leaderOf(groupOf(volume, context.view), context.view) ?? volume
      yield* move({ ...input, names: [leader.name] }, context)
    },
    { ...WRITE_ONE, announces: true }
  ),
  'vm-provision': defineAsk(
    z.strictObject({
      names: guestNames,
      name: confirmation.describe('Repeat the names to confirm deleting their data.'),
      ...waitOptions
    }),
    ({ name, ...input }, context) =>
      executeOrder(input, context, (view, vms) => {
        checkWipe(vms, name, 'provision', context)
        return provisionAnywhere(view)
      }),
    WRITE_GUESTS
  ),
  'vm-deprovision': defineAsk(
    z.strictObject({
      names: guestNames,
      name: confirmation.describe('Repeat the names to confirm deleting their data.'),
      ...waitOptions
    }),
    ({ name, ...input }, context) =>
      executeOrder(input, context, (view, vms) => {
        for (const vm of vms) if (isPlaced(vm)) expectStopped(vm, view)
        checkWipe(vms, name, 'deprovision', context)
        return deprovision
      }),
    WRITE_GUESTS
  )
}

const progress = { arguments: ['names'], columns: ['message'], explain: { role: 'hypervisor', ask: 'logs' } }

export const orderCommands: Commands = {
  'vm start': {
    about: 'Start guests, first scheduling and installing them if needed.',
    details: 'Exit code 1 means that a guest is not running. The cluster keeps trying to start it.',
    ...progress,
    examples: ['hivemind vm start web', 'hivemind vm start web db "test-*" --detach']
  },
  'vm shutdown': { about: 'Shut down guests gracefully.', ...progress, examples: ['hivemind vm shutdown web db'] },
  'vm stop': {
    about: 'Stop guests at once, as if their power was cut.',
    ...progress,
    examples: ['hivemind vm stop web']
  },
  'vm reboot': { about: 'Shut guests down, and start them again.', ...progress, examples: ['hivemind vm reboot web'] },
  'vm migrate': {
    about: 'Move guests to another node, with their disks. The migration is live if their driver supports it.',
    details:
      'The target node first gets the image, and checks its space and the networks. Free space is checked separately ' +
      'for a container and each of its volumes, so together they may still not fit. A moved volume reserves its ' +
      'space only at its next mount.',
    ...progress,
    examples: ['hivemind vm migrate web', 'hivemind vm migrate web --to b', 'hivemind vm migrate web --cancel']
  },
  'volume migrate': {
    about: 'Move a volume to another node, with its containers and their other volumes.',
    details:
      'The containers stop while the files are copied. If the volume has a standby, hivemind ' +
      'volume promote causes much less downtime.',
    ...progress,
    arguments: ['name'],
    examples: ['hivemind volume migrate shop_data --to b']
  },
  'vm provision': {
    about: 'Reinstall guests from their images.',
    details:
      'The names of guests that have data must be repeated in --name. A running guest is restarted afterwards. A ' +
      'guest without volumes moves to another node if its own is fenced.',
    ...progress,
    examples: ['hivemind vm provision web --name web']
  },
  'vm deprovision': {
    about: 'Wipe the disks of stopped guests. Their definitions stay.',
    ...progress,
    examples: ['hivemind vm deprovision web --name web']
  }
}
