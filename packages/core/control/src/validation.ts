/**
 * Validation of entries: every field of every body is checked before the entry is applied.
 *
 * Pure. Members write the log, so the format of a body is not trusted. The size and depth of a whole body, and so of an
 * event's payload, are limited where bytes are decoded (`wire`).
 */
import { type ErrorDetails, LIMITS, wallMs } from '@hivemind/base'
import { EVENT_NAME } from './cluster/events.ts'
import type { Draft, EntryBodies, EntryType, Envelope, KnownEnvelope } from './entries/envelope.ts'
import * as processes from './entries/process-shape.ts'
import * as shape from './entries/shape.ts'
import {
  ACCUSERS_MAX,
  either,
  exactly,
  isObject,
  listOf,
  oneOf,
  type Shape,
  text,
  type Wrong,
  whole,
  wrongField
} from './entries/shape.ts'
import { errorOf } from './errors.ts'
import * as events from './events/shape.ts'
import * as registry from './registry/shape.ts'
import * as roles from './roles/shape.ts'
import * as secrets from './secrets/shape.ts'
import * as tasks from './tasks/shape.ts'

/** Version of all formats below. */
const VERSION = 1

const WANTED: Shape = {
  name: registry.name,
  definition: registry.definition,
  tags: registry.tags,
  parent: either(exactly(''), shape.reference),
  keys: registry.keys
}

export const SHAPES: { readonly [Type in EntryType]: Shape } = {
  'cluster-created': { cluster: shape.clusterId, name: shape.clusterName, founder: shape.claim },
  'voters-changed': {
    voters: listOf(shape.id, LIMITS.votersMax, 1),
    learners: listOf(shape.id, LIMITS.membersMax),
    outgoing: shape.outgoing
  },
  'voter-wanted': { member: shape.id },
  'voter-unwanted': { member: shape.id },
  'voter-replaced': { member: shape.id, by: shape.id },
  'token-created': {
    id: shape.identifier,
    secretHash: shape.sha256,
    role: shape.role,
    uses: whole(1, LIMITS.membersMax),
    expiresAt: shape.wall,
    voter: shape.flag,
    tags: either(exactly(undefined), registry.tags),
    replaces: either(exactly(undefined), shape.label)
  },
  'token-revoked': { id: shape.identifier },
  'join-requested': {
    request: shape.identifier,
    claim: shape.claim,
    voter: shape.flag,
    token: shape.proof,
    via: shape.id,
    replaces: shape.marked
  },
  'join-approved': { request: shape.identifier, by: oneOf('token', 'operator'), neverReady: shape.marked },
  'join-denied': { request: shape.identifier, code: shape.code, message: shape.reason },
  'member-left': { member: shape.id },
  'member-removed': {
    member: shape.id,
    failed: either(exactly(undefined), whole(1)),
    neverReady: shape.marked
  },
  'member-failed': {
    member: shape.id,
    incarnation: whole(0),
    observers: whole(1, ACCUSERS_MAX),
    accusers: shape.accusers,
    stopped: shape.marked
  },
  'member-returned': { member: shape.id, incarnation: whole(0) },
  'member-moved': {
    member: shape.id,
    boot: whole(1),
    addresses: shape.addresses,
    version: shape.version,
    signature: shape.signature
  },
  'member-renamed': { member: shape.id, name: shape.label },
  'member-tagged': { member: shape.id, put: registry.tags, drop: listOf(registry.tagKey, LIMITS.resourceTagsMax) },
  'member-prepared': { member: shape.id, role: roles.name, since: whole(1) },
  'member-leaving': { member: shape.id },
  'member-torn-down': { member: shape.id, since: whole(1), failed: roles.names },
  'setting-changed': { key: shape.identifier, value: either(exactly(null), shape.bounded(256)) },
  'epoch-bumped': { from: whole(1), absent: either(exactly(undefined), listOf(shape.id, LIMITS.membersMax)) },
  'upgrade-finished': { release: shape.bounded(64) },
  'member-readmitted': { member: shape.id, since: whole(1) },
  'cluster-recovered': {
    how: oneOf('recovery', 'restore'),
    plan: shape.sha256,
    from: whole(1),
    lineage: whole(1),
    survivor: shape.claim,
    voters: listOf(shape.id, LIMITS.votersMax, 1),
    lost: listOf(shape.id, LIMITS.membersMax)
  },
  'resource-created': { id: shape.identifier, kind: registry.kind, ...WANTED },
  'resource-changed': { id: shape.identifier, from: whole(1), ...WANTED },
  'resource-removed': { id: shape.identifier, from: whole(1) },
  'kind-defined': { kind: registry.kind, schema: registry.definition, from: whole(0) },
  'kind-removed': { kind: registry.kind, from: whole(1) },
  'key-claimed': { key: registry.key, holder: registry.holder },
  'key-released': { key: registry.key, holder: registry.holder },
  'role-enabled': roles.enabled,
  'role-disabled': roles.disabled,
  'role-granted': roles.granted,
  'role-wrote': roles.wrote,
  'processes-added': processes.added(roles.enabled),
  'process-wanted': processes.wantedState,
  'process-updated': processes.updated,
  'process-removed': processes.removed,
  'member-drained': processes.drained,
  'role-update-begun': roles.updateBegun,
  'role-update-reported': roles.updateReported,
  'role-update-decided': roles.updateDecided,
  'consumer-checkpointed': roles.consumerCheckpointed,
  'consumer-succeeded': roles.consumerSucceeded,
  'consumer-moved': roles.consumerMoved,
  'task-added': tasks.added,
  'task-begun': tasks.begun,
  'task-reported': tasks.reported,
  'task-cancelled': tasks.cancelled,
  'task-retried': tasks.retried,
  'tasks-forgotten': tasks.forgotten,
  'cron-added': tasks.cronAdded,
  'cron-removed': tasks.cronRemoved,
  'cron-paused': tasks.cronPaused,
  'cron-ticked': tasks.cronTicked,
  'secret-key-changed': secrets.keyChanged,
  'secret-set': secrets.set,
  'secret-resealed': secrets.resealed,
  'secret-removed': secrets.removed,
  'event-type-removed': { type: events.type },
  'event-appended': {
    event: text(EVENT_NAME, 'a letter, and up to 127 letters, digits, dots, slashes, dashes and underscores'),
    payload: shape.present
  }
}

