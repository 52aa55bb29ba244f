/**
 * What can run out on a node, and the warning before it does. Sources: statfs(2), proc(5), cgroups(7), and the kernel's
 * documents on the sysctls of fs and nf_conntrack.
 */
import { constants, readdirSync, readFileSync } from 'node:fs'
import { access, stat, statfs } from 'node:fs/promises'
import { reserveOf, type SupplyKind } from '@hivemind/api/health'
import { formatSize } from '@hivemind/base'
import type { Finding } from '../finding.ts'
import { finding } from '../problem-types/index.ts'
import { isWithheld } from './readings.ts'

/** A low supply has recovered when it has this many times its reserve. */
const RECOVERED = 1.5
const MIB = 1_048_576
const SYSTEM_DIRECTORIES = ['/', '/run', '/tmp', '/var/log']

/** The figures are NaN if the system does not tell them, or sets no limit. */
export interface Supply {
  readonly kind: SupplyKind
  readonly name: string
  readonly left: number
  readonly total: number
}

/** Pure. @param before - those that were low at the previous reading */
export const lowSupplies = (supplies: readonly Supply[], before: readonly Supply[]): readonly Supply[] =>
  supplies.filter(
    ({ kind, name, left, total }) =>
      total > 0 && left < reserveOf(kind, total) * (before.some(one => one.name === name) ? RECOVERED : 1)
  )

/** The cause omits what is left, because every change of the text would travel to the voters. Pure. */
export function supplyFindings(node: string, low: readonly Supply[]): readonly Finding[] {
  const named = low.map(({ kind, name, total }) => {
    const text = kind === 'space' || kind === 'memory' ? formatSize : String
    const enough = kind === 'space' ? `${Math.ceil((reserveOf(kind, total) * RECOVERED) / MIB)} MiB` : undefined
    return { kind, name: Number.isFinite(total) ? `${name} (${text(total)} in all)` : name, enough }
  })
  return low.length === 0 ? [] : [finding('running-out', `node/${node}`, { node, low: named })]
}

export async function readSupplies(dataDirectory: string): Promise<readonly Supply[]> {
  return [...(await diskSupplies([dataDirectory, ...SYSTEM_DIRECTORIES])), ...kernelSupplies(readText), ownFiles()]
}

/** They are read one after the other, so that they take only one thread from the writer of the log. */
async function diskSupplies(directories: readonly string[]): Promise<readonly Supply[]> {
  const byDevice = new Map<number, readonly Supply[]>()
  for (const path of directories) {
    try {
      const { dev } = await stat(path)
      if (byDevice.has(dev) || (await isReadOnly(path))) continue
      const { bavail, blocks, bsize, ffree, files } = await statfs(path)
      byDevice.set(dev, [
        { kind: 'space', name: `space for ${path}`, left: bavail * bsize, total: blocks * bsize },
        { kind: 'inodes', name: `inodes for ${path}`, left: ffree, total: files }
      ])
    } catch (error) {
      if (!isWithheld(error)) throw error
    }
  }
  return [...byDevice.values()].flat()
}

/** A read-only image has no free space, and needs none. */
const isReadOnly = (path: string): Promise<boolean> =>
  access(path, constants.W_OK).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === 'EROFS'
  )

function readText(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return ''
  }
}

const numberIn = (text: string, pattern = /^(\d+)/): number => Number(pattern.exec(text)?.[1])

const counted = (kind: Supply['kind'], name: string, used: number, total: number): Supply => ({
  kind,
  name,
  left: total - used,
  total
})

/** @param read - returns the text of a file, which is empty if the file is missing */
export function kernelSupplies(read: (path: string) => string): readonly Supply[] {
  const sysctl = (name: string): number => numberIn(read(`/proc/sys/${name.replaceAll('.', '/')}`))
  const meminfo = read('/proc/meminfo')
  const groups = read('/proc/self/cgroup')
  const bytes = (field: string): number => 1024 * numberIn(meminfo, new RegExp(`^${field}: +(\\d+)`, 'm'))
  const threads = numberIn(read('/proc/loadavg'), /\/(\d+)/)
  const [, controller, path] = /^\d+:(pids):(.*)$/m.exec(groups) ?? /^0:():(.*)$/m.exec(groups) ?? []
  const pids = (file: string): number =>
    path === undefined ? NaN : numberIn(read(`/sys/fs/cgroup/${controller}${path}/pids.${file}`))
  const conntrack = (name: string): number => sysctl(`net.netfilter.nf_conntrack_${name}`)
  return [
    { kind: 'memory', name: 'memory', left: bytes('MemAvailable') + bytes('SwapFree'), total: bytes('MemTotal') },
    ...['kernel.pid_max', 'kernel.threads-max'].map(limit =>
      counted('tasks', `processes and threads under ${limit}`, threads, sysctl(limit))
    ),
    counted('tasks', "processes and threads under the agent's TasksMax", pids('current'), pids('max')),
    counted('files', 'open files under fs.file-max', sysctl('fs.file-nr'), sysctl('fs.file-max')),
    counted('connections', 'entries of the conntrack table', conntrack('count'), conntrack('max'))
  ]
}

function ownFiles(): Supply {
  const name = "open files under the agent's LimitNOFILE"
  try {
    const allowed = numberIn(readFileSync('/proc/self/limits', 'latin1'), /^Max open files +(\d+)/m)
    return counted('files', name, readdirSync('/proc/self/fd').length, allowed)
  } catch (error) {
    // Without a free descriptor, not even the limit can be read.
    return { kind: 'files', name, left: (error as NodeJS.ErrnoException).code === 'EMFILE' ? 0 : NaN, total: Infinity }
  }
}
