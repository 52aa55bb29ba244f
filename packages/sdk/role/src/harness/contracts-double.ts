/**
 * What the leader checks about events, in a test harness: declared types and high-water marks. Every type from
 * `defineEvent` that the role names counts as declared from the start.
 */
import {
  followUpSeries,
  gapText,
  HivemindError,
  type Numbering,
  type Ordinal,
  ordinalOf,
  seriesOf,
  turnOf
} from '@hivemind/base'
import { checkPayload, followUpRequest, sequenceRequest } from '../context/appends.ts'
import type { LoggedEvent } from '../definition/consumers.ts'
import type { Role } from '../definition/definition.ts'
import { errorFrom } from '../errors.ts'
import type { Restriction } from '../protocol/consumers.ts'

interface ClosableSchema {
  readonly items?: ClosableSchema
  readonly properties?: Readonly<Record<string, ClosableSchema>>
  readonly additionalProperties?: boolean
}

/** The paths of the fields that the cluster refuses in a newly declared type. */
function unknownFields(
  { items, properties, additionalProperties }: ClosableSchema,
  value: unknown,
  path: string
): string[] {
  if (items !== undefined && Array.isArray(value))
    return value.flatMap((item, index) => unknownFields(items, item, `${path}[${index}]`))
  if (properties === undefined || typeof value !== 'object' || value === null) return []
  return Object.entries(value).flatMap(([name, field]) => {
    const schema = Object.hasOwn(properties, name) ? properties[name] : undefined
    if (schema !== undefined) return unknownFields(schema, field, `${path}.${name}`)
    return additionalProperties === true || field === undefined ? [] : `${path}.${name}`
  })
}

export class ContractsDouble {
  readonly #role: Role
  readonly #marks = new Map<string, { readonly ordinal: Ordinal; readonly event: LoggedEvent }>()

  constructor(role: Role) {
    this.#role = role
  }

  get restrictions(): Restriction[] {
    return [...(this.#role.typedEvents?.values() ?? [])].flatMap(({ type, needs }) =>
      needs === undefined ? [] : [{ type, needs, sinceIndex: 0 }]
    )
  }

  /** @throws {HivemindError} HIVE_EVENT_INVALID */
  checkPayload(type: string, payload: unknown): void {
    const declared = this.#role.typedEvents?.get(type)
    if (declared !== undefined) checkPayload(declared, payload)
    // Of another role's type, this role may know only some fields.
    const { schema = {} } = this.#role.manifest.events?.declares.find(one => one.type === type) ?? {}
    const [unknown] = unknownFields(schema, payload, 'payload')
    if (unknown !== undefined)
      throw new HivemindError(errorFrom('HIVE_EVENT_INVALID', `${unknown} is not a field of ${type}`))
  }

  /**
   * Check an event of the role itself.
   *
   * @returns false if it is a repetition
   * @throws {HivemindError} HIVE_EVENT_FORBIDDEN, HIVE_EVENT_INVALID, HIVE_EVENT_GAP
   */
  admit(type: string, payload: unknown, once: Numbering | undefined): boolean {
    const {
      manifest: { name, events },
      typedEvents
    } = this.#role
    const needs = typedEvents?.get(type)?.needs
    if (needs !== undefined && needs !== 'role' && events?.imports.includes(type)) {
      const message = `${type} needs the permission ${needs}, and role ${name} does not declare it in "events"`
      throw new HivemindError(errorFrom('HIVE_EVENT_FORBIDDEN', message))
    }
    this.checkPayload(type, payload)
    if (once === undefined) return true
    const mark = this.#marks.get(seriesOf(type, once))?.ordinal
    const turn = turnOf(once, mark)
    if (turn === 'gap') throw new HivemindError(errorFrom('HIVE_EVENT_GAP', gapText(type, once, mark)))
    return turn === 'next'
  }

  advance(event: LoggedEvent, once: Numbering | undefined): void {
    if (once !== undefined) this.#marks.set(seriesOf(event.type, once), { ordinal: ordinalOf(once), event })
  }

  lastSequence(input: unknown): number {
    return this.#marks.get(sequenceRequest.parse(input).type)?.ordinal[0] ?? 0
  }

  lastFollowUp(input: unknown): string | null {
    const { consumer, after } = followUpRequest.parse(input)
    const last = this.#marks.get(followUpSeries(consumer))?.event
    return last !== undefined && last.index > after ? last.position : null
  }
}
