/**
 * Kills the leader with SIGKILL during appends, and every tenth time all agents.
 *
 * Starts agents in a temporary directory.
 */

import { convergedLogs, type Row, readLog } from '../rig/clients/logs.ts'
import { appendNumbers, firstDifference, type Ledger, logErrors, newLedger } from '../rig/clients/writers.ts'
import { type Node, Site } from '../rig/index.ts'

const IN_FLIGHT = 32

type Say = (line: string) => void

/** A cluster, and what is known of its log so far. */
interface TestedCluster {
  readonly site: Site
  readonly agents: readonly Node[]
  readonly ledger: Ledger
  /** Index of each event, by its number. */
  readonly places: Map<number, number>
  /** The last checked entry. Its hash covers all entries before it, so only later ones are read again. */
  last: Row | null
}

/** @returns the number of violations */
export async function killCycles(say: Say, count: number, appends: number): Promise<number> {
  const site = new Site()
  let broken = 0
  try {
    await site.voters(3)
    await site.join('d', 'b')
    const ledger = newLedger()
    const cluster: TestedCluster = {
      site,
      agents: [...site.nodes.values()],
      ledger,
      places: new Map(),
      last: null
    }
    for (let cycle = 1; cycle <= count; cycle++) broken += await killCycle(say, cluster, cycle, appends)
    broken += report(say, await checkLogs({ ...cluster, places: new Map(), last: null })) // The whole log once more.
    say(
      `${count} cycles: ${ledger.acknowledged.size} acknowledged, ${ledger.refused.size} refused, ${ledger.unknown.size} unknown, ${broken} violations`
    )
  } finally {
    await site.stop()
  }
  return broken
}

async function killCycle(say: Say, cluster: TestedCluster, cycle: number, appends: number): Promise<number> {
  const { site, agents, ledger } = cluster
  const leader = await site.leader()
  const all = cycle % 10 === 0
  const victims = all ? agents : [leader]
  const half = ledger.acknowledged.size + appends / 2
  let longestGapMs = 0
  let lastAt = performance.now()
  let killing: Promise<unknown> | null = null
  const revive = async (): Promise<void> => {
    await Promise.all(victims.map(agent => site.node(agent.name).kill()))
    if (all) await Promise.all(victims.map(agent => site.node(agent.name).start()))
  }
  await appendNumbers(
    agents.filter(agent => all || agent !== leader).map(agent => agent.client),
    ledger,
    {
      first: cycle * 1_000_000,
      count: appends,
      inFlight: IN_FLIGHT,
      deadlineMs: 60_000,
      between: acknowledged => {
        longestGapMs = Math.max(longestGapMs, performance.now() - lastAt)
        lastAt = performance.now()
        if (acknowledged >= half) killing ??= revive()
      }
    }
  )
  await killing
  if (!all) await site.node(leader.name).start()
  const broken = report(say, await checkLogs(cluster))
  const entries = cluster.last?.index ?? 0
  say(
    `cycle ${cycle}: killed ${all ? 'all' : leader.name}, ${entries} entries on ${agents.length} members, longest pause ${longestGapMs.toFixed(0)} ms, ${broken === 0 ? 'ok' : 'FAILED'}`
  )
  return broken
}

/** Compare the logs of all agents from the last checked entry on. @returns violations, one sentence each */
async function checkLogs(cluster: TestedCluster): Promise<readonly string[]> {
  const { agents, ledger, places, last } = cluster
  const logs = await convergedLogs(agents, agent => readLog(agent, last?.index))
  const [rows = []] = logs
  const differences = logs.flatMap((other, at) => {
    const difference = firstDifference(rows, other)
    return difference === null ? [] : [`${agents[at]?.name}: ${difference}`]
  })
  if (last !== null && rows[0]?.hash !== last.hash)
    differences.push(`entry ${last.index} or an earlier one has changed`)
  cluster.last = rows.at(-1) ?? last
  return [...logErrors(ledger, rows, places), ...differences]
}

function report(say: Say, broken: readonly string[]): number {
  for (const sentence of broken) say(`  broken: ${sentence}`)
  return broken.length
}
