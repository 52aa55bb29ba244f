/**
 * Every route and command that reads, the usual writes, a join and a restore, in a large state and in a tenth of it.
 * Limits: no call blocks the agent for more than 100 ms; a call takes at most twice the CPU time in the large state, or
 * twelve times if its answer grows; eight viewers who repeat the heaviest reads cause no election and cost no lease.
 *
 * Starts three voters; needs root, nginx and busybox. Lists the calls that miss a limit and the costliest others.
 * `--scale 1`, `--runs 3`, `--seconds 600` for the viewers, `--only REGEX`, `--all`, `--json`.
 */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { enterOwnNetwork, expectOk, freePort, runSystem, Site } from '../../test/rig/index.ts'
import { monitoredLaunch } from '../measure/clusters.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { allCalls } from './sizes/calls.ts'
import { type Cost, Meter } from './sizes/costs.ts'
import { type Reading, readHeavily } from './sizes/readers.ts'
import { countsOf, fill } from './sizes/state.ts'

const LIMITS = { blockMs: 100, ratio: 2, growingRatio: 12 } as const
/** The background work of an agent makes smaller figures uncertain, so they count as this one. */
const NOISE_MS = 10
const COSTLIEST = 15
const LOG_LINES = 60

const { values } = parseArgs({
  options: {
    scale: { type: 'string', default: '1' },
    runs: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '600' },
    only: { type: 'string', default: '' },
    all: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false }
  }
})
enterOwnNetwork()
runSystem('ip', 'link', 'set', 'lo', 'up')

interface Result {
  readonly costs: ReadonlyMap<string, Cost>
  readonly restoreSeconds: number
  readonly reading: Reading | null
}

async function restore(site: Site): Promise<number> {
  const file = site.path('cluster.hivebak')
  await site.a.run('backup save', file)
  const copy = await site.add('copy')
  const startMs = performance.now()
  const words = `backup restore ${file} --name copy --listen 127.0.0.1:${await freePort()} --paused`
  expectOk(await copy.try(words, '--recovery-key-file', '-', { input: site.recoveryKey }))
  site.nodes.delete(copy.name)
  return (performance.now() - startMs) / 1_000
}

const lastLogLines = ({ nodes }: Site): string =>
  [...nodes.values()]
    .flatMap(({ dataDir }) => readFileSync(join(dataDir, 'agent.log'), 'utf8').split('\n').slice(-LOG_LINES))
    .join('\n')

async function measure(scale: number, seconds: number): Promise<Result> {
  await using site = new Site({ timeout: '10m' })
  const report = (text: string): void => console.error(`scale ${scale}: ${text}`)
  const monitor = site.path('monitor')
  mkdirSync(monitor)
  const leader = await site.init()
  await leader.restart(monitoredLaunch(leader, monitor))
  try {
    await fill(site, countsOf(scale), report)
    const meter = new Meter(leader, monitor)
    const costs = new Map<string, Cost>()
    await meter.calibrate()
    // The log that a new node fetches is the answer.
    const joinB = async () => await site.join('b', 'a', ['--voter']).then(() => ({ bytes: scale * 1e9, error: '' }))
    costs.set('join, on the leader', await meter.once(joinB))
    await site.join('c', 'a', ['--voter'])
    await meter.calibrate()
    for (const call of await allCalls(site, leader))
      if (new RegExp(values.only).test(call.name)) {
        const cost = await meter.repeated(call, Number(values.runs))
        costs.set(call.name, cost)
        report(`${call.name}: ${cost.cpuMs.toFixed(0)} ms, longest block ${cost.blockMs.toFixed(0)} ms ${cost.error}`)
      }
    const reading = seconds > 0 ? await readHeavily(leader, monitor, seconds) : null
    if (reading !== null && reading.elections > 0) report(`after an election:\n${lastLogLines(site)}`)
    return { costs, reading, restoreSeconds: await restore(site) }
  } finally {
    await site.stopProcesses()
  }
}

const usual = await measure(Number(values.scale) / 10, 0)
const large = await measure(Number(values.scale), Number(values.seconds))
const rows = [...large.costs]
  .map(([name, cost]) => {
    const { bytes, cpuMs: usualMs, error } = usual.costs.get(name) ?? cost
    const grows = cost.bytes > LIMITS.ratio * bytes
    const ratio = cost.cpuMs / Math.max(usualMs, NOISE_MS)
    const misses = [
      ...(cost.blockMs > LIMITS.blockMs ? ['block'] : []),
      ...(ratio > (grows ? LIMITS.growingRatio : LIMITS.ratio) ? ['CPU time'] : []),
      ...(cost.error === error ? [] : [cost.error || `${error} in the usual state`])
    ]
    return { name, usualMs, ...cost, grows, misses }
  })
  .sort((one, other) => other.cpuMs - one.cpuMs)
const { reading } = large
const isMet =
  rows.every(({ misses }) => misses.length === 0) &&
  (reading === null || reading.elections + reading.lostLeases + reading.errors.length === 0)
const shown = rows.filter(({ misses }, at) => values.all || at < COSTLIEST || misses.length > 0)
console.log(
  values.json
    ? JSON.stringify({ rows, reading, restoreSeconds: [usual.restoreSeconds, large.restoreSeconds] })
    : [
        '| call | CPU ms, usual | CPU ms, large | longest block ms | longest GC ms | answer | misses |',
        '|---|---|---|---|---|---|---|',
        ...shown.map(({ name, usualMs, cpuMs, blockMs, gcMs, grows, error, misses }) => {
          const figures = [usualMs, cpuMs, blockMs, gcMs].map(ms => ms.toFixed(0))
          return `| ${[name, ...figures, error || (grows ? 'grows' : ''), misses.join(', ')].join(' | ')} |`
        }),
        `${rows.length} calls; restore: ${usual.restoreSeconds.toFixed(1)} s and ${large.restoreSeconds.toFixed(1)} s`,
        ...(reading === null
          ? []
          : [
              `viewers: ${reading.answers} answers, ${reading.errors.length} errors, ${reading.elections} elections, ` +
                `${reading.lostLeases} lost leases; ${reading.longest}`
            ]),
        `limits: ${Object.values(LIMITS).join(', ')}; ${isMet ? 'met' : 'not met'}`,
        loadAverageText()
      ].join('\n')
)
process.exitCode = isMet ? 0 : 1
