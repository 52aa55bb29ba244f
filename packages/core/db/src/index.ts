/**
 * The database of an agent: everything that can be rebuilt from the log or from peers. Start with db.ts.
 */
export { type Db, type EventRow, openDb } from './db.ts'
export type { IndexRow } from './entry-index.ts'
export { errors } from './errors.ts'
export type { BlockSummary, ResourceName } from './search-records.ts'
export type { Snapshot } from './snapshots.ts'
