/**
 * The fault `roles`: a role with one holder and its script call an outside system all the time, while its agent and its
 * process are frozen and killed, its host is cut off, and clocks step. Measures the time without calls.
 *
 * Uses agents, signals, network namespaces and files for their clocks.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { newLedger } from '../rig/clients/writers.ts'
import { clocksUnavailable } from '../rig/hosts/clock.ts'
import { cutsBetween } from '../rig/hosts/network.ts'
import { networkUnavailable, Site, until } from '../rig/index.ts'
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

/** Inject a fault until the role works again, and wait for a healthy cluster. @returns all calls since then */
async function inject(site: Site, holders: RoleHolders, fault: (typeof FAULTS)[number]): Promise<readonly Call[]> {
  const { length } = holders.calls()
  const last = holders.calls().at(-1)
  if (last === undefined) throw new Error('the role never worked')
  await disturb(site, holders, fault, last)
  await until('a healthy cluster', async () => {
    const seen = await Promise.all(HOSTS.map(name => site.node(name).client.status({ deadlineMs: 2_000 })))
    return seen.every(({ health }) => health === 'healthy')
  })
  const present = holders.calls().length
  await until('more calls', async () => holders.calls().length > present + STEADY_CALLS)
  return holders.calls().slice(length - 1)
}

async function disturb(site: Site, holders: RoleHolders, fault: (typeof FAULTS)[number], last: Call): Promise<void> {
  const { node, pid } = last
  switch (fault) {
    case 'host cut off':
    case 'host cut off, role frozen':
      if (fault !== 'host cut off') process.kill(pid, 'SIGSTOP')
      site.network.cut(cutsBetween([node], HOSTS))
      try {
        await holders.nextHolder()
      } finally {
        site.network.cut([])
      }
      return
    case 'clocks stepped':
      for (const host of HOSTS) site.node(host).setClock('+1h')
      await pause(2_000)
      for (const host of HOSTS) site.node(host).setClock('+0')
      return
    default:
      return await signal(site, holders, SIGNALS[fault], last)
  }
}

async function signal(
  site: Site,
  holders: RoleHolders,
  [toAgent, toRole]: (typeof SIGNALS)[keyof typeof SIGNALS],
  { node, pid }: Call
): Promise<void> {
  const agent = site.node(node)
  if (toAgent !== null) agent.freeze() // It must not react to what happens to the role.
  if (toRole !== null) process.kill(pid, toRole)
  if (toAgent === null) {
    await until('another process of the role', async () => holders.calls().at(-1)?.pid !== pid)
  } else if (toAgent === 'SIGSTOP') {
    try {
      await holders.nextHolder()
    } finally {
      agent.thaw()
    }
  } else {
    await agent.kill()
    await holders.nextHolder()
    await agent.start()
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
    const site = new Site({ cleanup, network: { hosts: HOSTS }, each: () => ({ clock: '+0' }) })
    const holders = new RoleHolders(site)
    await site.voters(HOSTS.length)
    await holders.enable()
    const pauses = new Map<string, number[]>()
    return {
      ledger: newLedger(),
      async cycle(nth) {
        const fault = FAULTS[nth % FAULTS.length] ?? FAULTS[0]
        const calls = await inject(site, holders, fault)
        const ms = longestPause(calls)
        pauses.set(fault, [...(pauses.get(fault) ?? []), ms])
        return { summary: `${fault}: ${ms} ms without a call, ${calls.length} calls`, errors: overlaps(calls) }
      },
      figures: () => pauseFigures(pauses, 'a call'),
      stop: () => site.stop()
    }
  }
}
