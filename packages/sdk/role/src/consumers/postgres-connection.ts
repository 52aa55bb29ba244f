/**
 * One connection of a consumer to PostgreSQL, with time limits on both sides. Without them, a holder that loses its
 * link inside a transaction keeps its locks until TCP gives up, which takes two hours.
 */
import type { SqlValue } from './store.ts'

/** The part of `pg.Client` that the store uses. */
export interface PostgresClient {
  connect(): Promise<unknown>
  query(text: string, values?: SqlValue[]): Promise<{ readonly rows: readonly unknown[] }>
  end(): Promise<unknown>
  on(event: 'error', listener: (error: Error) => void): unknown
  /** Since pg 8.7. */
  unref?(): void
}

/** How long the server waits for a silent holder, and so how long a successor waits for its locks. */
const SILENCE_MS = 10_000
export const STATEMENT_MS = 30_000
/** The server's own error says more, so it gets the chance to come first. */
const ANSWER_MS = STATEMENT_MS + 5_000

/** `SET LOCAL` also works through a pooler that gives each transaction another connection. */
const BEGIN = `BEGIN;
  SET LOCAL idle_in_transaction_session_timeout = ${SILENCE_MS};
  SET LOCAL tcp_user_timeout = ${SILENCE_MS};
  SET LOCAL statement_timeout = ${STATEMENT_MS}`

/** PostgreSQL's code for a cancelled statement. A call that gets no answer in time fails with it too. */
export const QUERY_CANCELED = '57014'

export const codeOf = (error: unknown): unknown => Object(error).code

export class PostgresConnection {
  readonly #client: PostgresClient
  readonly #signal: AbortSignal
  /** Rejects the calls that wait for the server. */
  readonly #waiting = new Set<(error: unknown) => void>()
  #closedBy: Error | null = null

  constructor(client: PostgresClient, signal: AbortSignal) {
    // A pool would run each statement on another connection, outside the transaction.
    if (typeof client?.connect !== 'function' || 'totalCount' in client || 'release' in client)
      throw new TypeError('inPostgres: expected a function that returns a new pg.Client, which is not connected yet')
    signal.throwIfAborted()
    this.#client = client
    this.#signal = signal
    client.on('error', error => this.close(error))
    signal.addEventListener('abort', this.#abort)
  }

  get isOpen(): boolean {
    return this.#closedBy === null
  }

  async connect(): Promise<void> {
    await this.#call(() => this.#client.connect(), SILENCE_MS)
    this.#client.unref?.() // A test may end without stopping its role. During a call, the timer keeps Node running.
  }

  /** Begin a transaction, and run the statements in the same round trip. @returns the rows of the last one */
  async begin<Row>(statements = ''): Promise<readonly Row[]> {
    return lastRows(await this.#call(() => this.#client.query(`${BEGIN}; ${statements}`), SILENCE_MS))
  }

  /** @returns the rows of the last statement */
  async rows<Row>(statements: string, values?: SqlValue[]): Promise<readonly Row[]> {
    return lastRows(await this.query(statements, values))
  }

  /** Takes and returns whatever the client's own `query` does. */
  async query(...given: Parameters<PostgresClient['query']>): Promise<unknown> {
    return await this.#call(() => this.#client.query(...given), ANSWER_MS)
  }

  close(reason: Error = new Error('the connection to PostgreSQL was closed')): void {
    if (this.#closedBy !== null) return
    this.#closedBy = reason
    this.#signal.removeEventListener('abort', this.#abort)
    for (const reject of this.#waiting) reject(reason)
    this.#client.end().catch(() => {})
  }

  readonly #abort = (): void => this.close()

  async #call<Answer>(send: () => Promise<Answer>, limitMs: number): Promise<Answer> {
    if (this.#closedBy !== null) throw this.#closedBy
    const { promise: closed, reject } = Promise.withResolvers<never>()
    const timer = setTimeout(() => this.close(silenceError(limitMs)), limitMs)
    this.#waiting.add(reject)
    try {
      return await Promise.race([send(), closed])
    } catch (error) {
      if (error instanceof Error) Error.captureStackTrace(error) // The stack should lead to the team's query.
      throw error
    } finally {
      clearTimeout(timer)
      this.#waiting.delete(reject)
    }
  }
}

/** For several statements in one string, pg returns a list of results. */
const lastRows = <Row>(answer: unknown): readonly Row[] => Object([answer].flat().at(-1)).rows

const silenceError = (limitMs: number): Error =>
  Object.assign(new Error(`PostgreSQL has not answered for ${limitMs / 1_000} s`), { code: QUERY_CANCELED })
