/**
 * Counts the writes to a btrfs that are not on its disk yet. They have taken their space, but statfs(2) leaves them
 * out. A node may hold more of them than a volume has room for, which would then be full while it looks empty.
 */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { basename } from 'node:path'
import { SYSFS } from '../btrfs.ts'
import { mounts } from '../mounts.ts'

/** The data that waits in memory, and the data that is on its way to the disk. See btrfs(5). */
const COUNTERS = ['bytes_may_use', 'bytes_reserved']

/** The UUID of the file system at each mount point, because finding it is too slow for every check. */
const uuids = new Map<string, string>()

function findUuid(point: string): string {
  for (const known of uuids.keys()) if (!existsSync(known)) uuids.delete(known)
  const path = realpathSync(point)
  const device = mounts().findLast(one => one.point === path)?.device
  const uuid = device && readdirSync(SYSFS).find(name => existsSync(`${SYSFS}/${name}/devices/${basename(device)}`))
  if (!uuid) throw new Error(`no btrfs is mounted at ${point}`)
  uuids.set(point, uuid)
  return uuid
}

export function unwrittenBytes(point: string): number {
  try {
    const directory = `${SYSFS}/${uuids.get(point) ?? findUuid(point)}/allocation/data`
    return COUNTERS.reduce((sum, name) => sum + Number(readFileSync(`${directory}/${name}`, 'utf8')), 0)
  } catch {
    uuids.delete(point) // It was unmounted, and a restore may put another file system there.
    return 0
  }
}
