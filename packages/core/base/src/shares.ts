/**
 * Shares: how much of a limited thing one caller gets, so that no token can use up what others need. Work in progress
 * has fixed shares. Of what is stored, a token may have more than its share while much is free. Callers without a token
 * are told apart by their source address. Pure.
 */
import { errorFactory, HivemindError } from './error.ts'
import { errors } from './errors.ts'

export interface Claimant {
  /** Such as `token:ci`. The tokens of one person have one actor, and so one share. */
  readonly actor: string
  readonly isAdmin: boolean
}

/** Whether a caller has come with an access token. */
export const isTokenActor = (actor: string): boolean => /^(person|token):/.test(actor)

/** The caller of a role has one share, through whichever node it calls. */
export const claimantOfAsk = ({
  author,
  isAdmin
}: {
  readonly author: string
  readonly isAdmin: boolean
}): Claimant => ({ actor: author.replace(/@[^@]*$/, ''), isAdmin })

export interface Shares {
  /** What is counted, in the plural. */
  readonly unit: string
  readonly all: number
  /** The most that one token gets, even that of an admin. */
  readonly each: number
  /** Whether `each` holds for root on a node too. */
  readonly bindsRoot?: true
}

/** The part of a limit on work in progress that only admins get. */
const RESERVE = 1 / 8

const errorOf = errorFactory(errors)

/** Counts work in progress. */
export class SharedLimit {
  readonly #shares: Shares
  readonly #byPlace = new Map<string, number>()
  readonly #byClaimant = new Map<string, number>()

  constructor(shares: Shares) {
    this.#shares = shares
  }

  get isIdle(): boolean {
    return this.#byPlace.size === 0
  }

  /**
   * @param place - where the work is, such as `role nginx`; each place has the whole limit
   * @returns a function that ends the work, and may be called again
   * @throws {HivemindError} HIVE_BUSY
   */
  take(claimant: Claimant, place: string, amount = 1): () => void {
    if (amount === 0) return () => {}
    const key = `${claimant.actor} ${place}`
    const refusal = this.#refusal(claimant, place, this.#byClaimant.get(key) ?? 0, amount)
    if (refusal !== null) {
      const hint = 'Try again when some of them have ended.'
      throw new HivemindError(errorOf('HIVE_BUSY', refusal, { hint }))
    }
    const count = (change: number): void => {
      add(this.#byPlace, place, change)
      add(this.#byClaimant, key, change)
    }
    let held = amount
    count(held)
    return () => {
      if (held !== 0) count(-held)
      held = 0
    }
  }

  #refusal({ actor, isAdmin }: Claimant, place: string, own: number, amount: number): string | null {
    const { unit, all, each, bindsRoot = false } = this.#shares
    if (own + amount > each && (bindsRoot || isTokenActor(actor)))
      return `${actor} has ${own} ${unit} at ${place}, and one caller may have ${each}`
    const used = this.#byPlace.get(place) ?? 0
    if (used + amount > all) return `${place} has ${used} ${unit}, and at most ${all} are possible`
    const reserve = isAdmin ? 0 : Math.floor(all * RESERVE)
    if (used + amount <= all - reserve) return null
    return `${place} has ${used} ${unit}, and the last ${reserve} of ${all} are kept for admins`
  }
}

function add(counts: Map<string, number>, key: string, change: number): void {
  const count = (counts.get(key) ?? 0) + change
  if (count === 0) counts.delete(key)
  else counts.set(key, count)
}

/** Items by their source, such as connections by address. A source with many items gets no more turns than others. */
export class FairQueue<Item> {
  /** The source whose turn is next comes first, and so does the oldest item of each. */
  readonly #bySource = new Map<string, Item[]>()
  readonly #sources = new Map<Item, string>()

  get size(): number {
    return this.#sources.size
  }
  has(item: Item): boolean {
    return this.#sources.has(item)
  }
  items(): Iterable<Item> {
    return this.#sources.keys()
  }
  countOf(source: string): number {
    return this.#bySource.get(source)?.length ?? 0
  }

  add(item: Item, source: string): void {
    const items = this.#bySource.get(source) ?? []
    items.push(item)
    this.#bySource.set(source, items)
    this.#sources.set(item, source)
  }

  delete(item: Item): void {
    const source = this.#sources.get(item)
    if (source === undefined) return
    const items = this.#bySource.get(source) ?? []
    items.splice(items.indexOf(item), 1)
    if (items.length === 0) this.#bySource.delete(source)
    this.#sources.delete(item)
  }

  /** Remove the newest item of the source whose turn it is. Under overload, the oldest ones are about to time out. */
  take(): Item | undefined {
    const [next] = this.#bySource
    if (next === undefined) return undefined
    const [source, items] = next
    const item = items.pop() as Item
    this.#sources.delete(item)
    this.#bySource.delete(source)
    if (items.length > 0) this.#bySource.set(source, items)
    return item
  }

  /**
   * The oldest item of the source that has the most. A source that floods thus loses its own items.
   *
   * @param moreThan - sources with no more items than this are spared
   */
  nextToEvict(moreThan = 0): Item | undefined {
    let most: readonly Item[] = []
    for (const items of this.#bySource.values()) if (items.length > most.length) most = items
    return most.length > moreThan ? most[0] : undefined
  }
}

/** Something that the cluster stores, with the amounts after a change that needs more of it. */
export interface Stock {
  readonly unit: string
  readonly all: number
  readonly used: number
  /** What the applications of a deployer have. Operators have nothing of their own, as each may remove everything. */
  readonly own?: number | undefined
}

/** A token that has more than this part of something stored must leave the same part free. */
export const STORED_SHARE = 1 / 4
/** The parts that other deployers leave to operators and admins, and that operators leave to admins. */
const STORED_RESERVES = { deployer: 1 / 8, operator: 1 / 16 } as const

/** @returns why the caller gets no more; null if it does */
export function stockRefusal({ unit, all, used, own }: Stock, { isAdmin }: Pick<Claimant, 'isAdmin'>): string | null {
  const found = `the cluster would have ${used} ${unit}`
  const unlessLeft = (part: number, whom: string): string | null => {
    const kept = Math.floor(all * part)
    return used <= all - kept ? null : `${found}, and the last ${kept} of ${all} are kept for ${whom}`
  }
  if (used > all) return `${found}, and at most ${all} are possible`
  if (isAdmin) return null
  if (own === undefined) return unlessLeft(STORED_RESERVES.operator, 'admins')
  return own > all * STORED_SHARE
    ? unlessLeft(STORED_SHARE, `others, because this token would have ${own}`)
    : unlessLeft(STORED_RESERVES.deployer, 'operators and admins')
}
