/**
 * Commands about nodes: `hivemind vm nodes` lists their free capacity, and with `vm fence` an operator declares that an
 * unreachable node is off. Two further asks give `doctor` and `node drain` their warnings.
 */
import { defineAsk, notFound } from '@hivemind/role'
import * as z from 'zod'
import { accelerationOf } from '../../shared/processors.ts'
import { isGuest } from '../../shared/vm.ts'
import { confirmFence, orderFence } from '../fencing/fencing.ts'
import { forecastDrain, LINES_MAX, stillStarting } from '../losses/drain-forecast.ts'
import { capacityOf, scorers } from '../scheduler/scorers.ts'
import { sizeText } from '../scheduler/scoring.ts'
import { runcWarnings } from '../security-warnings.ts'
import type { Host } from '../view.ts'
import { type Asks, type Commands, WRITE } from './asks.ts'

const stateOf = ({ reachable, isDraining, offer }: Host): string =>
  !reachable ? 'unreachable' : offer === null ? 'unknown' : isDraining ? 'drained' : 'ready'

export const hypervisorAsks: Asks = {
  'vm-nodes': defineAsk(
    z.strictObject({}),
    (_, { view }) => {
      const capacity = capacityOf(view)
      const guests = Map.groupBy([...view.vms.values()].filter(isGuest), ({ parent }) => parent)
      return [...view.hosts.values()]
        .sort((one, other) => (one.name < other.name ? -1 : 1))
        .map(host => {
          const { id, name, offer } = host
          const freeMemoryMiB = offer === null ? null : Math.max(0, capacity.freeMemoryMiB(id) ?? 0)
          return {
            id,
            name,
            state: stateOf(host),
            guests: guests.get(id)?.length ?? 0,
            cpus: offer?.cpus ?? null,
            memoryMiB: offer?.memoryMiB ?? null,
            freeMemoryMiB,
            drivers: offer?.drivers ?? [],
            virtualization: accelerationOf(offer?.features) ?? null,
            architecture: offer?.architecture ?? null,
            memory: offer === null ? '' : `${sizeText(freeMemoryMiB ?? 0)} of ${sizeText(offer.memoryMiB)} free`
          }
        })
    },
    { reads: true }
  ),
  'drain-forecast': defineAsk(
    z.strictObject({
      node: z.string().max(128),
      awaited: z
        .array(z.strictObject({ title: z.string().max(256), guests: z.int() }))
        .max(LINES_MAX)
        .optional()
    }),
    ({ node, awaited }, { view }) => {
      const id = [...view.hosts.values()].find(({ name }) => name === node)?.id ?? node
      return { ...forecastDrain(id, view, scorers.present), ...(awaited && { starting: stillStarting(awaited, view) }) }
    },
    { reads: true }
  ),
  warnings: defineAsk(z.strictObject({}), (_, { view }) => runcWarnings(view), { reads: true })
}

export const hypervisorCommands: Commands = {
  'vm nodes': {
    about: 'List the nodes that run guests, and their free capacity.',
    examples: ['hivemind vm nodes'],
    details:
      'Virtualization is "kvm", or "emulated" on a node without a usable /dev/kvm, where virtual machines are ' +
      'many times slower. It does not affect containers.',
    columns: ['name', 'state', 'guests', 'cpus', 'memory', 'drivers', 'architecture', 'virtualization']
  }
}

export const fenceAsks: Asks = {
  'vm-fence': defineAsk(
    z.strictObject({
      node: z.string().min(1).max(128).describe('Name or id of an unreachable node.'),
      reason: z.string().min(1).max(400).describe('How you know that the node is off; recorded in the log.')
    }),
    async ({ node, reason }, context) => {
      await context.refresh()
      const hosts = [...context.view.hosts.values()]
      const host = hosts.find(({ id, name }) => id === node || name === node)
      if (host === undefined) throw notFound(`there is no node "${node}" with the hypervisor role. Nothing was changed`)
      if (host.reachable)
        throw new Error(
          `${host.name} is reachable, so its guests are still running; move them with: hivemind node drain ${host.name}`
        )
      const ordered = await orderFence(host, reason, context)
      if (!context.dryRun) await confirmFence(ordered, reason, context)
      const note = 'guests with --when-lost restart and a shared storage start elsewhere'
      return { node: host.name, state: 'fenced', note }
    },
    { ...WRITE, audit: ({ node }) => node }
  )
}

export const fenceCommands: Commands = {
  'vm fence': {
    about: 'Declare an unreachable node powered off, so that its guests start elsewhere.',
    details:
      'Power the node off first: if it is still running, two nodes will write to the same disks and destroy them. ' +
      'The fence is lifted when the node returns. To promote standbys, use hivemind volume promote.',
    arguments: ['node'],
    columns: ['node', 'state', 'note'],
    examples: ['hivemind vm fence px-09 --reason "its power supply is unplugged"']
  }
}
