/** Whether the cluster has come through the upgrade of a node, as that node sees it. */
import { isOlder } from '@hivemind/base'
import * as z from 'zod'
import type { Machine } from '../machine/machine.ts'

const status = z.object({
  item: z.object({
    phase: z.string(),
    degraded: z.boolean(),
    commitIndex: z.number(),
    appliedIndex: z.number(),
    quorum: z.object({ voters: z.number(), reachable: z.number(), stalled: z.array(z.string()).optional() }),
    agent: z.object({ version: z.string(), pid: z.number() })
  }),
  meta: z.object({ stale: z.boolean(), behind: z.boolean().optional() })
})
const roles = z.object({
  items: z.array(z.object({ name: z.string(), here: z.object({ state: z.string() }).nullish() }))
})
const problems = z.object({
  items: z.array(z.object({ type: z.string(), object: z.string(), severity: z.string(), cause: z.string() }))
})

export interface Health {
  readonly status: z.output<typeof status>
  readonly roles: z.output<typeof roles>['items']
  readonly problems: z.output<typeof problems>['items']
}

/** How many entries a node may lag behind the log. `upgrade status` has the same limit. */
const LAG_MAX = 1_000

export const readProblems = async (machine: Machine): Promise<Health['problems']> =>
  (await machine.ask(['problems'], problems)).items

export const readHealth = async (machine: Machine): Promise<Health> => ({
  status: await machine.ask(['status'], status),
  roles: (await machine.ask(['role', 'list'], roles)).items,
  problems: await readProblems(machine)
})

/**
 * What is wrong with roles and services, by a key that stays the same. Warnings do not count, because a new release
 * warns of what the old one has left behind. Pure.
 */
export const faultsOf = ({ roles, problems }: Health): ReadonlyMap<string, string> =>
  new Map([
    ...roles
      .filter(({ here }) => here != null && here.state !== 'ready')
      .map(({ name, here }) => [`role ${name}`, `its role ${name} is ${here?.state}`] as const),
    ...problems
      .filter(({ severity }) => severity === 'critical')
      .map(({ type, object, cause }) => [`${type} ${object}`, `${object}: ${cause}`] as const)
  ])

/**
 * Pure.
 *
 * @param excused - keys of the faults from before the upgrade, which may be the very reason for it
 * @returns why no node may be restarted now; null if one may
 */
export function obstacleOf(health: Health, version: string, excused: readonly string[]): string | null {
  const {
    item: { phase, degraded, quorum, agent, commitIndex, appliedIndex },
    meta
  } = health.status
  if (isOlder(agent.version, version)) return `its agent still runs ${agent.version}`
  if (quorum.stalled !== undefined) return `the log cannot be written on voter ${quorum.stalled.join(', ')}`
  if (meta.behind === true) return 'it is behind the leader'
  if (phase !== 'member' || degraded || meta.stale) return 'it has no contact with a leader'
  if (quorum.reachable < quorum.voters) return `only ${quorum.reachable} of ${quorum.voters} voters can be reached`
  if (commitIndex - appliedIndex > LAG_MAX) return 'it is catching up with the log'
  return [...faultsOf(health)].find(([key]) => !excused.includes(key))?.[1] ?? null
}
