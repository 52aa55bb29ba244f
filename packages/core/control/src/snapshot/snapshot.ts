/**
 * Snapshots: the applied state as one plain value, and back.
 *
 * Pure. A restored state is checked field by field and against its hash, so a damaged one is never used. The order of
 * all lists matters: tables and sessions drop records from the front.
 */
import { type ErrorDetails, epoch, fingerprintText, type Index, index, type NodeId, type Term } from '@hivemind/base'
import type { HighWaterMark } from '../entries/events.ts'
import { errorOf } from '../errors.ts'
import { addChild } from '../indexes/child-index.ts'
import { addSpelling } from '../indexes/key-spelling.ts'
import { addToKind } from '../indexes/kind-index.ts'
import { definitionBytes } from '../registry/resources.ts'
import { answersOf, countOf, type StoredAnswers, storedAnswers } from '../session-answers.ts'
import { start } from '../start.ts'
import type {
  Consumer,
  Control,
  CronJob,
  DisabledRole,
  EpochChange,
  EventType,
  Failure,
  Grant,
  JoinRequest,
  KeyClaim,
  Kind,
  LedgerRow,
  Member,
  NeededRelease,
  Resource,
  Role,
  Secret,
  SecretKey,
  Session,
  Setting,
  Task,
  Token,
  Tombstone
} from '../state.ts'
import { recomputeHash, rowStartsOf, TABLES } from '../state-hash.ts'
import { pendingTasks } from '../tasks/tasks.ts'
import { findDamage } from './shape.ts'

export interface SessionSnapshot {
  readonly name: string
  readonly lastIndex: Index
  readonly floor: number
  readonly answers: StoredAnswers
}

/** Version 1. JSON-able: no maps, no functions. */
export interface ControlSnapshot {
  readonly version: 1
  readonly cluster: Control['cluster']
  readonly epoch: number
  readonly lineage: number
  readonly appliedIndex: Index
  readonly appliedTerm: Term
  readonly voters: readonly NodeId[]
  readonly learners: readonly NodeId[]
  /** Only there during joint consensus. */
  readonly outgoing?: readonly NodeId[]
  readonly members: readonly Member[]
  readonly tombstones: readonly Tombstone[]
  /** Absent in snapshots of older releases. */
  readonly failures?: readonly Failure[]
  readonly tokens: readonly Token[]
  readonly requests: readonly JoinRequest[]
  /** Absent in snapshots of older releases. */
  readonly resources?: readonly Resource[]
  readonly keys?: readonly KeyClaim[]
  /** Absent when all have their defaults, and in snapshots of older releases. */
  readonly settings?: readonly Setting[]
  /** Absent when there are none. */
  readonly roles?: readonly Role[]
  readonly disabledRoles?: readonly DisabledRole[]
  readonly grants?: readonly Grant[]
  readonly consumers?: readonly Consumer[]
  readonly eventTypes?: readonly EventType[]
  readonly marks?: readonly HighWaterMark[]
  readonly tasks?: readonly Task[]
  readonly ledger?: readonly LedgerRow[]
  readonly jobs?: readonly CronJob[]
  readonly kinds?: readonly Kind[]
  readonly releases?: readonly NeededRelease[]
  readonly secretKeys?: readonly SecretKey[]
  readonly secrets?: readonly Secret[]
  readonly epochs: readonly EpochChange[]
  /** Least recently used first. */
  readonly sessions: readonly SessionSnapshot[]
  readonly eventCount: number
  readonly unknownCount: number
  readonly hash: string
}

