/** Makes one tree of Compose files: with their variables, and with what they extend and include. */
import { dirname, join, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { APPLICATION_LIMITS, referencesIn, secretVariablesIn } from '@hivemind/contracts'
import { type Place, refuse } from '../remarks.ts'
import { interpolate, parseTemplate } from '../syntax/template.ts'
import { parseDocuments } from '../yaml/parse.ts'
import { childOf, isNull, type Mapping, mappingAt, plainOf, type Tree } from '../yaml/tree.ts'
import { isRemote, longForms, type Scope } from './long-forms.ts'
import { merge, mergeFiles, withoutResets } from './merge.ts'
import { isFile } from './sources.ts'
import { type Gaps, joinGaps } from './variable-uses.ts'

/** The longest chain of files that include each other, or of services that extend each other. */
const CHAIN_MAX = 16
const DOCUMENTS_MAX = 16
/** A file may have more services than an application, because profiles can leave many out. */
const SERVICES_MAX = 4 * APPLICATION_LIMITS.servicesMax
const SECTIONS = ['services', 'networks', 'volumes', 'secrets', 'configs']
/** Each key that `extends` repeats counts as this many characters towards the limit of `Sources`. */
const KEY_CHARACTERS = 32

/** The documents of a file, as they are written. */
export function readDocuments(path: string, { sources }: Pick<Scope, 'sources'>, from?: Place): readonly Mapping[] {
  const file = sources.shown(path)
  const documents = parseDocuments(sources.text(path, from), file)
  if (documents.length > DOCUMENTS_MAX) refuse({ file, line: 0 }, `expected at most ${DOCUMENTS_MAX} documents`)
  return documents.map(tree => (tree.kind === 'mapping' ? tree : refuse(tree, 'expected keys such as "services:"')))
}

/** Interpolate the variables in all values of a tree. Keys are not interpolated. */
export function withVariables<Of extends Tree>(tree: Of, scope: Pick<Scope, 'sources' | 'lookup'>): Of
export function withVariables(tree: Tree, scope: Pick<Scope, 'sources' | 'lookup'>): Tree {
  if (tree.kind === 'list') return { ...tree, items: tree.items.map(item => withVariables(item, scope)) }
  if (tree.kind === 'mapping')
    return { ...tree, entries: new Map([...tree.entries].map(([key, child]) => [key, withVariables(child, scope)])) }
  if (typeof tree.value !== 'string' || !tree.value.includes('$')) return tree
  let gaps: Gaps = []
  const lookup = (name: string): string | undefined => {
    const value = scope.lookup(name)
    scope.sources.spend(value?.length ?? 0, tree)
    gaps = joinGaps(gaps, scope.sources.variables.read(name, value))
    return value
  }
  const onDefault = (name: string): void => {
    gaps = joinGaps(gaps, [name])
  }
  const onUnset = (name: string): void => {
    scope.sources.noteUnset(name, tree)
    onDefault(name)
  }
  try {
    const text = interpolate(tree.value, {
      lookup,
      onUnset,
      onDefault,
      isStored: name => scope.sources.stored.has(name)
    })
    const template = parseTemplate(tree.value, name => scope.sources.variables.refer(name, scope.lookup(name)))
    return { ...tree, value: text, text, secrets: secretVariablesIn(referencesIn(template)), gaps, template }
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    scope.sources.reject(tree, error.message)
    return tree
  }
}

function prepare(document: Mapping, scope: Scope): Mapping {
  const filled = withVariables(document, scope)
  scope.sources.stopIfRejected()
  const services = entriesOf(filled, 'services')
  if (services.size > SERVICES_MAX) refuse(filled, `expected at most ${APPLICATION_LIMITS.servicesMax} services`)
  return longForms(filled, scope)
}

function entriesOf(tree: Tree, key: string): ReadonlyMap<string, Tree> {
  const section = childOf(tree, key)
  return section?.kind === 'mapping' ? section.entries : new Map()
}

const without = (tree: Mapping, key: string): Mapping => ({
  ...tree,
  entries: new Map([...tree.entries].filter(([name]) => name !== key))
})

function withEntries(tree: Mapping, key: string, entries: ReadonlyMap<string, Tree>): Mapping {
  if (entries.size === 0) return tree
  return mappingAt(tree, [...tree.entries, [key, { ...(tree.entries.get(key) ?? tree), kind: 'mapping', entries }]])
}

function textOf(tree: Tree | undefined, at: Place, expected: string): string {
  return tree?.kind === 'scalar' && !isNull(tree) ? tree.text : refuse(tree ?? at, `expected ${expected}`)
}

function checkKeys(tree: Tree, known: readonly string[]): void {
  if (tree.kind !== 'mapping') refuse(tree, `expected the keys ${known.join(', ')}`)
  for (const [key, child] of tree.entries)
    if (!known.includes(key)) refuse(child, `unknown key; expected ${known.join(', ')}`, key)
}

const sizeOf = (tree: Tree): number =>
  tree.kind === 'scalar'
    ? 1
    : [...(tree.kind === 'list' ? tree.items : tree.entries.values())].reduce((sum, child) => sum + sizeOf(child), 1)

export class Loader {
  /** Files that services extend, by scope and path. */
  readonly #bases = new Map<Scope['lookup'], Map<string, Mapping>>()

  /** @param chain - the files that include these */
  load(documents: readonly Mapping[], scope: Scope, chain: readonly string[] = []): Mapping | undefined {
    const files = documents.map(document => {
      const file = this.#withIncluded(prepare(document, scope), scope, chain)
      const services = [...entriesOf(file, 'services')].map(
        ([name, service]) => [name, this.#extended(service, file, scope, 0)] as const
      )
      return withEntries(file, 'services', new Map(services))
    })
    scope.sources.stopIfRejected()
    return files.length === 0 ? undefined : withoutResets(files.reduce(mergeFiles))
  }

  #extended(service: Tree, file: Mapping, scope: Scope, level: number): Tree {
    const base = childOf(service, 'extends')
    if (service.kind !== 'mapping' || base === undefined) return service
    if (level === CHAIN_MAX) refuse(base, `services extend each other in a cycle, or more than ${CHAIN_MAX} times`)
    checkKeys(base, ['service', 'file'])
    const name = textOf(childOf(base, 'service'), base, 'the name of a service')
    const other = childOf(base, 'file')
    const path = other && resolve(scope.directory, textOf(other, base, 'the path of a file'))
    const baseScope = path === undefined ? scope : { ...scope, directory: dirname(path) }
    const baseFile = path === undefined ? file : this.#baseFile(path, baseScope, base)
    const found = entriesOf(baseFile, 'services').get(name)
    if (found === undefined) refuse(base, `${baseFile.file} has no service ${name.slice(0, 80)}`, 'extends')
    scope.sources.spend(sizeOf(found) * KEY_CHARACTERS, base)
    const whole = merge(this.#extended(found, baseFile, baseScope, level + 1), without(service, 'extends'), '')
    return { ...whole, file: service.file, line: service.line }
  }

  #baseFile(path: string, scope: Scope, from: Place): Mapping {
    const known = this.#bases.get(scope.lookup) ?? new Map<string, Mapping>()
    const file =
      known.get(path) ??
      readDocuments(path, scope, from)
        .map(document => prepare(document, scope))
        .reduce(mergeFiles, mappingAt({ file: scope.sources.shown(path), line: 0 }, []))
    this.#bases.set(scope.lookup, known.set(path, file))
    return file
  }

  #withIncluded(file: Mapping, scope: Scope, chain: readonly string[]): Mapping {
    const list = file.entries.get('include')
    if (list === undefined || isNull(list)) return without(file, 'include')
    if (list.kind !== 'list') refuse(list, 'expected a list of files', 'include')
    const included = list.items.flatMap(item => this.#included(item, scope, chain) ?? [])
    const joined = SECTIONS.reduce(
      (whole, section) => {
        const entries = new Map<string, Tree>()
        for (const [name, tree] of included.flatMap(one => [...entriesOf(one, section)])) {
          const first = entries.get(name) ?? tree
          if (!isDeepStrictEqual(plainOf(first), plainOf(tree)))
            refuse(tree, `it is also defined in ${first.file}:${first.line}`, `${section}.${name}`)
          entries.set(name, tree)
        }
        return withEntries(whole, section, entries)
      },
      mappingAt(file, [])
    )
    // The other keys of included files get their notes or refusals too. Only their `name` is dropped.
    const others = included.flatMap(one => [...one.entries].filter(([key]) => ![...SECTIONS, 'name'].includes(key)))
    return mergeFiles(mappingAt(file, [...others, ...joined.entries]), without(file, 'include'))
  }

  #included(item: Tree, scope: Scope, chain: readonly string[]): Mapping | undefined {
    checkKeys(item, ['path', 'env_file', 'project_directory'])
    const pathOf = (tree: Tree): string => {
      const text = textOf(tree, item, 'a path')
      return isRemote(text)
        ? refuse(tree, 'expected a file on this machine', 'include')
        : resolve(scope.directory, text)
    }
    const pathsOf = (key: string): readonly string[] => {
      const list = childOf(item, key)
      return list === undefined ? [] : (list.kind === 'list' ? list.items : [list]).map(pathOf)
    }
    const paths = pathsOf('path')
    const [first = refuse(item, 'expected the path of a file', 'include')] = paths
    if (chain.includes(first) || chain.length === CHAIN_MAX)
      refuse(item, `files include each other in a cycle, or more than ${CHAIN_MAX} times`, 'include')
    const [directory = dirname(first)] = pathsOf('project_directory')
    const named = pathsOf('env_file')
    const envFiles = named.length > 0 ? named : [join(directory, '.env')].filter(isFile)
    const inner = { ...scope, directory, lookup: scope.sources.withEnvFiles(scope.lookup, envFiles, item) }
    return this.load(
      paths.flatMap(path => readDocuments(path, scope, item)),
      inner,
      [...chain, first]
    )
  }
}
