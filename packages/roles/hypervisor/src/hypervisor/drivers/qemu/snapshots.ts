/**
 * Snapshots of virtual machines. Each is a directory with a copy of every disk's differences from the image. It lies
 * beside the disks, so that it moves with the guest, and gets its name only when it is complete.
 */

import { constants, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { copyFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { renameDurably, replaceFile, syncFile } from '@hivemind/system'
import * as z from 'zod'
import type { Snapshot } from '../../driver.ts'
import { exists } from '../../os/untrusted-paths.ts'
import type { GuestPlace, Snapshots } from '../../own-driver.ts'
import { dropJobs, JobEnds } from './block-jobs.ts'
import { architecture } from './capabilities.ts'
import { blockFiles, diskPath } from './command-line.ts'
import { createCopyTarget, diskInfo, expectSelfContainedDisks } from './disks.ts'
import { expectAllDisks } from './lost-disks.ts'
import { findProcess } from './qemu-process.ts'
import type { Qmp } from './qmp.ts'

type Disks = Pick<GuestPlace, 'disks'>

const DIRECTORY = 'snapshots'
const ABOUT = 'snapshot.json'
const RESTORE = 'restore'
/** What the names of jobs and targets in QEMU begin with. */
const COPY = 'snapshot-'
const POLL_MS = 10
const NAME = /^[A-Za-z0-9][A-Za-z0-9_-]{0,62}$/

const about = z.object({ createdAt: z.iso.datetime() })

export function snapshotPath({ disks }: Disks, name: string): string {
  if (!NAME.test(name))
    throw new Error(`"${name}" is not a valid snapshot name: use up to 63 letters, digits, "-" and "_"`)
  return join(disks, DIRECTORY, name)
}

/** Directories of disks that a snapshot, a restore or a start uses. Only one of these may happen at a time. */
const busy = new Set<string>()

export const areDisksBusy = ({ disks }: Disks): boolean => busy.has(disks)

/** @throws when the guest runs, or its disks are busy */
export async function useDisks<Result>(place: GuestPlace, work: () => Promise<Result>): Promise<Result> {
  if (areDisksBusy(place)) throw new Error(`the disks of ${place.vm.name} are busy; try again in a moment`)
  busy.add(place.disks)
  try {
    if ((await findProcess(place)) !== null) throw new Error(`${place.vm.name} runs; stop it first`)
    return await work()
  } finally {
    busy.delete(place.disks)
  }
}

async function create(place: GuestPlace, name: string): Promise<void> {
  const path = snapshotPath(place, name)
  if (existsSync(path)) throw new Error(`there is a snapshot "${name}" already; remove it first, or use another name`)
  const next = `${path}.new`
  expectSelfContainedDisks(place)
  removeIncomplete(place)
  mkdirSync(next, { recursive: true, mode: 0o700 })
  const createdAt = new Date().toISOString()
  try {
    const running = await findProcess(place)
    if (running === null) await useDisks(place, async () => await copyStopped(place, next))
    else await backUp(place, next, running.qmp)
    await replaceFile(join(next, ABOUT), JSON.stringify({ createdAt }))
    for (const file of readdirSync(next)) await syncFile(join(next, file))
  } catch (error) {
    rmSync(next, { recursive: true, force: true })
    throw error
  }
  renameDurably(next, path)
}

/** Remove what interrupted work has left, whichever snapshot it was for. */
function removeIncomplete({ disks }: Disks): void {
  const directory = join(disks, DIRECTORY)
  if (!existsSync(directory)) return
  for (const name of readdirSync(directory)) if (!NAME.test(name)) rmSync(join(directory, name), { recursive: true })
}

const diskFiles = (directory: string): readonly string[] =>
  readdirSync(directory).filter(name => name.endsWith('.qcow2'))

async function copyDisks(from: string, to: string): Promise<void> {
  for (const name of diskFiles(from)) await copyFile(join(from, name), join(to, name), constants.COPYFILE_FICLONE)
}

async function copyStopped(place: GuestPlace, directory: string): Promise<void> {
  expectAllDisks(place)
  await copyDisks(place.disks, directory)
}

const blockNodes = z.array(z.object({ 'node-name': z.string(), image: diskInfo }))

/** QEMU copies all disks as they are at one moment, while the guest goes on. That includes deleted files. */
async function backUp({ vm }: GuestPlace, directory: string, qmp: Qmp): Promise<void> {
  await dropCopies(qmp)
  const open = blockNodes.parse(await qmp.execute('query-named-block-nodes', { flat: true }))
  const copies = blockFiles(vm, architecture()).flatMap(({ name, node }, index) => {
    const from = open.find(one => one['node-name'] === node)?.image
    return from === undefined ? [] : { device: node, target: `${COPY}${index}`, name, from }
  })
  const ended = new JobEnds(qmp)
  try {
    for (const { target, name, from } of copies) {
      const filename = diskPath(directory, name)
      await createCopyTarget(from, filename)
      await qmp.execute('blockdev-add', {
        driver: 'qcow2',
        'node-name': target,
        file: { driver: 'file', filename },
        backing: null
      })
    }
    const actions = copies.map(({ device, target }) => ({
      type: 'blockdev-backup',
      data: { 'job-id': target, device, target, sync: 'top' }
    }))
    await qmp.execute('transaction', { actions, properties: { 'completion-mode': 'grouped' } })
    for (const { target } of copies) await ended.of(target)
  } finally {
    ended.stop()
    if (qmp.isOpen) await dropCopies(qmp)
  }
}

/** Cancel QEMU's jobs for a snapshot, which an earlier role process may have left running. */
export const dropCopies = async (qmp: Qmp): Promise<void> => await dropJobs(qmp, async () => await delay(POLL_MS), COPY)

async function restore(place: GuestPlace, name: string): Promise<void> {
  const path = existingSnapshotPath(place, name)
  await useDisks(place, async () => {
    expectSelfContainedDisks(place)
    finishRestore(place)
    const next = join(place.disks, `${RESTORE}.new`)
    mkdirSync(next, { mode: 0o700 })
    await copyDisks(path, next)
    for (const file of readdirSync(next)) await syncFile(join(next, file))
    renameDurably(next, join(place.disks, RESTORE))
    finishRestore(place)
  })
}

/**
 * Complete a restore, also after a crash. It is committed once the directory `restore` exists, with all files in it.
 */
export function finishRestore({ disks }: Disks): void {
  const from = join(disks, RESTORE)
  rmSync(`${from}.new`, { recursive: true, force: true })
  if (!existsSync(from)) return
  for (const name of readdirSync(from)) renameDurably(join(from, name), join(disks, name))
  rmSync(from, { recursive: true })
}

function existingSnapshotPath(place: Disks, name: string): string {
  const path = snapshotPath(place, name)
  if (!exists('directory', dirname(path)) || !existsSync(path)) throw new Error(`there is no snapshot "${name}"`)
  return path
}

function list(place: Disks): readonly Snapshot[] {
  expectSelfContainedDisks(place)
  const directory = join(place.disks, DIRECTORY)
  if (!existsSync(directory)) return []
  return readdirSync(directory)
    .filter(name => NAME.test(name))
    .map(name => {
      const path = join(directory, name)
      const { createdAt } = about.parse(JSON.parse(readFileSync(join(path, ABOUT), 'utf8')))
      // Count blocks and not lengths, because the files can have holes.
      const bytes = readdirSync(path).reduce((sum, file) => sum + statSync(join(path, file)).blocks * 512, 0)
      return { name, createdAt, bytes }
    })
    .sort((one, other) => (one.createdAt < other.createdAt ? -1 : 1))
}

export const snapshots: Snapshots = {
  create,
  restore,
  remove: async (place, name) => {
    const path = existingSnapshotPath(place, name)
    // The rename removes the snapshot atomically.
    renameDurably(path, `${path}.new`)
    rmSync(`${path}.new`, { recursive: true })
  },
  list: async place => list(place)
}
