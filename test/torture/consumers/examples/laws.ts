/** Works out from the log what the three examples must have done, and compares that with what they did. Pure. */
import { isDeepStrictEqual } from 'node:util'
import type { Entry } from '../checker.ts'

export interface Charge {
  readonly usage: number
  readonly node: string
  readonly cents: number
}
export interface NodeChange {
  readonly node: string
  readonly event: string
}
export interface User {
  readonly name: string
  readonly publicKey: string
}
/** The rows of the databases, in the order of their insertion. */
export interface Books {
  readonly charges: readonly Charge[]
  readonly history: readonly NodeChange[]
}

interface Usage {
  readonly node: string
  readonly connections: number
  readonly total: number
}
interface AboutNode {
  readonly member: string
  readonly request: string
  readonly claim: { readonly id: string }
}

/** The bad events that the run plants name this node. The team skips them, so they must never be billed. */
export const PLANTED = 'planted'

const CENTS_PER_CONNECTION = 2
const EVENT_BY_ENTRY: Readonly<Record<string, string>> = {
  'join-approved': 'node:joined',
  'member-failed': 'node:failed',
  'member-returned': 'node:returned',
  'member-left': 'node:left',
  'member-removed': 'node:left'
}

export class ExampleLaws implements Books {
  readonly charges: Charge[] = []
  readonly invoices: Charge[] = []
  readonly history: NodeChange[] = []
  /** The last reading that each node has reported. */
  readonly totals = new Map<string, number>()
  readonly #users = new Map<string, User>()
  readonly #nodeByRequest = new Map<string, string>()
  readonly #meterErrors: string[] = []
  #hasInventory = false

  get users(): User[] {
    return [...this.#users.values()].sort((one, other) => (one.name < other.name ? -1 : 1))
  }

  add({ index, type, payload, outcome }: Entry): void {
    if (outcome !== undefined) return
    if (type === 'usage.recorded') this.#addUsage(index, payload as Usage)
    else if (type.startsWith('extra.')) this.#addCharge(index, payload as Usage)
    else if (type === 'invoice.created') this.invoices.push(payload as Charge)
    else if (type === 'account.set') this.#users.set((payload as User).name, payload as User)
    else if (type === 'account.removed') this.#users.delete((payload as User).name)
    else if (type === 'role-enabled') this.#hasInventory ||= (payload as { role: string }).role === 'inventory'
    else if (this.#hasInventory) this.#addNodeChange(type, payload as AboutNode)
  }

  /** A role may be behind, but it must have made no mistake so far. Read the log after the books. */
  errors({ charges, history }: Books): string[] {
    const { length: invoiced } = this.invoices
    return [
      ...this.#meterErrors,
      ...prefixErrors('charge', charges, this.charges),
      ...prefixErrors('invoice', this.invoices, this.charges),
      ...prefixErrors('inventory row', history, this.history),
      ...(charges.length > invoiced ? [`${charges.length} charges have ${invoiced} invoices`] : [])
    ]
  }

  /** A report that is lost or repeated breaks the chain of readings. */
  #addUsage(index: number, { node, connections, total }: Usage): void {
    const from = total - connections
    const last = this.totals.get(node) ?? from
    if (from !== last) this.#meterErrors.push(`report ${index} of ${node} counts from ${from}, expected ${last}`)
    this.totals.set(node, total)
    this.#addCharge(index, { node, connections })
  }

  #addCharge(index: number, { node, connections }: Omit<Usage, 'total'>): void {
    if (node !== PLANTED) this.charges.push({ usage: index, node, cents: connections * CENTS_PER_CONNECTION })
  }

  /** This ignores the events that the leader has written into the entry, because those are under test. */
  #addNodeChange(type: string, about: AboutNode): void {
    if (type === 'join-requested') this.#nodeByRequest.set(about.request, about.claim.id)
    const event = EVENT_BY_ENTRY[type]
    if (event !== undefined) this.history.push({ node: this.#nodeByRequest.get(about.request) ?? about.member, event })
  }
}

function prefixErrors<Row>(noun: string, found: readonly Row[], expected: readonly Row[]): string[] {
  const at = found.findIndex((row, place) => !isDeepStrictEqual(row, expected[place]))
  if (at === -1) return []
  const isThatRow = (row: Row): boolean => isDeepStrictEqual(row, found[at])
  const text = JSON.stringify(found[at])
  if (expected.slice(at).some(isThatRow)) return [`missing ${noun} ${JSON.stringify(expected[at])} before ${text}`]
  return [`${expected.some(isThatRow) ? 'repeated' : 'unexpected'} ${noun} ${text}`]
}
