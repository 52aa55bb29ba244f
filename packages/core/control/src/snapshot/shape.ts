/**
 * Validation of snapshots: every field, every limit, and the consistency of the tables.
 *
 * Pure. The bytes come from a disk or a peer. The hash finds damage, but not a forged state.
 */
import { LIMITS } from '@hivemind/base'
import * as shape from '../entries/shape.ts'
import {
  type Check,
  check,
  either,
  exactly,
  isObject,
  listOf,
  oneOf,
  type Shape,
  shaped,
  text,
  whole,
  wrongField
} from '../entries/shape.ts'
import * as events from '../events/shape.ts'
import { schemaProblem } from '../registry/schema.ts'
import * as registry from '../registry/shape.ts'
import { keysOf } from '../registry/unique-keys.ts'
import { runsOn } from '../roles/placement.ts'
import * as roles from '../roles/shape.ts'
import * as secrets from '../secrets/shape.ts'
import { answersOf, eachAnswer, VALUES_PER_ANSWER } from '../session-answers.ts'
import type { Grant } from '../state.ts'
import { rowKey } from '../tasks/queue-order.ts'
import * as tasks from '../tasks/shape.ts'
import type { ControlSnapshot } from './snapshot.ts'

const count = whole(0)
const position = whole(1)

const codeOrNone = either(exactly(''), shape.code)

const setup = shaped({ index: position, ready: listOf(roles.name), inherited: roles.names }, 'a setup')
const report = shaped({ since: position, failed: roles.names }, 'the report on a teardown')
const departure = shaped({ at: count, index: position, report: either(exactly(undefined), report) }, 'a departure')
const member = shaped(
  {
    ...shape.claim,
    wanted: oneOf('voter', 'member'),
    role: shape.role,
    joinedIndex: position,
    joinedEpoch: whole(1),
    joinedAt: count,
    boot: either(exactly(undefined), position),
    tags: either(exactly(undefined), registry.tags),
    drainedIndex: either(exactly(undefined), position),
    shutOutEpoch: either(exactly(undefined), position),
    readmittedEpoch: either(exactly(undefined), position),
    setup: either(exactly(undefined), setup),
    departure: either(exactly(undefined), departure)
  },
  'a member'
)
const tombstone = shaped(
  {
    id: shape.id,
    name: shape.label,
    how: oneOf('left', 'removed'),
    index: position,
    epoch: whole(1),
    reason: shape.reason
  },
  'a tombstone'
)
const failure = shaped(
  {
    id: shape.id,
    index: position,
    at: count,
    incarnation: count,
    observers: whole(1, shape.ACCUSERS_MAX),
    accusers: shape.accusers,
    stopped: shape.marked,
    returned: either(exactly(null), shaped({ index: position, at: count, incarnation: count }, 'a return'))
  },
  'a failure'
)
const token = shaped(
  {
    id: shape.identifier,
    secretHash: shape.sha256,
    role: shape.role,
    usesLeft: count,
    uses: whole(1, LIMITS.membersMax),
    expiresAt: shape.wall,
    voter: shape.flag,
    revoked: shape.flag,
    createdIndex: position,
    tags: either(exactly(undefined), registry.tags),
    replaces: either(exactly(undefined), shape.label)
  },
  'a token'
)
const request = shaped(
  {
    id: shape.identifier,
    claim: shape.claim,
    voter: shape.flag,
    token: shape.proof,
    via: shape.id,
    replaces: shape.marked,
    status: oneOf('waiting', 'approved', 'denied'),
    code: codeOrNone,
    message: shape.reason,
    requestedIndex: position,
    requestedAt: count,
    decidedIndex: count,
    decidedBy: shape.actor
  },
  'a join request'
)
const resource = shaped(
  {
    id: shape.identifier,
    kind: registry.kind,
    name: registry.name,
    definition: registry.definition,
    tags: registry.tags,
    parent: either(exactly(''), shape.reference),
    keys: registry.keys,
    claims: either(exactly(undefined), listOf(registry.key, LIMITS.resourceKeysMax, 1)),
    version: position,
    createdIndex: position,
    createdAt: count,
    changedIndex: position,
    changedAt: count
  },
  'a resource'
)
const { definition } = registry
const judging = check('a schema', value => definition.holds(value) && schemaProblem(value) === null)
const kind = shaped(
  {
    id: registry.kind,
    schema: judging,
    role: either(exactly(undefined), roles.name),
    revision: position,
    changedIndex: position,
    changedAt: count
  },
  'a kind'
)
const keyClaim = shaped(
  {
    id: registry.key,
    resource: either(exactly(''), shape.identifier),
    holder: either(exactly(''), registry.holder),
    index: position,
    at: count
  },
  'a unique key'
)
const setting = shaped(
  {
    id: shape.identifier,
    value: shape.bounded(256),
    index: position,
    at: count
  },
  'a setting'
)
const release = shaped({ id: shape.version, addition: shape.bounded(64), index: position }, 'a needed release')
const epochChange = shaped(
  {
    epoch: whole(1),
    index: position,
    at: count,
    reason: shape.reason,
    actor: shape.actor
  },
  'a change of the epoch'
)
const answer = shaped({ index: position, term: count, epoch: count, code: codeOrNone }, 'an answer')
const pair: Check = {
  holds: value => Array.isArray(value) && value.length === 2 && position.holds(value[0]) && answer.holds(value[1]),
  expected: 'a sequence number and an answer'
}
const ANSWER: readonly Check[] = [position, position, count, count, codeOrNone]
const answerValues = check(
  'a row of answers',
  values =>
    Array.isArray(values) &&
    values.length % VALUES_PER_ANSWER === 0 &&
    values.length <= LIMITS.sessionAnswersMax * VALUES_PER_ANSWER &&
    Array.from(values).every((value, at) => ANSWER[at % VALUES_PER_ANSWER]?.holds(value))
)
const session = shaped(
  {
    name: shape.bounded(LIMITS.sessionBytesMax),
    lastIndex: position,
    floor: count,
    answers: either(answerValues, listOf(pair, LIMITS.sessionAnswersMax))
  },
  'a session'
)
const cluster = shaped({ id: shape.clusterId, name: shape.clusterName, createdAt: count }, 'a cluster')

