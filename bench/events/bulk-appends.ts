/**
 * Whether leases and admins wait behind bulk events. Limits: no elected role loses its lease, no write of an admin
 * takes two seconds, and no node is reported as behind.
 *
 * Starts three voters and a plain node, each of which holds a role that consumes the events. Six producers append
 * batches of 500 as fast as they can, beside two busy loops: half of them with our client, and half over plain HTTP.
 * Meanwhile an admin creates and removes a resource through each voter.
 * `--seconds 120`, `--busy 2`, `--through a,b,c,d` (the producers' nodes, in turn), `--release COMMIT`, `--json`.
 */
import { spawn } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { Cleanup, type Node, Site, until } from '../../test/rig/index.ts'
import { requireRelease } from '../measure/clusters.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { quantilesOf } from '../measure/quantiles.ts'

const PRODUCER = fileURLToPath(new URL('./clients/producer.ts', import.meta.url))
const PRODUCERS = 6
const ADMIN_MS_MAX = 2_000
const ADMIN_PAUSE_MS = 250

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '120' },
    busy: { type: 'string', default: '2' },
    through: { type: 'string', default: 'a,b,c,d' },
    release: { type: 'string' },
    json: { type: 'boolean', default: false }
  }
})
const old = values.release === undefined ? {} : { hivemind: requireRelease(values.release).hivemind }
const cleanup = new Cleanup()
const site = new Site({ cleanup, each: () => old })

/** `resume` runs each time that the role begins to work, so every further line in its file is an interruption. */
const roleText = (name: string, file: string): string => `
import { appendFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
let position = null
export const role = defineRole({
  name: '${name}', version: '1.0.0', holders: 'one', config: z.object({}), select: () => null, reconcile () {},
  consumes: {
    usage: {
      events: { 'usage.recorded': z.object({ user: z.string(), bytes: z.int() }) },
      resume () { appendFileSync(${JSON.stringify(file)}, 'resumed\\n'); return position },
      apply (events) { position = events.at(-1).position }
    }
  }
})`

/** @returns a function that counts how often the role has had to begin again */
async function enableRole(node: string): Promise<() => number> {
  const source = site.path(`code-${node}`)
  const file = site.path(`starts-${node}`)
  mkdirSync(source)
  writeFileSync(file, '')
  writeFileSync(join(source, 'index.ts'), roleText(`billing-${node}`, file))
  await site.a.run('role enable', source, '--on', node)
  const starts = (): number => readFileSync(file, 'utf8').split('\n').length - 1
  await until(`the role on ${node} to resume`, () => starts() > 0)
  return () => starts() - 1
}

function startNode(words: readonly string[]): Promise<string> {
  const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] })
  cleanup.add(() => child.kill('SIGKILL'))
  return text(child.stdout)
}

/** @returns the number of acknowledged events */
async function produce(nth: number): Promise<number> {
  const nodes = values.through.split(',')
  const { dataDir } = site.node(nodes[nth % nodes.length] ?? '')
  const way = nth < PRODUCERS / 2 ? 'client' : 'http'
  return Number(await startNode(['--conditions=hivemind-src', PRODUCER, dataDir, values.seconds, way]))
}

/** A removal reads before it writes. @returns the time of each call; infinite for one that failed */
async function administer({ name, client }: Node, isOver: () => boolean): Promise<readonly number[]> {
  const timesMs: number[] = []
  const measure = async (call: () => Promise<unknown>): Promise<void> => {
    const startMs = performance.now()
    timesMs.push(
      await call().then(
        () => performance.now() - startMs,
        () => Number.POSITIVE_INFINITY
      )
    )
    await pause(ADMIN_PAUSE_MS)
  }
  while (!isOver()) {
    const id = `${name}-${timesMs.length}`
    await measure(() => client.call('resource-create', { body: { id, kind: 'note', name: id } }))
    await measure(() => client.call('resource-remove', { params: { name: id } }))
  }
  return timesMs
}

/** @returns how often the problems, read every five seconds, have named a node that is behind */
async function countAlarms({ client }: Node, isOver: () => boolean): Promise<number> {
  let alarms = 0
  while (!isOver()) {
    const { items } = await client.call('problem-list', {}, { deadlineMs: 60_000 })
    alarms += items.filter(({ type }) => type === 'node-behind' || type === 'log-stalled').length
    await pause(5_000)
  }
  return alarms
}

const voters = await site.voters(3)
await site.join('d', 'a')
const interruptions = await Promise.all([...site.nodes.keys()].map(enableRole))
const termOf = async (): Promise<number> => (await site.a.client.status({ deadlineMs: 60_000 })).term
const termBefore = await termOf()
for (let nth = 0; nth < Number(values.busy); nth++) void startNode(['-e', 'for (;;);'])
let isOver = false
const admins = Promise.all(voters.map(agent => administer(agent, () => isOver)))
const alarms = countAlarms(site.a, () => isOver)
const counts = await Promise.all(Array.from({ length: PRODUCERS }, (_, nth) => produce(nth)))
isOver = true
const timesMs = (await admins).flat()
const { p50Ms, maxMs } = quantilesOf(timesMs.filter(ms => Number.isFinite(ms)))
const result = {
  eventsPerSecond: Math.round(counts.reduce((sum, count) => sum + count) / Number(values.seconds)),
  lostLeases: interruptions.reduce((sum, count) => sum + count(), 0),
  elections: (await termOf()) - termBefore,
  alarms: await alarms,
  adminWrites: timesMs.length,
  adminFailures: timesMs.filter(ms => !Number.isFinite(ms)).length,
  adminP50Ms: Math.round(p50Ms),
  adminMaxMs: Math.round(maxMs)
}
if (values.json) console.log(JSON.stringify(result))
else {
  console.table(result)
  console.log(loadAverageText())
}
for (const { client, dataDir } of site.nodes.values()) {
  client.close()
  const lines = readFileSync(join(dataDir, 'agent.log'), 'utf8').split('\n')
  if (result.lostLeases > 0) console.error(lines.filter(line => line.includes('"level":"warn"')).join('\n'))
}
cleanup.run()
process.exitCode = result.lostLeases + result.alarms + result.adminFailures === 0 && maxMs < ADMIN_MS_MAX ? 0 : 1
