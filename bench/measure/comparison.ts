/**
 * Runs the same load on several clusters in turn, and returns the median of the runs.
 *
 * Each cluster has its own client process, which talks to the leader unless the load names a follower. If any operation
 * fails, the comparison throws instead of reporting figures.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { until } from '../../test/rig/until.ts'
import type { LoadReply, LoadRequest } from './client-process.ts'
import type { Cluster } from './clusters.ts'
import type { LoadResult } from './load-generator.ts'
import type { Load } from './loads.ts'
import { type OperationType, writeValues } from './operations.ts'
import { cpuMs, plainEnvironment, residentBytes } from './processes.ts'
import type { EventLoopDelay } from './profiling/event-loop-monitor.ts'

const CLIENT_PROCESS = fileURLToPath(new URL('./client-process.ts', import.meta.url))

/** Result of one cluster under one load. The use of CPU is in per cent of one core. */
export interface Row extends Run {
  /** The lowest and the highest rate of the runs. */
  readonly spread: readonly [number, number]
  readonly cluster: string
  readonly type: OperationType
  /** The name of the load. */
  readonly load: string
  readonly inFlight: number
}

interface Run {
  /** Each operation of a batch counts. The times are those of a request. */
  readonly perSecond: number
  readonly p50Ms: number
  readonly p99Ms: number
  /** Microseconds of CPU time that all members together take for one operation. */
  readonly operationCpuUs: number
  readonly clientCpu: number
  readonly leaderCpu: number
  /** Mean of all followers. */
  readonly followerCpu: number
  readonly leaderMb: number
  readonly followerMb: number
  /** p99 of the worst member; null for clusters without an event loop monitor. */
  readonly eventLoopDelayMs: number | null
}

export interface ComparisonOptions {
  readonly types: readonly OperationType[]
  readonly loads: readonly Load[]
  readonly runs: number
  readonly warmMs: number
  readonly ms: number
}

/** @returns a row for each type, load and cluster, in this order */
export async function compare(clusters: readonly Cluster[], options: ComparisonOptions): Promise<readonly Row[]> {
  const clients = new Map(clusters.map(cluster => [cluster, new ClientProcess()]))
  const firsts = new Map<Cluster, number>()
  const works = options.types.flatMap(type => options.loads.map(load => ({ type, load })))
  const results = works.flatMap(work => clusters.map(cluster => ({ ...work, cluster, runs: [] as Run[] })))
  try {
    if (options.types.some(type => type !== 'write')) {
      for (const cluster of clusters)
        firsts.set(cluster, await writeValues(cluster.addressOf(await cluster.waitForLeader())))
    }
    for (let run = 0; run < options.runs; run++) {
      for (const { cluster, type, load, runs } of results) {
        const { warmMs, ms } = options
        const request = { type, load, warmMs, ms, first: firsts.get(cluster) ?? 1 }
        runs.push(await measure(cluster, clients.get(cluster) as ClientProcess, request))
      }
    }
  } finally {
    for (const client of clients.values()) client.stop()
  }
  return results.map(({ cluster, type, load, runs }) => ({
    cluster: cluster.name,
    type,
    load: load.name,
    inFlight: load.inFlight,
    spread: spreadOf(runs),
    ...medians(runs)
  }))
}