/** The result shares nothing that later entries change. */
export function exportState(control: Control): ControlSnapshot {
  const { cluster, lineage, appliedIndex, appliedTerm, voters, learners, eventCount, unknownCount } = control
  return {
    version: 1,
    cluster,
    epoch: control.epoch,
    lineage,
    appliedIndex,
    appliedTerm,
    voters: [...voters],
    learners: [...learners],
    ...(control.outgoing.length === 0 ? {} : { outgoing: [...control.outgoing] }),
    members: [...control.members.values()],
    tombstones: [...control.tombstones.values()],
    failures: [...control.failures.values()],
    tokens: [...control.tokens.values()],
    requests: [...control.requests.values()],
    resources: [...control.resources.values()],
    keys: [...control.keys.values()],
    ...(control.settings.size === 0 ? {} : { settings: [...control.settings.values()] }),
    ...(control.roles.size === 0 ? {} : { roles: [...control.roles.values()] }),
    ...(control.disabledRoles.size === 0 ? {} : { disabledRoles: [...control.disabledRoles.values()] }),
    ...(control.grants.size === 0 ? {} : { grants: [...control.grants.values()] }),
    ...(control.consumers.size === 0 ? {} : { consumers: [...control.consumers.values()] }),
    ...(control.eventTypes.size === 0 ? {} : { eventTypes: [...control.eventTypes.values()] }),
    ...(control.marks.size === 0 ? {} : { marks: [...control.marks.values()] }),
    ...(control.tasks.size === 0 ? {} : { tasks: [...control.tasks.values()] }),
    ...(control.ledger.size === 0 ? {} : { ledger: [...control.ledger.values()] }),
    ...(control.jobs.size === 0 ? {} : { jobs: [...control.jobs.values()] }),
    ...(control.kinds.size === 0 ? {} : { kinds: [...control.kinds.values()] }),
    ...(control.releases.size === 0 ? {} : { releases: [...control.releases.values()] }),
    ...(control.secretKeys.size === 0 ? {} : { secretKeys: [...control.secretKeys.values()] }),
    ...(control.secrets.size === 0 ? {} : { secrets: [...control.secrets.values()] }),
    epochs: [...control.epochs],
    sessions: [...control.sessions].map(exportSession),
    eventCount,
    unknownCount,
    hash: fingerprintText(control.hash)
  }
}

const exportSession = ([name, { lastIndex, floor, answers }]: readonly [string, Session]): SessionSnapshot => ({
  name,
  lastIndex,
  floor,
  answers: storedAnswers(answers)
})

/**
 * Restore a state from a value of unknown origin.
 *
 * @returns the state, or HIVE_STATE_DAMAGED with the first problem
 */
export function importState(value: unknown): Control | ErrorDetails {
  const damage = findDamage(value)
  if (damage !== null) return errorOf('HIVE_STATE_DAMAGED', `the state cannot be used: ${damage}`)
  const snapshot = value as ControlSnapshot
  const control = restore(snapshot)
  const found = fingerprintText(control.hash)
  if (found === snapshot.hash) return control
  return errorOf('HIVE_STATE_DAMAGED', `the hash of the state is ${found}, expected ${snapshot.hash}`)
}

function restore(snapshot: ControlSnapshot): Control {
  const { cluster, lineage, appliedTerm, voters, learners, eventCount, unknownCount } = snapshot
  const control = start()
  Object.assign(control, {
    cluster,
    epoch: epoch(snapshot.epoch),
    lineage,
    appliedIndex: index(snapshot.appliedIndex),
    appliedTerm,
    voters: [...voters],
    learners: [...learners],
    outgoing: [...(snapshot.outgoing ?? [])],
    eventCount,
    unknownCount
  })
  for (const table of TABLES) {
    const rows = control[table] as unknown as Map<string, unknown>
    for (const record of snapshot[table] ?? []) rows.set(record.id, record)
  }
  for (const { id, name } of snapshot.members) control.names.set(name, id)
  for (const [id, open] of pendingTasks(control)) control.pending.set(id, open)
  for (const resource of control.resources.values()) {
    addChild(control, resource)
    addToKind(control, resource)
  }
  for (const key of control.keys.keys()) addSpelling(control, key)
  control.definitionBytes = definitionBytes(control.resources.values())
  control.epochs.push(...snapshot.epochs)
  for (const { name, lastIndex, floor, answers } of snapshot.sessions) {
    const session = { name, lastIndex, floor, answers: answersOf(answers), rowStarts: rowStartsOf(name) }
    control.sessions.set(name, session)
    control.answerCount += countOf(session.answers)
  }
  Object.assign(control.hash, recomputeHash(control))
  return control
}
