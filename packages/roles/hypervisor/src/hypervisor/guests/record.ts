/**
 * What a node stores about a guest, so that it still knows it after a crash.
 *
 * Most of it is in `guest.json`, in the guest's directory on the node. Disks on a shared storage belong to no node, so
 * the number of their installation is in a file beside them instead. That file also names the node that used the disks
 * last, which is the one that deletes them when they are no longer needed.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { diskLabelOf, moveLabelOf, movesTo, problemCode, programExit, unreadableFact } from '@hivemind/contracts'
import { replaceFileSync } from '@hivemind/system'
import * as z from 'zod'
import type { Vm } from '../../shared/vm.ts'
import type { LocalGuest } from './step.ts'

const FILE = 'guest.json'

const record = z.object({
  name: z.string(),
  /** The definition that the guest was started with last. */
  definition: z.record(z.string(), z.unknown()).default({}),
  driver: z.string(),
  storage: z.string(),
  /** Number of the installation whose disks are complete; 0 for none. */
  install: z.int().default(0),
  /** Number of the move that brought the disks, and how it copied them. */
  origin: z.int().default(0),
  copy: z.enum(['', 'live', 'files']).default(''),
  /** Number of the installation whose files are being fetched. */
  copied: z.int().default(0),
  /** Where the driver receives the guest of that move. */
  ports: z.record(z.string(), z.int()).default({}),
  /** Number of the last start for which the guest was asked to shut down. */
  asked: z.int().default(0),
  /** Id under which this node last had disks on a shared storage: it gets another one when it joins again. */
  claimedAs: z.string().optional(),
  /** For those disks: the log whose orders this node has carried out last. */
  followedLog: z.string().optional(),
  /** Set for replicas and for copies of volumes, whose disks are deleted together with their resource. */
  isReplica: z.boolean().optional(),
  /** For a replica with `fillsFrom`: whether its volumes are filled. */
  isFilled: z.boolean().optional(),
  /** For a stopped replica: the paths whose files are in the volumes of a successor. */
  handedOver: z.array(z.string()).optional(),
  /** For a removed replica: since when its files could not be saved. */
  unsavedSince: z.number().optional(),
  /** For the copy of a volume: when its original was frozen. */
  copiedAt: z.int().optional(),
  /** For a volume that was restored with `--salvage`: what it lacks. */
  unreadable: unreadableFact.optional(),
  /** This is written just before a job is started. `problem` says why the start has failed. */
  job: z.object({ exit: programExit.optional(), problem: z.string().optional(), problemCode }).optional()
})
export type GuestRecord = z.output<typeof record>

const NEW = { definition: {}, install: 0, origin: 0, copy: '', copied: 0, ports: {}, asked: 0 } as const

export class GuestFile {
  readonly #directory: string
  /** Undefined until the file was read. */
  #present: GuestRecord | null | undefined

  constructor(directory: string) {
    this.#directory = directory
  }

  /**
   * Null when there is none.
   *
   * @throws when it cannot be read: without it, the disks of the guest would count as incomplete
   */
  get present(): GuestRecord | null {
    if (this.#present === undefined) this.#present = readRecord(join(this.#directory, FILE))
    return this.#present
  }

  /**
   * Update the given fields durably. Once the record says that the disks are complete, another node may delete its
   * copy.
   */
  write(vm: Pick<Vm, 'name' | 'driver' | 'storage' | 'replica' | 'copy'>, change: Partial<GuestRecord>): void {
    const { name, driver, storage } = vm
    const fate = (vm.replica ?? vm.copy) && { isReplica: true }
    const next = { ...(this.present ?? NEW), name, driver, storage, ...fate, ...change }
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 })
    replaceFileSync(join(this.#directory, FILE), JSON.stringify(next))
    this.#present = next
  }

  /** Call this after the guest's directory was deleted. */
  forget(): void {
    this.#present = null
  }
}

function readRecord(path: string): GuestRecord | null {
  try {
    return record.parse(JSON.parse(readFileSync(path, 'utf8')))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null
    throw new Error(
      `cannot read ${path}, which says whether its disks are complete: ${(error as Error).message}. ` +
        'The disks stay as they are'
    )
  }
}

interface Installation {
  readonly install: number
  readonly node: string
}

const fileOf = (disks: string): string => `${disks}.install`

/** @returns 0 as `install` when none is complete */
export function readInstallation(disks: string): Installation {
  try {
    const [number, node = ''] = readFileSync(fileOf(disks), 'utf8').split(' ')
    const install = Number(number)
    return { install: Number.isSafeInteger(install) ? install : 0, node }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return { install: 0, node: '' }
    throw error // The file exists, so the guest must not be installed again.
  }
}

/** The file is on the storage when this returns. */
export const writeInstallation = (disks: string, install: number, node: string): void =>
  replaceFileSync(fileOf(disks), `${install} ${node}`)

/** Record that this node uses the shared disks from now on. */
export function claimDisks(disks: string, self: string): void {
  const { install, node } = readInstallation(disks)
  if (install > 0 && node !== self) writeInstallation(disks, install, self)
}

/** Call this after the disks were deleted for good. */
export const forgetInstallation = (disks: string): void => rmSync(fileOf(disks), { force: true })

/**
 * Correct the local state by the file beside shared disks. During a live migration to this node, its own record counts
 * instead, because only that says whether the guest has arrived completely.
 */
export function sharedGuest(vm: Vm, self: string, local: LocalGuest, disks: string): LocalGuest {
  if (movesTo(vm, self) && local.copy === 'live' && local.origin === moveLabelOf(vm)) return local
  const { install, node } = readInstallation(disks)
  const isUnmarked = install === 0 && node === ''
  if (!isUnmarked || vm.parent !== self || local.install === 0 || !local.hasFiles)
    return { ...local, install, origin: diskLabelOf(vm).origin }
  // The guest was installed before its storage was shared.
  writeInstallation(disks, local.install, self)
  return { ...local, origin: diskLabelOf(vm).origin }
}
