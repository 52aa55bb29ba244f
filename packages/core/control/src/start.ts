/** The initial state, before the first entry. Pure. */
import { epoch, index, noFingerprint, term } from '@hivemind/base'
import { createJournal } from './indexes/change-journal.ts'
import type { Control } from './state.ts'
import { recomputeHash, type Table } from './state-hash.ts'

const emptyTables = (): Pick<Control, Table> => ({
  members: new Map(),
  tombstones: new Map(),
  failures: new Map(),
  tokens: new Map(),
  requests: new Map(),
  kinds: new Map(),
  resources: new Map(),
  keys: new Map(),
  settings: new Map(),
  roles: new Map(),
  disabledRoles: new Map(),
  grants: new Map(),
  tasks: new Map(),
  ledger: new Map(),
  jobs: new Map(),
  releases: new Map(),
  secretKeys: new Map(),
  secrets: new Map(),
  consumers: new Map(),
  eventTypes: new Map(),
  marks: new Map()
})

export function start(): Control {
  const control: Control = {
    cluster: null,
    epoch: epoch(0),
    lineage: 0,
    appliedIndex: index(0),
    appliedTerm: term(0),
    voters: [],
    learners: [],
    outgoing: [],
    ...emptyTables(),
    names: new Map(),
    pending: new Map(),
    children: new Map(),
    idsByKind: new Map(),
    changedResources: createJournal(),
    taskTablesVersion: 0,
    spellings: new Map(),
    definitionBytes: 0,
    epochs: [],
    sessions: new Map(),
    answerCount: 0,
    eventCount: 0,
    unknownCount: 0,
    hash: noFingerprint()
  }
  Object.assign(control.hash, recomputeHash(control))
  return control
}