const SNAPSHOT: Shape = {
  version: exactly(1),
  cluster: either(exactly(null), cluster),
  epoch: count,
  lineage: count,
  appliedIndex: count,
  appliedTerm: count,
  voters: listOf(shape.id, LIMITS.votersMax),
  learners: listOf(shape.id, LIMITS.membersMax),
  outgoing: shape.outgoing,
  members: listOf(member, LIMITS.membersMax),
  tombstones: listOf(tombstone),
  failures: either(exactly(undefined), listOf(failure, LIMITS.membersMax)),
  tokens: listOf(token, LIMITS.tokensMax),
  requests: listOf(request, LIMITS.joinRequestsMax),
  resources: either(exactly(undefined), listOf(resource, LIMITS.resourcesMax)),
  keys: either(exactly(undefined), listOf(keyClaim, LIMITS.keysMax)),
  settings: either(exactly(undefined), listOf(setting)),
  roles: either(exactly(undefined), listOf(roles.stored, LIMITS.rolesMax)),
  disabledRoles: either(exactly(undefined), listOf(roles.storedDisabled, LIMITS.rolesMax)),
  grants: either(exactly(undefined), listOf(roles.storedGrant)),
  consumers: either(exactly(undefined), listOf(roles.storedConsumer)),
  eventTypes: either(exactly(undefined), listOf(events.storedType, LIMITS.eventTypesMax)),
  marks: either(exactly(undefined), listOf(events.storedMark)),
  tasks: either(exactly(undefined), listOf(tasks.storedTask, LIMITS.tasksMax)),
  ledger: either(exactly(undefined), listOf(tasks.storedRow, LIMITS.taskRowsMax)),
  jobs: either(exactly(undefined), listOf(tasks.storedJob, LIMITS.jobsMax)),
  kinds: either(exactly(undefined), listOf(kind, LIMITS.kindsMax)),
  releases: either(exactly(undefined), listOf(release)),
  secretKeys: either(exactly(undefined), listOf(secrets.storedKey)),
  secrets: either(exactly(undefined), listOf(secrets.stored, LIMITS.secretsMax)),
  epochs: listOf(epochChange),
  sessions: listOf(session, LIMITS.sessionsMax),
  eventCount: count,
  unknownCount: count,
  hash: text(/^[0-9a-f]{16}$/, '16 hexadecimal digits')
}

/** @returns the first problem of a snapshot; null when it is valid */
export function findDamage(value: unknown): string | null {
  if (!isObject(value)) return 'it is not an object'
  const wrong = wrongField(SNAPSHOT, value)
  if (wrong !== null) return `${wrong.field} is not ${wrong.expected}`
  return inconsistency(value as unknown as ControlSnapshot)
}

