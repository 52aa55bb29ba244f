/**
 * Module that is preloaded into an agent (`node --import`), and measures the delay of its event loop.
 *
 * On each SIGUSR2 it writes the delay since the last one to `PID.json` in the directory HIVEMIND_MONITOR. If
 * HIVEMIND_PROFILE is a directory, every second signal also saves a CPU profile that the one before started.
 */
import { writeFileSync } from 'node:fs'
import { Session } from 'node:inspector'
import { join } from 'node:path'
import { monitorEventLoopDelay, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks'
import { fileURLToPath } from 'node:url'

/** Path of this file, for `--import`. */
export const MONITOR_MODULE = fileURLToPath(import.meta.url)

interface CpuTimes {
  /** The most CPU time that the main thread has used between two timers. Other processes add nothing to it. */
  readonly cpuMaxMs: number
  /** The same without garbage collection. */
  readonly workMaxMs: number
  /** All CPU time of the main thread, without garbage collection. */
  readonly workMs: number
  /** The longest pause of the garbage collector, by the clock. */
  readonly gcMaxMs: number
  /** The length of the period. */
  readonly sinceMs: number
}

export interface EventLoopDelay extends CpuTimes {
  /** Number of this result. */
  readonly number: number
  readonly p99Ms: number
  readonly maxMs: number
}

const RESOLUTION_MS = 5
const directory = process.env['HIVEMIND_MONITOR']
const profiles = process.env['HIVEMIND_PROFILE']

function monitor(into: string): void {
  const histogram = monitorEventLoopDelay({ resolution: RESOLUTION_MS })
  histogram.enable()
  const takeCpuTimes = watchCpuTime()
  let number = 0
  let session: Session | null = null
  process.on('SIGUSR2', () => {
    const delayMs = (ns: number): number => Math.max(0, ns / 1e6 - RESOLUTION_MS)
    const delay: EventLoopDelay = {
      number: ++number,
      p99Ms: delayMs(histogram.percentile(99)),
      maxMs: delayMs(histogram.max),
      ...takeCpuTimes()
    }
    histogram.reset()
    if (profiles !== undefined) session = session === null ? startProfile() : saveProfile(session, profiles, number)
    writeFileSync(join(into, `${process.pid}.json`), JSON.stringify(delay))
  })
}

/** The time between two timers. */
interface Turn {
  readonly startMs: number
  readonly endMs: number
  readonly cpuMs: number
  /** How long the thread did not wait for input. On a busy machine, that is more than its CPU time. */
  readonly activeMs: number
}

const sampleNow = () => {
  const { user, system } = process.threadCpuUsage()
  return { atMs: performance.now(), cpuMs: (user + system) / 1_000, idleMs: performance.nodeTiming.idleTime }
}

/** @returns a function that gives the times since its last call */
function watchCpuTime(): () => CpuTimes {
  let turns: Turn[] = []
  let collections: PerformanceEntry[] = []
  const observer = new PerformanceObserver(list => collections.push(...list.getEntries()))
  observer.observe({ entryTypes: ['gc'] })
  let last = sampleNow()
  const endTurn = (): void => {
    const now = sampleNow()
    const activeMs = now.atMs - last.atMs - (now.idleMs - last.idleMs)
    turns.push({ startMs: last.atMs, endMs: now.atMs, cpuMs: now.cpuMs - last.cpuMs, activeMs })
    last = now
  }
  setInterval(endTurn, RESOLUTION_MS).unref()
  return () => {
    endTurn()
    const times = cpuTimesOf(turns, [...collections, ...observer.takeRecords()])
    turns = []
    collections = []
    last = sampleNow()
    return times
  }
}

/** Both lists are in the order of time. */
function cpuTimesOf(turns: readonly Turn[], collections: readonly PerformanceEntry[]): CpuTimes {
  const times = { cpuMaxMs: 0, workMaxMs: 0, workMs: 0, gcMaxMs: 0, sinceMs: 0 }
  const left = collections.toReversed()
  for (const { startMs, endMs, cpuMs, activeMs } of turns) {
    let gcMs = 0
    while ((left.at(-1)?.startTime ?? Infinity) < endMs) {
      const { startTime = 0, duration = 0 } = left.pop() ?? {}
      if (startTime >= startMs) gcMs += duration
      times.gcMaxMs = Math.max(times.gcMaxMs, duration)
    }
    const workMs = gcMs === 0 ? cpuMs : cpuMs * Math.max(0, 1 - gcMs / activeMs)
    times.cpuMaxMs = Math.max(times.cpuMaxMs, cpuMs)
    times.workMaxMs = Math.max(times.workMaxMs, workMs)
    times.workMs += workMs
    times.sinceMs += endMs - startMs
  }
  return times
}

function startProfile(): Session {
  const session = new Session()
  session.connect()
  session.post('Profiler.enable')
  session.post('Profiler.setSamplingInterval', { interval: 200 })
  session.post('Profiler.start')
  return session
}

function saveProfile(session: Session, into: string, number: number): null {
  session.post('Profiler.stop', (_error, { profile }) =>
    writeFileSync(join(into, `${process.pid}-${number}.cpuprofile`), JSON.stringify(profile))
  )
  session.disconnect()
  return null
}

// Other programs inherit this environment too, such as the command line. Only the agent has the word `run`.
if (directory !== undefined && process.argv.includes('run')) monitor(directory)
