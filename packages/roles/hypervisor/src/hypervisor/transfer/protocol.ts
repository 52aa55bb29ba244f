/** What the server and the client of files have in common. */
import * as z from 'zod'
import type { DiskCopy } from './peer-transfer.ts'

export const imagePath = (sha256: string): string => `/images/${sha256}`

/** The list of disks. Each one is below it. */
export const diskPath = ({ vm, install, move, node }: DiskCopy): string =>
  `/disks/${encodeURIComponent(vm)}/${install}/${move}/${encodeURIComponent(node)}`

export interface FilePath {
  readonly image: string | null
  readonly copy: DiskCopy | null
  /** Empty for the list. */
  readonly name: string
}

/** @returns null for any other path */
export function readPath (path: string): FilePath | null {
  const [, kind, first = '', install, move, node = '', name = '', ...rest] = path.split('/').map(decodeURIComponent)
  if (rest.length > 0) return null
  if (kind === 'images' && install === undefined) return { image: first, copy: null, name: '' }
  if (kind !== 'disks' || node === '' || !isEntry(name)) return null
  return { image: null, copy: { vm: first, install: Number(install), move: Number(move), node }, name }
}

const isEntry = (name: string): boolean => !/^\.{1,2}$|\/|\0/.test(name)

/** SHA-256 of what was sent. */
export const HASH_TRAILER = 'x-content-sha256'
/** A connection on which nothing moves for so long is closed. */
export const IDLE_MS = 15_000

export const fileMap = z.object({
  size: z.int().min(0),
  /** Where it has data. All else is zero. */
  ranges: z.array(z.tuple([z.int().min(0), z.int().min(1)]))
})

export const diskList = z.array(z.object({
  name: z.string().min(1).max(255).refine(isEntry, 'expected the name of a file'),
  isTree: z.boolean(),
  /** Size of a file system whose files can be fetched as a tree. Release 0.1.2 neither says nor reads it. */
  fileSystemMiB: z.int().min(0).optional(),
  /** Then that tree is a stream of `btrfs send`. */
  isProtected: z.boolean().optional()
})).max(10_000)
export type DiskList = z.output<typeof diskList>
