/**
 * Which kept disks the refresh of a copy deletes. Pure.
 *
 * 1. The switch of a refresh marks the disk that it replaces as *disposable*. That disk stays for `--undo`.
 * 2. The next refresh announces the disposable disks, and records them with its new volume.
 * 3. The deployer makes their deletion *due* once the services work with that volume.
 * 4. The node of each disk asks `isDueForDeletion`, with what it sees then, and deletes the disk.
 */
import * as z from 'zod'
import { type GuestRow, replacedIn } from '../guests/replacement.ts'
import type { Replaced } from '../life-cycle/record.ts'

/** What a node says of a kept disk that nothing uses. */
const idleDisk = z.object({
  id: z.string().regex(/^\w{1,128}$/),
  name: z.string(),
  run: z.null(),
  isMounted: z.literal(false).optional(),
  holder: z.undefined().optional(),
  writtenAt: z.int().min(0).max(8e15),
  sizeMiB: z.int().min(0)
})
export type DisposableDisk = z.output<typeof idleDisk>

/** Whether a disk was written after others had taken its place, while its node was away. */
export const hasLateWrites = (replaced: Replaced | undefined, id: string, writtenAt: number): boolean =>
  writtenAt > (replaced?.abandonedAt?.[id] ?? Infinity)

/**
 * @param row - the present volume
 * @param report - the field `kept` of a node's fact
 * @returns undefined unless a refresh of that volume may delete the disk
 */
export function disposableDisk(row: GuestRow, report: unknown): DisposableDisk | undefined {
  const replaced = replacedIn(row)
  const disk = idleDisk.safeParse(report).data
  // A disk that was adopted under another name has had a life of its own since.
  if (disk === undefined || disk.name !== row.name || replaced?.disposable?.includes(disk.id) !== true) return undefined
  return hasLateWrites(replaced, disk.id, disk.writtenAt) ? undefined : disk
}

/** Whether the refresh that has made a volume deletes this disk, now or once it has succeeded. */
export function isDiscardedBy(row: GuestRow, report: unknown): boolean {
  const [{ discards, last } = {}, disk] = [replacedIn(row), disposableDisk(row, report)]
  // An undo that was ordered just before the refresh may have made an announced disk the last one.
  return disk !== undefined && discards?.ids.includes(disk.id) === true && disk.id !== last?.id
}

export const isDueForDeletion = (row: GuestRow | undefined, report: unknown): boolean =>
  row !== undefined && replacedIn(row)?.discards?.isDue === true && isDiscardedBy(row, report)
