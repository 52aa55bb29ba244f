/** Keeps the team's code from ending the store's transaction in SQLite: https://sqlite.org/c3ref/set_authorizer.html */
import { transactionControlError } from './store.ts'

/** `node:sqlite` has the optional parts. Other drivers may not. */
interface Guarded {
  exec(statements: string): unknown
  readonly isTransaction?: boolean
  setAuthorizer?(authorize: ((action: number) => number) | null): unknown
}

type Work<Result> = (requireOpen: () => void) => Promise<Result>

const SQLITE_OK = 0
const SQLITE_DENY = 1
/** BEGIN, COMMIT or ROLLBACK. Savepoints are another action. */
const SQLITE_TRANSACTION = 22

const MARKER = 'hivemind_transaction'

export async function guardTransaction<Result>(db: Guarded, work: Work<Result>): Promise<Result> {
  if (db.setAuthorizer === undefined) return await watchTransaction(db, work)
  let refusal: Error | null = null
  db.setAuthorizer(action => {
    if (action === SQLITE_TRANSACTION) refusal ??= transactionControlError()
    // SQLite rolls back by itself on some errors, such as a full disk. A handler that catches one must not go on.
    return refusal === null && db.isTransaction !== false ? SQLITE_OK : SQLITE_DENY
  })
  const requireOpen = (): void => {
    if (refusal !== null) throw refusal
    if (db.isTransaction === false) throw new Error('SQLite rolled the batch back after an error inside the handler')
  }
  const result = await work(requireOpen).catch(error => {
    throw refusal ?? error // SQLite itself says only "not authorized".
  })
  db.setAuthorizer(null)
  return result
}

/** Without an authorizer, the end cannot be prevented. A savepoint reveals it, even after another BEGIN. */
async function watchTransaction<Result>(db: Guarded, work: Work<Result>): Promise<Result> {
  db.exec(`SAVEPOINT ${MARKER}`)
  return await work(() => {
    try {
      db.exec(`RELEASE ${MARKER}; SAVEPOINT ${MARKER}`)
    } catch (cause) {
      throw new Error(
        'the transaction has ended inside the handler, but only the store may end it. Work may have been stored ' +
          'without its position, because this driver has no setAuthorizer; use node:sqlite',
        { cause }
      )
    }
  })
}
