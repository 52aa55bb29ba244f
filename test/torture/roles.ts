/**
 * The fault `roles`: a role with one holder and its script call an outside system all the time, while its agent and its
 * process are frozen and killed, its host is cut off, and clocks step. Measures the time without calls.
 *
 * Uses agents, signals, network namespaces and files for their clocks.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { newLedger } from '../rig/clients/writers.ts'
import { clocksUnavailable } from '../rig/hosts/clock.ts'
import { type Cleanup, networkUnavailable, Site, until } from '../rig/index.ts'
import { type Call, overlaps, RoleHolders } from './core/role-holders.ts'
import type { Fault } from './fault.ts'

const HOSTS = ['a', 'b', 'c']

/** The signals that a fault sends to the holder's agent, and to the process of its role. */
const SIGNALS = {
  'agent frozen': ['SIGSTOP', null],
  'agent killed': ['SIGKILL', null],
  'role frozen': [null, 'SIGSTOP'],
  'role killed': [null, 'SIGKILL'],
  'both frozen': ['SIGSTOP', 'SIGSTOP'],
  'both killed': ['SIGKILL', 'SIGKILL'],
  'agent frozen, role killed': ['SIGSTOP', 'SIGKILL'],
  'agent killed, role frozen': ['SIGKILL', 'SIGSTOP']
} as const
const FAULTS = [
  'host cut off',
  'host cut off, role frozen',
  ...(Object.keys(SIGNALS) as Array<keyof typeof SIGNALS>),
  'clocks stepped'
] as const
/** Calls of a holder before the next fault. */
const STEADY_CALLS = 50

class HeldRole {
  readonly #holders: RoleHolders
  readonly site: Site

  constructor(cleanup: Cleanup) {
    this.site = new Site({ cleanup, network: { hosts: HOSTS }, each: () => ({ clock: '+0' }) })
    this.#holders = new RoleHolders(this.site)
  }

  async start(): Promise<void> {
    await this.site.voters(HOSTS.length)
    await this.#holders.enable()
  }

  /** Inject a fault until the role works again, and wait for a healthy cluster. @returns all calls since then */
  async inject(fault: (typeof FAULTS)[number]): Promise<readonly Call[]> {
    const { length } = this.#holders.calls()
    const last = this.#holders.calls().at(-1)
    if (last === undefined) throw new Error('the role never worked')
    await this.#disturb(fault, last)
    await until('a healthy cluster', async () => {
      const seen = await Promise.all(HOSTS.map(name => this.site.node(name).client.status({ deadlineMs: 2_000 })))
      return seen.every(({ health }) => health === 'healthy')
    })
    const present = this.#holders.calls().length
    await until('more calls', async () => this.#holders.calls().length > present + STEADY_CALLS)
    return this.#holders.calls().slice(length - 1)
  }

  async #disturb(fault: (typeof FAULTS)[number], last: Call): Promise<void> {
    const { node, pid } = last
    switch (fault) {
      case 'host cut off':
      case 'host cut off, role frozen':
        if (fault !== 'host cut off') process.kill(pid, 'SIGSTOP')
        this.site.network.cut(
          HOSTS.filter(host => host !== node).flatMap(
            host =>
              [
                [host, node],
                [node, host]
              ] as const
          )
        )
        try {
          await this.#holders.nextHolder()
        } finally {
          this.site.network.cut([])
        }
        return
      case 'clocks stepped':
        for (const host of HOSTS) this.site.node(host).setClock('+1h')
        await pause(2_000)
        for (const host of HOSTS) this.site.node(host).setClock('+0')
        return
      default:
        return await this.#signal(SIGNALS[fault], last)
    }
  }

  async #signal([toAgent, toRole]: (typeof SIGNALS)[keyof typeof SIGNALS], { node, pid }: Call): Promise<void> {
    const agent = this.site.node(node)
    if (toAgent !== null) process.kill(agent.pid, 'SIGSTOP') // It must not react to what happens to the role.
    if (toRole !== null) process.kill(pid, toRole)
    if (toAgent === null) {
      await until('another process of the role', async () => this.#holders.calls().at(-1)?.pid !== pid)
    } else if (toAgent === 'SIGSTOP') {
      try {
        await this.#holders.nextHolder()
      } finally {
        process.kill(agent.pid, 'SIGCONT')
      }
    } else {
      await this.site.node(node).kill()
      await this.#holders.nextHolder()
      await this.site.node(node).start()
    }
  }
}

/** The longest time between two calls. */
const longestPause = (calls: readonly Call[]): number =>
  Math.max(...calls.slice(1).map(({ atMs }, at) => atMs - (calls[at]?.atMs ?? atMs)))

const quantile = (sorted: readonly number[], part: number): number =>
  sorted[Math.min(sorted.length - 1, Math.floor(part * sorted.length))] ?? 0

/** The times without something, for each fault and all together. */
export function pauseFigures(pauses: ReadonlyMap<string, readonly number[]>, what: string): readonly string[] {
  const row = (name: string, all: readonly number[]): string => {
    const sorted = all.toSorted((one, other) => one - other)
    return `${name}: ${all.length} times, p50 ${quantile(sorted, 0.5)} ms, p99 ${quantile(sorted, 0.99)} ms without ${what}`
  }
  return [...pauses].map(([fault, all]) => row(fault, all)).concat(row('all', [...pauses.values()].flat()))
}

export const roles: Fault = {
  name: 'roles',
  unavailable: () => networkUnavailable() || clocksUnavailable(),
  cyclesMax: 200,
  async start(cleanup) {
    const held = new HeldRole(cleanup)
    await held.start()
    const pauses = new Map<string, number[]>()
    return {
      ledger: newLedger(),
      async cycle(nth) {
        const fault = FAULTS[nth % FAULTS.length] ?? FAULTS[0]
        const calls = await held.inject(fault)
        const ms = longestPause(calls)
        pauses.set(fault, [...(pauses.get(fault) ?? []), ms])
        return { summary: `${fault}: ${ms} ms without a call, ${calls.length} calls`, errors: overlaps(calls) }
      },
      figures: () => pauseFigures(pauses, 'a call'),
      stop: () => held.site.stop()
    }
  }
}
