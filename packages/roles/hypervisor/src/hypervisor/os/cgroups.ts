/**
 * Limits the memory of control groups and reads their usage, in versions 1 and 2. See cgroups(7), and
 * Documentation/admin-guide/cgroup-v* of Linux.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, statSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Usage } from '../driver.ts'

export const CGROUPS = '/sys/fs/cgroup'

export const isVersion2 = (): boolean => existsSync(join(CGROUPS, 'cgroup.controllers'))
const directoryOf = (group: string): string => join(CGROUPS, isVersion2() ? '' : 'memory', group)

/** A group may be removed at any time, and its files then count as empty. */
function read(group: string, file: string): string {
  return readOrEmpty(join(directoryOf(group), file))
}

const limitFile = (): string => (isVersion2() ? 'memory.max' : 'memory.limit_in_bytes')

/** @returns 0 for a group that is missing or has no limit, which version 1 shows as nearly 2 ** 63 */
export function memoryLimitOf(group: string): number {
  const bytes = Number(read(group, limitFile()))
  return Number.isSafeInteger(bytes) ? bytes : 0
}

/** Version 1 limits the sum of memory and swap, and refuses a limit of memory above that sum. */
const swapFile = (): string => (isVersion2() ? 'memory.swap.max' : 'memory.memsw.limit_in_bytes')

const swapSettingOf = (memoryBytes: number, swapBytes: number): readonly [file: string, bytes: number] => [
  swapFile(),
  isVersion2() ? swapBytes : memoryBytes + swapBytes
]

/** @returns Infinity for a group that has none */
export function swapLimitOf(group: string): number {
  const bytes = Number.parseInt(read(group, swapFile()), 10)
  return Number.isSafeInteger(bytes) ? bytes - (isVersion2() ? 0 : memoryLimitOf(group)) : Infinity
}

/**
 * Make the group if it is missing, and limit it with all groups below. If they use more, the kernel first drops their
 * caches. Version 2 then kills processes until they fit, while version 1 refuses.
 *
 * @param group - two levels below the root
 * @returns false if the kernel has refused for that reason
 */
export async function limitMemory(group: string, memoryBytes: number, swapBytes: number): Promise<boolean> {
  if (read(group, limitFile()) === '') createGroup(directoryOf(group))
  const limits = [[limitFile(), memoryBytes] as const, swapSettingOf(memoryBytes, swapBytes)]
  const isRaised = memoryBytes > (memoryLimitOf(group) || Infinity)
  try {
    // A kernel that counts no swap lacks that file.
    for (const [file, bytes] of isRaised ? limits.reverse() : limits)
      if (!['', `${bytes}\n`].includes(read(group, file)))
        await writeFile(join(directoryOf(group), file), String(bytes))
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EBUSY') return false
    throw error
  }
}

/** Let a group swap out as much as its limit of memory. */
export function limitSwap(group: string, memoryBytes: number): void {
  const [file, bytes] = swapSettingOf(memoryBytes, memoryBytes)
  if (read(group, file) !== '') writeFileSync(join(directoryOf(group), file), String(bytes))
}

/** Whether the node swaps into compressed memory; see proc_swaps(5). */
export const hasZram = (): boolean => /^\S*\/zram\d+\s/m.test(readOrEmpty('/proc/swaps'))

/** What a group has only in swap; 0 if the kernel does not count that. */
export function swappedBytes(group: string): number {
  const stat = read(group, 'memory.stat')
  if (!isVersion2()) return counterIn(stat, 'total_swap') || 0
  return Math.max(0, Number(read(group, 'memory.swap.current')) - (counterIn(stat, 'swapcached') || 0))
}

/** NaN if the kernel lacks that counter. */
const counterIn = (stat: string, name: string): number => Number(new RegExp(`^${name} (\\d+)`, 'm').exec(stat)?.[1])

function createGroup(directory: string): void {
  mkdirSync(directory, { recursive: true })
  if (isVersion2())
    for (const parent of [CGROUPS, dirname(directory)]) writeFileSync(join(parent, 'cgroup.subtree_control'), '+memory')
  else writeFileSync(join(directory, 'memory.use_hierarchy'), '1') // Before Linux 5.11, it could be off.
}

/**
 * Remove a group from all hierarchies, in which runc has made it too. The kernel keeps a group that is still in use.
 */
export function removeGroup(group: string): void {
  if (!existsSync(directoryOf(group))) return
  for (const hierarchy of isVersion2() ? [''] : readdirSync(CGROUPS))
    try {
      rmdirSync(join(CGROUPS, hierarchy, group))
    } catch {}
}

export const groupsBelow = (group: string): readonly string[] =>
  existsSync(directoryOf(group))
    ? readdirSync(directoryOf(group), { withFileTypes: true })
        .filter(entry => entry.isDirectory())
        .map(({ name }) => join(group, name))
    : []

/** The group's inode, which differs for each run of a container; undefined if the group is missing. */
export const identityOf = (group: string): number | undefined =>
  statSync(directoryOf(group), { throwIfNoEntry: false })?.ino

/** How many of its processes the kernel has killed for memory, whichever limit was reached. */
export const countKills = (group: string): number =>
  Number(/^oom_kill (\d+)/m.exec(read(group, isVersion2() ? 'memory.events' : 'memory.oom_control'))?.[1] ?? 0)

