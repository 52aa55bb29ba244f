/** Makes files and links under a temporary name, so that each replaces another only when it is complete. */
import {
  closeSync,
  fchmodSync,
  fchownSync,
  fsyncSync,
  ftruncateSync,
  futimesSync,
  openSync,
  renameSync,
  unlinkSync,
  writeSync
} from 'node:fs'
import { dirname, join } from 'node:path'
import { atEntry, atTwoEntries, type FileTree } from './file-tree.ts'
import { partialName } from './leftovers.ts'

/** The usual block of a file system, and so the smallest hole. */
const ZEROS = Buffer.alloc(4_096)

export interface NewFile {
  readonly mode: number
  readonly mtime: Date | undefined
  /** Undefined to leave the file to the user of this process, whose umask applies then. */
  readonly owner: readonly [uid: number, gid: number] | undefined
  /** Whether its zeros become holes. Other files keep their blocks, which a database may have reserved. */
  readonly hasHoles: boolean
  readonly isReplacement: boolean
}

export interface FileWriter {
  readonly write: (bytes: Buffer) => void
  readonly end: () => void
}

export class PartialFile {
  readonly #tree: FileTree
  readonly #onPartial: ((path: string) => void) | undefined
  readonly #name = partialName()
  #path: string | undefined
  #descriptor: number | undefined

  constructor(tree: FileTree, onPartial: ((path: string) => void) | undefined) {
    this.#tree = tree
    this.#onPartial = onPartial
  }

  /** @param create - makes something without content at the path that it gets */
  createLink(path: string, create: (partial: string) => void): void {
    create(this.#begin(path))
    this.#complete(path)
  }

  createFile(path: string, { mode, mtime, owner, hasHoles, isReplacement }: NewFile): FileWriter {
    const file = atEntry(this.#tree, this.#begin(path), place => openSync(place, 'wx', mode))
    this.#descriptor = file
    let size = 0
    return {
      write(bytes) {
        for (const [start, end] of hasHoles ? rangesWithData(bytes, size) : [[0, bytes.length] as const])
          for (let at = start; at < end;) at += writeSync(file, bytes, at, end - at, size + at)
        size += bytes.length
      },
      end: () => {
        if (hasHoles) ftruncateSync(file, size)
        if (mtime !== undefined) futimesSync(file, mtime, mtime)
        if (owner !== undefined) {
          fchmodSync(file, mode)
          fchownSync(file, ...owner)
        }
        if (isReplacement) fsyncSync(file) // Otherwise a power cut could leave neither the old content nor the new.
        this.#descriptor = undefined
        closeSync(file)
        this.#complete(path)
      }
    }
  }

  /** Remove what is incomplete. */
  discard(): void {
    try {
      if (this.#descriptor !== undefined) closeSync(this.#descriptor)
      if (this.#path !== undefined) atEntry(this.#tree, this.#path, unlinkSync)
    } catch {
      /* The error that has ended the copy says more. */
    }
  }

  #begin(path: string): string {
    this.#path = join(dirname(path), this.#name)
    this.#onPartial?.(this.#path)
    return this.#path
  }

  #complete(path: string): void {
    atTwoEntries(this.#tree, join(dirname(path), this.#name), path, renameSync)
    this.#path = undefined
  }
}

/** @param offset - where these bytes are in their file */
function rangesWithData(bytes: Buffer, offset: number): Array<[start: number, end: number]> {
  const ranges: Array<[number, number]> = []
  for (let start = 0, end = 0; start < bytes.length; start = end) {
    end = Math.min(bytes.length, start + ZEROS.length - ((offset + start) % ZEROS.length))
    if (bytes.compare(ZEROS, 0, end - start, start, end) === 0) continue
    const last = ranges.at(-1)
    if (last?.[1] === start) last[1] = end
    else ranges.push([start, end])
  }
  return ranges
}
