/**
 * The facts that describe kept disks.
 *
 * A node keeps disks when the log does not know their guest, or knows it in another state, for example after `vm
 * undefine` or a restore of the cluster. The node leaves such disks unchanged, and publishes what `placement` needs to
 * define the guest again, which is called an adoption.
 */
import { randomBytes } from 'node:crypto'
import { deflateSync, inflateSync } from 'node:zlib'
import * as z from 'zod'

export const newStamp = (): string => randomBytes(6).toString('hex')

/** Part of the fact about a guest. */
export const keptFact = z.object({
  id: z.string().max(128),
  name: z.string().max(128),
  /** Why the disks are kept: how the log differs from them. */
  why: z.string().max(200),
  install: z.int().min(0),
  /** Number of the move that brought the disks here. */
  origin: z.int().min(0),
  /** Number of the start that the guest runs for; null if it does not run. */
  run: z.int().min(0).nullable(),
  /** A container has mounted this volume. */
  isMounted: z.boolean().optional(),
  isShared: z.boolean(),
  /** For shared disks that another node may have used since: the id that this other node had at the time. */
  holder: z.string().max(128).optional(),
  /** The addresses of the guest, which `placement` does not assign to other guests. */
  addresses: z.array(z.string().max(15)).max(8),
  /** What the disks take on their node; absent while they are in use, or if they are folders. */
  sizeMiB: z.int().min(0).optional(),
  /** When they were last written, in milliseconds since 1970; absent while they are in use, unless replaced. */
  writtenAt: z.int().min(0).max(8e15).optional(),
  /** Whether the refresh of a copy has replaced them. */
  isDisposable: z.boolean().optional(),
  /** When the node deletes the disks, in milliseconds since 1970; 0 for never. */
  deleteAt: z.int().min(0).max(8e15)
})
export type KeptFact = z.output<typeof keptFact>

/** Whether the disks stay until they are adopted or discarded. */
export const neverExpires = ({ deleteAt }: Pick<KeptFact, 'deleteAt'>): boolean => deleteAt === 0

export const isInUse = ({ run, isMounted }: KeptFact): boolean => run !== null || isMounted === true

const savedRow = z.object({
  id: z.string(),
  kind: z.string(),
  name: z.string(),
  definition: z.record(z.string(), z.unknown()),
  tags: z.record(z.string(), z.string())
})
export type SavedRow = z.output<typeof savedRow>

/** The resource of a guest as its node saw it last, and its image and networks. */
export const savedGuest = z.object({ row: savedRow, needs: z.array(savedRow).max(32) })
export type SavedGuest = z.output<typeof savedGuest>

/** A fact has at most 8 KiB, and a definition may have more. */
const PART_LENGTH = 7_000
const SAVED_BYTES_MAX = 1_048_576

const partName = (id: string, at: number): string => `${id.toLowerCase()}-saved-${at}`

/** Compress a saved guest, and split it into facts for the topic `GUESTS`. */
export function savedFacts(saved: SavedGuest): ReadonlyArray<readonly [string, string]> {
  const text = deflateSync(JSON.stringify(saved)).toString('base64')
  return Array.from({ length: Math.ceil(text.length / PART_LENGTH) }, (_, at) => [
    partName(saved.row.id, at),
    text.slice(at * PART_LENGTH, (at + 1) * PART_LENGTH)
  ])
}

/**
 * The reverse of `savedFacts`.
 *
 * @returns null if the parts are missing or invalid
 */
export function readSaved(id: string, facts: Readonly<Record<string, unknown>>): SavedGuest | null {
  const parts: unknown[] = []
  while (typeof facts[partName(id, parts.length)] === 'string') parts.push(facts[partName(id, parts.length)])
  try {
    const json = inflateSync(Buffer.from(parts.join(''), 'base64'), { maxOutputLength: SAVED_BYTES_MAX })
    return savedGuest.parse(JSON.parse(json.toString()))
  } catch {
    return null
  }
}
