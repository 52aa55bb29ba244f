/** The tree of processes, also for scripts that run before anything is installed. Reads /proc; sends signals. */
// @ts-check
import { existsSync, readdirSync, readFileSync } from 'node:fs'

/** @typedef {{ pid: number, parent: number, group: number, hasTerminal: boolean }} ProcessEntry */

/** @returns {number[]} none on a system without /proc */
export function listPids() {
  const names = existsSync('/proc') ? readdirSync('/proc') : []
  return names.filter(name => /^\d+$/.test(name)).map(Number)
}

/** @returns {ProcessEntry[]} */
export const listProcesses = () => listPids().flatMap(pid => readProcess(pid) ?? [])

/**
 * @param {number} pid
 * @returns {ProcessEntry | undefined} undefined if it has ended
 */
export function readProcess(pid) {
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'utf8')
    const [, parent, group, , terminal] = line.slice(line.lastIndexOf(')') + 2).split(' ') // See proc_pid_stat(5).
    return { pid, parent: Number(parent), group: Number(group), hasTerminal: terminal !== '0' }
  } catch {
    return undefined
  }
}

/**
 * @param {number} pid
 * @param {'cmdline' | 'environ'} name
 * @returns {string[]} none if it has ended, or belongs to another account
 */
export function readWords(pid, name) {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8').split('\0')
  } catch {
    return []
  }
}

/**
 * @param {readonly number[]} pids
 * @param {readonly ProcessEntry[]} processes
 * @returns {number[]} the given pids, then their children, and so on
 */
export function withDescendants(pids, processes) {
  const found = new Set(pids)
  for (const ancestor of found) {
    for (const { pid, parent } of processes) if (parent === ancestor) found.add(pid)
  }
  return [...found]
}

/**
 * @param {number} pid
 * @param {NodeJS.Signals} signal
 */
export function signalProcess(pid, signal) {
  try {
    process.kill(pid, signal)
  } catch {
    /* It has ended, or belongs to another account. */
  }
}
