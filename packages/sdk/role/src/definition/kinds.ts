/** The kinds in the definition of a role: their form in the manifest, and how its hooks get their resources. */
import { HivemindError } from '@hivemind/base'
import type { EventType } from '../kinds/event-type.ts'
import type { Kind } from '../kinds/kind.ts'
import { logSchemaOf } from '../kinds/log-schema.ts'
import { readByKind, rowReader } from '../kinds/typed-rows.ts'
import { keepUnknown } from '../kinds/unknown-fields.ts'
import { type ManifestInput, manifestError } from '../manifest/manifest.ts'
import type { ResourceRow, RoleState } from '../state/state.ts'
import type { ResourceVerdict } from './hooks.ts'

type JsonSchema = NonNullable<ManifestInput['kinds']>[number]['schema']
type WithResources<Part, Named> = Omit<NonNullable<Part>, 'resources'> & {
  readonly resources?: readonly Named[] | undefined
}

/** The parts of a definition that name kinds. */
export interface KindParts<Watched extends Kind | string = Kind | string> {
  /** Kinds of resources that it defines: a list from `defineKind`, or a JSON Schema by name. */
  readonly kinds?: readonly Kind[] | Readonly<Record<string, JsonSchema>>
  /** The state that it needs. The resources of a kind from `defineKind` have its type in `select`. */
  readonly watches?: WithResources<ManifestInput['watches'], Watched> | undefined
  /** What it may write. */
  readonly proposes?:
    | (Omit<WithResources<ManifestInput['proposes'], Kind | string>, 'events'> & {
        readonly events?: ReadonlyArray<EventType | string> | undefined
      })
    | undefined
}

const isKind = (value: unknown): value is Kind => typeof Object(value).schema?.safeParse === 'function'

/** The manifest reports a part that has another form. */
function withNames<Part extends { readonly resources?: unknown }>(part: Part | undefined): unknown {
  if (!Array.isArray(part?.resources)) return part
  return { ...part, resources: part.resources.map(one => (isKind(one) ? one.name : one)) }
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST */
export function manifestKinds({ kinds = {}, watches, proposes }: KindParts): {
  readonly [Part in keyof Required<KindParts>]: ManifestInput[Part]
} {
  const isList = Array.isArray(kinds)
  const defined = Object.entries(kinds).map(([key, one]) => {
    if (isList !== isKind(one))
      throw new HivemindError(manifestError(`kinds.${key}: expected a list from defineKind, or JSON Schemas by name`))
    return isKind(one) ? { kind: one.name, schema: logSchemaOf(one) } : { kind: key, schema: one }
  })
  return {
    kinds: defined,
    watches: withNames(watches) as ManifestInput['watches'],
    proposes: withNames(proposes) as ManifestInput['proposes']
  }
}

/** The kinds from `defineKind` that a role reads, by name. Call it with the parts of a valid manifest. */
export function typedKinds({ kinds = {}, watches }: KindParts): ReadonlyMap<string, Kind> {
  const named: readonly unknown[] = [...Object.values(kinds), ...(watches?.resources ?? [])]
  return new Map(named.filter(isKind).map(kind => [kind.name, kind]))
}

/** Gives `select` the rows of these kinds as their schemas read them. It throws if one cannot be read. */
export function stateReader(kinds: ReadonlyMap<string, Kind>): (state: RoleState) => RoleState {
  const read = rowReader(kinds)
  return state => (kinds.size === 0 ? state : { ...state, resources: state.resources.map(read) })
}

type Check = (resource: ResourceRow, ...more: never[]) => ResourceVerdict

/** A resource that the role could not read would hold up all its work, so it is refused before the role's own check. */
export function checkingKinds(kinds: ReadonlyMap<string, Kind>, check: Check | undefined): Check | undefined {
  if (kinds.size === 0) return check
  return (resource, ...more) => {
    const kind = kinds.get(resource.kind)
    const definition = kind === undefined ? resource.definition : readByKind(kind, resource.definition)
    if (typeof definition === 'string') return definition
    const verdict = check?.({ ...resource, definition }, ...more) ?? null
    if (verdict === null || typeof verdict === 'string') return verdict
    return { definition: keepUnknown(resource.definition, definition, verdict.definition) }
  }
}
