/** Works out from the log what the three examples must have done, and compares that with what they did. Pure. */
import { isDeepStrictEqual } from 'node:util'
import type { Entry } from '../checker.ts'
import { Excuses, type NamedEntries } from './excuses.ts'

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
  readonly #excuses = { charge: new Excuses(), invoice: new Excuses() }
  #hasInventory = false

  get users(): User[] {
    return [...this.#users.values()].sort((one, other) => (one.name < other.name ? -1 : 1))
  }

  add({ index, type, payload, outcome }: Entry): void {
    if (outcome !== undefined) return
    if (type === 'usage.recorded') this.#addUsage(index, payload as Usage)
    else if (type === 'invoice.created') this.invoices.push(payload as Charge)
    else if (type === 'account.set') this.#users.set((payload as User).name, payload as User)
    else if (type === 'account.removed') this.#users.delete((payload as User).name)
    else if (type === 'role-enabled') this.#hasInventory ||= (payload as { role: string }).role === 'inventory'
    else if (this.#hasInventory) this.#addNodeChange(type, payload as AboutNode)
  }

  excuse(named: NamedEntries): void {
    for (const excuses of Object.values(this.#excuses)) excuses.add(named)
  }

  /** A replay appends no follow-ups, so the invoices stay as they are. */
  noteReplay(entry: number): void {
    this.#excuses.charge.endAt(entry)
  }

  /** Whether the books have come as far as so many reports. */
  hasCharged({ charges }: Books, reports: number): boolean {
    const { charge: excuses } = this.#excuses
    const due = excuses.withoutSkipped(this.charges.slice(0, reports), charges)
    return excuses.withoutRepeated(charges).length >= due.length
  }

  /** A role may be behind, but it must have made no mistake so far. Read the log after the books. */
  errors({ charges, history }: Books): string[] {
    const [charged = 0, invoiced = 0] = [charges, this.invoices].map(
      rows => new Set(rows.filter(row => !this.#excuses.invoice.covers('skipped', row)).map(({ usage }) => usage)).size
    )
    return [
      ...this.#meterErrors,
      ...this.#billingErrors('charge', charges),
      ...this.#billingErrors('invoice', this.invoices),
      ...prefixErrors('inventory row', history, this.history),
      ...(charged > invoiced ? [`${charged} charges have ${invoiced} invoices`] : [])
    ]
  }

  /** How many reports were named, and how many rows have needed that excuse. */
  excusedText({ charges }: Books): string {
    const named = (as: NamedEntries['as']): number =>
      this.charges.filter(row => this.#excuses.invoice.covers(as, row)).length
    const used = (noun: 'charge' | 'invoice', rows: readonly Charge[]): string => {
      const absent = this.charges.length - this.#excuses[noun].withoutSkipped(this.charges, rows).length
      return `${absent} ${noun}s are missing and ${rows.length - this.#excuses[noun].withoutRepeated(rows).length} doubled`
    }
    return (
      `of ${this.charges.length} usage events, ${named('skipped')} were named as skipped and ${named('repeated')} as ` +
      `repeated; ${used('charge', charges)}, ${used('invoice', this.invoices)}`
    )
  }

  #billingErrors(noun: 'charge' | 'invoice', found: readonly Charge[]): string[] {
    const excuses = this.#excuses[noun]
    return prefixErrors(
      noun,
      excuses.withLateInPlace(excuses.withoutRepeated(found)),
      excuses.withoutSkipped(this.charges, found)
    )
  }

  /** A report that is lost or repeated breaks the chain of readings. */
  #addUsage(index: number, { node, connections, total }: Usage): void {
    const from = total - connections
    const last = this.totals.get(node) ?? from
    if (from !== last) this.#meterErrors.push(`report ${index} of ${node} counts from ${from}, expected ${last}`)
    this.totals.set(node, total)
    this.charges.push({ usage: index, node, cents: connections * CENTS_PER_CONNECTION })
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
