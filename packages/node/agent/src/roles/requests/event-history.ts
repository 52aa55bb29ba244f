/**
 * The handler of `context.history`, which reads back the events that a role has written.
 *
 * Unlike events/event-reader.ts, it reads backwards and only from this node, so it works without the voters. It also
 * keeps an event whose outcome is unknown, because nearly all entries take effect, and its answer is only a record of
 * the past. A role that must act on each event exactly once uses a consumer.
 */
import { HivemindError, type Index, index as toIndex } from '@hivemind/base'
import { type EntryBodies, errorFromCode, eventIn } from '@hivemind/control'
import { eventsRequest, HISTORY_BYTES_MAX, type RoleEvent } from '@hivemind/role/protocol'
import { decodeEnvelope } from '@hivemind/wire'
import type { NodeServices } from '../process/node-services.ts'

type Source = Pick<NodeServices, 'storage'> & { readonly events: Pick<NodeServices['events'], 'outcomeOf'> }
interface Caller {
  readonly role: { readonly id: string; readonly proposes: { readonly events: readonly string[] } }
}

const INDEXES_READ = 1_000

/** @throws {HivemindError} HIVE_ROLE_UNDECLARED */
export async function eventHistory(node: Source, { role }: Caller, input: unknown): Promise<readonly RoleEvent[]> {
  const { event: type, limit } = eventsRequest.parse(input)
  const { events } = role.proposes
  if (!events.includes(type) && !events.includes('*')) {
    const message = `role ${role.id} reads event ${type}, but declares ${events.join(', ') || 'none'}`
    throw new HivemindError(errorFromCode('HIVE_ROLE_UNDECLARED', message))
  }
  const found: RoleEvent[] = []
  let bytes = 0
  for await (const index of latestIndexes(node, type)) {
    const own = await readOwnEvent(node, role.id, type, index)
    if (own === null) continue
    bytes += own.bytes
    if (bytes > HISTORY_BYTES_MAX || found.push(own.event) === limit) break
  }
  return found.reverse()
}

/** The entries with events of a type that this node still has, the latest first. */
async function* latestIndexes({ storage: { wal, db } }: Source, type: string): AsyncGenerator<Index, void, void> {
  for (let through = toIndex(Number.MAX_SAFE_INTEGER); ;) {
    const indexes = await db.latestEvents(type, through, INDEXES_READ)
    for (const index of indexes) {
      if (index < wal.first()) return
      through = toIndex(index - 1)
      yield index
    }
    if (indexes.length < INDEXES_READ) return
  }
}

/** @returns null if another writer has appended the entry, or if it was refused or repeated */
async function readOwnEvent(
  { storage: { wal }, events }: Source,
  role: string,
  type: string,
  index: Index
): Promise<{ readonly event: RoleEvent; readonly bytes: number } | null> {
  const outcome = events.outcomeOf(index)
  if (outcome === 'refused' || outcome === 'repeated') return null
  const [entry] = await wal.read(index, index, 1)
  const envelope = entry === undefined ? null : decodeEnvelope(entry.payload)
  if (entry === undefined || envelope?.type !== 'role-wrote') return null
  const written = eventIn(envelope)
  if ((envelope.body as EntryBodies['role-wrote']).role !== role || written?.event !== type) return null
  return { event: { index, at: envelope.at, payload: written.payload }, bytes: entry.payload.length }
}
