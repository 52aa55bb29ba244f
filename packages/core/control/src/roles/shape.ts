/**
 * Validation of roles: names, capabilities, manifests.
 *
 * Pure.
 */
import { LIMITS, NAMES } from '@hivemind/base'
import { templates, user } from '../entries/process-shape.ts'
import * as shape from '../entries/shape.ts'
import {
  type Check,
  check,
  either,
  exactly,
  listOf,
  named,
  oneOf,
  type Shape,
  shaped,
  text,
  utf8Bytes,
  whole
} from '../entries/shape.ts'
import * as events from '../events/shape.ts'
import { definition, kind } from '../registry/shape.ts'
import { selector } from './placement.ts'
import { source } from './source.ts'

export const name = named(NAMES.role)
export const names = listOf(name, LIMITS.rolesMax)
const version = text(/^\d{1,9}\.\d{1,9}\.\d{1,9}(-[A-Za-z0-9.-]{1,32})?$/, 'a version such as 1.4.2')
const capability = named(NAMES.capability)
const all = exactly('*')
const items = (one: Check): Check => listOf(one, LIMITS.roleWordsMax)
const event = named(NAMES.event)
const family = named(NAMES.family)

/** More holders than this are only possible as "all members". */
export const HOLDERS_MAX = 100
const members = listOf(shape.id, LIMITS.roleMembersMax)
const topic = named(NAMES.word)
/** Absent in entries of older releases. */
const topics = either(
  check('nothing', value => value === undefined),
  items(topic)
)

const sizes = check(`topics with a size of 1 to ${LIMITS.feedKiBMax} KiB`, value => {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
  const entries = Object.entries(value)
  const kiB = whole(1, LIMITS.feedKiBMax)
  return (
    entries.length > 0 &&
    entries.length <= LIMITS.roleWordsMax &&
    entries.every(([name, size]) => topic.holds(name) && kiB.holds(size))
  )
})

const kindBrought = shaped({ kind, schema: definition }, 'a kind and its schema')
/** Together within the limit of one definition. */
const kinds: Check = either(
  exactly(undefined),
  check(
    `at most ${LIMITS.roleKindsMax} kinds of ${LIMITS.definitionBytesMax} bytes in all`,
    value =>
      Array.isArray(value) &&
      value.length <= LIMITS.roleKindsMax &&
      Array.from(value).every(kindBrought.holds) &&
      utf8Bytes(JSON.stringify(value)) <= LIMITS.definitionBytesMax
  )
)

const optionalFields = either(exactly(undefined), items(named(NAMES.kindField)))

const consumedTypes = listOf(either(event, events.nodeType), LIMITS.roleWordsMax, 1)

const consumerPath = check('ROLE/CONSUMER', value => {
  const parts = typeof value === 'string' ? value.split('/') : []
  return parts.length === 2 && parts.every(name.holds)
})
const drops = either(exactly(undefined), listOf(name, 2 * LIMITS.roleConsumersMax, 1))

const consumer = shaped(
  {
    name,
    events: consumedTypes,
    from: oneOf('now', 'oldest'),
    resumes: shape.flag,
    rechecks: shape.marked,
    startsEmpty: either(exactly(undefined), shape.flag),
    each: shape.marked,
    formerly: either(exactly(undefined), consumerPath)
  },
  'a consumer'
)

const manifest: Shape = {
  version,
  holders: whole(0, HOLDERS_MAX),
  performs: items(capability),
  requires: items(capability),
  bootstrapRequires: items(capability),
  degraded: oneOf('continue', 'stop'),
  watches: { members: shape.flag, resources: items(either(kind, all)), feeds: topics },
  publishes: topics,
  feedKiB: either(exactly(undefined), sizes),
  observes: either(exactly(undefined), items(either(kind, all))),
  proposes: {
    events: items(either(event, all)),
    resources: items(either(kind, all)),
    keys: items(either(family, all))
  },
  config: definition,
  actions: either(
    exactly(undefined),
    listOf(
      shaped(
        {
          name,
          about: shape.bounded(256),
          repeatable: shape.flag,
          needs: either(exactly(undefined), exactly('admin'))
        },
        'an action'
      ),
      LIMITS.roleWordsMax
    )
  ),
  processes: templates,
  kinds,
  protects: either(
    exactly(undefined),
    shaped(
      {
        reserved: items(kind),
        privileged: items(kind),
        admin: items(named(NAMES.kindField)),
        data: optionalFields,
        managed: optionalFields,
        secrets: optionalFields
      },
      'protected kinds'
    )
  ),
  consumes: either(exactly(undefined), listOf(consumer, LIMITS.roleConsumersMax, 1)),
  events: events.ofRole,
  sdk: either(exactly(undefined), shape.oneOf('0.1.7', '0.1.8')),
  prepares: shape.marked
}

