/**
 * Module that is preloaded into an agent (`node --import`), and measures the delay of its event loop.
 *
 * On each SIGUSR2 it writes the delay since the last one to `PID.json` in the directory HIVEMIND_MONITOR. If
 * HIVEMIND_PROFILE is a directory, every second signal also saves a CPU profile that the one before started.
 */
import { writeFileSync } from 'node:fs'
import { Session } from 'node:inspector'
import { join } from 'node:path'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { fileURLToPath } from 'node:url'

/** Path of this file, for `--import`. */
export const MONITOR_MODULE = fileURLToPath(import.meta.url)

export interface EventLoopDelay {
  /** Number of this result. */
  readonly number: number
  readonly p99Ms: number
  readonly maxMs: number
  /** The most CPU time that the main thread has used between two timers. Other processes add nothing to it. */
  readonly cpuMaxMs: number
}

const RESOLUTION_MS = 5
const directory = process.env['HIVEMIND_MONITOR']
const profiles = process.env['HIVEMIND_PROFILE']

function monitor(into: string): void {
  const histogram = monitorEventLoopDelay({ resolution: RESOLUTION_MS })
  histogram.enable()
  const takeCpuMaxMs = watchCpuTime()
  let number = 0
  let session: Session | null = null
  process.on('SIGUSR2', () => {
    const delayMs = (ns: number): number => Math.max(0, ns / 1e6 - RESOLUTION_MS)
    const delay: EventLoopDelay = {
      number: ++number,
      p99Ms: delayMs(histogram.percentile(99)),
      maxMs: delayMs(histogram.max),
      cpuMaxMs: takeCpuMaxMs()
    }
    histogram.reset()
    if (profiles !== undefined) session = session === null ? startProfile() : saveProfile(session, profiles, number)
    writeFileSync(join(into, `${process.pid}.json`), JSON.stringify(delay))
  })
}

/** @returns a function that gives the maximum since its last call */
function watchCpuTime(): () => number {
  let lastMs = Infinity
  let maxMs = 0
  setInterval(() => {
    const { user, system } = process.threadCpuUsage()
    const usedMs = (user + system) / 1_000
    maxMs = Math.max(maxMs, usedMs - lastMs)
    lastMs = usedMs
  }, RESOLUTION_MS).unref()
  return () => {
    const result = maxMs
    maxMs = 0
    return result
  }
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