/** The same for all groups; see proc_vmstat(5). Without that counter it is NaN, and so never seems to stand still. */
export const countAllKills = (): number => numberIn('/proc/vmstat', /^oom_kill (\d+)/m)

export const isFrozen = (group: string): boolean =>
  isVersion2()
    ? /^frozen 1/m.test(read(group, 'cgroup.events'))
    : readOrEmpty(join(CGROUPS, 'freezer', group, 'freezer.state')) === 'FROZEN\n'

/** The file that thaws a group, also one that is still freezing, and the text to write to it. */
export const thawingOf = (group: string): readonly [file: string, text: string] =>
  isVersion2()
    ? [join(CGROUPS, group, 'cgroup.freeze'), '0']
    : [join(CGROUPS, 'freezer', group, 'freezer.state'), 'THAWED']

/** A group that has ended needs nothing. */
export function thaw(group: string): void {
  const [file, text] = thawingOf(group)
  try {
    writeFileSync(file, text, { flag: 'r+' })
  } catch (error) {
    if (existsSync(file)) throw error
  }
}

export const processesOf = (group: string): readonly number[] =>
  read(group, 'cgroup.procs')
    .split('\n')
    .map(Number)
    .filter(pid => pid > 0)

export function killProcesses(group: string): void {
  for (const pid of processesOf(group))
    try {
      process.kill(pid, 'SIGKILL')
    } catch {} // The process may have ended.
}

/** With this score, a process counts as larger by all the memory that has run out; see proc_pid_oom_score_adj(5). */
export const FIRST_VICTIM = 1_000

/** The score with which a process counts as larger by this share. It ends in 9, by which `setKillScore` knows it. */
export const lesserKillScore = (share: number): number => Math.max(1, Math.round(100 * share)) * 10 - 1

/** Make the kernel kill the processes of a group before larger ones, or undo that with 0. */
export function setKillScore(group: string, score: number): void {
  for (const pid of processesOf(group)) {
    const path = `/proc/${pid}/oom_score_adj`
    const present = Number(readOrEmpty(path))
    // A program may have chosen a score for itself.
    if (present === score || (score === 0 && present !== FIRST_VICTIM && present % 10 !== 9)) continue
    try {
      writeFileSync(path, String(score))
    } catch {} // The process may have ended.
  }
}

/** Counters of a group with those below it. One that the kernel lacks is NaN. */
export interface Paging {
  /** Pages that were read again, from a file or from swap, after the kernel had evicted them. */
  readonly refaults: number
  /** How often a program has waited for a page of its code, of another mapped file, or in swap. */
  readonly majorFaults: number
}

export function pagingOf(group: string): Paging {
  const stat = read(group, 'memory.stat')
  const prefix = isVersion2() ? '' : 'total_'
  const counter = (name: string): number => counterIn(stat, prefix + name)
  const refaults = counter('workingset_refault_file') + counter('workingset_refault_anon')
  return { refaults, majorFaults: counter('pgmajfault') }
}

/** The file by which another process joins the group that counts the memory of a process. */
export function memberFileOf(pid: number): string {
  const [, group] =
    (isVersion2() ? /(?:^|\n)0::([^\n]+)/ : /(?:^|\n)\d+:memory:([^\n]+)/).exec(readOrEmpty(`/proc/${pid}/cgroup`)) ??
    []
  if (group === undefined) throw new Error(`process ${pid} has no memory control group`)
  return join(directoryOf(group), 'cgroup.procs')
}

/** A guest may end at any time. */
export function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

const numberIn = (path: string, pattern = /^(\d+)/): number => Number(pattern.exec(readOrEmpty(path))?.[1])

const usageOf = (cpuSeconds: number, memoryBytes: number): Usage | null =>
  Number.isNaN(cpuSeconds + memoryBytes) ? null : { cpuSeconds, memoryBytes }

/** The memory of a group without the caches that the kernel can drop. Files in a tmpfs count. Null if it is missing. */
export function unreclaimableBytes(group: string): number | null {
  const stat = read(group, 'memory.stat')
  const sumOf = (...names: readonly string[]): number => names.reduce((sum, name) => sum + counterIn(stat, name), 0)
  // Version 1 does not tell which part of the kernel's memory is a cache, so only the pages of programs count there.
  const bytes = isVersion2()
    ? Number.parseInt(read(group, 'memory.current'), 10) - sumOf('active_file', 'inactive_file', 'slab_reclaimable')
    : sumOf('total_active_anon', 'total_inactive_anon', 'total_unevictable')
  return Number.isNaN(bytes) ? null : Math.max(0, bytes)
}

/** The CPU time and memory of a group, with what it has in swap. */
export const cgroupUsage = (group: string): Usage | null =>
  isVersion2()
    ? usageOf(
        numberIn(`${CGROUPS}${group}/cpu.stat`, /^usage_usec (\d+)/m) / 1e6,
        numberIn(`${CGROUPS}${group}/memory.current`) + swappedBytes(group)
      )
    : usageOf(
        numberIn(`${CGROUPS}/cpuacct${group}/cpuacct.usage`) / 1e9,
        numberIn(`${CGROUPS}/memory${group}/memory.usage_in_bytes`) + swappedBytes(group)
      )
