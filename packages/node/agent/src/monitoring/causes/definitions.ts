/**
 * The part of the dependency graph that follows from resources alone. It is kept until one of the resources that it was
 * made from changes, and most resources are not among them.
 */
import {
  type Dependency,
  dependenciesOf,
  type Halt,
  linksObjects,
  ownDependenciesOf
} from '@hivemind/catalogue/dependencies'
import { type Control, type Resource, resourceNamed, resourcesOfKind } from '@hivemind/control'

export type DefiningTables = Readonly<Pick<Control, 'resources' | 'kinds' | 'keys' | 'idsByKind' | 'changedResources'>>
type Stated = ReadonlyArray<Dependency | Halt>

/** An object as problems name it. */
export const objectOf = ({ kind, name }: Pick<Resource, 'kind' | 'name'>): string =>
  `${kind.replace(/^hivemind-/, '')}/${name}`

export function partsOf(object: string): Pick<Resource, 'kind' | 'name'> {
  const [kind = '', ...rest] = object.split('/')
  return { kind, name: rest.join('/') }
}

/** The services and secrets that something asks for. */
export const wantedIn = (stated: Stated): ReadonlySet<string> =>
  new Set(stated.flatMap(one => ('on' in one && /^(service|secret)\//.test(one.on) ? one.on : [])))

/** By the table of resources, of which a snapshot and a scoped view have their own. */
const latest = new WeakMap<DefiningTables['resources'], Definitions>()

export class Definitions {
  /** By object, which need not be a resource. It lacks what a resource says only about itself. */
  readonly linked: ReadonlyMap<string, Stated>
  readonly wanted: ReadonlySet<string>
  readonly #control: DefiningTables
  readonly #rows: readonly Resource[]
  /** The further objects that the rules have looked for, such as releases. */
  readonly #found = new Map<string, Resource | undefined>()
  #checkedVersion: string

  static of(control: DefiningTables): Definitions {
    const known = latest.get(control.resources)
    const definitions = known?.isCurrent() ? known : new Definitions(control)
    latest.set(control.resources, definitions)
    return definitions
  }

  private constructor(control: DefiningTables) {
    this.#control = control
    this.#rows = this.#linkingRows()
    this.#checkedVersion = this.#version()
    const stated = dependenciesOf(
      this.#rows.toSorted((one, other) => one.changedIndex - other.changedIndex),
      kind => this.#roleOf(kind),
      object => this.#found.getOrInsertComputed(object, () => this.resource(object))
    )
    this.linked = Map.groupBy(stated, ({ object }) => object)
    this.wanted = wantedIn(stated)
  }

  /** If `app/shop` and `hivemind-app/shop` both exist, it is the one that was changed last. */
  resource(object: string): Resource | undefined {
    const { kind, name } = partsOf(object)
    return [kind, `hivemind-${kind}`]
      .flatMap(one => resourceNamed(this.#control, one, name) ?? [])
      .filter(one => objectOf(one) === object)
      .sort((one, other) => other.changedIndex - one.changedIndex)[0]
  }

  about(object: string): Stated {
    const resource = this.resource(object)
    const own = resource === undefined ? [] : ownDependenciesOf(resource, this.#roleOf(resource.kind))
    return [...(this.linked.get(object) ?? []), ...own]
  }

  #roleOf(kind: string): string {
    return this.#control.kinds.get(kind)?.role ?? ''
  }

  #linkingKinds(): readonly string[] {
    return [...this.#control.kinds.keys()].filter(kind => linksObjects(this.#roleOf(kind), kind))
  }

  #linkingRows(): readonly Resource[] {
    return this.#linkingKinds().flatMap(kind => resourcesOfKind(this.#control, kind))
  }

  #version(): string {
    return `${this.#control.changedResources.count} ${this.#linkingKinds()}`
  }

  /** A change replaces a resource, so the same object means the same content. */
  isCurrent(): boolean {
    const version = this.#version()
    if (version === this.#checkedVersion) return true
    const rows = this.#linkingRows()
    const isSame =
      rows.length === this.#rows.length &&
      rows.every((one, at) => one === this.#rows[at]) &&
      this.#found.entries().every(([object, one]) => this.resource(object) === one)
    if (isSame) this.#checkedVersion = version
    return isSame
  }
}
