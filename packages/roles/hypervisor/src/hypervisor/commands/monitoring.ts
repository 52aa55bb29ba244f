/**
 * The asks that only read about the guests of this node: their output, for `hivemind vm logs` and `app logs`, and their
 * use of CPU, memory and disk, for the web console. Disks are measured only on request.
 */

import { lstat, readdir, statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { logRequest, replicaFields } from '@hivemind/contracts'
import { type Ask, type AskContext, defineAsk, requireApp } from '@hivemind/role'
import * as z from 'zod'
import type { OutputFiles } from '../driver.ts'
import { folderOf, sharedDiskOf } from '../drivers/container/mounts/shared-disks.ts'
import type { MeasuredGuest } from '../guests/lookup.ts'
import type { NodeLogs } from '../logs/node-logs.ts'
import { readOutput } from '../logs/output-files.ts'
import { usedBytes } from '../os/files.ts'
import type { View } from '../view.ts'

type Context = AskContext<unknown, View>

/** The output of programs may be confidential, so reading it needs an operator. */
const TERMS = { reads: true, local: true, needs: 'operator', ownNode: true } as const

const guestRequest = z.strictObject({
  vm: z.string().max(63),
  tail: z.int().min(0).optional(),
  follow: z.boolean().default(false),
  health: z.boolean().default(false)
})

/** @param find - throws when the guest is not on this node */
export function logAsks(logs: NodeLogs, find: (vm: string) => OutputFiles): Record<string, Ask<unknown, View>> {
  function readGuest({ vm, tail, follow, health }: z.output<typeof guestRequest>, { signal, caller, view }: Context) {
    const owner = logs.ownerOf(vm)
    const replica = owner ?? replicaFields.safeParse(view.vms.get(vm)?.definition['replica']).data
    requireApp(caller, replica?.application)
    if (replica === undefined || health) {
      const files = health ? { paths: [find(vm).failedCheck ?? ''] } : find(vm)
      return readOutput(files, {
        tail,
        follow: follow ? signal : undefined,
        idle: () => {
          find(vm)
        }
      })
    }
    if (owner === undefined) find(vm)
    return logs.readReplica(vm, { tail }, follow ? signal : undefined)
  }
  return {
    logs: defineAsk(guestRequest, readGuest, { ...TERMS, scoped: { app: null } }),
    'app-logs': defineAsk(logRequest, (request, { signal }: Context) => logs.readApplication(request, signal), {
      ...TERMS,
      scoped: { app: ({ app }) => app }
    })
  }
}

/**
 * With a name, the answer has the last hour of that guest. Without one, it has the latest sample of each running guest.
 */
export const usageAsk = (list: () => readonly MeasuredGuest[]): Ask<unknown, View> =>
  defineAsk(
    z.strictObject({ name: z.string().max(200).optional() }),
    async ({ name }) =>
      await Promise.all(
        list()
          .filter(guest => (name === undefined ? guest.isRunning : guest.name === name))
          .map(async guest => ({
            name: guest.name,
            reservedMiB: guest.reservedMiB,
            diskBytes: await diskBytesOf(guest).catch(() => null),
            samples: guest.points
              .slice(name === undefined ? -1 : 0)
              .map(point => ({ ...point, at: new Date(point.at).toISOString() }))
          }))
      ),
    { reads: true, local: true }
  )

/**
 * The disk space that a guest uses, without its image and volumes.
 *
 * @throws for a container whose disk has no size, because there is no bound on the files to visit
 */
async function diskBytesOf({ locate }: MeasuredGuest): Promise<number> {
  const {
    driver: { fileSystem },
    place
  } = locate()
  if (sharedDiskOf(place) !== null) return await folderBytes(folderOf(place))
  if (fileSystem !== undefined) {
    const { blocks, bfree, bsize } = await statfs(fileSystem.pointOf(place))
    return (blocks - bfree) * bsize
  }
  const files = await Promise.all((await readdir(place.disks)).map(async name => await lstat(join(place.disks, name))))
  return files.reduce((sum, { blocks }) => sum + blocks * 512, 0)
}

/** Measuring a folder visits every file, and each open console asks again and again, so a result holds for a while. */
const FOLDER_VALID_MS = 60_000
const folders = new Map<string, Promise<number>>()

async function folderBytes(folder: string): Promise<number> {
  await lstat(folder) // This throws for a stopped replica, whose use is unknown.
  const bytes =
    folders.get(folder) ??
    usedBytes(folder).finally(() => setTimeout(() => folders.delete(folder), FOLDER_VALID_MS).unref())
  folders.set(folder, bytes)
  return await bytes
}
