/**
 * The chain hash: a SHA-256 over each entry and the hash before it. Two nodes with the same hash at an index have equal
 * logs up to there; lost and misdirected writes are found by it.
 *
 * Pure.
 */
import { hash } from 'node:crypto'
import type { EntryKind } from '../types.ts'
import { CHAIN_BYTES, copyChain, KIND_NUMBER, writeU64 } from './format.ts'

export const NO_CHAIN: Uint8Array = new Uint8Array(CHAIN_BYTES)
/** The hashes of an empty batch. */
export const NO_CHAINS: Buffer = Buffer.alloc(0)

const PREFIX_BYTES = CHAIN_BYTES + 17
const scratch = Buffer.alloc(64 * 1024)
/** The part of `scratch` that was hashed last. Consecutive entries often have the same length. */
let lastInput = scratch

/** The hashed fields of an entry. */
type Hashed = { readonly index: number; readonly term: number; readonly kind: EntryKind; readonly payload: Uint8Array }

/**
 * Chain hash after an entry: sha256(hash before ‖ u64 index ‖ u64 term ‖ u8 kind ‖ payload), little-endian.
 *
 * @returns a new buffer of 32 bytes
 */
export function chainAfter(before: Uint8Array, entry: Hashed): Uint8Array {
  const chain = Buffer.alloc(CHAIN_BYTES)
  chain.write(digest(before, 0, entry), 'binary')
  return chain
}

/** Whether the chain hash that is stored with an entry follows from the one before it. */
export function continuesChain(before: Uint8Array, entry: Hashed & { readonly chain: Uint8Array }): boolean {
  const expected = digest(before, 0, entry)
  for (let at = 0; at < CHAIN_BYTES; at++) if (entry.chain[at] !== expected.charCodeAt(at)) return false
  return true
}

/** Chain hashes after each of the entries, in one buffer. */
export function chainsAfter(before: Uint8Array, entries: readonly Hashed[]): Buffer {
  const chains = Buffer.alloc(entries.length * CHAIN_BYTES)
  for (let nth = 0; nth < entries.length; nth++) {
    const text =
      nth === 0
        ? digest(before, 0, entries[nth] as Hashed)
        : digest(chains, (nth - 1) * CHAIN_BYTES, entries[nth] as Hashed)
    chains.write(text, nth * CHAIN_BYTES, 'binary')
  }
  return chains
}

/** A digest as binary string: allocating a buffer for each one takes three times as long as the hash. */
function digest(before: Uint8Array, beforeAt: number, entry: Hashed): string {
  const bytes = PREFIX_BYTES + entry.payload.length
  const buffer = bytes <= scratch.length ? scratch : Buffer.allocUnsafe(bytes)
  copyChain(buffer, 0, before, beforeAt)
  writeU64(buffer, CHAIN_BYTES, entry.index)
  writeU64(buffer, CHAIN_BYTES + 8, entry.term)
  buffer[CHAIN_BYTES + 16] = KIND_NUMBER[entry.kind]
  buffer.set(entry.payload, PREFIX_BYTES)
  if (buffer !== scratch) return hash('sha256', buffer.subarray(0, bytes), 'binary')
  if (lastInput.length !== bytes) lastInput = scratch.subarray(0, bytes)
  return hash('sha256', lastInput, 'binary')
}

/** The first 48 bits of a chain hash as a number. */
export function shortHash(chains: Uint8Array, at = 0): number {
  let value = 0
  for (let byte = at; byte < at + 6; byte++) value = value * 256 + (chains[byte] as number)
  return value
}

export function sameChain(left: Uint8Array, right: Uint8Array): boolean {
  for (let at = 0; at < CHAIN_BYTES; at++) if (left[at] !== right[at]) return false
  return true
}
