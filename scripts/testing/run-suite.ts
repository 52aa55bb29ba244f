/**
 * The course of a run: most files side by side, then those about timing alone, and then each failed file once more,
 * alone. Starts the files.
 */
import { availableParallelism } from 'node:os'
import { SCENARIOS_AT_ONCE } from '../../test/rig/ports.ts'
import { usesAgents } from './files.ts'
import type { PassedFiles } from './passed-files.ts'
import type { Report } from './report.ts'
import { type RunOptions, runFiles, type Worker } from './run-files.ts'
import { guardsSafety, runsAlone } from './suites.ts'
import type { TapEvent } from './tap-stream.ts'

const SPARE_WORKERS = 3
/** More files do not fail by chance, and repeating them would take long. */
const SECOND_RUNS_MAX = 5

export interface SuiteOptions extends Omit<RunOptions, 'workers' | 'tell'> {
  readonly repeatsFailures: boolean
  /** Gets each result at once, so that an interrupted run loses none. */
  readonly passed?: PassedFiles | undefined
}

/** @param files - in the order in which they start */
export async function runSuite(files: readonly string[], report: Report, options: SuiteOptions): Promise<void> {
  const tell = (event: TapEvent): void => {
    if (options.stop?.aborted === true) return
    options.passed?.add(event)
    report.add(event)
  }
  const runAlone = async (queue: string[]): Promise<void> =>
    await runFiles({ ...options, tell, workers: [{ queues: [queue] }] })
  await runFiles({ ...options, tell, workers: workersFor(files.filter(file => !runsAlone(file))) })
  await runAlone(files.filter(runsAlone))
  const { failedFiles } = report
  if (!options.repeatsFailures || failedFiles.length > SECOND_RUNS_MAX) return
  for (const file of failedFiles.filter(file => !guardsSafety(file))) {
    if (options.stop?.aborted === true) return
    report.beginSecondRun(file)
    await runAlone([file])
  }
}

/** One worker more than there are cores, since files also wait. A worker that has finished its own helps the others. */
function workersFor(files: readonly string[]): Worker[] {
  const agents = files.filter(usesAgents)
  const others = files.filter(file => !usesAgents(file))
  const steady = availableParallelism() + 1
  return Array.from({ length: Math.max(steady + SPARE_WORKERS, SCENARIOS_AT_ONCE) }, (_, at) => ({
    queues: at === 0 ? [others, agents] : at < SCENARIOS_AT_ONCE ? [agents, others] : [others],
    isSpare: at >= steady
  }))
}
