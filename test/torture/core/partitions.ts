/**
 * Partitions three voters, in one or both directions: the cluster must make progress while some host has links to a
 * majority.
 *
 * Uses network namespaces and agents, as root. Bug class RF18. A link only counts if both directions work, since the
 * protocols use TCP. A host that cannot reach the leader takes no writes, even if another host could relay them.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { appendNumbers, type Ledger, newLedger } from '../../rig/clients/writers.ts'
import { type Cut, hostsWithMajority } from '../../rig/hosts/network.ts'
import { type Cleanup, type Node, Site } from '../../rig/index.ts'
import { clusterErrors } from './power-cut.ts'

const HOSTS = ['a', 'b', 'c'] as const
/** Limit for a broken cluster; a healthy one is much faster. */
const PROGRESS_MS = 60_000
/** How long appends are tried without a majority. */
const NO_MAJORITY_MS = 2_000
/** Event numbers reserved for each host. */
const NUMBERS = 300

/** Three voters on separate hosts. */
export interface PartitionCluster {
  readonly site: Site
  readonly agents: readonly Node[]
  readonly ledger: Ledger
}

export async function partitionCluster(cleanup: Cleanup): Promise<PartitionCluster> {
  const site = new Site({ cleanup, network: { hosts: HOSTS } })
  return { site, agents: await site.voters(HOSTS.length), ledger: newLedger() }
}

export interface PartitionResult {
  /** Milliseconds until an append was acknowledged; null if no host has links to a majority. */
  readonly progressMs: number | null
  /** Number of terms that began during the partition. */
  readonly terms: number
  /** Violations after the partition, one sentence each. */
  readonly wrong: readonly string[]
}

/**
 * Partition the hosts, append through all of them, and end the partition.
 *
 * @param first - number of the first event; at most 1,000 numbers are used
 */
export async function partition(
  { site: { network }, agents, ledger }: PartitionCluster,
  cuts: readonly Cut[],
  first: number
): Promise<PartitionResult> {
  const before = await highestTerm(agents)
  const lives = hostsWithMajority(HOSTS, cuts).length > 0
  const began = performance.now()
  let progressMs: number | null = null
  network.cut(cuts)
  try {
    const over = (): boolean => (lives ? progressMs !== null : performance.now() - began > NO_MAJORITY_MS)
    await Promise.all(
      agents.map((agent, at) =>
        appendUntil(agent, ledger, first + at * NUMBERS, over, () => {
          progressMs ??= performance.now() - began
        })
      )
    )
  } finally {
    network.cut([])
  }
  const wrong = [...(await clusterErrors(agents, ledger))]
  if (lives && progressMs === null) wrong.push(`nothing was acknowledged in ${PROGRESS_MS} ms`)
  if (!lives && progressMs !== null) wrong.push('an event was acknowledged although no host had links to a majority')
  return { progressMs, terms: (await highestTerm(agents)) - before, wrong }
}

/** Append one event after the other through a host. Most may be refused, or have an unknown outcome. */
async function appendUntil(
  { client }: Node,
  ledger: Ledger,
  first: number,
  over: () => boolean,
  acknowledged: () => void
): Promise<void> {
  const end = performance.now() + PROGRESS_MS
  for (let number = first; number < first + NUMBERS && !over() && performance.now() < end; number++) {
    await appendNumbers([client], ledger, { first: number, count: 1, inFlight: 1, deadlineMs: 500 })
    if (ledger.acknowledged.has(number)) acknowledged()
    else await pause(50)
  }
}

async function highestTerm(agents: readonly Node[]): Promise<number> {
  return Math.max(...(await Promise.all(agents.map(async ({ client }) => (await client.status()).term))))
}
