/** `inPostgres`: a consumer that applies each event exactly once to PostgreSQL, through the team's own `pg` client. */
import type { ConsumedEvents, ConsumerContext } from '../definition/consumers.ts'
import { type PostgresClient, PostgresConnection } from './postgres-connection.ts'
import { type EventHandler, type StoredConsumer, type StoreOptions, storedConsumer, type Transact } from './store.ts'

/** The transaction, as a handler gets it. */
export type PostgresSql<Client extends PostgresClient> = Pick<Client, 'query'>

/**
 * @param newClient - returns a `new pg.Client(...)`. The store connects it, and asks for another after any failure.
 * @throws {HivemindError} HIVE_ROLE_MANIFEST
 */
export function inPostgres<
  Client extends PostgresClient,
  const Events extends ConsumedEvents,
  Config = unknown,
  View = unknown
>(
  newClient: (context: ConsumerContext<Config, View>) => Client | Promise<Client>,
  events: Events,
  applyEvent: EventHandler<PostgresSql<Client>, Events, Config, View>,
  options: StoreOptions<PostgresSql<Client>> = {}
): StoredConsumer<PostgresSql<Client>, Events, Config, View> {
  /** A signal lasts as long as the role is held. A connection is absent here while it is in use. */
  const idle = new WeakMap<AbortSignal, PostgresConnection<Client>>()
  const transact: Transact<PostgresSql<Client>, Config, View> = async (context, work) => {
    const { signal } = context
    const kept = idle.get(signal)
    idle.delete(signal)
    const connection = kept?.isOpen ? kept : new PostgresConnection(await newClient(context), signal)
    try {
      if (connection !== kept) await connection.prepare(options.setup)
      const result = await connection.transaction(work)
      idle.get(signal)?.close()
      idle.set(signal, connection)
      return result
    } catch (error) {
      connection.close() // This rolls back, also where a statement would not reach the server.
      throw error
    }
  }
  return storedConsumer(transact, events, applyEvent, options)
}
