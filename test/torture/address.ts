/**
 * The fault `address`: the node with a floating address fails in each way, while a client asks it every 10 ms. Measures
 * the time without an answer, and looks for two nodes with the address.
 *
 * Uses agents, signals, network namespaces and nginx.
 */

import { newLedger } from '../rig/clients/writers.ts'
import {
  ADDRESS_FAULTS,
  addressUnavailable,
  FloatingAddress,
  LIMITS_MS,
  startAddressSite
} from './core/floating-address.ts'
import type { Fault } from './fault.ts'
import { pauseFigures } from './roles.ts'

export const address: Fault = {
  name: 'address',
  unavailable: addressUnavailable,
  cyclesMax: 200,
  async start(cleanup) {
    const site = await startAddressSite({ cleanup })
    const floating = new FloatingAddress(site)
    await floating.start()
    const pauses = new Map<string, number[]>()
    return {
      ledger: newLedger(),
      async cycle(nth) {
        const fault = ADDRESS_FAULTS[nth % ADDRESS_FAULTS.length] ?? 'planned move'
        const ms = await floating.inject(fault)
        pauses.set(fault, [...(pauses.get(fault) ?? []), ms])
        const late = ms > LIMITS_MS[fault] ? [`no answer for ${ms} ms, expected at most ${LIMITS_MS[fault]} ms`] : []
        const overlaps = floating.client.overlaps.splice(0).map(nodes => `${nodes} had the address at the same time`)
        return { summary: `${fault}: ${ms} ms without an answer`, errors: [...late, ...new Set(overlaps)] }
      },
      figures: () => pauseFigures(pauses, 'an answer'),
      stop: () => site.stop()
    }
  }
}