export const isEntryType = (name: string): boolean => Object.hasOwn(SHAPES, name)

/** The fields around the body. Decoding limits them too, but the leader must know before it encodes the entry. */
const AROUND: Shape = {
  txid: shape.bounded(128),
  actor: shape.actor,
  cause: shape.bounded(128),
  reason: shape.reason,
  trace: shape.bounded(128),
  at: whole(0),
  session: shape.bounded(LIMITS.sessionBytesMax),
  sequence: whole(0)
}

/** @returns the entry, an error when it is malformed, or `unknown` for a type or version of a later release */
export function readEntry(envelope: Envelope): KnownEnvelope | ErrorDetails | 'unknown' {
  if (!isEntryType(envelope.type) || envelope.version !== VERSION) return 'unknown'
  const entry = envelope as KnownEnvelope
  return checkEnvelope(entry) ?? checkBody(entry.type, entry.body) ?? entry
}

/** Like `readEntry`, but an unknown type is an error: a leader does not append what it cannot apply. */
export function readDraft(draft: Draft): KnownEnvelope | ErrorDetails {
  const entry = readEntry({ ...draft, at: wallMs(0) })
  if (entry !== 'unknown') return entry
  const { type, version } = draft
  return errorOf('HIVE_FACT_MALFORMED', `${shown(type)} version ${version} is not an entry type of this release`)
}

/** @returns null when the draft is well-formed */
export function validate(draft: Draft): ErrorDetails | null {
  const entry = readDraft(draft)
  return 'code' in entry ? entry : null
}

function checkEnvelope(envelope: Envelope): ErrorDetails | null {
  const { type, session, sequence } = envelope
  const wrong = wrongField(AROUND, envelope as unknown as Record<string, unknown>)
  if (wrong !== null) return malformedError(type, wrong)
  return session === '' || sequence > 0 ? null : malformedError(type, NUMBERED)
}

const NUMBERED: Wrong = { field: 'sequence', found: 0, expected: 'a whole number from 1 in a session' }

function checkBody(type: EntryType, body: unknown): ErrorDetails | null {
  if (!isObject(body)) return malformedError(type, { field: 'body', found: body, expected: 'an object' })
  const wrong = wrongField(SHAPES[type], body)
  if (wrong !== null) return malformedError(type, wrong)
  if (type !== 'role-wrote') return null
  const { fact: entry } = body as unknown as EntryBodies['role-wrote'] // The shape of `role-wrote` limits the type.
  return checkBody(entry.type, entry.body)
}

const malformedError = (type: string, { field, found, expected }: Wrong): ErrorDetails =>
  errorOf('HIVE_FACT_MALFORMED', `${field} of ${type} is ${shown(found)}, expected ${expected}`)

/** An external value as part of a message, shortened. */
const shown = (value: unknown): string => (JSON.stringify(value) ?? 'missing').slice(0, 100).toWellFormed()
