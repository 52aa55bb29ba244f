/** The CPU, memory and disk of the guests of this node, for the console. Disks are measured only when somebody asks. */
import { lstat, readdir, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { type Ask, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import type { Driver, GuestPlace } from '../drivers/driver.ts'
import type { UsagePoint } from '../usage-meter.ts'
import type { View } from '../view.ts'

export interface MeasuredGuest {
  readonly name: string
  readonly reservedMiB: number
  readonly points: readonly UsagePoint[]
  readonly isRunning: boolean
  /** @throws when it does not run, or its storage does not answer */
  readonly locate: () => { readonly driver: Driver, readonly place: GuestPlace }
}

/** With a name, the answer has the last hour of that guest. Without one, it has the present of all that run. */
export const usageAsk = (list: () => readonly MeasuredGuest[]): Ask<unknown, View> => defineAsk(
  z.strictObject({ name: z.string().max(200).optional() }),
  async ({ name }) => await Promise.all(list()
    .filter(guest => name === undefined ? guest.isRunning : guest.name === name)
    .map(async guest => ({
      name: guest.name, reservedMiB: guest.reservedMiB, diskBytes: await diskBytesOf(guest).catch(() => null),
      samples: guest.points.slice(name === undefined ? -1 : 0)
        .map(point => ({ ...point, at: new Date(point.at).toISOString() }))
    }))),
  { reads: true, local: true }
)

/** Without its image and volumes. @throws for a container without a disk of its own, whose files would need a walk */
async function diskBytesOf ({ locate }: MeasuredGuest): Promise<number> {
  const { driver: { fileSystem }, place } = locate()
  if (fileSystem !== undefined) {
    const { blocks, bfree, bsize } = await statfs(fileSystem.pointOf(place))
    return (blocks - bfree) * bsize
  }
  const files = await Promise.all((await readdir(place.disks)).map(async name => await lstat(join(place.disks, name))))
  return files.reduce((sum, { blocks }) => sum + blocks * 512, 0)
}
