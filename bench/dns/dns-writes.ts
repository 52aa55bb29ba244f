/**
 * What a write costs while the name server runs on the node, with 100,000 resources that are no DNS records. Limit: at
 * most 1.2 times the CPU time without the name server, or 0.2 ms more.
 *
 * It starts one agent, and creates resources in turn with and without the role. `--resources 100000`, `--writes 1000`,
 * `--rounds 5`, `--json`.
 */
import { parseArgs } from 'node:util'
import type { Client } from '@hivemind/api'
import { freePort, Site, until } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { cpuMs } from '../measure/processes.ts'
import { quantilesOf } from '../measure/quantiles.ts'

const LIMITS = { ratio: 1.2, moreMs: 0.2 } as const
const BATCH = 500
const SETTLE_MS = 1_000

const { values } = parseArgs({
  options: {
    resources: { type: 'string', default: '100000' },
    writes: { type: 'string', default: '1000' },
    rounds: { type: 'string', default: '5' },
    json: { type: 'boolean', default: false }
  }
})
const [count, writes, rounds] = [values.resources, values.writes, values.rounds].map(Number) as [number, number, number]

async function createResources(client: Client): Promise<void> {
  for (let from = 0; from < count; from += BATCH) {
    const resources = Array.from({ length: Math.min(BATCH, count - from) }, (_, at) => ({
      kind: 'vm',
      name: `vm-${from + at}`,
      definition: { cpus: 2 }
    }))
    await client.call('resource-batch', { body: { resources } })
  }
}

interface Cost {
  readonly agentMs: number
  readonly roleMs: number
  readonly timeMs: number
}

/** CPU time of the agent and the role for each write, and the time until it is answered. */
async function measureWrites(client: Client, agent: number, role: number | null, version: number): Promise<Cost> {
  const cpu = (): readonly [number, number] => [cpuMs(agent), role === null ? 0 : cpuMs(role)]
  const before = cpu()
  const times: number[] = []
  for (let at = 0; at < writes; at++) {
    // One at a time, since the role is told of each.
    const startedAt = performance.now()
    await client.call('resource-create', { body: { kind: 'vm', name: `new-${version}-${at}` } })
    times.push(performance.now() - startedAt)
  }
  const [agentMs = 0, roleMs = 0] = cpu().map((ms, at) => (ms - (before[at] ?? 0)) / writes)
  return { agentMs, roleMs, timeMs: quantilesOf(times).p50Ms }
}

const medianOf = (costs: readonly Cost[]): Cost => {
  const median = (figure: (cost: Cost) => number): number => quantilesOf(costs.map(figure)).p50Ms
  return {
    agentMs: median(cost => cost.agentMs),
    roleMs: median(cost => cost.roleMs),
    timeMs: median(cost => cost.timeMs)
  }
}

const site = new Site()
const found: { readonly without: Cost[]; readonly withRole: Cost[] } = { without: [], withRole: [] }
try {
  const { client, pid } = await site.init()
  await createResources(client)
  const listen = `127.0.0.1:${await freePort()}`
  for (let round = 0; round < rounds; round++) {
    found.without.push(await measureWrites(client, pid, null, 2 * round))
    await client.call('role-enable', { body: { source: { type: 'package', at: 'dns' }, config: { listen } } })
    const role = await until('the name server to be ready', async () => {
      const { here } = (await client.call('role-show', { params: { name: 'dns' } })).item
      return here?.state === 'ready' && here.pid
    })
    await new Promise(resolve => setTimeout(resolve, SETTLE_MS)) // Its start is not a cost of writes.
    found.withRole.push(await measureWrites(client, pid, role as number, 2 * round + 1))
    await client.call('role-disable', { params: { name: 'dns' } })
  }
} finally {
  await site.stop()
}

const without = medianOf(found.without)
const withRole = medianOf(found.withRole)
const total = withRole.agentMs + withRole.roleMs
const isMet = total <= Math.max(LIMITS.ratio * without.agentMs, without.agentMs + LIMITS.moreMs)
const row = (what: string, { agentMs, roleMs, timeMs }: Cost): string =>
  `| ${what} | ${[agentMs, roleMs, timeMs].map(ms => ms.toFixed(3)).join(' | ')} |`
console.log(
  values.json
    ? JSON.stringify({ without, withRole })
    : [
        `| a write beside ${count} resources | CPU ms of the agent | of the role | ms until it is answered |`,
        '|---|---|---|---|',
        row('without the name server', without),
        row('with it', withRole),
        `limit: ${LIMITS.ratio} times, or ${LIMITS.moreMs} ms more; ${(total / without.agentMs).toFixed(2)}, ` +
          `${isMet ? 'met' : 'not met'}`,
        loadAverageText()
      ].join('\n')
)
process.exitCode = isMet ? 0 : 1
