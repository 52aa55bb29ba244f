/**
 * Makes and asks the summary of a block of the log. It may claim a text that the block lacks, but never lacks one.
 *
 * Most entries are events, and parsing them takes four times as long as reading them. So their texts are hashed as
 * they are in the JSON.
 */
import type { BlockSummary } from '@hivemind/db'
import type { SkimmedEvent } from '@hivemind/wire'

/** Longer texts are no names. */
export const TEXT_MAX = 256
/** An escape has up to six bytes. */
const TEXT_BYTES_MAX = 6 * TEXT_MAX
const HASHES_MAX = 16_384

const QUOTE = 0x22
const COLON = 0x3a
const BACKSLASH = 0x5c

/** FNV-1a, cut to the 30 bits that V8 holds without an allocation. Summaries store it, so it must never change. */
function hashOf(bytes: Uint8Array, from = 0, end = bytes.length): number {
  let hash = 0x811c9dc5 | 0
  for (let at = from; at < end; at++) hash = Math.imul(hash ^ (bytes[at] as number), 0x01000193)
  return hash >>> 2
}

export const mayHaveText = ({ hashes }: BlockSummary, text: string): boolean =>
  hashes === null || hashes.includes(hashOf(Buffer.from(text)))

export class SummaryBuilder {
  readonly #actors = new Set<string>()
  readonly #types = new Set<string>()
  readonly #hashes = new Set<number>()

  /** Whether it has too many texts to be of use, so that further ones need not be found. */
  get isFull(): boolean {
    return this.#hashes.size > HASHES_MAX
  }

  addType(type: string): void {
    this.#types.add(type)
  }

  add(actor: string, texts: readonly string[]): void {
    this.#actors.add(actor)
    for (const text of texts) this.#addText(text)
  }

  addEvent({ actor, event, body }: SkimmedEvent): void {
    this.#actors.add(actor)
    this.#types.add(event)
    for (let at = 0; at < body.length && !this.isFull; at++) {
      if (body[at] !== QUOTE) continue
      const from = at + 1
      let hasEscape = false
      for (at = from; at < body.length && body[at] !== QUOTE; at++) {
        if (body[at] !== BACKSLASH) continue
        hasEscape = true
        at++
      }
      if (body[at + 1] === COLON || at - from > TEXT_BYTES_MAX) continue
      if (hasEscape) this.#addText(unescaped(body.subarray(from - 1, at + 1)))
      else this.#hashes.add(hashOf(body, from, at))
    }
  }

  finish(): BlockSummary {
    const hashes = this.isFull ? null : Uint32Array.from(this.#hashes)
    return { actors: [...this.#actors], types: [...this.#types], hashes }
  }

  #addText(text: string): void {
    if (!this.isFull) this.#hashes.add(hashOf(Buffer.from(text)))
  }
}

/** An entry with invalid JSON matches no search, and must not make searches fail. */
function unescaped(json: Uint8Array): string {
  try {
    return JSON.parse(Buffer.from(json).toString()) as string
  } catch {
    return ''
  }
}
