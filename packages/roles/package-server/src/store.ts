/** Packages on the disk of this node, by their SHA-256: copied from a file, or fetched from other nodes. */

import { randomUUID } from 'node:crypto'
import { createWriteStream, existsSync, mkdirSync, readdirSync, rmSync, statSync, utimesSync } from 'node:fs'
import { copyFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { PACKAGE_BYTES_MAX } from '@hivemind/contracts'
import { syncFile } from '@hivemind/system'
import { fetchFromAny, fileSize, hashFile, limitBytes, PartialFile } from '@hivemind/system/transfer'
import type { PackageFile } from './server.ts'
import type { WantedPackage } from './view.ts'

/**
 * How long an unwanted package is kept. It may just have been added, and not be known yet, or be wanted by machines
 * that were created before it was replaced.
 */
const KEEP_MS = 3_600_000
/** A fetch that takes longer is continued by the next one. */
const FETCH_MS = 600_000

export const readPackage = async (path: string): Promise<PackageFile> => ({ path, ...(await hashFile(path)) })

export class PackageStore {
  readonly #directory: string

  constructor(directory: string) {
    this.#directory = directory
  }

  pathOf(sha256: string): string {
    return join(this.#directory, `${sha256}.deb`)
  }

  /** The file that is stored under a hash. Its content is not read; `isIntact` checks that. */
  find(sha256: string): PackageFile | null {
    const path = this.pathOf(sha256)
    const bytes = fileSize(path)
    return bytes === 0 ? null : { path, sha256, bytes }
  }

  /** Whether a package is stored, and its content has the hash in its name. This reads the whole file. */
  async isIntact(sha256: string): Promise<boolean> {
    const file = this.find(sha256)
    return file !== null && (await hashFile(file.path)).sha256 === sha256
  }

  /** Keep a package that is not wanted any more for a while. */
  keep(sha256: string, now: number): void {
    if (this.find(sha256) !== null) utimesSync(this.pathOf(sha256), now / 1_000, now / 1_000)
  }

  /** Copy a package, so that the file is not needed any more. */
  async add(file: string): Promise<PackageFile> {
    const { size } = await stat(file)
    if (size === 0 || size > PACKAGE_BYTES_MAX)
      throw new Error(`${file} has ${size} bytes; expected a package of 1 to ${PACKAGE_BYTES_MAX} bytes`)
    mkdirSync(this.#directory, { recursive: true })
    const copy = join(this.#directory, `${randomUUID()}.new`)
    try {
      await copyFile(file, copy)
      const { sha256, bytes } = await readPackage(copy)
      const path = this.pathOf(sha256)
      await commitDurably(new PartialFile(path, copy))
      return { path, sha256, bytes }
    } finally {
      await rm(copy, { force: true })
    }
  }

  /**
   * Fetch a package from the first URL that has it. What was fetched stays after a failure, and the next call goes on
   * from there.
   *
   * @param progress - called whenever some of it has arrived
   * @throws when no URL has it
   */
  async fetch(
    wanted: WantedPackage,
    urls: readonly string[],
    signal: AbortSignal,
    progress = (): void => {}
  ): Promise<void> {
    mkdirSync(this.#directory, { recursive: true })
    const part = new PartialFile(this.pathOf(wanted.sha256))
    await fetchFromAny(urls, {
      async fetchFrom(url) {
        if (part.receivedBytes < wanted.bytes) await download(url, part, wanted.bytes, signal, progress)
        const { isIntact, sha256 } = await part.verify(wanted.sha256)
        if (!isIntact) throw new Error(`it sent different data, with the SHA-256 ${sha256}`)
        await commitDurably(part)
      },
      describeFailure(url, error) {
        signal.throwIfAborted()
        return `${url}: ${messageOf(error)}`
      },
      giveUp: failures => new Error(`cannot fetch the package: ${failures.join('; ') || 'no other node serves it'}`)
    })
  }

  /** Delete the files that are older than `KEEP_MS`, except the wanted package and its partial download. */
  prune(wantedSha256: string | undefined, now: number): void {
    if (!existsSync(this.#directory)) return
    for (const name of readdirSync(this.#directory)) {
      if (wantedSha256 !== undefined && name.startsWith(wantedSha256)) continue
      const path = join(this.#directory, name)
      if (now - statSync(path).mtimeMs > KEEP_MS) rmSync(path, { force: true })
    }
  }
}

/** Sync the content before the rename. Otherwise a power cut could leave a truncated file under the final name. */
async function commitDurably(file: PartialFile): Promise<void> {
  await syncFile(file.path)
  await file.commit({ durable: true })
}

async function download(
  url: string,
  part: PartialFile,
  bytes: number,
  signal: AbortSignal,
  progress: () => void
): Promise<void> {
  const present = part.receivedBytes
  const response = await fetch(url, {
    redirect: 'error',
    headers: { range: `bytes=${present}-` },
    signal: AbortSignal.any([signal, AbortSignal.timeout(FETCH_MS)])
  })
  if (!response.ok || response.body === null) throw new Error(`HTTP status ${response.status}`)
  const isContinued = response.status === 206
  const left = bytes - (isContinued ? present : 0)
  const file = createWriteStream(part.path, { flags: isContinued ? 'a' : 'w' })
  const tooLong = (): Error => new Error(`it sent more than ${left} bytes`)
  await pipeline(
    response.body,
    async function* (chunks) {
      for await (const chunk of limitBytes(chunks, left, tooLong)) {
        progress()
        yield chunk
      }
    },
    file
  )
  if (part.receivedBytes < bytes) throw new Error(`it sent ${part.receivedBytes} of ${bytes} bytes`)
}

const messageOf = ({ cause, message }: Error): string => (cause instanceof Error ? cause.message : message)
