/** `context.resources`: reads and writes resources, so that the role needs no ids, versions or retries of its own. */
import { randomBytes } from 'node:crypto'
import { canonical, HivemindError, usualKey } from '@hivemind/base'
import { errorFrom } from '../errors.ts'
import { isRecord } from '../kinds/unknown-fields.ts'
import type { ResourceFields, ResourceRow } from '../state/state.ts'
import type { Propose, WriteOptions } from './writes.ts'

/** Fields of a new resource. Those that are left out are empty. */
export type NewResource = Partial<Omit<ResourceFields, 'name'>>

/** Fields to replace. The others keep their value. */
export type ResourceChange = Partial<ResourceFields>
/** Returns the fields to replace, or null for no change. */
type Revise = (present: ResourceRow) => ResourceChange | null

/** All writes need the kind in `proposes`, and resolve when the role's view contains them. */
export interface UntypedResources {
  /**
   * Read a resource. Its kind must be in `watches` or `proposes`.
   *
   * @returns null when there is none
   */
  readonly find: (kind: string, name: string) => Promise<ResourceRow | null>
  /**
   * Create a resource. If there is one of that name with the given fields, it is returned and nothing is written; so
   * this can be repeated after a crash.
   *
   * @throws {HivemindError} HIVE_KEY_TAKEN when another resource has the name or one of the keys
   */
  readonly create: (kind: string, name: string, fields?: NewResource, options?: WriteOptions) => Promise<ResourceRow>
  /**
   * Change a resource.
   *
   * @param change - the new fields, which are refused if the resource has changed since it was read; or a function that
   *   gets the present resource and returns them or null, and is called again after each conflict
   * @throws {HivemindError} HIVE_RESOURCE_CHANGED, HIVE_RESOURCE_UNKNOWN
   */
  readonly change: {
    (resource: ResourceRow, change: ResourceChange, options?: WriteOptions): Promise<ResourceRow>
    (resource: Pick<ResourceRow, 'id'>, change: Revise, options?: WriteOptions): Promise<ResourceRow>
  }
  /**
   * Remove a resource. It may be gone already.
   *
   * @throws {HivemindError} HIVE_RESOURCE_CHANGED when it has changed since it was read
   */
  readonly remove: (resource: Pick<ResourceRow, 'id' | 'version'>, options?: WriteOptions) => Promise<void>
}

/** Asks the agent for one resource. `fresh`: as of now in the whole cluster, instead of on this node. */
export interface ResourceQuery {
  readonly id?: string
  readonly kind?: string
  readonly name?: string
  readonly fresh?: boolean
}
export type ReadResource = (query: ResourceQuery) => Promise<ResourceRow | null>

const CONFLICTS_MAX = 10

interface Access {
  readonly propose: Propose
  readonly read: ReadResource
}

export function makeResources(propose: Propose, read: ReadResource): UntypedResources {
  const access = { propose, read }
  return {
    find: async (kind, name) => await read({ kind, name }),
    create: async (kind, name, fields = {}, options) => await create(access, { kind, name }, fields, options),
    change: async (resource: Pick<ResourceRow, 'id'>, change: ResourceChange | Revise, options?: WriteOptions) =>
      typeof change === 'function'
        ? await revise(access, resource.id, change, options)
        : await write(access, { ...(resource as ResourceRow), ...change }, options),
    remove: async ({ id, version }, options) => {
      try {
        await propose({ type: 'resource-removed', body: { id, from: version } }, options)
      } catch (error) {
        if (!(await isGone(read, id, error))) throw error
      }
    }
  }
}

async function create(
  { propose, read }: Access,
  named: Pick<ResourceRow, 'kind' | 'name'>,
  fields: NewResource,
  options?: WriteOptions
): Promise<ResourceRow> {
  const id = `R${randomBytes(8).toString('hex')}`
  const body = { id, ...named, definition: {}, tags: {}, parent: '', keys: [], ...fields }
  try {
    await propose({ type: 'resource-created', body }, options)
  } catch (error) {
    const found = isError(error, 'HIVE_KEY_TAKEN') ? await read({ ...named, fresh: true }) : null
    if (found === null || !hasFields(found, fields)) throw error
    return found
  }
  return (await read({ id })) ?? { ...body, version: 1 }
}

/** Change the present resource, again after each conflict. */
async function revise(access: Access, id: string, change: Revise, options?: WriteOptions): Promise<ResourceRow> {
  for (let conflicts = 0; ; conflicts++) {
    const row = await access.read({ id, fresh: conflicts > 0 })
    if (row === null) throw unknownResource(id)
    const changed = { ...row, ...change(row) }
    if (canonical(changed) === canonical(row)) return row
    try {
      return await write(access, changed, options)
    } catch (error) {
      if (!isError(error, 'HIVE_RESOURCE_CHANGED') || conflicts === CONFLICTS_MAX) throw error
    }
  }
}

async function write({ propose, read }: Access, row: ResourceRow, options?: WriteOptions): Promise<ResourceRow> {
  const { id, version: from, name, definition, tags, parent, keys } = row
  const body = { id, from, name, definition, tags, parent, keys }
  try {
    await propose({ type: 'resource-changed', body }, options)
  } catch (error) {
    throw (await isGone(read, id, error)) ? unknownResource(id) : error
  }
  return (await read({ id })) ?? { ...row, version: from + 1 }
}

const unknownResource = (id: string): HivemindError =>
  new HivemindError(errorFrom('HIVE_RESOURCE_UNKNOWN', `resource ${id} no longer exists`))

/** The log does not know the kind of a resource that is gone, so it may say that the role does not declare it. */
const isGone = async (read: ReadResource, id: string, error: unknown): Promise<boolean> =>
  (isError(error, 'HIVE_RESOURCE_UNKNOWN') || isError(error, 'HIVE_ROLE_UNDECLARED')) &&
  (await read({ id, fresh: true })) === null

const isError = (error: unknown, code: string): boolean => error instanceof HivemindError && error.code === code

/** The log adds defaults and unique keys of the kind's schema, and writes keys in their usual spelling. */
function hasFields(row: ResourceRow, { definition = {}, tags = {}, parent = '', keys = [] }: NewResource): boolean {
  const held = new Set(row.keys.map(usualKey))
  return (
    contains(row.definition, definition) &&
    contains(row.tags, tags) &&
    row.parent === parent &&
    keys.every(key => held.has(usualKey(key)))
  )
}

const contains = (found: unknown, wanted: unknown): boolean =>
  isRecord(found) && isRecord(wanted)
    ? Object.entries(wanted).every(([name, value]) => contains(found[name], value))
    : canonical(found) === canonical(wanted)
