/** Answers a role that reads its events back from the log: `context.history` of the SDK. */
import { HivemindError, type Index, index as toIndex } from '@hivemind/base'
import { errorFromCode, eventIn } from '@hivemind/control'
import type { Db } from '@hivemind/db'
import { EVENTS_REQUEST, eventsRequest, type RoleEvent } from '@hivemind/role/protocol'
import type { Wal } from '@hivemind/wal'
import { decodeEnvelope } from '@hivemind/wire'
import type { RoleRequestHandler } from './role-requests.ts'

export interface EventHistoryNeeds {
  readonly storage: { readonly wal: Pick<Wal, 'first' | 'read'>, readonly db: Pick<Db, 'eventsByType'> }
}

/** Indexes that are read at once, to find the last ones. */
const INDEXES_READ = 10_000
const ENTRY_BYTES = 1

export const eventRequests = (
  { storage: { wal, db } }: EventHistoryNeeds
): Readonly<Record<string, RoleRequestHandler>> => ({
  async [EVENTS_REQUEST] ({ role: { id: role, proposes: { events } } }, input): Promise<readonly RoleEvent[]> {
    const { event, limit } = eventsRequest.parse(input)
    if (!events.includes(event) && !events.includes('*')) {
      const message = `role ${role} reads event ${event}, and declares ${events.join(', ') || 'none'}`
      throw new HivemindError(errorFromCode('HIVE_ROLE_UNDECLARED', message))
    }
    let last: readonly Index[] = []
    for (let from = wal.first(); ;) {
      const found = await db.eventsByType(event, from, INDEXES_READ)
      last = [...last, ...found].slice(-limit)
      if (found.length < INDEXES_READ) break
      from = toIndex((found.at(-1) ?? from) + 1)
    }
    const read: RoleEvent[] = []
    for (const at of last) {
      const [entry] = await wal.read(at, at, ENTRY_BYTES)
      const envelope = entry === undefined ? null : decodeEnvelope(entry.payload)
      const written = envelope === null ? null : eventIn(envelope)
      if (envelope !== null && written !== null)
        read.push({ index: at, at: envelope.at, payload: written.payload })
    }
    return read
  }
})
