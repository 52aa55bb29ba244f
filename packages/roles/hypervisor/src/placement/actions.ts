/** What tasks and cron jobs order for guests: `hivemind task run placement start -i '{"name":"web"}'`. */
import type { ActionContext, RoleDefinition } from '@hivemind/role'
import * as z from 'zod'
import type { Vm } from '../shared/vm.ts'
import { findVm, rowsOf } from './cluster/lookup.ts'
import type { config } from './config.ts'
import { awaitGuests, giveOrder } from './guests/order-execution.ts'
import { migrate, type Order, reboot, shutdown, start, stop, withProcessor } from './guests/orders.ts'
import { guestState } from './guests/state.ts'
import { ClusterCapacity } from './scheduler/rank.ts'
import { capacityOf } from './scheduler/scorers.ts'
import type { PlacementView } from './view.ts'

const WAIT_MS = 3_600_000

const guest = z.object({ name: z.string().min(1).max(128) })
const move = guest.extend({ to: z.string().min(1).max(128).optional() })

/** Make an order idempotent: a retry of the task does not give it again, and only waits for its result. */
const once =
  (order: Order, task: string): Order =>
  vm =>
    vm.task === task ? {} : { ...order(vm), task }

async function executeOrder(order: Order, vm: Vm, context: ActionContext<unknown, PlacementView>) {
  const ordered = await giveOrder(once(order, context.task), rowsOf([vm], context.view), context)
  for await (const { message } of awaitGuests(ordered, WAIT_MS, context)) context.log('info', message)
  const { state, node } = guestState(context.view.vms.get(vm.id) ?? vm, context.view)
  return { name: vm.name, state, node }
}

const action = (about: string, prepare: (view: PlacementView) => Order) => ({
  about,
  input: guest,
  needs: 'operator' as const,
  async run({ name }: z.output<typeof guest>, context: ActionContext<unknown, PlacementView>) {
    await context.refresh()
    const { view } = context
    return await executeOrder(withProcessor(prepare(view), view), findVm(name, view), context)
  }
})

export const actions = {
  start: action('Start a guest, and wait until it runs.', view => start(new ClusterCapacity(view))),
  shutdown: action('Ask a guest to shut down, and wait until it has.', () => shutdown),
  stop: action('Stop a guest at once.', () => stop),
  reboot: action('Shut a guest down, and start it again.', () => reboot),
  migrate: {
    about: 'Move a guest to another node.',
    input: move,
    needs: 'operator',
    async run({ name, to }: z.output<typeof move>, context: ActionContext<unknown, PlacementView>) {
      await context.refresh()
      const { view } = context
      return await executeOrder(migrate(to, view, capacityOf(view)), findVm(name, view), context)
    }
  }
} satisfies NonNullable<RoleDefinition<typeof config, PlacementView>['actions']>