/** Combinations that no log could have produced, although each record is well-formed. */
function inconsistency(state: ControlSnapshot): string | null {
  const { members, tombstones, failures = [], tokens, requests, epochs, sessions, appliedIndex } = state
  const {
    resources = [],
    keys = [],
    settings = [],
    roles: enabled = [],
    grants = [],
    tasks: wanted = [],
    ledger = [],
    jobs = [],
    kinds = [],
    releases = [],
    secretKeys = [],
    secrets: kept = [],
    consumers = []
  } = state
  if (!distinct(members.map(({ id }) => id))) return 'two members have one identity'
  if (!distinct(members.map(({ name }) => name))) return 'two members have one name'
  const tables = {
    tombstones,
    failures,
    tokens,
    requests,
    resources,
    keys,
    settings,
    roles: enabled,
    disabledRoles: state.disabledRoles ?? [],
    grants,
    tasks: wanted,
    ledger,
    jobs,
    kinds,
    releases,
    secretKeys,
    secrets: kept,
    consumers,
    eventTypes: state.eventTypes ?? [],
    marks: state.marks ?? []
  }
  for (const [what, rows] of Object.entries(tables)) {
    if (!distinct(rows.map(({ id }) => id))) return `two ${what} have one id`
  }
  if (failures.some(failure => !members.some(({ id }) => id === failure.id))) return 'a failure has no member'
  if (!keysMatchResources(state)) return 'the unique keys do not match the resources'
  const byId = { members: new Map(members.map(one => [one.id, one])) }
  if (grants.some(grant => !grantFits(byId, enabled, grant)))
    return 'a grant has no role, or one that may not run on its member'
  if (!ledgerMatchesTasks(state)) return 'the ledger does not match the tasks'
  if (kept.some(({ key }) => !secretKeys.some(({ id }) => id === key))) return 'a secret has no key'
  if (!distinct(sessions.map(({ name }) => name))) return 'two sessions have one name'
  if (epochs.some((row, at) => row.epoch <= (epochs[at - 1]?.epoch ?? 0))) return 'the epochs do not rise'
  if ((epochs.at(-1)?.epoch ?? 0) !== state.epoch) return 'the epoch is not the last of the history'
  if (
    !rises(
      sessions.map(({ lastIndex }) => lastIndex),
      0
    )
  )
    return 'the sessions are not ordered by last use'
  if (sessions.some(({ lastIndex }) => lastIndex > appliedIndex))
    return 'the last use of a session is after the last entry'
  return sessions.map(sessionDamage).find(found => found !== null) ?? null
}

/** Sequence numbers rise and are above the floor; the last use is the highest index among the answers. */
function sessionDamage({ name, lastIndex, floor, answers }: ControlSnapshot['sessions'][number]): string | null {
  const rows = [...eachAnswer(answersOf(answers))]
  if (
    !rises(
      rows.map(([sequence]) => sequence),
      floor
    )
  )
    return `the sequence numbers of session ${name} do not rise`
  const last = rows.reduce((most, [, { index }]) => Math.max(most, index), 0)
  return last === lastIndex ? null : `the last use of session ${name} is ${lastIndex}, expected ${last}`
}

const grantFits = (
  control: Parameters<typeof runsOn>[0],
  enabled: NonNullable<ControlSnapshot['roles']>,
  { id, role: name, member, fence }: Grant
): boolean =>
  id === `${name}/${member}` &&
  enabled.some(
    role => role.id === name && role.holders > 0 && runsOn(control, role, member) && fence <= role.grantedIndex
  )

/** Every resource holds its keys, and every key that belongs to a resource is in its list. */
function keysMatchResources({ resources = [], keys = [] }: ControlSnapshot): boolean {
  const wanted = new Map(resources.flatMap(resource => keysOf(resource).map(key => [key, resource.id] as const)))
  const found = keys.filter(({ resource }) => resource !== '')
  if (keys.some(({ resource, holder }) => (resource === '') === (holder === ''))) return false
  return found.length === wanted.size && found.every(({ id, resource }) => wanted.get(id) === resource)
}

/** Every row of the ledger belongs to a target of a task, and a task is open as long as one of its targets is. */
function ledgerMatchesTasks({ tasks: wanted = [], ledger = [] }: ControlSnapshot): boolean {
  const states = new Map(ledger.map(row => [row.id, row.state] as const))
  const rows = new Set(wanted.flatMap(task => task.targets.map(target => rowKey(task.id, target))))
  if (ledger.some(row => row.id !== rowKey(row.task, row.target) || !rows.has(row.id))) return false
  return wanted.every(({ id, state, targets }) => {
    if (!distinct([...targets])) return false
    const open = targets.some(target => {
      const found = states.get(rowKey(id, target)) ?? 'waiting'
      return found === 'waiting' || found === 'begun'
    })
    return open === (state === 'open') || state === 'cancelled'
  })
}

const rises = (numbers: readonly number[], above: number): boolean =>
  numbers.every((number, at) => number > (numbers[at - 1] ?? above))

const distinct = (keys: readonly string[]): boolean => new Set(keys).size === keys.length
