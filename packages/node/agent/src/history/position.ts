/**
 * Positions in the log. A position has the index of an entry and the first 48 bits of its chain hash, so it names one
 * history: after a restore, it is valid exactly if its entry has survived. Users treat it as opaque text.
 */
import { type Index, index as toIndex } from '@hivemind/base'
import type { Wal } from '@hivemind/wal'

/** A place in the log, after which a reader continues. Index 0 is the place before the first entry. */
export interface Place {
  readonly index: Index
  readonly position: string
}

export const POSITION_HASH_BYTES = 6
const HASH_DIGITS = 2 * POSITION_HASH_BYTES
const POSITION = /^(0|[1-9]\d{0,14})-[0-9a-f]{12}$/

/** @param hash - the chain hash through the entry, in hexadecimal */
export const positionOf = (index: number, hash: string): string => `${index}-${hash.slice(0, HASH_DIGITS)}`

/** @returns null if the text is no position */
export function readPosition(text: string): Place | null {
  const [, digits] = POSITION.exec(text) ?? []
  return digits === undefined ? null : { index: toIndex(Number(digits)), position: text }
}

/** @returns null if the log cannot tell; it also knows the position just before its first entry */
export function positionIn(wal: Pick<Wal, 'hashAt'>, index: Index): string | null {
  const hash = wal.hashAt(index)
  return hash === 0 && index > 0 ? null : positionOf(index, hash.toString(16).padStart(HASH_DIGITS, '0'))
}
