/**
 * An isolated clone makes its own session cookies, tokens and ids. Clients know only those of the old instances, so
 * each is paired with the one that the clone has answered in its place, and replaced in later copies. Pure.
 */
import type { Answer } from '../comparison/answers.ts'
import { readCookies, SESSION_LENGTH } from '../comparison/cookies.ts'
import { haveSimilarLengths } from '../comparison/shapes.ts'
import { Serials } from './serials.ts'

/** The limit for all pairs together. Above it, the oldest pairs are dropped. */
const CHARACTERS_MAX = 4 * 1_024 * 1_024
const ID_MAX = 4_096
/**
 * From `SURE_LENGTH` on, a word can be a generated ID. A shorter one may be a name or a price, so it counts only in the
 * answer to a write, and if the two words have little in common.
 */
const SURE_LENGTH = 16
const LIKELY_LENGTH = 6
/** The words of `comparison/text.ts`, as far as ids have them. */
const WORDS = /[\w-]+(?:[.:+%~]+[\w-]+)*/g

const isMixed = (word: string): boolean =>
  word.length <= ID_MAX &&
  /^[\w.:+%~-]+$/.test(word) &&
  !/^[\d:.TZ+-]+$/.test(word) &&
  /\d|[a-z][A-Z].*[a-z][A-Z]/.test(word)

/** Whether two differing words both look like random IDs or tokens. */
export function lookGenerated(old: string, own: string, isWrite: boolean): boolean {
  const length = Math.min(old.length, own.length)
  if (length < (isWrite ? LIKELY_LENGTH : SURE_LENGTH) || !(isMixed(old) || isMixed(own))) return false
  if (length >= SURE_LENGTH) return haveSimilarLengths(old, own)
  return old.length === own.length && [...old].filter((sign, index) => sign === own[index]).length < length / 2
}

export class OwnIds {
  readonly serials = new Serials()
  readonly #pairs = new Map<string, string>()
  #characters = 0

  isPair(old: string, own: string): boolean {
    return this.#pairs.get(old) === own
  }

  /** Whether a path ends with an id that each side has made for itself, and so leads to something new. */
  endsWithPair(target: string): boolean {
    return this.#pairs.has(
      target
        .replace(/\?.*/s, '')
        .split('/')
        .findLast(segment => segment !== '') ?? ''
    )
  }

  add(old: string, own: string): void {
    if (old === own || old.length + own.length > 2 * ID_MAX) return
    this.#remove(old)
    // The strings are copied, because V8 keeps the whole answer in memory for a slice of it.
    this.#pairs.set(structuredClone(old), structuredClone(own))
    this.#characters += old.length + own.length
    for (const oldest of this.#pairs.keys()) {
      if (this.#characters <= CHARACTERS_MAX) break
      this.#remove(oldest)
    }
  }

  /**
   * Pair the cookies that both sides have set. The bare values are paired too, because scripts send them in headers.
   */
  addCookies(old: Answer, candidate: Answer): void {
    const own = readCookies(candidate.cookies)
    for (const [name, { value }] of readCookies(old.cookies)) {
      const twin = own.get(name)?.value
      if (twin === undefined || value.length < SESSION_LENGTH) continue
      this.add(`${name}=${value}`, `${name}=${twin}`)
      if (lookGenerated(value, twin, false)) this.add(value, twin)
    }
  }

  /** Pair the ETags of two answers, because a later write may name one in `If-Match`. */
  addTag({ headers: { etag: old } }: Answer, { headers: { etag: own } }: Answer): void {
    if (old !== undefined && own !== undefined) this.add(`ETag ${old}`, own)
  }

  translateTag(header: string): string {
    return this.#pairs.get(`ETag ${header}`) ?? this.translate(header)
  }

  translate(text: string): string {
    const own = this.serials.translate(text)
    if (this.#pairs.size === 0) return own
    return this.#pairs.get(text) ?? own.replace(WORDS, word => this.#pairs.get(word) ?? this.#translateParts(word))
  }

  /** Translate an ID that is only a part of a word, as in `ID.json`. */
  #translateParts(word: string): string {
    return word.replace(/[\w-]+/g, part => this.#pairs.get(part) ?? part)
  }

  translateCookies(header: string): string {
    return header
      .split(/;\s*/)
      .map(cookie => this.#pairs.get(cookie) ?? cookie)
      .join('; ')
  }

  #remove(old: string): void {
    const own = this.#pairs.get(old)
    if (own !== undefined) this.#characters -= old.length + own.length
    this.#pairs.delete(old)
  }
}
