/**
 * Two writes that ran at the same time may reach a clone in the other order, and that can show for ever: two comments
 * are swapped, or the other edit has won. This remembers what tells such writes apart, and recognises the answers in
 * which those marks have changed places. Pure.
 */
import type { TappedRequest } from '../../taps/tap-queue.ts'
import { parseJson } from '../comparison/json.ts'
import type { IdPair } from './serials.ts'

const WRITES_MAX = 16
const RACES_MAX = 500
const VALUES_MAX = 16
/** Matches a run of characters that no format escapes. Numbers and shorter words would be found on every page. */
const PLAIN_TEXT = /[A-Za-z][A-Za-z0-9 ]{1,60}[A-Za-z0-9]/

export interface WriteOutcome {
  readonly oldStatus: number
  readonly ownStatus: number
  /** The IDs of the row that the write has created on both sides. */
  readonly id: IdPair | undefined
}

interface Write extends WriteOutcome, Pick<TappedRequest, 'name' | 'endMs'> {
  readonly texts: ReadonlyMap<string, string>
}

/** Two texts, by which the first and the second write of a race can be recognised in an answer. */
type Marks = readonly [string, string]
interface Race {
  readonly old: Marks
  readonly own: Marks
}

/** A recognisable text from each field of a form or JSON object, by the name of the field. */
function textsOf(body: string): ReadonlyMap<string, string> {
  const json = parseJson(body)
  const entries = json === undefined ? [...new URLSearchParams(body)] : Object.entries(json ?? {})
  return new Map(
    entries.slice(0, VALUES_MAX).flatMap(([name, value]) => {
      const text = /csrf|token|pass/i.test(name) ? undefined : PLAIN_TEXT.exec(String(value))?.[0]
      // The strings are copied, because V8 keeps the whole body in memory for a slice of it.
      return text === undefined ? [] : [structuredClone([name, text] as const)]
    })
  )
}

/** The order in which the marks occur in a text: `010` for the first mark, the second, and the first again. */
function sequenceOf(text: string, marks: Marks): string {
  if (!marks.some(mark => text.includes(mark))) return ''
  const longestFirst = marks.toSorted((one, other) => other.length - one.length)
  // A part of a time or a price is no ID.
  const found = text.match(new RegExp(String.raw`(?<!\d[:.-])\b(?:${longestFirst.join('|')})\b(?![:.-]\d)`, 'g')) ?? []
  return found.map(mark => marks.indexOf(mark)).join('')
}

export class Races {
  #writes: readonly Write[] = []
  #races: Race[] = []

  /**
   * Note a write that overlapped another. Writes come in the order in which they have ended.
   *
   * @returns whether the clone has let the other of two writes win, such as two orders of the last item
   */
  add({ name, startMs, endMs, body = '' }: TappedRequest, outcome: WriteOutcome): boolean {
    const { id, oldStatus, ownStatus } = outcome
    const texts = textsOf(body)
    const rivals = this.#writes.filter(other => other.name === name && other.endMs >= startMs)
    for (const rival of rivals) {
      for (const [field, text] of texts) {
        const other = rival.texts.get(field) ?? text
        if (other !== text) this.#races.push({ old: [text, other], own: [text, other] })
      }
      if (id !== undefined && rival.id !== undefined && id.number < rival.id.number)
        this.#races.push({ old: [`${id.number}`, `${rival.id.number}`], own: [`${id.own}`, `${rival.id.own}`] })
    }
    this.#races = this.#races.slice(-RACES_MAX)
    this.#writes = [...this.#writes, { name, endMs, texts, ...outcome }].slice(-WRITES_MAX)
    return oldStatus !== ownStatus && rivals.some(one => one.oldStatus === ownStatus && one.ownStatus === oldStatus)
  }

  /** Whether two bodies show the writes of a race in different orders, or show different winners. */
  showIn(old: string, candidate: string): boolean {
    return this.#races.some(race => {
      const one = sequenceOf(old, race.old)
      const other = sequenceOf(candidate, race.own)
      return one !== other && one !== '' && other !== '' && new Set(one + other).size === 2
    })
  }
}
