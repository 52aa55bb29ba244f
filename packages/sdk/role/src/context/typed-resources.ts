/** `context.resources.of(KIND)`: reads and writes the resources of a kind from `defineKind`, with their types. */
import { HivemindError } from '@hivemind/base'
import { errorFrom } from '../errors.ts'
import type { DefinitionOf, InputOf, Kind } from '../kinds/kind.ts'
import { type ResourceOf, readByKind, typedRow } from '../kinds/typed-rows.ts'
import { keepUnknown } from '../kinds/unknown-fields.ts'
import type { ResourceRow } from '../state/state.ts'
import type { NewResource, ResourceChange, UntypedResources } from './resources.ts'
import type { WriteOptions } from './writes.ts'

/** A new definition replaces the whole one, so it needs the fields with defaults too, which it would reset. */
export type ChangeOf<Of extends Kind> = Omit<ResourceChange, 'definition'> & { readonly definition?: DefinitionOf<Of> }

/**
 * As `Resources`, for one kind. A change keeps the stored fields that the kind does not declare. Each function throws
 * HIVE_RESOURCE_DEFINITION for a definition that does not fit the kind.
 */
export interface ResourcesOf<Of extends Kind> {
  readonly find: (name: string) => Promise<ResourceOf<Of> | null>
  readonly create: (
    name: string,
    fields: Omit<NewResource, 'definition'> & { readonly definition: InputOf<Of> },
    options?: WriteOptions
  ) => Promise<ResourceOf<Of>>
  readonly change: {
    (
      resource: Pick<ResourceRow, 'id'>,
      change: (present: ResourceOf<Of>) => ChangeOf<Of> | null,
      options?: WriteOptions
    ): Promise<ResourceOf<Of>>
    (
      resource: Pick<ResourceRow, 'id' | 'version'>,
      change: ChangeOf<Of>,
      options?: WriteOptions
    ): Promise<ResourceOf<Of>>
  }
  readonly remove: UntypedResources['remove']
}

export interface Resources extends UntypedResources {
  /** The resources of a kind from `defineKind`. */
  readonly of: <Of extends Kind>(kind: Of) => ResourcesOf<Of>
}

type Change = ResourceChange | ((present: ResourceRow) => ResourceChange | null)
type Target = Pick<ResourceRow, 'id'> & Partial<ResourceRow>

/** @param declared - the kinds whose rows the role sees without their unknown fields */
export function withKinds(resources: UntypedResources, declared?: ReadonlyMap<string, Kind>): Resources {
  async function change(resource: Target, given: Change, options?: WriteOptions): Promise<ResourceRow> {
    if (typeof given === 'function') return await resources.change(resource, given, options)
    const kind = declared?.get(resource.kind ?? '')
    if (kind === undefined) return await resources.change(resource as ResourceRow, given, options)
    // Plain fields are written with the rest of the given row, which may come from the view.
    return await changeOfKind(resources, kind, resource, given, options)
  }
  return { ...resources, change, of: kind => resourcesOf(resources, kind) as never }
}

const resourcesOf = (resources: UntypedResources, kind: Kind): ResourcesOf<Kind> => ({
  async find(name) {
    const row = await resources.find(kind.name, name)
    return row === null ? null : typedRow(kind, row)
  },
  async create(name, fields, options) {
    const definition = checked(kind, name, keepUnknown({}, {}, fields.definition))
    return typedRow(kind, await resources.create(kind.name, name, { ...fields, definition }, options))
  },
  change: async (resource: Target, change: Change, options?: WriteOptions) =>
    await changeOfKind(resources, kind, resource, change, options),
  remove: resources.remove
})

async function changeOfKind(
  resources: UntypedResources,
  kind: Kind,
  resource: Target,
  change: Change,
  options?: WriteOptions
): Promise<ResourceRow> {
  const changed = await resources.change(
    resource,
    stored => {
      if (typeof change !== 'function' && stored.version !== resource.version) throw conflict(stored, resource)
      const { definition: read } = typedRow(kind, stored)
      // The function gets a row of its own, which it may edit.
      const fields = typeof change === 'function' ? change(typedRow(kind, stored)) : change
      if (fields?.definition === undefined) return fields
      const definition = keepUnknown(stored.definition, read, fields.definition)
      return { ...fields, definition: checked(kind, stored.name, definition) }
    },
    options
  )
  return typedRow(kind, changed)
}

function checked(kind: Kind, name: string, definition: ResourceRow['definition']): ResourceRow['definition'] {
  const problem = readByKind(kind, definition)
  if (typeof problem !== 'string') return definition
  throw new HivemindError(errorFrom('HIVE_RESOURCE_DEFINITION', `${kind.name}/${name} cannot be written: ${problem}`))
}

const conflict = ({ kind, name, version }: ResourceRow, based: Target): HivemindError =>
  new HivemindError(
    errorFrom(
      'HIVE_RESOURCE_CHANGED',
      `${kind}/${name} is at version ${version}, but the change is based on ${based.version}`
    )
  )
