/**
 * Remembers which suspensions have had their event, in resources of the kind `ssh-usage`, and decides the next step
 * towards announcing each change exactly once. Pure.
 *
 * A change is first written into the *outbox*, with the number of its event. Then the event is appended, which the log
 * accepts only once under that number. Last, the user's *record* is written or removed. So any holder can tell from the
 * log which step comes next.
 */
import { isDeepStrictEqual } from 'node:util'
import { SSH_SUSPENSION, USER } from '@hivemind/contracts'
import type { PayloadOf, ResourceRow, RoleFact, StateChanges } from '@hivemind/role'
import * as z from 'zod'
import { hasQuotaSuspension, type User } from '../../shared/user.ts'
import { removalOf, USAGE_KIND, writeOf } from '../usage/usage-log.ts'

const OUTBOX = 'suspensions'
const RECORD_PREFIX = 'suspension.'

export type Change = PayloadOf<typeof SSH_SUSPENSION>
/** `id` is that of the user. */
const pending = z.object({ id: z.string(), change: SSH_SUSPENSION.schema })
const outbox = z.object({ sequence: z.int(), pending: pending.optional() })
type Stored<Content> = Content & { readonly row: ResourceRow }

/** The event comes before the write. */
export interface Step {
  readonly event?: { readonly change: Change; readonly sequence: number }
  readonly write: RoleFact
}

const suspensionOf = (user: User): Change => ({
  user: user.name,
  suspended: true,
  cause: hasQuotaSuspension(user) ? 'quota' : 'expiry',
  reason: user.suspended,
  until: user.suspendedUntil
})

/** A disabled user is not readmitted, even if her suspension has been lifted. */
function changeOf(user: User, announced: Change | undefined): Change | null {
  if (user.suspended !== '')
    return announced?.reason === user.suspended && announced.until === user.suspendedUntil ? null : suspensionOf(user)
  return announced !== undefined && user.enabled ? { ...announced, user: user.name, suspended: false } : null
}

export class SuspensionRecords {
  readonly #users: ReadonlyMap<string, User>
  /** By the id of the user. */
  readonly #records = new Map<string, Stored<z.output<typeof pending>>>()
  #outbox: Stored<z.output<typeof outbox>> | null = null
  /** The users who may differ from their records. */
  readonly #unchecked = new Set<string>()

  constructor(users: ReadonlyMap<string, User>) {
    this.#users = users
  }

  /** Whether changes are being announced. */
  get hasBegun(): boolean {
    return this.#outbox !== null
  }

  apply({ resources: { put, drop } }: StateChanges): void {
    const dropped = new Set(drop)
    if (dropped.has(this.#outbox?.row.id ?? '')) this.#outbox = null
    for (const { id, row } of dropped.size === 0 ? [] : [...this.#records.values()]) {
      if (dropped.has(row.id)) this.#records.delete(id)
      if (dropped.has(row.id) || dropped.has(id)) this.#unchecked.add(id)
    }
    for (const row of put) {
      if (row.kind === USER.name) this.#unchecked.add(row.id)
      else if (row.kind === USAGE_KIND) this.#read(row)
    }
  }

  #read(row: ResourceRow): void {
    const asOutbox = row.name === OUTBOX ? outbox.safeParse(row.definition).data : undefined
    if (asOutbox !== undefined) this.#outbox = { ...asOutbox, row }
    const asRecord = row.name.startsWith(RECORD_PREFIX) ? pending.safeParse(row.definition).data : undefined
    if (asRecord === undefined) return
    this.#records.set(asRecord.id, { ...asRecord, row })
    this.#unchecked.add(asRecord.id)
  }

  /** The records of the suspensions from before the events were turned on. These get no event, and so no mail. */
  *baseline(): Generator<RoleFact> {
    for (const user of this.#users.values())
      if (user.suspended !== '' && changeOf(user, this.#records.get(user.id)?.change) !== null)
        yield this.#recordWrite(user.id, suspensionOf(user))
  }

  /** @param sequence - the number of the last event in the log */
  begin(sequence: number): RoleFact {
    return writeOf(undefined, OUTBOX, { sequence })
  }

  /** The removals that are due while the events are off. */
  removals(): readonly RoleFact[] {
    return [...this.#records.values(), ...(this.#outbox === null ? [] : [this.#outbox])].map(removalOf)
  }

  /** @returns null if nothing is left to announce */
  next(): Step | null {
    if (this.#outbox === null) return null
    const { sequence, pending: last, row } = this.#outbox
    if (last !== undefined) {
      const recorded = this.#records.get(last.id)?.change
      if (isDeepStrictEqual(recorded, last.change.suspended ? last.change : undefined))
        return { write: writeOf(row, OUTBOX, { sequence }) }
      return { event: { change: last.change, sequence }, write: this.#recordWrite(last.id, last.change) }
    }
    for (const id of this.#unchecked) {
      const user = this.#users.get(id)
      const record = this.#records.get(id)
      if (user === undefined && record !== undefined) return { write: removalOf(record) }
      const change = user === undefined ? null : changeOf(user, record?.change)
      if (change !== null) return { write: writeOf(row, OUTBOX, { sequence: sequence + 1, pending: { id, change } }) }
      this.#unchecked.delete(id)
    }
    return null
  }

  #recordWrite(id: string, change: Change): RoleFact {
    const before = this.#records.get(id)
    if (!change.suspended && before !== undefined) return removalOf(before)
    return writeOf(before?.row, RECORD_PREFIX + id.toLowerCase(), { id, change })
  }
}
