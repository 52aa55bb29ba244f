/**
 * The share of a token in the disk that holds a node's images. It counts the files themselves, because images share
 * layers, and because an upload that fails or gets no name stays for a day too.
 */
import { statfsSync, statSync } from 'node:fs'
import { STORED_SHARE } from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import { FREE_MIN_BYTES } from '../os/files.ts'

/** Between this and the minimum, only admins add images. */
const RESERVED_BYTES = FREE_MIN_BYTES * 1.25

/** Counts one upload or pull. */
export interface SpaceClaim {
  /** Count the bytes of a file as it is written. The returned stream fails when the caller gets no more. */
  meter(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer>
  /** Count a file that is about to be stored, in place of the metered bytes. @throws if the caller gets no more */
  keep(path: string, sha256: string): void
  end(): void
}

/** The claim of an admin. */
export const UNCOUNTED: SpaceClaim = { meter: chunks => chunks, keep() {}, end() {} }

interface Account {
  /** The sizes of stored images and layers, by their SHA-256. */
  readonly files: Map<string, number>
  meteredBytes: number
  claims: number
}

export class SpaceShares {
  readonly #directory: () => string
  readonly #fileOf: (sha256: string) => string | null
  readonly #accounts = new Map<string, Account>()

  constructor(directory: () => string, fileOf: (sha256: string) => string | null) {
    this.#directory = directory
    this.#fileOf = fileOf
  }

  /** @param owned - images and layers that count beside those which the actor has brought since this role started */
  claim(actor: string, owned: readonly string[]): SpaceClaim {
    const account = this.#accountOf(actor, owned)
    const directory = this.#directory()
    let metered = 0
    const count = (bytes: number): void => {
      metered += bytes
      account.meteredBytes += bytes
    }
    account.claims++
    return {
      async *meter(chunks) {
        for await (const chunk of chunks) {
          count(chunk.length)
          checkShare(actor, account, directory)
          yield chunk
        }
      },
      keep(path, sha256) {
        count(-metered)
        account.files.set(sha256, statSync(path).size)
        checkShare(actor, account, directory)
      },
      end() {
        count(-metered)
        account.claims--
      }
    }
  }

  #accountOf(actor: string, owned: readonly string[]): Account {
    const account = this.#accounts.getOrInsert(actor, { files: new Map<string, number>(), meteredBytes: 0, claims: 0 })
    if (account.claims > 0) return account // A file that was just counted may not have its name yet.
    for (const sha256 of new Set([...account.files.keys(), ...owned])) {
      const path = this.#fileOf(sha256)
      if (path === null) account.files.delete(sha256)
      else account.files.set(sha256, statSync(path, { throwIfNoEntry: false })?.size ?? 0)
    }
    return account
  }
}

function checkShare(actor: string, { files, meteredBytes }: Account, directory: string): void {
  const { blocks, bavail, bsize } = statfsSync(directory)
  const share = blocks * bsize * STORED_SHARE
  const free = bavail * bsize
  if (free < RESERVED_BYTES)
    throw new Error(`the disk for images on this node has only ${formatSize(free)} free, which is reserved for admins`)
  if (free >= share) return
  const own = [...files.values()].reduce((sum, bytes) => sum + bytes, meteredBytes)
  if (own <= share) return
  throw new Error(
    `${actor} has ${formatSize(own)} of images on this node, and the last ${formatSize(share)} of its disk are ` +
      'reserved for others. A node deletes an image a day after the last release that uses it is removed'
  )
}
