/** Worker processes of the nginx in this directory (proc(5)). */
import { readlinkSync } from 'node:fs'
import { cpus } from 'node:os'
import { commandLineOf, processIds, sendSignal, statOf } from '@hivemind/system'

/**
 * Workers that finish the requests of earlier configurations, of which each has one for each core. Each one has the
 * memory of its configuration.
 */
const DRAINING_MAX = 16 * cpus().length

/** Pids of workers, the oldest first. @param title - how their titles begin */
function findWorkers (title: string): readonly number[] {
  const isOurs = (pid: number): boolean => {
    try {
      return commandLineOf(pid)[0]?.startsWith(title) === true && readlinkSync(`/proc/${pid}/cwd`) === process.cwd()
    } catch { return false } // It has ended, or belongs to another account.
  }
  const startOf = (pid: number): number => Number(statOf(pid)?.start ?? 0)
  return processIds().filter(isOurs).sort((one, other) => startOf(one) - startOf(other))
}

/** Let workers finish their requests and end. */
export function quitWorkers (): void {
  for (const pid of findWorkers('nginx: worker process')) sendSignal(pid, 'SIGQUIT')
}

/** After many reloads, end the oldest workers that still have connections. */
export function endOldWorkers (): void {
  const draining = findWorkers('nginx: worker process is shutting down')
  for (const pid of draining.slice(0, Math.max(0, draining.length - DRAINING_MAX))) sendSignal(pid, 'SIGTERM')
}
