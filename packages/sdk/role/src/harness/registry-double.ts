/**
 * The registry of the test harness: applies what a role writes, and refuses what the log would refuse.
 *
 * The log checks more: the schemas of kinds, parents, other spellings of unique keys, and the limits of the cluster.
 */
import { type ErrorDetails, HivemindError, NAMES, TAG_KEY, TAG_VALUE } from '@hivemind/base'
import * as z from 'zod'
import type { ResourceQuery } from '../context/resources.ts'
import type { Role } from '../definition/definition.ts'
import { errorFrom } from '../errors.ts'
import { named } from '../manifest/named.ts'
import { USER } from '../ssh.ts'
import type { ResourceRow, RoleFact } from '../state/state.ts'
import { checkUser } from './user-check.ts'

const identifier = named(NAMES.identifier)
const key = named(NAMES.key)
const fields = {
  name: named(NAMES.resource),
  definition: z.record(z.string(), z.json()),
  tags: z.record(z.string().regex(TAG_KEY), z.string().regex(TAG_VALUE)),
  parent: z.string().max(128),
  keys: z.array(key)
}
const from = z.int().min(1)
const holding = {
  key,
  holder: z.string().regex(/^[\x21-\x7e]{1,128}$/, 'expected printable characters without blanks')
}

/** Bodies of what a role writes. */
const BODIES = {
  'event-appended': z.strictObject({
    event: named(NAMES.event),
    payload: z.json()
  }),
  'resource-created': z.strictObject({ id: identifier, kind: named(NAMES.word), ...fields }),
  'resource-changed': z.strictObject({ id: identifier, from, ...fields }),
  'resource-removed': z.strictObject({ id: identifier, from }),
  'key-claimed': z.strictObject(holding),
  'key-released': z.strictObject(holding)
} as const satisfies Record<RoleFact['type'], z.ZodType>

type Writer = Pick<Role, 'manifest' | 'importedKinds'>

export class RegistryDouble {
  readonly #role: Writer
  /** Resources that the role wrote and does not watch. */
  #unwatched: readonly ResourceRow[] = []
  /** Holders of keys that belong to no resource. */
  readonly #keys = new Map<string, string>()

  constructor(role: Writer) {
    this.#role = role
  }

  /**
   * Apply a write.
   *
   * @param watched - the resources that the role sees
   * @returns the resources that it sees afterwards; the same array if there is no change
   * @throws {HivemindError} the error that the log would answer with
   */
  write(fact: RoleFact, watched: readonly ResourceRow[]): readonly ResourceRow[] {
    const problem = this.#malformed(fact) ?? this.#undeclared(fact, watched)
    if (problem !== null) throw new HivemindError(problem)
    switch (fact.type) {
      case 'event-appended':
        return watched
      case 'key-claimed':
        return this.#claim(fact.body, watched)
      case 'key-released':
        return this.#release(fact.body, watched)
      case 'resource-created': {
        const before = this.#find(fact.body.id, watched)
        if (before !== undefined) throw refusal('HIVE_RESOURCE_TAKEN', `${before.id} is ${before.kind}/${before.name}`)
        return this.#put({ ...fact.body, version: 1 }, watched)
      }
      case 'resource-changed': {
        const { from, ...body } = fact.body
        const { kind, version } = this.#current(body.id, from, watched)
        return this.#put({ ...body, kind, version: version + 1 }, watched)
      }
      case 'resource-removed': {
        const { id } = this.#current(fact.body.id, fact.body.from, watched)
        this.#unwatched = this.#unwatched.filter(row => row.id !== id)
        return watched.filter(row => row.id !== id)
      }
    }
  }

  /** These resources, and those that the role wrote and does not watch. */
  all(watched: readonly ResourceRow[]): readonly ResourceRow[] {
    const given = new Set(watched.map(({ id }) => id)) // A test may have put a changed copy into the state.
    return [...watched, ...this.#unwatched.filter(({ id }) => !given.has(id))]
  }

  /** Read a resource that the role watches or writes, as `context.resources` does. */
  read({ id, kind, name }: ResourceQuery, watched: readonly ResourceRow[]): ResourceRow | null {
    const row = this.all(watched).find(row =>
      id === undefined ? row.kind === kind && row.name === name : row.id === id
    )
    return structuredClone(row) ?? null
  }

  #malformed({ type, body }: RoleFact): ErrorDetails | null {
    const shape = Object.hasOwn(BODIES, type) ? BODIES[type] : undefined
    if (shape === undefined) return errorFrom('HIVE_FACT_MALFORMED', `a role cannot write "${type}"`)
    const [issue] = shape.safeParse(body).error?.issues ?? []
    if (issue === undefined) return null
    return errorFrom('HIVE_FACT_MALFORMED', `${issue.path.join('.') || 'body'} of ${type}: ${issue.message}`)
  }

