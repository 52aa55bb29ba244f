/** `hivemind vm nodes`: the nodes that run guests, and what they have left; what `doctor` and a drain warn of. */
import { defineAsk } from '@hivemind/role'
import * as z from 'zod'
import { accelerationOf } from '../../shared/processors.ts'
import { isGuest } from '../../shared/vm.ts'
import { runcWarnings } from '../checks/runc.ts'
import { interruptedGuests, strandedGuests } from '../scoring/drain-forecast.ts'
import { capacityOf, scorers } from '../scoring/scorers.ts'
import { sizeText } from '../scoring/scoring.ts'
import type { Host } from '../view.ts'
import type { Asks, Commands } from './asks.ts'

const FORECAST_MAX = 100

const stateOf = ({ reachable, isDraining, offer }: Host): string =>
  !reachable ? 'unreachable' : offer === null ? 'unknown' : isDraining ? 'drained' : 'ready'

export const hypervisorAsks: Asks = {
  'vm-nodes': defineAsk(z.strictObject({}), (_, { view }) => {
    const capacity = capacityOf(view)
    const guests = Map.groupBy([...view.vms.values()].filter(isGuest), ({ parent }) => parent)
    return [...view.hosts.values()].sort((one, other) => one.name < other.name ? -1 : 1).map(host => {
      const { id, name, offer } = host
      const freeMemoryMiB = offer === null ? null : Math.max(0, capacity.freeMemoryMiB(id) ?? 0)
      return {
        id, name, state: stateOf(host), guests: guests.get(id)?.length ?? 0, cpus: offer?.cpus ?? null,
        memoryMiB: offer?.memoryMiB ?? null, freeMemoryMiB, drivers: offer?.drivers ?? [],
        virtualization: accelerationOf(offer?.features) ?? null,
        memory: offer === null ? '' : `${sizeText(freeMemoryMiB ?? 0)} of ${sizeText(offer.memoryMiB)} free`
      }
    })
  }, { reads: true }),
  'drain-forecast': defineAsk(z.strictObject({ node: z.string().max(128) }), ({ node }, { view }) => ({
    stranded: strandedGuests(node, view, scorers.present).slice(0, FORECAST_MAX),
    interrupted: interruptedGuests(node, view).slice(0, FORECAST_MAX)
  }), { reads: true }),
  warnings: defineAsk(z.strictObject({}), (_, { view }) => runcWarnings(view), { reads: true })
}

export const hypervisorCommands: Commands = {
  'vm nodes': {
    about: 'List the nodes that run guests, and what they have left.', examples: ['hivemind vm nodes'],
    details: 'Virtualization is "kvm", or "emulated" on a node without a usable /dev/kvm, where virtual machines are ' +
      'many times slower. It does not affect containers.',
    columns: ['name', 'state', 'guests', 'cpus', 'memory', 'drivers', 'virtualization']
  }
}
