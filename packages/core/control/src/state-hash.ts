/**
 * The tables of the applied state, and its hash, by which replicas find divergence.
 *
 * Pure. The hash is the sum of the fingerprints of all records, so each change updates it in O(1). Not included are the
 * applied index and term, which are compared separately, and everything that is derived: `names`, `pending`,
 * `children`, `idsByKind`, `spellings`, `changedResources`, `taskTablesVersion`, `definitionBytes`, `answerCount`, and
 * the order and last index of sessions.
 */
import {
  exclude,
  type Fingerprint,
  fingerprint,
  fingerprintAfter,
  include,
  listStart,
  noFingerprint
} from '@hivemind/base'
import { recordChange } from './indexes/change-journal.ts'
import { addChild, removeChild } from './indexes/child-index.ts'
import { addSpelling, removeSpelling } from './indexes/key-spelling.ts'
import { addToKind, removeFromKind } from './indexes/kind-index.ts'
import { eachAnswer, type SessionAnswer } from './session-answers.ts'
import type { Control, EpochChange, Resource, Session } from './state.ts'

export const TABLES = [
  'members',
  'tombstones',
  'failures',
  'tokens',
  'requests',
  'resources',
  'keys',
  'settings',
  'roles',
  'grants',
  'tasks',
  'ledger',
  'jobs',
  'kinds',
  'releases',
  'secretKeys',
  'secrets',
  'consumers',
  'eventTypes',
  'marks',
  'disabledRoles'
] as const
export type Table = (typeof TABLES)[number]
type RecordOf<Name extends Table> = Control[Name] extends Map<infer _Key, infer Value> ? Value : never

/** As in `TaskTables`. `pending` changes only together with one of them. */
const TASK_TABLES: ReadonlySet<Table> = new Set(['tasks', 'ledger', 'roles', 'grants', 'members', 'failures'])

/** Insert a record at the end of its table, and remove the one with the same key. */
export function put<Name extends Table>(control: Control, table: Name, key: string, record: RecordOf<Name>): void {
  const rows = control[table] as unknown as Map<string, RecordOf<Name>>
  drop(control, table, key)
  rows.set(key, record)
  if (table === 'resources') {
    addChild(control, record as Resource)
    addToKind(control, record as Resource)
    recordChange(control, key)
  }
  if (table === 'keys') addSpelling(control, key)
  if (TASK_TABLES.has(table)) control.taskTablesVersion++
  include(control.hash, fingerprint([table, key, record]))
}

/** Remove a record, if it exists. */
export function drop(control: Control, table: Table, key: string): void {
  const rows = control[table] as unknown as Map<string, unknown>
  const found = rows.get(key)
  if (found === undefined) return
  exclude(control.hash, fingerprint([table, key, found]))
  rows.delete(key)
  if (table === 'keys') removeSpelling(control, key)
  if (TASK_TABLES.has(table)) control.taskTablesVersion++
  if (table !== 'resources') return
  removeChild(control, found as Resource)
  removeFromKind(control, found as Resource)
  recordChange(control, key)
}

/** The cost of a snapshot in records; ten session answers cost as much as one record. */
export const recordCount = (control: Control): number =>
  TABLES.reduce((sum, table) => sum + control[table].size, control.sessions.size + control.answerCount / 10)

const scalars = ({ cluster, epoch, lineage, voters, learners, outgoing, unknownCount }: Control): Fingerprint => {
  const values = ['scalars', cluster, epoch, lineage, voters, learners, unknownCount]
  return fingerprint(outgoing.length === 0 ? values : [...values, outgoing])
}

type Scalars = Pick<Control, 'cluster' | 'epoch' | 'lineage' | 'voters' | 'learners' | 'outgoing' | 'unknownCount'>

/** Change single values and the hash. */
export function setFields(control: Control, values: Partial<Scalars>): void {
  exclude(control.hash, scalars(control))
  Object.assign(control, values)
  include(control.hash, scalars(control))
}

/** Count an event. The count is added to the hash directly, since events are too many for a fingerprint each. */
export function countEvent(control: Control): void {
  control.eventCount++
  include(control.hash, { high: 0, low: 1 })
}

export function addEpoch(control: Control, row: EpochChange): void {
  control.epochs.push(row)
  include(control.hash, fingerprint(['epoch', row]))
  setFields(control, { epoch: row.epoch })
}

/** All rows of a session begin with their type and its name. */
export const rowStartsOf = (name: string): Session['rowStarts'] => ({
  answer: listStart(['answer', name]),
  floor: listStart(['floor', name])
})

const answerRow = (session: Session, sequence: number, { index, term, epoch, code }: SessionAnswer): Fingerprint =>
  fingerprintAfter(session.rowStarts.answer, [sequence, index, term, epoch], code)
const floorRow = ({ rowStarts, floor }: Session): Fingerprint => fingerprintAfter(rowStarts.floor, [floor])

export function includeAnswer(control: Control, session: Session, sequence: number, answer: SessionAnswer): void {
  include(control.hash, answerRow(session, sequence, answer))
}

export function excludeAnswer(control: Control, session: Session, sequence: number, answer: SessionAnswer): void {
  exclude(control.hash, answerRow(session, sequence, answer))
}

export function includeFloor(control: Control, session: Session): void {
  include(control.hash, floorRow(session))
}

export function excludeFloor(control: Control, session: Session): void {
  exclude(control.hash, floorRow(session))
}

/** Compute the hash from scratch. */
export function recomputeHash(control: Control): Fingerprint {
  const hash = noFingerprint()
  include(hash, scalars(control))
  include(hash, { high: 0, low: control.eventCount })
  for (const row of control.epochs) include(hash, fingerprint(['epoch', row]))
  for (const table of TABLES) {
    for (const [key, record] of control[table]) include(hash, fingerprint([table, key, record]))
  }
  for (const session of control.sessions.values()) {
    include(hash, floorRow(session))
    for (const [sequence, answer] of eachAnswer(session.answers)) include(hash, answerRow(session, sequence, answer))
  }
  return hash
}
