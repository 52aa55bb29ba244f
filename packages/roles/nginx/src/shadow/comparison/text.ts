/**
 * Compares texts word by word, so that a time or an id in a page hides nothing beside it. White space does not count.
 * A place is named by its tag and a checksum of the word before it, which are the same in every answer. Pure.
 */
import { crc32 } from 'node:zlib'
import { type Alike, type Differences, note } from './differences.ts'

/** Times, ids, tokens and prices are one word each. */
const WORD = String.raw`[\p{L}\p{N}_-]+(?:[.:+%~]+[\p{L}\p{N}_-]+)*`
const TOKENS = new RegExp(String.raw`${WORD}|\S`, 'gu')

/**
 * After a difference, up to `WINDOW` tokens are skipped to find `ANCHOR` common tokens, where the texts agree again.
 */
const WINDOW = 200
const ANCHOR = 3
/** A word of this length counts as two tokens, since it is less likely than punctuation to match by chance. */
const LONG_WORD = 4
/** If both sides skip the same number of tokens, up to this one, a single common token is enough as an anchor. */
const REPLACED_MAX = 3
/**
 * The budget of work for one text, and what naming a place costs. When it is used up, all the rest is one difference.
 */
const STEPS_MAX = 1_000_000
const STEPS_OF_PLACE = 500
const DISTANCE_MAX = 9
const SHOWN_BEFORE = 4

/** The candidate has replaced `length` old tokens, from the index `at`, with the tokens in `candidate`. */
interface Change {
  readonly at: number
  readonly length: number
  readonly candidate: readonly string[]
}

type Tokens = readonly string[]
const tokensOf = (text: string): Tokens => text.match(TOKENS) ?? []

/** @returns how many tokens each side must skip until they agree again; null if they do not soon */
function skipsToAgreement(old: Tokens, candidate: Tokens, from: number, to: number): readonly [number, number] | null {
  const agrees = (one: number, other: number, length: number): boolean => {
    for (let [index, weight] = [0, 0]; weight < length; index++) {
      const token = old[from + one + index]
      if (token !== candidate[to + other + index]) return false
      weight += (token?.length ?? 0) >= LONG_WORD ? 2 : 1
    }
    return from + one <= old.length && to + other <= candidate.length
  }
  for (let both = 1; both <= WINDOW; both++)
    for (let one = 0; one <= both; one++) {
      const isReplacement = 2 * one === both && one <= REPLACED_MAX
      if (agrees(one, both - one, isReplacement ? 1 : ANCHOR)) return [one, both - one]
    }
  return null
}

function* changesOf(old: Tokens, candidate: Tokens, alike: Alike): Generator<Change, void, void> {
  let from = 0
  let to = 0
  let steps = 0
  while (from < old.length || to < candidate.length) {
    const one = old[from]
    const other = candidate[to]
    const isSame = one === other || (one !== undefined && other !== undefined && alike(one, other))
    const skips = isSame ? [1, 1] : steps < STEPS_MAX ? skipsToAgreement(old, candidate, from, to) : null
    const [length = old.length - from, added = candidate.length - to] = skips ?? []
    const isOneByOne = length === added && skips !== null
    const [removed, inserted] = isOneByOne ? [1, 1] : [length, added]
    if (!isSame) {
      steps += STEPS_OF_PLACE + (length + added) ** 2 / 2
      yield { at: from, length: removed, candidate: candidate.slice(to, to + inserted) }
    }
    from += removed
    to += inserted
  }
}

const TAG = /^[a-z][a-z0-9]{0,9}$/
const LOOK_BACK = 200

/**
 * Name a place in the text.
 *
 * @param changed - the indexes of earlier tokens that differ, which cannot serve as landmarks
 */
function placeOf(old: Tokens, at: number, changed: ReadonlySet<number>): string {
  const from = Math.max(0, at - LOOK_BACK)
  const before = old.slice(from, at)
  const wordAt = before.findLastIndex((token, index) => /^\p{L}+$/u.test(token) && !changed.has(from + index))
  const tag = before.findLast((token, index) => before[index - 1] === '<' && TAG.test(token))
  const sum = crc32(`${before[wordAt]} ${Math.min(before.length - wordAt, DISTANCE_MAX)}`) % 0x1_0000
  return `${tag === undefined ? '' : ` in <${tag}>`} #${sum.toString(16).padStart(4, '0')}`
}

/** An ID has at most `ID_TOKENS_MAX` tokens, and two IDs differ in length by at most `ID_VARIES_BY` tokens. */
const ID_VARIES_BY = 3
const ID_TOKENS_MAX = 12

/** Classify a change by its size. A long change that begins at an ID would otherwise pass for the noise of that ID. */
function extentOf({ at, length, candidate }: Change, old: Tokens): string {
  if (length > ID_TOKENS_MAX && at + length === old.length) return 'rest'
  const isShort = Math.max(length, candidate.length) <= ID_TOKENS_MAX
  return isShort && Math.abs(length - candidate.length) <= ID_VARIES_BY ? 'text' : 'passage'
}

/** @param field - of the whole text, followed by a space; empty for a body */
export function compareTexts(old: string, candidate: string, alike: Alike, found: Differences, field = ''): void {
  if (old === candidate) return
  const tokens = tokensOf(old)
  const changed = new Set<number>()
  for (const change of changesOf(tokens, tokensOf(candidate), alike)) {
    const { at, length, candidate: added } = change
    const shown = (own: Tokens): string =>
      [...tokens.slice(Math.max(0, at - SHOWN_BEFORE), at), ...own.slice(0, WINDOW)].join(' ')
    const name = `${field}(${extentOf(change, tokens)}${placeOf(tokens, at, changed)})`
    const removed = tokens.slice(at, at + length)
    note(found, name, shown(removed), shown(added), [removed.join(''), added.join('')])
    for (let next = at; next < at + length; next++) changed.add(next)
  }
}

export const areTextsAlike = (old: string, candidate: string, alike: Alike): boolean =>
  old === candidate || changesOf(tokensOf(old), tokensOf(candidate), alike).next().done === true
