/**
 * The same Compose file under Docker Swarm and under hivemind, in turn, on one node: memory and CPU time while idle,
 * the first deployment, an update, and scaling to 30 and to 100 replicas. bench/README.md has the method.
 *
 * Limits, times Swarm's: 1.25 for idle memory, 1 with 30 replicas, 0.6 for idle CPU time, and 1 for each step. A
 * replica added on the way to 100 may cost 1.25 times the CPU time of one on the way to 30, which allows for noise.
 *
 * Needs root and iptables. `--only hivemind|swarm`, `--replicas 3|30|100` (the most), `--processes` (a row for each;
 * needs perf), `--json`. `--settle 70` and `--seconds 30` are the times before and of each idle measurement.
 * `--release COMMIT` measures the hivemind of that commit instead of this checkout.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Cleanup, enterOwnNetwork } from '../../test/rig/index.ts'
import { oldRelease } from '../../test/rig/old-release.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { requireProgram } from '../measure/processes.ts'
import { managementCpuMs, measureFootprints, startedPrograms, sum } from '../measure/profiling/footprint.ts'
import { buildImage, installSwarm, startHivemind, startSwarm } from './orchestrators/orchestrators.ts'
import { comparisonTable, missesLimit, processTable, type Row, SIDES, type Side } from './orchestrators/tables.ts'

const STARTS = { swarm: startSwarm, hivemind: startHivemind }

/** The idle node is measured after the steps with a limit for its memory. */
const STEPS = [
  { name: 'first deployment', replicas: 3, version: 1 },
  { name: 'update', replicas: 3, version: 2, memoryRatioMax: 1.25 },
  { name: 'from 3 to 30 replicas', replicas: 30, version: 2, added: 27, memoryRatioMax: 1 },
  { name: 'from 30 to 100 replicas', replicas: 100, version: 2, added: 70 }
]
const CPU_RATIO_MAX = 0.6
const TIME_RATIO_MAX = 1
const GROWTH_MAX = 1.25
const PROGRAMS_SECONDS = 10

const { values } = parseArgs({
  options: {
    only: { type: 'string' },
    release: { type: 'string' },
    replicas: { type: 'string', default: '100' },
    settle: { type: 'string', default: '70' },
    seconds: { type: 'string', default: '30' },
    processes: { type: 'boolean', default: false },
    json: { type: 'boolean', default: false }
  }
})
const sides = SIDES.filter(side => side === (values.only ?? side))
const steps = STEPS.filter(({ replicas }) => replicas <= Number(values.replicas))
const settleSeconds = Number(values.settle)
const seconds = Number(values.seconds)
if (sides.length === 0) throw new Error('--only: expected hivemind or swarm')
if (steps.length === 0) throw new Error('--replicas: expected 3, 30 or 100')
if (!(settleSeconds >= 0 && seconds > 0)) throw new Error('--settle and --seconds: expected numbers of seconds')
const release = values.release === undefined ? undefined : oldRelease(values.release)
if (release === null) throw new Error('--release: expected a commit of this repository')

const rows = new Map<string, Row>()

async function measure(side: Side, cleanup: Cleanup): Promise<void> {
  const note = (work: string, value: number, ratioMax?: number): void => {
    rows.set(work, { work, ratioMax, [side]: value })
  }
  const directory = mkdtempSync(join(tmpdir(), 'hm-swarm-'))
  cleanup.add(() => rmSync(directory, { recursive: true }))
  const deploy = await STARTS[side](cleanup, buildImage(directory), release?.hivemind)
  const file = join(directory, 'compose.yaml')
  for (const step of steps) {
    const { name, replicas, added, memoryRatioMax } = step
    const cpuMs = managementCpuMs()
    const startMs = performance.now()
    await deploy(file, step)
    note(`${name}, s`, (performance.now() - startMs) / 1_000, TIME_RATIO_MAX)
    if (added !== undefined) note(costRow(replicas), (managementCpuMs() - cpuMs) / added)
    if (memoryRatioMax === undefined) continue
    await delay(settleSeconds * 1_000)
    const idle = `idle with ${replicas} replicas`
    const footprints = await measureFootprints(seconds)
    note(`${idle}, MB`, sum(footprints.map(({ mb }) => mb)), memoryRatioMax)
    note(`${idle}, % of a core`, sum(footprints.map(({ cpuPercent }) => cpuPercent)), CPU_RATIO_MAX)
    note(`${idle}, wake-ups a minute`, sum(footprints.map(({ wakeUpsAMinute }) => wakeUpsAMinute)))
    if (!values.processes) continue
    const programs = await startedPrograms(PROGRAMS_SECONDS, directory)
    console.error(processTable(`${side}, ${idle}`, footprints, programs, PROGRAMS_SECONDS))
  }
}

/** Each side needs a network namespace of its own, because it leaves devices and firewall rules behind. */
function measureApart(side: Side): readonly Row[] {
  const words = [...process.execArgv, ...process.argv.slice(1), '--only', side, '--json']
  const { stdout } = spawnSync(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'], encoding: 'utf8' })
  if (stdout === '') throw new Error(`the measurement of ${side} has failed`)
  return (JSON.parse(stdout) as { readonly rows: readonly Row[] }).rows
}

const costRow = (replicas: number): string => `each added replica up to ${replicas}, ms of CPU time`

if (values.processes) requireProgram('perf', 'linux-perf')
if (sides.includes('swarm')) {
  requireProgram('iptables', 'iptables')
  installSwarm()
}
for (const side of sides) {
  if (values.only === undefined) {
    for (const row of measureApart(side)) rows.set(row.work, { ...rows.get(row.work), ...row })
  } else {
    enterOwnNetwork()
    const cleanup = new Cleanup()
    try {
      await measure(side, cleanup)
    } finally {
      cleanup.run()
    }
  }
}
const all = [...rows.values()]
const ratio = (rows.get(costRow(100))?.hivemind ?? NaN) / (rows.get(costRow(30))?.hivemind ?? NaN)
const growth = { work: 'our cost of a replica up to 100, to that up to 30', ratio, ratioMax: GROWTH_MAX }
if (missesLimit(all, growth)) process.exitCode = 1
console.log(
  values.json ? JSON.stringify({ rows: all, growth: ratio }) : `${comparisonTable(all, growth)}\n${loadAverageText()}`
)
