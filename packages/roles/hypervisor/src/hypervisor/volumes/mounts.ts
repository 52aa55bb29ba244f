/**
 * Mounts and loop devices, as the kernel shows them.
 *
 * A loop device turns a discard into a hole in its file, so `fstrim` would give the reserved space back to the node.
 * Our devices therefore refuse discards. See Documentation/ABI/stable/sysfs-block of Linux.
 */

import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmdirSync,
  statfsSync,
  statSync
} from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { run } from '@hivemind/system'
import { tryDirectIo } from './direct-io.ts'

const RELEASE_WAIT_MS = 3_000
const RELEASE_POLL_MS = 10

export async function mount(type: string, options: string, file: string, point: string): Promise<void> {
  mkdirSync(point, { recursive: true, mode: 0o700 })
  await run('mount', ['-t', type, '-o', options, file, point])
  await configureDevice(deviceOf(file))
}

/** Removing the directory also ends the copies of the mount in other mount namespaces. */
export async function unmountAt(point: string): Promise<void> {
  if (!existsSync(point)) return
  const device = deviceAt(point)
  const file = device === undefined ? '' : backingFileOf(device)
  while (isMounted(point)) await run('umount', [point])
  rmdirSync(point)
  if (device !== undefined && loopAttribute(device, 'autoclear') === '1\n') await waitForRelease(device, file)
}

/**
 * A file counts as used while it has a device. The device outlives its last mount for as long as any program has it
 * open, as udev and `mount` do for a moment.
 */
async function waitForRelease(device: string, file: string): Promise<void> {
  const endMs = performance.now() + RELEASE_WAIT_MS
  const lingers = (): boolean => backingFileOf(device) === file && !mounts().some(one => one.device === device)
  while (lingers() && performance.now() < endMs) await setTimeout(RELEASE_POLL_MS)
}

/** Give a loop device the settings for which `mount` has no option. The device may be in use. */
export async function configureDevice(device: string | null): Promise<void> {
  if (device === null) return
  await refuseDiscards(device)
  await tryDirectIo(device, backingFileOf(device).trimEnd())
}

/** Newer kernels keep this setting for the next file of the device, and refuse every value that would undo it. */
async function refuseDiscards(device: string): Promise<void> {
  const limit = join('/sys/block', basename(device), 'queue/discard_max_bytes')
  if (readFileSync(limit, 'utf8') === '0\n') return
  await writeFile(limit, '0').catch((error: NodeJS.ErrnoException) => {
    const isInContainer = ['EROFS', 'EACCES', 'EPERM'].includes(error.code ?? '')
    if (!isInContainer) throw error
  })
}

/** It ends with a newline, and is empty for a device without a file. */
function loopAttribute(device: string, name: string): string {
  try {
    return readFileSync(join('/sys/block', basename(device), 'loop', name), 'utf8')
  } catch {
    return ''
  }
}

export const backingFileOf = (device: string): string => loopAttribute(device, 'backing_file')

/** The former path of a loop device's file, if that was deleted. */
export const deletedFileOf = (device: string): string | undefined =>
  /^(.*) \(deleted\)\n$/.exec(backingFileOf(device))?.[1]

/** Repeats a search of all devices or mounts only if its last result has become wrong. */
class SearchCache {
  #found: ReadonlyMap<string, string> = new Map()
  readonly #list: () => ReadonlyArray<readonly [key: string, value: string]>

  constructor(list: () => ReadonlyArray<readonly [key: string, value: string]>) {
    this.#list = list
  }

  find(key: string, isRight: (value: string) => boolean): string | undefined {
    const known = this.#found.get(key)
    if (known === undefined || !isRight(known)) this.#found = new Map(this.#list().toReversed())
    return this.#found.get(key)
  }
}

const devices = new SearchCache(() => readdirSync('/sys/block').map(name => [backingFileOf(name), `/dev/${name}`]))
const points = new SearchCache(() => mounts().map(({ device, point }) => [device, point]))

/** The loop device of a file; null if nobody uses it. */
export function deviceOf(file: string): string | null {
  if (!existsSync(file)) return null
  const real = `${realpathSync.native(file)}\n`
  return devices.find(real, device => backingFileOf(device) === real) ?? null
}

export interface Mount {
  readonly device: string
  readonly point: string
  readonly isWritable: boolean
}

/** Devices, and where a process sees them mounted. */
export function mounts(pid: number | 'self' = 'self'): readonly Mount[] {
  return readFileSync(`/proc/${pid}/mounts`, 'utf8')
    .split('\n')
    .map(line => {
      const [device = '', point = '', , options = ''] = line.split(' ')
      return {
        // After an error, newer kernels keep `rw` for ext4, and add an option.
        device,
        isWritable: !/(^|,)(ro|emergency_ro|shutdown)(,|$)/.test(options),
        point: point.replace(/\\(\d{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8)))
      }
    })
}

/** One of the places where a file is mounted. */
export function mountPointOf(file: string): string | undefined {
  const device = deviceOf(file)
  return device === null ? undefined : points.find(device, point => isOnDevice(point, device))
}

/** This is false for btrfs, whose files have device numbers of their own. */
function isOnDevice(path: string, device: string): boolean {
  try {
    return statSync(path).dev === statSync(device).rdev
  } catch {
    return false
  }
}

function deviceAt(point: string): string | undefined {
  if (!existsSync(point)) return undefined
  const real = realpathSync(point)
  return mounts().find(one => one.point === real)?.device
}

export const isMounted = (point: string): boolean => deviceAt(point) !== undefined

/** 0 while nothing is mounted there. */
export function freeBytesAt(point: string): number {
  if (!isMounted(point)) return 0
  const { bfree, bsize } = statfsSync(point)
  return bfree * bsize
}

/** The bytes written to the device that is mounted there, including those of its earlier users; 0 without a device. */
export function writtenBytesAt(point: string): number {
  const device = deviceAt(point)
  if (device === undefined) return 0
  // See Documentation/block/stat.rst of Linux.
  return (
    Number(
      readFileSync(join('/sys/block', basename(device), 'stat'), 'utf8')
        .trim()
        .split(/ +/)[6]
    ) * 512
  )
}
