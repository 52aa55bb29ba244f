/**
 * The files that removed replicas had written outside their volumes. This node keeps them for `keepRemovedDays`, in one
 * directory for each service. That has a folder for each replica, because a successor's fresh database must not replace
 * or mix with the one that had the data. The directory is the only record, so deleting it ends the problem.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync } from 'node:fs'
import { statfs } from 'node:fs/promises'
import { join } from 'node:path'
import { pathLossName } from '@hivemind/contracts'
import { renameDurably, replaceFileSync, run, SerialQueue, syncDirectory } from '@hivemind/system'
import * as z from 'zod'
import { earliestNow, latestNow } from '../../clock.ts'
import { exactBytes, MIB, removeTree } from '../../os/files.ts'
import { floorMiB, spaceAdvice } from '../../os/storages.ts'
import { syncTree } from '../../os/tar.ts'
import type { KeptService } from '../../problem-types/node.ts'
import type { FileKeeper } from '../services.ts'

const RECORD = 'kept.json'
/** A service that is replaced again and again must not fill the node. Beyond this, its smallest folder is deleted. */
const REPLICAS_MAX = 16

/** The names of the kept files are part of the node's offer, which has little room. */
const NAMES_BYTES_MAX = 1_024

const record = z.object({
  application: z.string(),
  service: z.string(),
  paths: z.array(z.string()),
  bytes: z.number(),
  at: z.number()
})

interface Folder extends z.output<typeof record> {
  readonly directory: string
}

const plainName = (text: string): string => text.replace(/[^\w.-]/g, '_').slice(0, 200)

function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory)
  } catch {
    return [] // Somebody may delete a directory at any time.
  }
}

/** An interrupted copy has no record. */
function readFolder(directory: string): Folder[] {
  try {
    return [{ ...record.parse(JSON.parse(readFileSync(join(directory, RECORD), 'utf8'))), directory }]
  } catch {
    return []
  }
}

const foldersIn = (set: string): Folder[] => namesIn(set).flatMap(name => readFolder(join(set, name)))

/** @throws if a copy would take from the floor of the disk, which updates, images and the log need */
export function checkFloor(
  { bavail, blocks, bsize }: Record<'bavail' | 'blocks' | 'bsize', number>,
  bytes: number
): void {
  const missingMiB = Math.ceil(floorMiB((blocks * bsize) / MIB) - (bavail * bsize - bytes) / MIB)
  if (missingMiB > 0) throw new Error(`a copy would leave too little free space; ${spaceAdvice(missingMiB)}`)
}

export class KeptFiles implements FileKeeper {
  readonly #directory: () => string
  readonly #keepMs: () => number
  readonly #copies = new SerialQueue()

  constructor(directory: () => string, keepMs: () => number) {
    this.#directory = directory
    this.#keepMs = keepMs
  }

  /** Copies take turns, because each counts on the space that it has found free. */
  async add(...request: Parameters<FileKeeper['add']>): Promise<void> {
    await this.#copies.run(async () => await this.#copy(...request))
  }

  async #copy(...[replica, written, signal]: Parameters<FileKeeper['add']>): Promise<void> {
    const { application, service, id, name } = replica
    const set = join(this.#directory(), plainName(`${application}_${service}`))
    const folder = join(set, plainName(`${name}_${id}`))
    if (existsSync(folder)) return
    const partial = join(this.#directory(), plainName(`.${id}`))
    // Only root may enter, because the files can be setuid programs.
    mkdirSync(this.#directory(), { recursive: true, mode: 0o700 })
    await removeTree(partial)
    let bytes = 0
    for (const { source } of written) bytes += await exactBytes(source, signal)
    checkFloor(await statfs(this.#directory()), bytes)
    try {
      mkdirSync(partial)
      // No copy is within another one, whose links could lead it elsewhere.
      for (const [index, { path, source }] of written.entries())
        await run('cp', ['--archive', '--', source, join(partial, plainName(`${index + 1}${path}`))], { signal })
      // An overlay marks each deleted file with a device.
      await run('find', [partial, '-type', 'b,c', '-delete'], { signal })
      const paths = written.map(({ path }) => path)
      replaceFileSync(join(partial, RECORD), JSON.stringify({ application, service, paths, bytes, at: latestNow() }))
      await syncTree(partial)
      mkdirSync(set, { recursive: true })
      syncDirectory(this.#directory())
      renameDurably(partial, folder)
    } finally {
      await removeTree(partial)
    }
    const largestFirst = foldersIn(set).sort((one, other) => other.bytes - one.bytes || other.at - one.at)
    for (const { directory } of largestFirst.slice(REPLICAS_MAX)) await removeTree(directory)
  }

  list(): KeptService[] {
    return this.#sets().flatMap(directory => {
      const folders = foldersIn(directory).sort((one, other) => one.at - other.at)
      const [oldest] = folders
      if (oldest === undefined) return []
      const { application, service, at } = oldest
      const paths = [...new Set(folders.flatMap(one => one.paths))]
      const replicas = folders.length
      const isFull = replicas >= REPLICAS_MAX
      return { application, service, paths, directory, replicas, isFull, until: at + this.#keepMs() }
    })
  }

  /** The same names as in the refusal of a drain, so that the removal of a node needs only one consent. */
  lossNames(): string[] {
    const names = this.list().flatMap(one => one.paths.map(path => pathLossName(one.application, one.service, path)))
    return Buffer.byteLength(JSON.stringify(names)) <= NAMES_BYTES_MAX ? names : ['kept-files']
  }

  async prune(): Promise<void> {
    for (const set of this.#sets()) {
      const expired = foldersIn(set).filter(({ at }) => earliestNow() >= at + this.#keepMs())
      for (const { directory } of expired) await removeTree(directory)
      if (expired.length > 0 && namesIn(set).length === 0) rmdirSync(set)
    }
  }

  #sets(): string[] {
    return namesIn(this.#directory())
      .filter(name => !name.startsWith('.'))
      .map(name => join(this.#directory(), name))
  }
}