export const enabled: Shape = { role: name, ...manifest, source, members, selector, user, from: whole(0), drops }
export const disabled: Shape = { role: name, from: whole(1), keeps: shape.marked }
export const granted: Shape = {
  role: name,
  member: shape.id,
  replaces: either(exactly(''), shape.id),
  after: whole(1)
}
export const wrote: Shape = {
  role: name,
  member: shape.id,
  fence: whole(1),
  fact: {
    type: oneOf(
      'event-appended',
      'resource-created',
      'resource-changed',
      'resource-removed',
      'key-claimed',
      'key-released'
    ),
    body: shape.present
  }
}

const problem = shape.bounded(LIMITS.taskProblemBytesMax)
export const updateBegun: Shape = { role: name, ...manifest, source, from: whole(1), drops }
export const updateReported: Shape = { role: name, member: shape.id, revision: whole(1), problem }
export const updateDecided: Shape = { role: name, revision: whole(1), go: shape.flag }
const update = shaped(
  {
    to: { ...manifest, source },
    drops,
    revision: whole(2),
    done: listOf(shape.id, LIMITS.membersMax),
    turn: either(exactly(''), shape.id),
    failed: either(exactly(null), shaped({ member: shape.id, problem }, 'what failed'))
  },
  'an update'
)

const previous = shaped({ version, config: definition, source }, 'an earlier version')

export const stored = shaped(
  {
    id: name,
    ...manifest,
    source,
    update: either(exactly(undefined), update),
    previous: either(exactly(undefined), previous),
    members,
    selector,
    user,
    revision: whole(1),
    changedIndex: whole(1),
    changedAt: whole(0),
    grantedIndex: whole(1)
  },
  'a role'
)
export const storedDisabled = shaped(
  { id: name, source, config: definition, members, selector, user },
  'a disabled role'
)
export const storedGrant = shaped(
  {
    id: shape.bounded(256),
    role: name,
    member: shape.id,
    fence: whole(1),
    at: whole(0)
  },
  'a grant'
)

const place = either(exactly(null), whole(0))
const memberOrAll = either(exactly(''), shape.id)
const position = either(exactly(null), shape.bounded(LIMITS.positionBytesMax))
const checkpoint: Shape = {
  applied: position,
  scanned: place,
  movedIndex: whole(1),
  stoppedAt: either(exactly(undefined), whole(1)),
  isUnsure: shape.marked
}
export const isCheckpoint = shaped(checkpoint, 'a checkpoint').holds
export const consumerCheckpointed: Shape = {
  role: name,
  consumer: name,
  member: shape.id,
  fence: whole(1),
  ...checkpoint
}
export const consumerSucceeded: Shape = {
  role: name,
  consumer: name,
  member: shape.id,
  fence: whole(1),
  changedIndex: whole(1),
  applied: position,
  scanned: place,
  takesRow: shape.marked
}
export const consumerMoved: Shape = {
  role: name,
  consumer: name,
  member: memberOrAll,
  target: place,
  skips: shape.marked,
  finishes: shape.marked,
  replaysAfter: either(exactly(undefined), whole(0))
}
const anyTypes = listOf(either(event, events.nodeType))
const retirement = shaped(
  {
    index: whole(0),
    events: anyTypes,
    successors: listOf(shape.bounded(256)),
    takenOverAfter: either(exactly(undefined), whole(0)),
    isWaiting: shape.marked,
    isFinishing: shape.marked,
    openTo: either(exactly(undefined), shape.bounded(256)),
    isDetached: shape.marked
  },
  'a retirement'
)
const formerHolder = shaped({ member: shape.id, fence: whole(1), endedIndex: whole(1) }, 'a former holder')
const doubt = shaped({ sibling: name, through: whole(1) }, 'a doubt')
const predecessor = shaped(
  { id: shape.bounded(256), events: anyTypes, doubt: either(exactly(undefined), doubt) },
  'a predecessor'
)
const succession = shaped({ index: whole(1), from: listOf(predecessor) }, 'a succession')
export const storedConsumer = shaped(
  {
    id: shape.bounded(256),
    role: name,
    name,
    member: memberOrAll,
    start: place,
    checkpoint,
    movedIndex: whole(1),
    target: place,
    skips: shape.marked,
    recoveries: listOf(whole(1)),
    isUnconfirmed: shape.flag,
    hadSdkStore: shape.marked,
    retirement: either(exactly(undefined), retirement),
    switchedIndex: either(exactly(undefined), whole(1)),
    formerHolder: either(exactly(undefined), formerHolder),
    succession: either(exactly(undefined), succession),
    succeededIndex: either(exactly(undefined), whole(1)),
    former: either(exactly(undefined), listOf(shape.bounded(256))),
    owed: either(exactly(undefined), anyTypes),
    skipped: either(exactly(undefined), listOf(whole(0))),
    barrier: either(exactly(undefined), whole(0))
  },
  'a consumer'
)
