/** Eight viewers repeat the heaviest reads on the leader, which must keep its term, and the roles their leases. */
import type { RouteName } from '@hivemind/api'
import type { Node } from '../../../test/rig/index.ts'
import { eventLoopDelayOf } from '../../measure/comparison.ts'
import { get } from './calls.ts'

const VIEWERS = 8
const HEAVIEST: readonly RouteName[] = ['resource-list', 'key-list', 'task-list', 'ledger-list', 'log-read', 'metrics']

export interface Reading {
  readonly answers: number
  readonly errors: readonly string[]
  readonly elections: number
  readonly lostLeases: number
  /** The longest pause of the leader. If its CPU time is much shorter, the machine has held it up. */
  readonly longest: string
}

/** A role that loses its lease gets a new grant. */
async function grantsOf({ client }: Node): Promise<Set<string>> {
  const { items } = await client.call('role-list')
  return new Set(items.flatMap(({ name, holding }) => holding.map(holder => `${name} ${JSON.stringify(holder)}`)))
}

export async function readHeavily(leader: Node, monitorDirectory: string, seconds: number): Promise<Reading> {
  const tokens: string[] = []
  while (tokens.length < VIEWERS)
    tokens.push(
      (await leader.run(`access-token create viewer-${tokens.length}-${Date.now()} --permission viewer`)).trim()
    )
  const [{ term }, grants] = [await leader.client.status(), await grantsOf(leader)]
  await eventLoopDelayOf(monitorDirectory, leader.pid)
  const endMs = performance.now() + seconds * 1_000
  const outcomes: string[] = []
  await Promise.all(
    tokens.map(async token => {
      for (let at = 0; performance.now() < endMs; at++)
        outcomes.push((await get(leader, HEAVIEST[at % HEAVIEST.length] ?? 'status', {}, token)).error)
    })
  )
  const { maxMs, workMaxMs, gcMaxMs } = await eventLoopDelayOf(monitorDirectory, leader.pid)
  return {
    longest: `longest pause ${Math.round(maxMs)} ms, block ${Math.round(workMaxMs)} ms, GC ${Math.round(gcMaxMs)} ms`,
    answers: outcomes.length,
    errors: outcomes.filter(Boolean),
    elections: (await leader.client.status()).term - term,
    lostLeases: grants.difference(await grantsOf(leader)).size
  }
}