async function measure(cluster: Cluster, client: ClientProcess, request: Omit<LoadRequest, 'member'>): Promise<Run> {
  const leader = await cluster.waitForLeader()
  const members = cluster.targets.map(({ name }) => ({ name, pid: cluster.pid(name) }))
  const follower = members.find(({ name }) => name !== leader)?.name ?? leader
  const entrance = request.load.throughFollower ? follower : leader
  await eventLoopDelays(cluster)
  const before = members.map(({ pid }) => cpuMs(pid))
  const startedAt = performance.now()
  const {
    count,
    started,
    failed,
    p50Ms,
    p99Ms,
    cpuMs: clientCpuMs
  } = await client.run({ ...request, member: cluster.addressOf(entrance) })
  const totalMs = performance.now() - startedAt
  const usage = members.map(({ name, pid }, at) => ({
    isLeader: name === leader,
    ms: cpuMs(pid) - (before[at] ?? 0),
    mb: residentBytes(pid) / 1e6
  }))
  const delays = await eventLoopDelays(cluster)
  if (failed > 0 || count === 0)
    throw new Error(`${cluster.name}: ${failed} of ${count + failed} ${request.type}s failed, so there is no result`)
  const mean = (isLeader: boolean, value: 'ms' | 'mb'): number => {
    const some = usage.filter(one => one.isLeader === isLeader)
    return some.reduce((sum, one) => sum + one[value], 0) / some.length
  }
  return {
    perSecond: ((count * request.load.batch) / request.ms) * 1_000,
    p50Ms,
    p99Ms,
    clientCpu: (clientCpuMs / request.ms) * 100,
    operationCpuUs: (usage.reduce((sum, { ms }) => sum + ms, 0) / (started * request.load.batch)) * 1_000,
    leaderCpu: (mean(true, 'ms') / totalMs) * 100,
    followerCpu: (mean(false, 'ms') / totalMs) * 100,
    leaderMb: mean(true, 'mb'),
    followerMb: mean(false, 'mb'),
    eventLoopDelayMs: delays.length === 0 ? null : Math.max(...delays.map(({ p99Ms }) => p99Ms))
  }
}

/** Event loop delay of each member since the last call; empty for clusters without an event loop monitor. */
export async function eventLoopDelays(cluster: Cluster): Promise<readonly EventLoopDelay[]> {
  const { monitorDirectory } = cluster
  if (monitorDirectory === null) return []
  return await Promise.all(cluster.targets.map(({ name }) => eventLoopDelayOf(monitorDirectory, cluster.pid(name))))
}

export async function eventLoopDelayOf(monitorDirectory: string, pid: number): Promise<EventLoopDelay> {
  const read = (): EventLoopDelay | null => {
    try {
      return JSON.parse(readFileSync(join(monitorDirectory, `${pid}.json`), 'utf8')) as EventLoopDelay
    } catch {
      return null
    }
  }
  const before = read()?.number ?? 0
  process.kill(pid, 'SIGUSR2')
  return await until(`the event loop delay of process ${pid}`, async () => {
    const delay = read()
    return delay !== null && delay.number > before ? delay : null
  })
}

function spreadOf(runs: readonly Run[]): Row['spread'] {
  const rates = runs.map(({ perSecond }) => perSecond)
  return [Math.min(...rates), Math.max(...rates)]
}

function medians(runs: readonly Run[]): Run {
  const median = (value: (run: Run) => number): number =>
    runs.map(value).toSorted((a, b) => a - b)[Math.floor(runs.length / 2)] ?? Number.NaN
  return {
    perSecond: median(run => run.perSecond),
    p50Ms: median(run => run.p50Ms),
    p99Ms: median(run => run.p99Ms),
    clientCpu: median(run => run.clientCpu),
    leaderCpu: median(run => run.leaderCpu),
    followerCpu: median(run => run.followerCpu),
    leaderMb: median(run => run.leaderMb),
    followerMb: median(run => run.followerMb),
    operationCpuUs: median(run => run.operationCpuUs),
    eventLoopDelayMs: runs.some(run => run.eventLoopDelayMs === null) ? null : median(run => run.eventLoopDelayMs ?? 0)
  }
}

/** It runs during the whole comparison, so that its code stays compiled. */
class ClientProcess {
  readonly #child: ChildProcess = fork(CLIENT_PROCESS, [], {
    execArgv: ['--conditions=hivemind-src'],
    env: plainEnvironment(),
    stdio: ['ignore', 'inherit', 'inherit', 'ipc']
  })

  async run(request: LoadRequest): Promise<LoadResult> {
    this.#child.send(request)
    const [reply] = (await once(this.#child, 'message')) as [LoadReply]
    if ('error' in reply) throw new Error(`the client process failed: ${reply.error}`)
    return reply.result
  }

  stop(): void {
    this.#child.disconnect()
  }
}

/** Printed below each table, since other programs disturb the figures. */
export const loadAverageText = (): string =>
  `load average: ${loadavg()
    .map(load => load.toFixed(1))
    .join(' ')}`
