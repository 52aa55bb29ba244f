/**
 * Finds and ends the worker processes of this role's nginx, which are recognised by their working directory (proc(5)).
 */
import { readdirSync, readlinkSync } from 'node:fs'
import { cpus } from 'node:os'
import { commandLineOf, processIds, sendSignal, statOf } from '@hivemind/system'

/**
 * After a reload, each core has an old worker that lives until its last connection ends, such as a websocket. Each
 * holds a whole configuration in memory, so their number is limited.
 */
const DRAINING_MAX = 32 * cpus().length
/** This many of the youngest old workers are never ended, because their requests may finish soon. */
const SPARED = DRAINING_MAX / 2

/** Pids of workers, the oldest first. @param title - how their titles begin */
function findWorkers(title: string): readonly number[] {
  const isOurs = (pid: number): boolean => {
    try {
      return commandLineOf(pid)[0]?.startsWith(title) === true && readlinkSync(`/proc/${pid}/cwd`) === process.cwd()
    } catch {
      return false
    } // It has ended, or belongs to another account.
  }
  const startOf = (pid: number): number => Number(statOf(pid)?.start ?? 0)
  return processIds()
    .filter(isOurs)
    .sort((one, other) => startOf(one) - startOf(other))
}

/** Whether a worker takes new connections. For a moment after a reload, those with the old routes still do. */
export const isAccepting = (pid: number): boolean => commandLineOf(pid)[0]?.trim() === 'nginx: worker process'

export const acceptingWorkers = (): readonly number[] => findWorkers('nginx: worker process').filter(isAccepting)

/** Whether any worker runs, also one that only finishes its requests. */
export const hasWorkers = (): boolean => findWorkers('nginx: worker process').length > 0

export const cacheProcesses = (): readonly number[] => findWorkers('nginx: cache ')

/** Let workers finish their requests and end. The manager of the cache would otherwise go on deleting its files. */
export function quitWorkers(): void {
  for (const pid of [...findWorkers('nginx: worker process'), ...cacheProcesses()]) {
    sendSignal(pid, 'SIGQUIT')
    sendSignal(pid, 'SIGCONT') // A stopped worker would keep the port.
  }
}

export function openFiles(pid: number): number {
  try {
    return readdirSync(`/proc/${pid}/fd`).length
  } catch {
    return 0
  } // It has ended.
}

/** After many reloads, end the old workers that have the fewest connections. @returns their pids */
export function endOldWorkers(): readonly number[] {
  const draining = findWorkers('nginx: worker process is shutting down')
  if (draining.length <= DRAINING_MAX) return []
  const ended = draining
    .slice(0, -SPARED)
    .map(pid => ({ pid, files: openFiles(pid) }))
    .sort((one, other) => one.files - other.files)
    .slice(0, draining.length - DRAINING_MAX)
    .map(({ pid }) => pid)
  for (const pid of ended) sendSignal(pid, 'SIGTERM')
  return ended
}
