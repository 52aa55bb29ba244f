/**
 * Notices that another firewall on this node drops the traffic of guests. Packets that our own rules always accept are
 * counted before and after all other chains of a hook, so it does not matter which program has made these. Pure.
 */

/** Within a network, to the outside, and to the resolver. */
export const FLOWS = ['inside', 'outside', 'resolver'] as const
export type Flow = (typeof FLOWS)[number]

export const COUNTER_PRIORITIES = { before: -10_000, after: 10_000 } as const
export const counterName = (flow: Flow, side: string): string => `${flow}-${side}`

/** One packet may be between the two counters while they are read. */
const DROPS_MIN = 2
/** Without traffic nothing shows that the firewall was corrected, so drops count only for this long. */
const REMEMBERED_MS = 60_000

export class Drops {
  #counters: ReadonlyMap<string, number> | null = null
  /** The drops since a packet has passed, and the time of the last one. */
  readonly #runs = new Map<Flow, { readonly count: number; readonly atMs: number }>()

  /** The flows of which nothing passes. A firewall that lets some connections through is taken to be intended. */
  get blocked(): readonly Flow[] {
    return FLOWS.filter(flow => (this.#runs.get(flow)?.count ?? 0) >= DROPS_MIN)
  }

  update(counters: ReadonlyMap<string, number>, nowMs: number): void {
    const last = this.#counters ?? counters
    this.#counters = counters
    const growthOf = (name: string): number => (counters.get(name) ?? 0) - (last.get(name) ?? 0)
    for (const flow of FLOWS) {
      const entered = growthOf(counterName(flow, 'before'))
      const passed = growthOf(counterName(flow, 'after'))
      const { count = 0, atMs = nowMs } = this.#runs.get(flow) ?? {}
      if (passed === 0 && entered > 0) this.#runs.set(flow, { count: count + entered, atMs: nowMs })
      else if (passed !== 0 || nowMs - atMs > REMEMBERED_MS) this.#runs.delete(flow)
    }
  }
}
