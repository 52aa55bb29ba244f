/**
 * Time until a role sees that one of 10,000 resources has changed, from the call that changes it. Limit: 200 ms (p99).
 *
 * Starts three agents, which all run the role, and measures each change on each of them: first with a role that selects
 * its view, then with one that tracks changes. `--resources 10000`, `--runs 200`, `--json`.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import type { Client } from '@hivemind/api'
import { type Node, Site, until } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { cpuMs } from '../measure/processes.ts'
import { type Quantiles, quantilesOf } from '../measure/quantiles.ts'
import { WATCHING_ROLES, type WatchingRole, writeWatchingRole } from './fixtures/watching-roles.ts'

const P99_MS_MAX = 200
const BATCH = 500

const { values } = parseArgs({
  options: {
    resources: { type: 'string', default: '10000' },
    runs: { type: 'string', default: '200' },
    json: { type: 'boolean', default: false }
  }
})
const count = Number(values.resources)
const runs = Number(values.runs)

async function createResources(client: Client): Promise<void> {
  for (let from = 0; from < count; from += BATCH) {
    const resources = Array.from({ length: Math.min(BATCH, count - from) }, (_, at) => ({
      kind: 'vm',
      name: `vm-${from + at}`,
      definition: { run: 0, cpus: 2 }
    }))
    await client.call('resource-batch', { body: { resources } })
  }
}

/** @returns when the role first saw a run on each agent, by the clock that all of them share */
async function timesSeen(log: string, run: number, agents: number): Promise<readonly number[]> {
  return await until(`all roles to see run ${run}`, async () => {
    const seen = new Map<string, number>()
    for (const line of readFileSync(log, 'utf8').split('\n')) {
      const [agent = '', found, at] = line.split(' ')
      if (agent !== '' && Number(found) === run && !seen.has(agent)) seen.set(agent, Number(at))
    }
    return seen.size === agents && [...seen.values()]
  })
}

interface Result extends Quantiles {
  readonly role: string
  /** CPU time of one role process for each change. */
  readonly cpuMs: number
  /** Time until the call that changes the resource is answered. */
  readonly written: Quantiles
}

/** @param last - number of the last run, before these */
async function measure(agents: readonly Node[], role: WatchingRole, last: number, directory: string): Promise<Result> {
  const [{ client }] = agents as readonly [Node]
  const log = join(directory, `${role}.log`)
  const at = writeWatchingRole(directory, role)
  writeFileSync(log, '')
  await client.call('role-enable', { body: { source: { type: 'path', at }, config: { log } } })
  await timesSeen(log, last, agents.length)
  const { here } = (await client.call('role-show', { params: { name: role } })).item
  const cpuBefore = cpuMs(here?.pid ?? 0)
  const timesMs: number[] = []
  const writtenMs: number[] = []
  for (let run = last + 1; run <= last + runs; run++) {
    const startedAt = Date.now()
    await agents[run % agents.length]?.client.call('resource-change', {
      params: { name: `vm-${(run * 7_919) % count}` },
      body: { definition: { run } }
    })
    writtenMs.push(Date.now() - startedAt)
    timesMs.push(...(await timesSeen(log, run, agents.length)).map(ms => ms - startedAt))
  }
  const usedMs = cpuMs(here?.pid ?? 0) - cpuBefore
  await client.call('role-disable', { params: { name: role } })
  return { role, ...quantilesOf(timesMs), cpuMs: usedMs / runs, written: quantilesOf(writtenMs) }
}

const site = new Site()
const results: Result[] = []
try {
  const agents = await site.voters(3)
  await createResources(site.a.client)
  for (const [at, role] of WATCHING_ROLES.entries())
    results.push(await measure(agents, role, at * runs, site.directory))
} finally {
  await site.stop()
}

const isMet = results.every(({ p99Ms }) => p99Ms <= P99_MS_MAX)
process.exitCode = isMet ? 0 : 1
console.log(
  values.json
    ? JSON.stringify(results)
    : [
        `| one of ${count} resources changes | seen, p50 ms | p99 ms | written, p50 ms | p99 ms | CPU ms of the role |`,
        '|---|---|---|---|---|---|',
        ...results.map(
          ({ role, p50Ms, p99Ms, written, cpuMs }) =>
            `| ${role} role | ${p50Ms} | ${p99Ms} | ${written.p50Ms} | ${written.p99Ms} | ${cpuMs.toFixed(1)} |`
        ),
        `limit: ${P99_MS_MAX} ms (p99); ${isMet ? 'met' : 'not met'}`,
        loadAverageText()
      ].join('\n')
)
