/**
 * How fast a role on a follower catches up on events of 100 bytes, and how soon it gets a new one. Limits: at least 1.1
 * times the rate of NATS; at 200 events a second, a median of at most twice the time of a lone write; and for ten times
 * the backlog, no more memory, within the noise of a tenth.
 *
 * Starts three voters and, with `--peer nats`, three servers of NATS JetStream (Debian package `nats-server`).
 * `--events 100000`, `--runs 3`, `--only rate,delay,memory`, `--json`.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Cleanup, until } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { cpuMs, hasPeer, peakResidentBytes } from '../measure/processes.ts'
import { quantilesOf } from '../measure/quantiles.ts'
import { BATCH_EVENTS, type EventStore } from './consumers/event-store.ts'
import { type HivemindStore, startHivemindStore } from './consumers/hivemind-store.ts'
import { nowMs, orderOf, type ReadingResult, type Topic } from './consumers/meter.ts'
import { startNatsStore } from './consumers/nats-store.ts'

const PARTS = ['rate', 'delay', 'memory']
const LIVE = { events: 600, everyMs: 5 } as const
const LONE_WRITES = 500

/** A figure of each product, ours first. */
interface Row {
  readonly what: string
  readonly figures: readonly number[]
}
interface Limit {
  readonly what: string
  readonly ratio: number
  readonly isMet: boolean
}

const { values } = parseArgs({
  options: {
    peer: { type: 'string' },
    events: { type: 'string', default: '100000' },
    runs: { type: 'string', default: '3' },
    only: { type: 'string', default: PARTS.join() },
    json: { type: 'boolean', default: false }
  }
})
const withNats = hasPeer(values.peer, 'nats')
const backlog = Number(values.events)
const runs = Number(values.runs)
const parts = values.only.split(',')
if (!(backlog > BATCH_EVENTS && backlog % BATCH_EVENTS === 0)) throw new Error('--events needs thousands, from 2000')
if (!(runs >= 1)) throw new Error('--runs needs a number from 1')
if (parts.some(part => !PARTS.includes(part))) throw new Error(`--only needs some of ${PARTS.join()}`)
/** The memory is compared for a smaller and a larger backlog, because appending takes most of the bench's time. */
const smallBacklog = Math.ceil((0.3 * backlog) / BATCH_EVENTS) * BATCH_EVENTS

const cleanup = new Cleanup()
const directory = mkdtempSync(join(tmpdir(), 'hm-consume-'))
cleanup.add(() => rmSync(directory, { recursive: true, force: true, maxRetries: 10 }))
const rows: Row[] = []
const limits: Limit[] = []
const backlogs = new Map<EventStore, number>()
let readings = 0

const median = (figures: readonly number[]): number => quantilesOf(figures).p50Ms
const cpuMsOf = (pids: readonly number[]): number => pids.reduce((sum, pid) => sum + cpuMs(pid), 0)

/** Servers go on working after a load, for example on indexes and snapshots. */
async function waitForRest(store: EventStore): Promise<void> {
  await until(`${store.name} to rest`, async () => {
    const before = cpuMsOf(store.pids())
    await pause(500)
    return cpuMsOf(store.pids()) - before <= 60
  })
}

/** Add events until the backlog has so many. */
async function fill(store: EventStore, count: number): Promise<void> {
  for (let first = backlogs.get(store) ?? 0; first < count; first += BATCH_EVENTS)
    await store.append(
      'backlog',
      Array.from({ length: BATCH_EVENTS }, (_, at) => orderOf(first + at))
    )
  backlogs.set(store, count)
  await waitForRest(store)
}

/** Append at fixed times, whether or not earlier events have been acknowledged. */
async function appendLive(store: EventStore): Promise<void> {
  const appends: Array<Promise<unknown>> = []
  const startMs = nowMs()
  for (let number = 0; number < LIVE.events; number++) {
    await pause(Math.max(1, startMs + number * LIVE.everyMs - nowMs()))
    appends.push(store.append('live', [orderOf(number)]))
  }
  await Promise.all(appends)
}

async function loneWriteMs(store: EventStore): Promise<number> {
  const timesMs: number[] = []
  for (let number = 0; number < LONE_WRITES; number++) {
    const order = orderOf(number)
    await store.append('live', [order])
    timesMs.push(nowMs() - order.sentAtMs)
  }
  return median(timesMs)
}

/** Let a new consumer read so many events. @throws {Error} unless it gets each once, and in order */
async function read(store: EventStore, topic: Topic, count: number): Promise<ReadingResult & { peakBytes: number }> {
  const name = `reader-${++readings}`
  const file = join(directory, name)
  const remove = await store.startReader({ name, topic, count, file })
  if (topic === 'live') await appendLive(store)
  const result = await until(`the reader of ${store.name}`, (): ReadingResult => JSON.parse(readFileSync(file, 'utf8')))
  const peakBytes = peakResidentBytes(result.pid)
  await remove()
  await waitForRest(store)
  if (!result.isInOrder) throw new Error(`${store.name} did not deliver each event once and in order`)
  if (result.largestBatch > BATCH_EVENTS) throw new Error(`${store.name} had a batch of ${result.largestBatch} events`)
  return { ...result, peakBytes }
}

