/**
 * PostgreSQL starts from a copy as after a crash, and skips some numbers of each sequence. So the rows that a clone
 * makes have ids that are all higher by the same amount. That amount is learnt only from a row that is known to be new,
 * and excuses only numbers that are named as ids of the same thing, from that row on. Pure.
 *
 * A new row shows in the `Location` of a POST, the `id` in its answer with status 201, or the `id` that is read at a
 * new random address.
 */
import { type Differences, isWhole, type Values } from './comparison/differences.ts'

/** So many values of a sequence PostgreSQL logs in advance. */
const JUMP_MAX = 32
const THINGS_MAX = 1_000
const LOCATION_FIELD = '(header location)'

/** `orders/5`, `Order #5`, `order_id=5` and `"orderId": 5`. A text that was compared has spaces between its tokens. */
const NAMED_ID = /\b([a-z][a-z_-]{0,39}?)( ?[/#] ?|_?id"? ?[:=] ?"?)([1-9]\d{0,14})(?![\w-]|\.\d)/gi
const NUMBER = /^"?([1-9]\d{0,14})"?$/
/** Keys that do not say what they hold. */
const WRAPPER = /^(|data|results?|content|rows)$/

/** The same for singular and plural, and for each way to join words. */
const thingOf = (name: string): string => name.toLowerCase().replace(/[_-]/g, '').replace(/(ies|y|[es]{1,4})$/, '')
const thingOfPath = (target: string): string =>
  thingOf(target.replace(/\?.*/s, '').split('/').findLast(segment => /^[a-z_-]{1,40}$/i.test(segment)) ?? '')

/** @returns undefined for a field of JSON that is no id */
function thingOfField (field: string, target: string): string | undefined {
  const [key = '', parent = ''] = field.replaceAll('[]', '').split('.').reverse()
  if (/^(id|pk)$/i.test(key)) return WRAPPER.test(parent) ? thingOfPath(target) : thingOf(parent)
  const [, name] = /^(.+)(?:_id|Id|ID)$/.exec(key) ?? []
  return name === undefined ? undefined : thingOf(name)
}

interface Id { readonly thing: string, readonly number: number }
interface IdPair extends Id { readonly own: number }

const idsIn = (text: string): readonly Id[] =>
  [...text.matchAll(NAMED_ID)].map(([, name = '', , number]) => ({ thing: thingOf(name), number: Number(number) }))

/** @returns the ids that differ in a place; none if anything else does */
function pairsOf (field: string, values: Values, target: string): readonly IdPair[] {
  const { old, candidate } = values
  const [thing, number, own] = [thingOfField(field, target), NUMBER.exec(old)?.[1], NUMBER.exec(candidate)?.[1]]
  if (thing !== undefined && number !== undefined && own !== undefined)
    return [{ thing, number: Number(number), own: Number(own) }]
  if (!isWhole(values) || old.replace(NAMED_ID, '$1$2') !== candidate.replace(NAMED_ID, '$1$2')) return []
  const owns = idsIn(candidate)
  return idsIn(old).map((id, at) => ({ ...id, own: owns[at]?.number ?? NaN })).filter(id => id.number !== id.own)
}

interface Jump {
  readonly by: number
  /** The lowest old id that is known to be new. */
  from: number
  /** The write that has shown the jump, and the last id that it made. */
  readonly maker: string | undefined
  last: number
}

export class Serials {
  /** Null for a thing whose numbers have turned out to be no serial ones. */
  readonly #jumps = new Map<string, Jump | null>()

  /** From an answer that shows a new row. Ids of other things in it may be those of old rows. */
  learnFromBody (found: Differences, target: string, maker?: string): void {
    for (const [field, values] of found)
      if (/^(\w+\.)?(id|pk)$/i.test(field) && thingOfField(field, target) === thingOfPath(target))
        this.#learn(pairsOf(field, values, target)[0], target, maker)
  }

  /** From the answer to a POST, which may lead to the row that it has made. */
  learnFromLocation (found: Differences, target: string, maker: string): void {
    const values = found.get(LOCATION_FIELD)
    if (values !== undefined) this.#learn(pairsOf(LOCATION_FIELD, values, target).at(-1), target, maker)
  }

  /** Whether jumps are all that differs in a place. */
  explains (field: string, values: Values, target: string): boolean {
    const pairs = pairsOf(field, values, target)
    return pairs.length > 0 && pairs.every(id => this.#ownOf(id) === id.own)
  }

  translate (text: string): string {
    if (this.#jumps.size === 0) return text
    return text.replace(NAMED_ID, (_, name: string, between: string, number: string) =>
      `${name}${between}${this.#ownOf({ thing: thingOf(name), number: Number(number) })}`)
  }

  #ownOf ({ thing, number }: Id): number {
    const jump = this.#jumps.get(thing)
    return jump != null && number >= jump.from ? number + jump.by : number
  }

  #learn (pair: IdPair | undefined, target: string, maker: string | undefined): void {
    // A request that names the row has not made it.
    if (pair === undefined || idsIn(target).some(({ thing }) => thing === pair.thing)) return
    const { thing, number, own } = pair
    const [jump, by] = [this.#jumps.get(thing), own - number]
    if (jump === undefined && by > 0 && by <= JUMP_MAX && this.#jumps.size < THINGS_MAX)
      this.#jumps.set(structuredClone(thing), { by, from: number, maker, last: number })
    if (jump?.by !== by) return
    if (maker === undefined) jump.from = Math.min(jump.from, number)
    else if (maker === jump.maker) {
      // A sequence only rises, unlike the number of a page or of the user who logs in.
      if (number <= jump.last) this.#jumps.set(thing, null)
      jump.last = number
    }
  }
}
