/**
 * A clone numbers its new rows differently: PostgreSQL skips some numbers when it starts from a copy, and writes that
 * overlapped may reach the clone in the other order. So the two IDs that the sides have answered for the same new row
 * are a pair. A pair says nothing about any other row. Pure.
 *
 * A new row shows in the `Location` of a POST, the `id` in its answer, or the `id` that is read at a
 * new random address.
 */
import { type Differences, isWhole, type Values } from '../comparison/differences.ts'

/** PostgreSQL skips up to 32 values of a sequence, and overlapping writes may add as many. */
const DISTANCE_MAX = 64
/** Above this number, the oldest pairs are dropped. */
const PAIRS_MAX = 50_000
const LOCATION_FIELD = '(header location)'

/** `orders/5`, `Order #5`, `order_id=5` and `"orderId": 5`. A text that was compared has spaces between its tokens. */
const NAMED_ID = /\b([a-z][a-z_-]{0,39}?)( ?[/#] ?|_?id"? ?[:=] ?"?)([1-9]\d{0,14})(?![\w-]|\.\d)/gi
const NUMBER = /^"?([1-9]\d{0,14})"?$/
/** These keys of JSON only wrap a result, so the kind of row is taken from the path instead. */
const WRAPPER = /^(|data|results?|content|rows)$/

/** The kind of row that a name stands for. `order_items` and `orderItem` give the same result. */
const entityOf = (name: string): string =>
  name
    .toLowerCase()
    .replace(/[_-]/g, '')
    .replace(/(ies|y|[es]{1,4})$/, '')
const entityOfPath = (target: string): string =>
  entityOf(
    target
      .replace(/\?.*/s, '')
      .split('/')
      .findLast(segment => /^[a-z_-]{1,40}$/i.test(segment)) ?? ''
  )

/** @returns undefined for a field of JSON that is no id */
function entityOfField(field: string, target: string): string | undefined {
  const [key = '', parent = ''] = field.replaceAll('[]', '').split('.').reverse()
  if (/^(id|pk)$/i.test(key)) return WRAPPER.test(parent) ? entityOfPath(target) : entityOf(parent)
  const [, name] = /^(.+)(?:_id|Id|ID)$/.exec(key) ?? []
  return name === undefined ? undefined : entityOf(name)
}

interface Id {
  readonly entity: string
  readonly number: number
}
export interface IdPair extends Id {
  readonly own: number
}

const idsIn = (text: string): readonly Id[] =>
  [...text.matchAll(NAMED_ID)].map(([, name = '', , number]) => ({ entity: entityOf(name), number: Number(number) }))

/** @returns the ids that differ in a place; none if anything else does */
function pairsOf(field: string, values: Values, target: string): readonly IdPair[] {
  const { old, candidate } = values
  const entity = entityOfField(field, target)
  const number = NUMBER.exec(old)?.[1]
  const own = NUMBER.exec(candidate)?.[1]
  if (entity !== undefined && number !== undefined && own !== undefined)
    return [{ entity, number: Number(number), own: Number(own) }]
  if (!isWhole(values) || old.replace(NAMED_ID, '$1$2') !== candidate.replace(NAMED_ID, '$1$2')) return []
  const owns = idsIn(candidate)
  return idsIn(old)
    .map((id, index) => ({ ...id, own: owns[index]?.number ?? NaN }))
    .filter(id => id.number !== id.own)
}

/** Such as `35` or `INV-0035`. */
const NUMBERED = /^(|.*\D)(\d{1,15})$/

export class Serials {
  /** By `keyOf` the old ID. */
  readonly #pairs = new Map<string, IdPair & { readonly maker: string; isRefuted?: true }>()
  /** The keys of the clone's IDs, and both numbers of each pair. */
  readonly #taken = new Set<string>()
  readonly #numbers = new Set<string>()

  /**
   * Discard a pair that the same kind of write shows again. A row is created only once, so that number is a page or a
   * user.
   */
  #refuteRepeated(found: Differences, target: string, maker: string): void {
    const values = found.get(LOCATION_FIELD)
    const pair = values && pairsOf(LOCATION_FIELD, values, target).at(-1)
    const key = pair === undefined ? '' : keyOf(pair.entity, pair.number)
    const known = this.#pairs.get(key)
    if (known?.maker === maker) known.isRefuted = true
  }

  /**
   * Pair the IDs of the new row that an answer shows. IDs of other things in it may be those of old rows.
   *
   * @param maker - the kind of request
   * @param mayBeSwapped - whether the write overlapped another, which alone can give the clone the lower ID
   */
  learn(found: Differences, target: string, maker: string, mayBeSwapped: boolean): IdPair | undefined {
    this.#refuteRepeated(found, target, maker)
    const isOfRow = (field: string): boolean =>
      field === LOCATION_FIELD ||
      (/^(\w+\.)?(id|pk)$/i.test(field) && entityOfField(field, target) === entityOfPath(target))
    const pairs = [...found]
      .flatMap(([field, values]) => (isOfRow(field) ? pairsOf(field, values, target).slice(-1) : []))
      // A request that names the row has not made it.
      .filter(pair => !idsIn(target).some(({ entity }) => entity === pair.entity))
      .filter(pair => this.#isFree(pair) && (mayBeSwapped || pair.own > pair.number))
    for (const pair of pairs) this.#add(structuredClone(pair), maker)
    return pairs[0]
  }

  /** Whether paired IDs are all that differs in a place. A page may show an ID without saying of what. */
  explains(field: string, values: Values, target: string): boolean {
    const pairs = pairsOf(field, values, target)
    if (pairs.length > 0 && pairs.every(id => this.#ownOf(id) === id.own)) return true
    const [old, own] = field.includes('(text') ? (values.bare?.map(word => NUMBERED.exec(word)) ?? []) : []
    return old != null && old[1] === own?.[1] && this.#numbers.has(`${Number(old[2])} ${Number(own?.[2])}`)
  }

  /** Whether a place may show new rows whose IDs no write has answered. It may as well show the wrong rows. */
  mayBeNew(field: string, values: Values, target: string): boolean {
    const pairs = pairsOf(field, values, target)
    return pairs.length > 0 && pairs.every(pair => this.#ownOf(pair) === pair.own || this.#isFree(pair))
  }

  translate(text: string): string {
    if (this.#pairs.size === 0) return text
    return text.replace(
      NAMED_ID,
      (_, name: string, between: string, number: string) =>
        `${name}${between}${this.#ownOf({ entity: entityOf(name), number: Number(number) })}`
    )
  }

  #ownOf({ entity, number }: Id): number {
    const pair = this.#pairs.get(keyOf(entity, number))
    return pair === undefined || pair.isRefuted ? number : pair.own
  }

  #isFree({ entity, number, own }: IdPair): boolean {
    return (
      Math.abs(own - number) <= DISTANCE_MAX &&
      !this.#pairs.has(keyOf(entity, number)) &&
      !this.#taken.has(keyOf(entity, own))
    )
  }

  #add(pair: IdPair, maker: string): void {
    this.#pairs.set(keyOf(pair.entity, pair.number), { ...pair, maker })
    this.#taken.add(keyOf(pair.entity, pair.own))
    this.#numbers.add(`${pair.number} ${pair.own}`)
    for (const [key, { entity, number, own }] of this.#pairs) {
      if (this.#pairs.size <= PAIRS_MAX) break
      this.#pairs.delete(key)
      this.#taken.delete(keyOf(entity, own))
      this.#numbers.delete(`${number} ${own}`)
    }
  }
}

const keyOf = (entity: string, number: number): string => `${entity} ${number}`