/** The products take turns, so that other load disturbs them alike. @returns the runs of each */
async function inTurns<Run>(
  stores: readonly EventStore[],
  measure: (store: EventStore) => Promise<Run>
): Promise<Run[][]> {
  const results = stores.map((): Run[] => [])
  for (let run = 0; run < runs; run++)
    for (const [at, store] of stores.entries()) results[at]?.push(await measure(store))
  return results
}

async function measureRate(stores: readonly EventStore[]): Promise<void> {
  const figures = (await inTurns(stores, async store => (await read(store, 'backlog', backlog)).perSecond)).map(median)
  rows.push({ what: `events a second, catching up on ${backlog}`, figures })
  const [ours = 0, peers] = figures
  if (peers !== undefined)
    limits.push({ what: 'rate, at least 1.1 times that of NATS', ratio: ours / peers, isMet: ours >= 1.1 * peers })
}

async function measureDelay(stores: readonly EventStore[]): Promise<void> {
  const results = await inTurns(stores, async store => ({
    writeMs: await loneWriteMs(store),
    ...quantilesOf((await read(store, 'live', LIVE.events)).delaysMs)
  }))
  const figuresOf = (field: 'writeMs' | 'p50Ms' | 'p99Ms'): number[] =>
    results.map(ofStore => median(ofStore.map(run => run[field])))
  rows.push(
    { what: 'ms of a lone write (p50)', figures: figuresOf('writeMs') },
    { what: 'ms from an append to the handler (p50)', figures: figuresOf('p50Ms') },
    { what: 'the same (p99)', figures: figuresOf('p99Ms') }
  )
  const ratio = (figuresOf('p50Ms')[0] ?? Infinity) / (figuresOf('writeMs')[0] ?? 0)
  limits.push({ what: 'delay, at most twice a lone write', ratio, isMet: ratio <= 2 })
}

/** V8 enlarges its young generation with the work that it has done, so both backlogs get the same work in all. */
async function peakBytesFor(store: HivemindStore, count: number): Promise<number> {
  await fill(store, count)
  const agent = await store.restartFollower()
  await waitForRest(store)
  const atStart = peakResidentBytes(agent)
  let ofRole = 0
  for (let done = 0; done < 10 * smallBacklog; done += count)
    ofRole = Math.max(ofRole, (await read(store, 'backlog', count)).peakBytes)
  const ofAgent = peakResidentBytes(agent)
  rows.push(
    { what: `peak MB of the agent, catching up on ${count}`, figures: [ofAgent / 1e6] },
    { what: 'of that, before the first reader', figures: [atStart / 1e6] },
    { what: 'peak MB of the role', figures: [ofRole / 1e6] }
  )
  return ofAgent + ofRole
}

async function compareMemory(store: HivemindStore, smallBytes: number): Promise<void> {
  const ratio = (await peakBytesFor(store, 10 * smallBacklog)) / smallBytes
  limits.push({ what: 'memory for ten times the backlog, at most 1.1 times as much', ratio, isMet: ratio <= 1.1 })
}

function tableOf(stores: readonly EventStore[]): string {
  const cell = (figure: number | undefined): string => figure?.toFixed(figure < 50 ? 2 : 0) ?? ''
  return [
    `| what | ${stores.map(({ name }) => name).join(' | ')} |`,
    `|---|${'---|'.repeat(stores.length)}`,
    ...rows.map(({ what, figures }) => `| ${what} | ${stores.map((_, at) => cell(figures[at])).join(' | ')} |`),
    ...limits.map(({ what, ratio, isMet }) => `limit: ${what}: ${ratio.toFixed(2)}; ${isMet ? 'met' : 'not met'}`),
    loadAverageText()
  ].join('\n')
}

try {
  const ours = await startHivemindStore(cleanup)
  const stores = withNats ? [ours, await startNatsStore(cleanup, directory)] : [ours]
  const smallBytes = parts.includes('memory') ? await peakBytesFor(ours, smallBacklog) : null
  for (const store of stores) await fill(store, backlog)
  if (parts.includes('rate')) await measureRate(stores)
  if (parts.includes('delay')) await measureDelay(stores)
  if (smallBytes !== null) await compareMemory(ours, smallBytes)
  console.log(values.json ? JSON.stringify({ rows, limits }) : tableOf(stores))
  if (limits.some(({ isMet }) => !isMet)) process.exitCode = 1
} finally {
  cleanup.run()
}
