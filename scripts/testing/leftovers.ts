/**
 * Finds and removes what a test file has left on the machine: processes, mounts, loop devices and network namespaces.
 *
 * Files run side by side, so each has folders of its own, and only what refers to one of them is its leftover. Reads
 * /proc and /sys; sends signals, and starts umount, losetup and ip.
 */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { listPids, listProcesses, readProcess, signalProcess, withDescendants } from '../setup/processes.js'

/** What belongs to one run of a test file. */
export interface Owner {
  /** Its process, after which `test/rig/hosts/network.ts` names namespaces. */
  readonly pid: number
  /** Beginnings of the paths that only this file uses. */
  readonly paths: readonly string[]
}

interface Leftover {
  readonly text: string
  readonly remove: () => void
}

const POLL_MS = 100
/** A process that waits for a frozen disk does not end, however often it is killed. */
const ROUNDS_MAX = 20

/**
 * @param graceMs - for processes that are ending, such as the roles of an agent that was killed
 * @returns a line for each leftover
 */
export async function removeLeftovers(owner: Owner, graceMs: number): Promise<string[]> {
  const endMs = performance.now() + graceMs
  let found = leftoversOf(owner)
  while (found.length > 0 && performance.now() < endMs) {
    await delay(POLL_MS)
    found = leftoversOf(owner)
  }
  const lines = found.map(({ text }) => text)
  // A running agent may start or mount more between the search and its end.
  for (let round = 0; found.length > 0 && round < ROUNDS_MAX; round++) {
    for (const { remove } of found) remove()
    await delay(POLL_MS)
    found = leftoversOf(owner)
  }
  return lines
}

/** In the order in which they can be removed. */
const leftoversOf = (owner: Owner): Leftover[] => [
  ...processesOf(owner),
  ...mountsOf(owner),
  ...loopDevicesOf(owner),
  ...namespacesOf(owner)
]

const mentions = ({ paths }: Owner, text: string): boolean => paths.some(path => text.includes(path))

/** Nothing in a container refers to the folders, but its parent conmon does. */
function processesOf(owner: Owner): Leftover[] {
  const own = listPids().filter(pid => refersTo(owner, pid))
  if (own.length === 0) return [] // Most files leave nothing, and the whole tree is slow to read.
  return withDescendants(own, listProcesses()).map(pid => ({
    text: `process ${pid}: ${textOf(`/proc/${pid}/cmdline`).replaceAll('\0', ' ').trim().slice(0, 200)}`,
    remove: () => signalProcess(pid, 'SIGKILL')
  }))
}

/**
 * Most processes inherit the temporary folder as `TMPDIR`. Roles do not, but work in a folder below it, which their
 * daemons keep as `HOME`.
 */
function refersTo(owner: Owner, pid: number): boolean {
  const command = textOf(`/proc/${pid}/cmdline`)
  if (command === '') return false // A thread of the kernel, or a zombie.
  const folders = textOf(`/proc/${pid}/environ`)
    .split('\0')
    .filter(variable => /^(TMPDIR|HOME)=/.test(variable))
  if (folders.some(folder => mentions(owner, folder))) return true
  const directory = attempt(() => readlinkSync(`/proc/${pid}/cwd`), '')
  // A developer may be looking at the files of a test.
  return mentions(owner, `${directory} ${command}`) && readProcess(pid)?.hasTerminal === false
}

const mountsOf = (owner: Owner): Leftover[] =>
  textOf('/proc/self/mountinfo')
    .split('\n')
    .map(line => line.split(' ')[4] ?? '')
    .filter(point => mentions(owner, point))
    .reverse()
    .map(point => ({
      text: `mount ${point}`,
      remove: () => {
        spawnSync('umount', ['--lazy', point])
      }
    }))

const loopDevicesOf = (owner: Owner): Leftover[] =>
  namesIn('/sys/block').flatMap(name => {
    const file = name.startsWith('loop') ? textOf(`/sys/block/${name}/loop/backing_file`).trim() : ''
    if (!mentions(owner, file)) return []
    return {
      text: `loop device ${name}: ${file}`,
      remove: () => {
        spawnSync('losetup', ['--detach', `/dev/${name}`])
      }
    }
  })

/** A namespace without a name ends with its last process. */
const namespacesOf = ({ pid }: Owner): Leftover[] =>
  namesIn('/run/netns')
    .filter(name => name.startsWith(`hm-${pid}-`))
    .map(name => ({
      text: `network namespace ${name}`,
      remove: () => {
        spawnSync('ip', ['netns', 'delete', name])
      }
    }))

/** A process may end at any moment, and another account's is closed to us. */
function attempt<Result>(act: () => Result, otherwise: Result): Result {
  try {
    return act()
  } catch {
    return otherwise
  }
}

const textOf = (path: string): string => attempt(() => readFileSync(path, 'utf8'), '')
const namesIn = (folder: string): string[] => attempt(() => readdirSync(folder), [])