  /** A registry with the same content, for writes that are only checked. */
  copy(): RegistryDouble {
    const copy = new RegistryDouble(this.#role)
    copy.#unwatched = this.#unwatched
    for (const [key, holder] of this.#keys) copy.#keys.set(key, holder)
    return copy
  }

  #undeclared(fact: RoleFact, watched: readonly ResourceRow[]): ErrorDetails | null {
    const {
      name,
      proposes: { events, resources, keys }
    } = this.#role.manifest
    const [what, wanted, allowed] = ((): readonly [string, string, readonly string[]] => {
      switch (fact.type) {
        case 'event-appended':
          return ['event', fact.body.event, events]
        case 'key-claimed':
        case 'key-released':
          return ['a key of family', fact.body.key.split('-')[0] ?? '', keys]
        case 'resource-created':
          return ['a resource of kind', fact.body.kind, resources]
        default:
          return ['a resource of kind', this.#find(fact.body.id, watched)?.kind ?? '', resources]
      }
    })()
    if (allowed.includes('*') || allowed.includes(wanted)) return null
    const declared = allowed.join(', ') || 'none'
    return errorFrom('HIVE_ROLE_UNDECLARED', `role ${name} writes ${what} ${wanted}, and declares ${declared}`)
  }

  #find(id: string, watched: readonly ResourceRow[]): ResourceRow | undefined {
    return this.all(watched).find(row => row.id === id)
  }

  /** The resource that a change is based on. */
  #current(id: string, from: number, watched: readonly ResourceRow[]): ResourceRow {
    const row = this.#find(id, watched)
    if (row === undefined) throw refusal('HIVE_RESOURCE_UNKNOWN', `there is no resource ${id}`)
    if (row.version === from) return row
    const found = `${row.kind}/${row.name} is at version ${row.version}`
    throw refusal('HIVE_RESOURCE_CHANGED', `${found}, and the command is based on ${from}`)
  }

  #put(row: ResourceRow, watched: readonly ResourceRow[]): readonly ResourceRow[] {
    for (const key of keysOf(row)) this.#checkFree(key, watched, row.id)
    if (row.kind === USER.name && this.#role.importedKinds?.includes(row.kind)) checkUser(row, this.all(watched))
    const { resources: kinds } = this.#role.manifest.watches
    const others = watched.filter(({ id }) => id !== row.id)
    if (kinds.includes('*') || kinds.includes(row.kind)) return [...others, row]
    this.#unwatched = [...this.#unwatched.filter(({ id }) => id !== row.id), row]
    return others
  }

  #checkFree(key: string, watched: readonly ResourceRow[], resource: string): void {
    const row = this.all(watched).find(row => row.id !== resource && keysOf(row).includes(key))
    const holder = row === undefined ? this.#keys.get(key) : `${row.kind}/${row.name}`
    if (row !== undefined && key === `name-${row.kind}/${row.name}`)
      throw refusal('HIVE_KEY_TAKEN', `the name "${row.name}" is taken by another ${row.kind}`)
    if (holder !== undefined) throw refusal('HIVE_KEY_TAKEN', `${key} is held by ${holder}`)
  }

  #claim(
    { key, holder }: { readonly key: string; readonly holder: string },
    watched: readonly ResourceRow[]
  ): readonly ResourceRow[] {
    this.#checkFree(key, watched, '')
    this.#keys.set(key, holder)
    return watched
  }

  #release(
    { key, holder }: { readonly key: string; readonly holder: string },
    watched: readonly ResourceRow[]
  ): readonly ResourceRow[] {
    const present = this.#keys.get(key)
    if (present === undefined) throw refusal('HIVE_KEY_UNKNOWN', `${key} has no holder`)
    if (present !== holder) throw refusal('HIVE_KEY_HOLDER', `${key} is held by "${present}", not by "${holder}"`)
    this.#keys.delete(key)
    return watched
  }
}

/** Two resources of a kind cannot have the same name. */
const keysOf = ({ kind, name, keys }: ResourceRow): readonly string[] => [`name-${kind}/${name}`, ...keys]

const refusal = (code: string, message: string): HivemindError => new HivemindError(errorFrom(code, message))
