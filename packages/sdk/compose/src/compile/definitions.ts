/** The networks, volumes, secrets and configs that a file defines at its top level, and how names become DNS labels. */
import { createHash } from 'node:crypto'
import { APPLICATION_LIMITS, applicationName, labelOf } from '@hivemind/contracts'
import type { Lookup, Sources } from '../loading/sources.ts'
import type { Value } from './value.ts'

/** What the services of one project share while they are compiled. */
export interface ProjectContext {
  readonly sources: Sources
  /** The folder of the project. */
  readonly directory: string
  readonly lookup: Lookup
  /** All services of the file, also those that no profile enables. */
  readonly services: ReadonlyMap<string, Value>
  readonly networks: Definitions
  readonly volumes: Definitions
  readonly secrets: Definitions
  readonly configs: Definitions
}

/** The sections whose entries cannot be external, each with the advice for the error. */
const REMEDIES: Readonly<Record<string, string>> = {
  secrets: 'give it a "file" or an "environment"',
  configs: 'give it a "file" or a "content"'
}

export function isExternal(definition: Value): boolean {
  const external = definition.get('external')
  return external.kind === 'mapping' || external.flag() === true
}

/** The name in the cluster of an external volume or network. Older files have it below `external`. */
export function externalNameOf(key: string, definition: Value): string {
  const external = definition.get('external')
  const older = external.kind === 'mapping' ? external.get('name').text() : undefined
  return definition.get('name').text() ?? older ?? key
}

/** The entries of a key at the top of the file, which services refer to by name. */
export class Definitions {
  readonly #section: string
  readonly #all: ReadonlyMap<string, Value>
  readonly #used = new Set<Value>()

  constructor(section: Value) {
    this.#section = section.key
    this.#all = new Map(section.entries())
  }

  has(name: string): boolean {
    return this.#all.has(name)
  }

  isUsed(name: string): boolean {
    const definition = this.#all.get(name)
    return definition !== undefined && this.#used.has(definition)
  }

  /** @param from - the value that refers to the entry, and is rejected if that does not exist */
  use(name: string, from: Value): Value | undefined {
    const definition = this.#all.get(name)
    if (definition === undefined)
      return from.reject(`"${name.slice(0, 80)}" is missing under "${this.#section}:" at the top of the file`)
    this.#used.add(definition)
    if (!(this.#section in REMEDIES) || !isExternal(definition)) return definition
    definition.settle()
    return definition
      .get('external')
      .reject(`an application can use only its own ${this.#section}; ${REMEDIES[this.#section]}`)
  }

  noteUnused(): void {
    for (const definition of this.#all.values()) {
      if (this.#used.has(definition)) continue
      definition.ignore('no service uses it')
      definition.settle()
    }
  }
}

export const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')

/** A long name keeps its beginning, and a digest tells it from others that begin alike. */
export function shortLabelOf(name: string): string {
  const label = labelOf(name)
  const { nameLengthMax } = APPLICATION_LIMITS
  if (label.length <= nameLengthMax || !/^[a-z0-9-]+$/.test(label)) return label
  return `${labelOf(label.slice(0, nameLengthMax - 7))}-${sha256(label).slice(0, 6)}`
}

/** Gives each name its label, and rejects two names with the same one. */
export function labelsOf(entries: Iterable<readonly [string, Value]>): ReadonlyMap<string, string> {
  const labels = new Map<string, string>()
  const names = new Map<string, string>()
  for (const [name, value] of entries) {
    const label = shortLabelOf(name)
    const other = names.get(label)
    if (other !== undefined) value.reject(`in the cluster it would have the same name as ${other.slice(0, 80)}`)
    else if (applicationName.safeParse(label).success) labels.set(name, label)
    else value.reject('expected a name of letters, digits, dots, dashes and underscores')
    names.set(label, name)
  }
  return labels
}
