/**
 * How hypervisors fetch files from each other: the paths and messages of HTTP, and the encryption below it.
 *
 * Instead of certificates, the connection uses a key that only the hypervisors of the cluster have. It is TLS 1.3 with
 * a pre-shared key and a Diffie-Hellman exchange (RFC 8446, psk_dhe_ke), so a key that leaks later decrypts no traffic
 * that was recorded before.
 */

import { hkdfSync } from 'node:crypto'
import type { TLSSocket, TlsOptions } from 'node:tls'
import * as z from 'zod'

/** Identifies the disks that the target of a move asks for. */
export interface DiskCopy {
  /** Id of the guest. */
  readonly vm: string
  readonly install: number
  readonly move: number
  /** The node that the guest moves to. */
  readonly node: string
}

export const imagePath = (sha256: string): string => `/images/${sha256}`

/** The path of the list of a guest's disks. Each disk has a path below it. */
export const diskUrlPath = ({ vm, install, move, node }: DiskCopy): string =>
  `/disks/${encodeURIComponent(vm)}/${install}/${move}/${encodeURIComponent(node)}`

export interface FilePath {
  readonly image: string | null
  readonly copy: DiskCopy | null
  /** The name of a disk; empty for the list of disks. */
  readonly name: string
}

/** @returns null for any other path */
export function readPath(path: string): FilePath | null {
  const [, kind, first = '', install, move, node = '', name = '', ...rest] = path.split('/').map(decodeURIComponent)
  if (rest.length > 0) return null
  if (kind === 'images' && install === undefined) return { image: first, copy: null, name: '' }
  if (kind !== 'disks' || node === '' || !isEntry(name)) return null
  return { image: null, copy: { vm: first, install: Number(install), move: Number(move), node }, name }
}

const isEntry = (name: string): boolean => !/^\.{1,2}$|\/|\0/.test(name)

/** The HTTP trailer with the SHA-256 of the body. */
export const HASH_TRAILER = 'x-content-sha256'
/** A connection on which nothing moves for so long is closed. */
export const IDLE_MS = 15_000

export const fileMap = z.object({
  size: z.int().min(0),
  /** Where the file has data. All else is zero. */
  ranges: z.array(z.tuple([z.int().min(0), z.int().min(1)]))
})

export const diskList = z
  .array(
    z.object({
      name: z.string().min(1).max(255).refine(isEntry, 'expected a file name'),
      isTree: z.boolean(),
      /** Size of a file system whose files can be fetched as a tree. */
      fileSystemMiB: z.int().min(0).optional(),
      /** If this is set, the tree is a stream of `btrfs send`. */
      isProtected: z.boolean().optional()
    })
  )
  .max(10_000)
export type DiskList = z.output<typeof diskList>

/** Where the disks of a guest arrive. */
export interface DiskTarget {
  readonly directory: string
  /** The file that this node would mount. */
  readonly fileSystem?: { readonly name: string; readonly point: string } | undefined
}

const IDENTITY = 'hypervisor'
const KEY_BYTES = 32

/** A pre-shared key is tied to the hash function of the cipher suite, which is SHA-256 in these. */
const SUITES = {
  minVersion: 'TLSv1.3',
  maxVersion: 'TLSv1.3',
  ciphers: 'TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256'
} as const satisfies TlsOptions

/** Derive a key for one purpose. If it leaks, it reveals neither the secret nor the other keys. */
export const deriveKey = (secret: Uint8Array, purpose: string): Buffer =>
  Buffer.from(hkdfSync('sha256', secret, '', `hivemind hypervisor: ${purpose}`, KEY_BYTES))

/** @param key - returns the current key; while it returns null, every connection is refused */
export const serverOptions = (key: (socket: TLSSocket) => Buffer | null): TlsOptions => ({
  ...SUITES,
  pskCallback: (socket, identity) => (identity === IDENTITY ? key(socket) : null)
})

export const clientOptions = (psk: Buffer) => ({
  ...SUITES,
  pskCallback: () => ({ identity: IDENTITY, psk }),
  // Only called when the server has chosen a certificate instead of the key.
  checkServerIdentity: () => new Error("the other side does not have the hypervisors' transfer key"),
  maxCachedSessions: 0 // Each connection proves that both sides have the present key.
})
