/**
 * One program that must run on exactly one node, beside Nomad: the time until it runs, the memory of the idle nodes,
 * and the time until it runs elsewhere after a power cut. Limits: twice Nomad's time to start, and no slower failover.
 *
 * Both products run at the same time, each with three voters that also do the work, and with default settings. The
 * program is a role with one holder, or a `raw_exec` job. The node that loses power is first one that does not lead,
 * and then the leader. Nomad's times depend on its heartbeat settings, and its makers advise against running work on
 * servers, so the second case says little about a cluster that follows their advice.
 *
 * Needs root and micromamba. `--runs 9` starts, `--cuts 3` power cuts of each kind, `--patience 60` seconds for each
 * failover, `--json`.
 */
import { readFileSync, rmSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { enterOwnNetwork, runSystem, until } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { medianOf, timeCommands } from '../measure/processes.ts'
import { measureFootprints, sum } from '../measure/profiling/footprint.ts'
import { startHivemind } from './schedulers/hivemind.ts'
import { installNomad, NOMAD_VERSION, startNomad } from './schedulers/nomad.ts'
import { NODES, type Scheduler } from './schedulers/scheduler.ts'

const START_RATIO_MAX = 2
/** Each step begins on idle nodes. */
const QUIET_MS = 2_000
const IDLE_SECONDS = 20

const { values: options } = parseArgs({
  options: {
    runs: { type: 'string', default: '9' },
    cuts: { type: 'string', default: '3' },
    patience: { type: 'string', default: '60' },
    json: { type: 'boolean', default: false }
  }
})
const PATIENCE_MS = Number(options.patience) * 1_000

interface Row {
  readonly what: string
  readonly unit: string
  /** The results of hivemind and of Nomad. Infinity stands for a failover that took too long. */
  readonly results: ReadonlyArray<readonly number[]>
}

type Rows = Readonly<Record<'memory' | 'listing' | 'start' | 'failover' | 'leader', Row>>

/** @returns when the program started on a node that `accepts` */
async function awaitStart({ markFile }: Scheduler, accepts: (node: string) => boolean, ms?: number): Promise<number> {
  const look = (): number | false => {
    const [node = '', at] = readFileSync(markFile, 'utf8').split(' ')
    return at !== undefined && accepts(node) && Number(at)
  }
  return await until('the program', look, ms)
}

async function timeStart(scheduler: Scheduler): Promise<number> {
  rmSync(scheduler.markFile, { force: true })
  await pause(QUIET_MS)
  const typedAt = Date.now()
  await scheduler.run()
  const startedAt = await awaitStart(scheduler, () => true)
  await scheduler.remove()
  return startedAt - typedAt
}

async function timeFailover(scheduler: Scheduler, isLeader: boolean): Promise<number> {
  const leader = await scheduler.leader()
  const victim = NODES.find(node => (node === leader) === isLeader) ?? leader
  rmSync(scheduler.markFile, { force: true })
  await scheduler.runOn(victim)
  await awaitStart(scheduler, node => node === victim)
  await pause(QUIET_MS * (1 + 4 * Math.random())) // At a random phase of the heartbeats.
  const cutAt = Date.now()
  await scheduler.cutPower(victim)
  const startedAt = await awaitStart(scheduler, node => node !== victim, PATIENCE_MS).catch(() => Infinity)
  await scheduler.boot(victim)
  await scheduler.remove()
  return startedAt - cutAt
}

async function inTurn(
  schedulers: readonly Scheduler[],
  runs: number,
  measure: (scheduler: Scheduler) => Promise<number>
): Promise<Row['results']> {
  const results = new Map(schedulers.map(scheduler => [scheduler, [] as number[]]))
  for (let run = 0; run < runs; run++) for (const [scheduler, own] of results) own.push(await measure(scheduler))
  return [...results.values()]
}

async function measureIdle(schedulers: readonly Scheduler[]): Promise<Pick<Rows, 'memory' | 'listing'>> {
  for (const scheduler of schedulers) await scheduler.run()
  const footprints = await measureFootprints(IDLE_SECONDS)
  const memory = schedulers.map(one => [
    sum(footprints.filter(({ name }) => one.ownsProcess(name)).map(({ mb }) => mb))
  ])
  const listings = timeCommands(
    schedulers.map(({ listing }) => listing),
    Number(options.runs)
  )
  for (const scheduler of schedulers) await scheduler.remove()
  return {
    memory: { what: 'memory of the three nodes with the program (PSS)', unit: 'MB', results: memory },
    listing: { what: 'the command that shows the nodes', unit: 'ms', results: [...listings.values()] }
  }
}

async function measure(schedulers: readonly Scheduler[]): Promise<Rows> {
  const timed = async (what: string, runs: string, time: (one: Scheduler) => Promise<number>): Promise<Row> => ({
    what,
    unit: 'ms',
    results: await inTurn(schedulers, Number(runs), time)
  })
  return {
    ...(await measureIdle(schedulers)),
    start: await timed('from the command until the program runs', options.runs, timeStart),
    failover: await timed('until it runs elsewhere after a power cut', options.cuts, one => timeFailover(one, false)),
    leader: await timed('the same if that node was the leader', options.cuts, one => timeFailover(one, true))
  }
}

const ratioOf = ({ results: [ours = [], theirs = []] }: Row): number => medianOf(ours) / medianOf(theirs)

function spreadText(results: readonly number[]): string {
  const text = (one: number): string => (one === Infinity ? `over ${PATIENCE_MS}` : one.toFixed(0))
  const range = results.length > 1 ? ` (${text(Math.min(...results))} to ${text(Math.max(...results))})` : ''
  return text(medianOf(results)) + range
}

const lineOf = (row: Row): string =>
  `| ${row.what}, ${row.unit} | ${row.results.map(spreadText).join(' | ')} | ${ratioOf(row) ? ratioOf(row).toFixed(2) : ''} |`

installNomad()
enterOwnNetwork()
runSystem('ip', 'link', 'set', 'lo', 'up')
const schedulers: Scheduler[] = []
try {
  for (const start of [startHivemind, startNomad]) schedulers.push(await start())
  const rows = await measure(schedulers)
  const isMet = !(ratioOf(rows.start) > START_RATIO_MAX || ratioOf(rows.failover) > 1)
  if (!isMet) process.exitCode = 1
  const table = [
    `| what | hivemind | Nomad ${NOMAD_VERSION} | ratio |`,
    '|---|---|---|---|',
    ...Object.values(rows).map(lineOf),
    `limits: ${START_RATIO_MAX} times Nomad's start, and once its failover; ${isMet ? 'met' : 'not met'}`,
    loadAverageText()
  ]
  console.log(options.json ? JSON.stringify(rows) : table.join('\n'))
} finally {
  for (const scheduler of schedulers) await scheduler.stop()
}
