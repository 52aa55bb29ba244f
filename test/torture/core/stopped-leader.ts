/**
 * Suspends the leader, like a paused virtual machine: others elect a new one, and it must notice when it continues.
 *
 * Sends SIGSTOP and SIGCONT to agents. Bug classes RF11, RF12.
 */

import { appendNumbers, type Ledger, newLedger } from '../../rig/clients/writers.ts'
import { type Cleanup, type Node, Site, until } from '../../rig/index.ts'
import { clusterErrors } from './power-cut.ts'

export interface StopResult {
  /** Milliseconds until another leader acknowledged an append. */
  readonly progressMs: number
  /** Violations, one sentence each. */
  readonly wrong: readonly string[]
}

export interface VoterCluster {
  readonly site: Site
  readonly agents: readonly Node[]
  readonly ledger: Ledger
}

export async function threeVoters(cleanup: Cleanup): Promise<VoterCluster> {
  const site = new Site({ cleanup })
  return { site, agents: await site.voters(3), ledger: newLedger() }
}

/**
 * Stop the leader, append through the others, send reads to the stopped one, and continue it.
 *
 * @param first - number of the first event; at most 1,000 numbers are used
 */
export async function stopLeader({ site, agents, ledger }: VoterCluster, first: number): Promise<StopResult> {
  const leader = await site.leader()
  const others = agents.filter(agent => agent !== leader)
  const { term } = await leader.client.status()
  await appendNumbers([leader.client], ledger, { first, count: 20, inFlight: 4, deadlineMs: 10_000 })
  leader.freeze()
  const began = performance.now()
  // These reads wait in the socket of the stopped leader. Its answers must include what others write meanwhile.
  const asked = [0, 1, 2].map(() => readEnd(leader))
  try {
    await appendNumbers(
      others.map(({ client }) => client),
      ledger,
      {
        first: first + 100,
        count: 1,
        inFlight: 1,
        deadlineMs: 60_000,
        whileDegraded: 'wait'
      }
    )
  } finally {
    if (!ledger.acknowledged.has(first + 100)) leader.thaw()
  }
  const progressMs = performance.now() - began
  await appendNumbers(
    others.map(({ client }) => client),
    ledger,
    {
      first: first + 101,
      count: 50,
      inFlight: 8,
      deadlineMs: 60_000,
      whileDegraded: 'wait'
    }
  )
  const written = Math.max(...ledger.acknowledged.values())
  leader.thaw()
  const wrong: string[] = []
  for (const end of [...(await Promise.all(asked)), await readEnd(leader)])
    if (end !== null && end < written)
      wrong.push(`${leader.name} read up to ${end}, but ${written} was acknowledged before`)
  const after = await until('the stopped leader to learn of another term', async () => {
    const seen = await leader.client.status()
    return seen.term > term && seen.leader !== null && seen
  })
  if (after.term <= term) wrong.push(`${leader.name} still leads term ${term}`)
  return { progressMs, wrong: [...wrong, ...(await clusterErrors(agents, ledger))] }
}

/** Last index that a linearizable read sees; null if it was refused. */
async function readEnd({ client }: Node): Promise<number | null> {
  try {
    const { items } = await client.log.read({ tail: 1, consistency: 'linearizable', deadlineMs: 20_000 })
    return items.at(-1)?.index ?? 0
  } catch {
    return null
  }
}
