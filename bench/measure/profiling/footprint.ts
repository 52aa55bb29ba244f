/**
 * What the management of a node costs: all processes in its network namespace and their descendants, except the bench
 * itself, nginx and the web servers in the containers. Reads `/proc`, and starts perf.
 */
import { existsSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { commandLineOf, processIds, run, statOf } from '@hivemind/system'
import { wakeUpsOf } from '../processes.ts'

/** Of all processes with one name. */
export interface Footprint {
  readonly name: string
  readonly count: number
  readonly mb: number
  readonly cpuPercent: number
  /** The part of `cpuPercent` that its ended children have used. */
  readonly childrenPercent: number
  readonly wakeUpsAMinute: number
}

interface Counters {
  readonly pid: number
  readonly parent: number
  readonly name: string
  readonly ownMs: number
  readonly childrenMs: number
  readonly wakeUps: number
}

const TICK_MS = 10
const OWN_NAMESPACE = '/proc/self/ns/net'

export const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0)

/** Leaves out the processes that end meanwhile. */
function readEach<Result>(pids: readonly number[], read: (pid: number) => Result): Result[] {
  return pids.flatMap(pid => {
    try {
      return [read(pid)]
    } catch {
      return []
    }
  })
}

function managementPids(namespace: string): readonly number[] {
  const networkOf = (pid: number): string => readEach([pid], () => readlinkSync(`/proc/${pid}/ns/net`)).join()
  const own = `net:[${statSync(namespace).ino}]`
  const belongs = (pid: number): boolean => pid > 1 && (networkOf(pid) === own || belongs(statOf(pid)?.parent ?? 0))
  const serves = (pid: number): boolean => /^nginx: |\bhttpd -f/.test(commandLineOf(pid).join(' '))
  return processIds().filter(pid => pid !== process.pid && belongs(pid) && !serves(pid))
}

function nameOf(pid: number): string {
  const program = basename(readlinkSync(`/proc/${pid}/exe`))
  if (program !== 'node') return program
  const [, role] = /\/roles\/([^/]+)/.exec(readlinkSync(`/proc/${pid}/cwd`)) ?? []
  return role === undefined ? (commandLineOf(pid).includes('--data-dir') ? 'agent' : 'node') : `role ${role}`
}

function countersOf(pid: number): Counters {
  const ticks = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ').map(Number) ?? []
  const ownMs = sum(ticks.slice(11, 13)) * TICK_MS
  const childrenMs = sum(ticks.slice(13, 15)) * TICK_MS
  return { pid, parent: ticks[1] ?? 0, name: nameOf(pid), ownMs, childrenMs, wakeUps: wakeUpsOf(pid) }
}

const mbIn = (smaps: string, field: string): number =>
  (sum([...smaps.matchAll(new RegExp(`^${field}:\\s+(\\d+) kB`, 'gm'))].map(([, kB]) => Number(kB))) * 1_024) / 1e6

const pssMb = (pid: number): number => mbIn(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'), 'Pss')

/**
 * Other processes of Node, such as the bench, bear a share of the pages of its executable. On a real node ours would
 * bear all that they use, which is at least what the largest user has in memory.
 */
function sharedWithOthers(pids: readonly number[]): Footprint {
  const mappings = readEach(pids, pid =>
    readFileSync(`/proc/${pid}/smaps`, 'utf8')
      .split(/^(?=[\da-f]+-)/m)
      .filter(text => text.includes(process.execPath))
      .join('')
  )
  const ofFile = (field: string): number[] => mappings.map(text => mbIn(text, field) - mbIn(text, 'Anonymous'))
  const mb = Math.max(0, Math.max(...ofFile('Rss')) - sum(ofFile('Pss')))
  return { name: 'pages of Node that others share', count: 0, mb, cpuPercent: 0, childrenPercent: 0, wakeUpsAMinute: 0 }
}

/** Since the start of the processes that run now. */
export const managementCpuMs = (): number =>
  sum(readEach(managementPids(OWN_NAMESPACE), countersOf).map(({ ownMs, childrenMs }) => ownMs + childrenMs))

/** A process that does not last all that time counts only with its CPU time, as a child of another one. */
export async function measureFootprints(seconds: number, namespace = OWN_NAMESPACE): Promise<readonly Footprint[]> {
  const before = new Map(readEach(managementPids(namespace), countersOf).map(counters => [counters.pid, counters]))
  await delay(seconds * 1_000)
  const ended = [...before.values()].filter(({ pid }) => !existsSync(`/proc/${pid}`))
  // A parent inherits the whole CPU time of an ended child, also what that had used before the measurement.
  const earlierMs = (pid: number): number =>
    sum(ended.filter(({ parent }) => parent === pid).map(one => one.ownMs + one.childrenMs + earlierMs(one.pid)))
  const after = readEach([...before.keys()], countersOf).map(now => ({
    ...now,
    childrenMs: now.childrenMs - earlierMs(now.pid)
  }))
  const rows = [...Map.groupBy(after, ({ name }) => name)].map(([name, group]) => {
    const rate = (key: 'ownMs' | 'childrenMs' | 'wakeUps'): number =>
      sum(group.map(now => Math.max(0, now[key] - (before.get(now.pid)?.[key] ?? 0)))) / seconds
    return {
      name,
      count: group.length,
      mb: sum(
        readEach(
          group.map(({ pid }) => pid),
          pssMb
        )
      ),
      cpuPercent: (rate('ownMs') + rate('childrenMs')) / 10,
      childrenPercent: rate('childrenMs') / 10,
      wakeUpsAMinute: rate('wakeUps') * 60
    }
  })
  return [...rows, sharedWithOthers([...before.keys()])].filter(({ mb }) => mb > 0)
}

/** @returns the programs that the processes of each name, or their children, start in that time */
export async function startedPrograms(
  seconds: number,
  directory: string,
  namespace = OWN_NAMESPACE
): Promise<ReadonlyMap<string, string[]>> {
  const owners = new Map(readEach(managementPids(namespace), pid => [String(pid), nameOf(pid)] as const))
  const programs = new Map<string, string[]>([...owners.values()].map(name => [name, []]))
  const file = join(directory, 'perf.data')
  await run('perf', ['record', '--event=dummy', '--all-cpus', '--no-buildid', '-o', file, 'sleep', String(seconds)])
  const { stdout } = await run('perf', ['script', '--show-task-events', '-i', file])
  const events = stdout.matchAll(/FORK\((\d+):\d+\):\((\d+):|COMM exec: (.*):(\d+)\//g)
  for (const [, child, parent, program, pid] of events) {
    const owner = owners.get(parent ?? pid ?? '')
    if (owner === undefined) continue
    if (child !== undefined && !owners.has(child)) owners.set(child, owner)
    if (program !== undefined) programs.get(owner)?.push(program)
  }
  return programs
}
