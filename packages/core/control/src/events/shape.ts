/** Validation of declared types, numbered events and events about nodes. Pure. */
import { EVENT_AUTHORS, LIMITS, NAMES, NODE_EVENT_TYPES } from '@hivemind/base'
import * as shape from '../entries/shape.ts'
import { check, either, exactly, listOf, named, oneOf, shaped, utf8Bytes, whole } from '../entries/shape.ts'
import { schemaProblem } from '../registry/schema.ts'
import { definition, tags } from '../registry/shape.ts'

/** The schemas of all types that one role declares. */
const SCHEMA_BYTES_MAX = 64 * 1024

export const type = named(NAMES.event)
export const nodeType = oneOf(...NODE_EVENT_TYPES)
const needs = oneOf(...EVENT_AUTHORS)
const absent = exactly(undefined)

const declarations = listOf(
  shaped({ type, schema: definition, needs: either(absent, needs) }, 'a type of events'),
  LIMITS.roleWordsMax
)

export const ofRole = either(
  absent,
  shaped(
    {
      declares: check(
        'declarations',
        value => declarations.holds(value) && utf8Bytes(JSON.stringify(value)) <= SCHEMA_BYTES_MAX
      ),
      imports: listOf(type, LIMITS.eventTypesMax)
    },
    `at most ${LIMITS.roleWordsMax} types, of ${LIMITS.definitionBytesMax} bytes each and ${SCHEMA_BYTES_MAX} in all`
  )
)

const ordinal = listOf(whole(0), 2, 2)

export const numbering = either(
  shaped({ sequence: whole(1) }, 'a sequence number'),
  shaped({ sequence: absent, consumer: named(NAMES.role), ordinal, after: ordinal }, 'the number of a follow-up')
)

const details = { addresses: either(absent, shape.addresses), tags: either(absent, tags) }
export const nodeEvents = listOf(
  shaped({ type: nodeType, id: shape.id, name: shape.label, ...details }, 'an event about a node')
)

export const storedType = shaped(
  {
    id: type,
    role: named(NAMES.role),
    schema: check('a schema', value => definition.holds(value) && schemaProblem(value) === null),
    versions: listOf(shape.bounded(16)),
    restriction: either(
      absent,
      shaped({ needs, sinceIndex: whole(1), operatorsIndex: either(absent, whole(1)) }, 'a restriction')
    ),
    declaredIndex: whole(1)
  },
  'a type of events'
)

export const storedMark = shaped(
  {
    id: shape.bounded(512),
    member: either(exactly(''), shape.id),
    ordinal,
    index: whole(1)
  },
  'a high-water mark'
)
