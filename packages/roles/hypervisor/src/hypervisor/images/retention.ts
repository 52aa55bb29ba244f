/**
 * Decides which images a node keeps, deletes and fetches, so that two nodes always have each one.
 *
 * Pure. All nodes rank each other for an image in the same order, so they need not agree: a node only deletes its copy
 * when two that come before it have one. Nodes behind different routers may not reach each other, so a public node
 * keeps a copy whatever those behind NAT have.
 */
import { createHash } from 'node:crypto'

const COPIES = 2
/** An unused copy is kept for a day: the next guest may need it. */
const UNUSED_MS = 86_400_000
/** A node waits this long for each node that ranks before it, and only then fetches a missing copy itself. */
const TURN_MS = 120_000

export interface ImageNode {
  readonly id: string
  readonly reachable: boolean
  readonly images: readonly string[]
  readonly observedAddress?: string | undefined
}

export interface ImageInventory {
  readonly self: string
  readonly isBehindNat?: boolean | undefined
  /** The other hypervisors. */
  readonly others: readonly ImageNode[]
  /** Hashes of the images in the log. */
  readonly wanted: ReadonlySet<string>
  /** When each complete image was last needed, in milliseconds since 1970, by its hash. */
  readonly present: ReadonlyMap<string, number>
  readonly nowMs: number
}

/** Rendezvous hashing: each image has an order of its own, so that no node has them all. */
const rank = (sha256: string, node: string): string => createHash('sha256').update(`${sha256} ${node}`).digest('hex')

const comeBefore = (sha256: string, self: string, nodes: readonly ImageNode[]): number =>
  nodes.filter(({ id }) => rank(sha256, id) < rank(sha256, self)).length

export const isPublic = ({ observedAddress }: ImageNode): boolean => observedAddress === undefined

/** Copies that can be deleted, if no guest on this node needs them. */
export const unusedImages = ({
  self,
  isBehindNat,
  others,
  wanted,
  present,
  nowMs
}: ImageInventory): readonly string[] =>
  [...present]
    .filter(([, neededMs]) => nowMs - neededMs > UNUSED_MS)
    .map(([sha256]) => sha256)
    .filter(sha256 => {
      const holders = others.filter(({ reachable, images }) => reachable && images.includes(sha256))
      return !wanted.has(sha256) || comeBefore(sha256, self, isBehindNat ? holders : holders.filter(isPublic)) >= COPIES
    })

/**
 * The copies that a node tells others about, if it cannot name all. Those of removed releases pile up for a day, and
 * must not crowd out the images in the log. The result is sorted, so that the mere use of an image changes no fact.
 */
export const imagesToAnnounce = ({ wanted, present }: ImageInventory, countMax: number): readonly string[] =>
  [...present]
    .sort(([one, oneMs], [other, otherMs]) => Number(wanted.has(other)) - Number(wanted.has(one)) || otherMs - oneMs)
    .slice(0, countMax)
    .map(([sha256]) => sha256)
    .sort()

/**
 * Images that too few nodes have, and that this one fetches.
 *
 * @param lacking - since when there were too few of each, in milliseconds since 1970; changed by this function
 */
export function imagesToFetch(
  { self, isBehindNat, others, wanted, present, nowMs }: ImageInventory,
  lacking: Map<string, number>
): readonly string[] {
  const reachable = others.filter(one => one.reachable)
  return [...wanted].filter(sha256 => {
    const holders = reachable.filter(({ images }) => images.includes(sha256))
    const needsPublicCopy = !isBehindNat && !holders.some(isPublic)
    const isLacking = !present.has(sha256) && holders.length > 0 && (holders.length < COPIES || needsPublicCopy)
    if (!isLacking) {
      lacking.delete(sha256)
      return false
    }
    const sinceMs = lacking.getOrInsert(sha256, nowMs)
    const candidates = reachable.filter(one => (needsPublicCopy ? isPublic(one) : !holders.includes(one)))
    const turn = comeBefore(sha256, self, candidates)
    return nowMs - sinceMs >= turn * TURN_MS
  })
}
