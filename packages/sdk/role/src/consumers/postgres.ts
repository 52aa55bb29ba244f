/** `inPostgres`: a consumer that applies each event exactly once to PostgreSQL, through the team's own `pg` client. */
import type { ConsumedEvents, ConsumerContext } from '../definition/consumers.ts'
import { type PostgresClient, PostgresConnection } from './postgres-connection.ts'
import { PostgresSetup } from './postgres-setup.ts'
import { PostgresTransaction } from './postgres-transaction.ts'
import {
  type EventHandler,
  type StoredConsumer,
  type StoreOptions,
  storedConsumer,
  TABLE,
  type Transact
} from './store.ts'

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
  const idle = new WeakMap<AbortSignal, PostgresConnection>()
  const setup = new PostgresSetup(options.setup)
  const transact: Transact<PostgresSql<Client>, Config, View> = async (context, expectsRow, work) => {
    const { signal } = context
    const kept = idle.get(signal)
    idle.delete(signal)
    const connection = kept?.isOpen ? kept : new PostgresConnection(await newClient(context), signal)
    try {
      if (connection !== kept) {
        await connection.connect()
        await setup.run(connection, context, expectsRow)
      }
      const transaction = await PostgresTransaction.begin(connection)
      if (transaction !== null) {
        const result = await transaction.run(context, work)
        idle.get(signal)?.close()
        idle.set(signal, connection)
        return result
      }
      if (connection !== kept) throw new Error(`${TABLE} is no longer in the search path after setup`)
    } catch (error) {
      connection.close() // This rolls back, also where a statement would not reach the server.
      throw error
    }
    // The table was dropped or moved. Only a new connection runs `setup`, and gets the account's present search path.
    connection.close()
    return await transact(context, expectsRow, work)
  }
  return storedConsumer(transact, events, applyEvent, options)
}
