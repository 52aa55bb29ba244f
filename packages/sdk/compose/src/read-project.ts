/** Finds the files of a project, its variables and its name, and compiles it. */
import { basename, delimiter, dirname, join, resolve } from 'node:path'
import { applicationName, dockerNameOf, labelOf } from '@hivemind/contracts'
import { compileServices } from './compile/services.ts'
import { unsetVariableOf } from './compile/unset-variables.ts'
import { needsLocalValue, Value } from './compile/value.ts'
import { Loader, readDocuments, withVariables } from './loading/load.ts'
import { Boundary, type EnvFile, isFile, type Lookup, Sources } from './loading/sources.ts'
import type { Project, ReadOptions } from './project.ts'
import { refuse } from './remarks.ts'
import type { Mapping } from './yaml/tree.ts'

const NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']
const OVERRIDES = [
  'compose.override.yml',
  'compose.override.yaml',
  'docker-compose.override.yml',
  'docker-compose.override.yaml'
]

/** The default file of a folder, and its override file. Unlike Docker we do not look in the folders above. */
export function findComposeFiles(directory: string): string[] {
  const [main, override] = [NAMES, OVERRIDES].map(names => names.map(name => join(directory, name)).find(isFile))
  return main === undefined ? [] : override === undefined ? [main] : [main, override]
}

/** @throws {RefusedFile} with every reason that it has found */
export const readProject = (options: ReadOptions): Project => openProject(options).compile([])

export interface OpenedProject {
  readonly name: string
  /** @param stored - the names of the variables that the cluster has for it. @throws {RefusedFile} */
  readonly compile: (stored: readonly string[]) => Project
}

/** Read a project as far as its name, under which the cluster may have variables. @throws {RefusedFile} */
export function openProject(options: ReadOptions): OpenedProject {
  const sources = new Sources(options.directory, boundaryOf(options), options.isConfined === true)
  const files = filesOf(options, sources)
  const [
    first = refuse({ file: options.directory, line: 0 }, 'there is no compose.yaml here; specify a file with -f')
  ] = files
  const directory = first === '-' ? options.directory : dirname(first)
  const outer = variablesOf(options, directory, sources)
  const documents = files.flatMap(path => readDocuments(path, { sources }))
  const given = nameOf(documents, options, directory, { sources, lookup: outer })
  const lookup: Lookup = name => (name === 'COMPOSE_PROJECT_NAME' ? given.dockerName : outer(name))
  const compile = (stored: readonly string[]): Project => {
    sources.stored = new Set(stored)
    const choosingServices = { COMPOSE_FILE: options.files, COMPOSE_PROFILES: options.profiles }
    for (const [name, typed = []] of Object.entries(choosingServices)) {
      if (stored.includes(name) && typed.length === 0 && lookup(name) === undefined)
        refuse({ file: sources.shown(first), line: 0 }, needsLocalValue(name))
    }
    const tree =
      new Loader().load(documents, { sources, lookup, directory, projectDirectory: directory }) ??
      refuse({ file: sources.shown(first), line: 0 }, 'it is empty; expected "services:"')
    const root = new Value(tree, tree, sources)
    root.get('name')
    const named = options.profiles ?? []
    const profiles = named.length > 0 ? named : (lookup('COMPOSE_PROFILES') ?? '').split(',').map(one => one.trim())
    const compiled = compileServices(root, profiles, { sources, directory, lookup })
    sources.rejectCutSecrets()
    sources.stopIfRejected()
    return {
      name: given.name,
      directory,
      files,
      privateFiles: [...sources.privateFiles],
      ...compiled,
      notes: sources.notes,
      variables: sources.variables.names(sources.stored),
      unset: sources.variables.usedGaps(sources.stored).map(unsetVariableOf),
      stored,
      isNamedByFolder: given.isNamedByFolder
    }
  }
  return { name: given.name, compile }
}

/**
 * Read one env file as Compose reads those of `env_file`; `-` is stdin.
 *
 * @throws {RefusedFile}
 */
export function readEnvFile(file: string, options: Pick<ReadOptions, 'directory' | 'environment'>): EnvFile {
  const sources = new Sources(options.directory, boundaryOf(options), false)
  return sources.envFile(file === '-' ? file : resolve(options.directory, file), lookupIn(options.environment))
}

const lookupIn =
  (environment: ReadOptions['environment']): Lookup =>
  name =>
    Object.hasOwn(environment, name) ? environment[name] : undefined

/** The boundary follows only from what the user has typed, since a `.env` could name any folder in COMPOSE_FILE. */
function boundaryOf({ directory, files = [], envFiles = [], environment }: ReadOptions): Boundary {
  const [first = '-'] = files
  const named = [...files, ...envFiles].map(path => resolve(directory, path))
  return new Boundary(first === '-' ? directory : dirname(resolve(directory, first)), named, environment['HOME'])
}

function filesOf(options: ReadOptions, sources: Sources): readonly string[] {
  const absolute = (path: string): string => (path === '-' ? path : resolve(options.directory, path))
  if (options.files !== undefined && options.files.length > 0) return options.files.map(absolute)
  const lookup = variablesOf(options, options.directory, sources)
  const listed = lookup('COMPOSE_FILE')
  if (listed) return listed.split(lookup('COMPOSE_PATH_SEPARATOR') || delimiter).map(absolute)
  const found = findComposeFiles(options.directory)
  for (const path of [...NAMES, ...OVERRIDES].map(name => join(options.directory, name))) {
    if (found.length > 0 && !found.includes(path) && isFile(path))
      sources.note(
        { file: basename(path), line: 0 },
        `not read; using ${found.map(one => basename(one)).join(' and ')}`
      )
  }
  return found
}

function variablesOf(
  { environment, envFiles = [], files = [], directory: here }: ReadOptions,
  directory: string,
  sources: Sources
): Lookup {
  // The .env that names a file in another folder, with COMPOSE_FILE, counts for that file too.
  const defaults = [...new Set(files.length > 0 ? [directory] : [directory, here])].map(one => join(one, '.env'))
  const paths = envFiles.length > 0 ? envFiles.map(path => resolve(here, path)) : defaults.filter(isFile)
  return sources.withEnvFiles(lookupIn(environment), paths)
}

function nameOf(
  documents: readonly Mapping[],
  options: ReadOptions,
  directory: string,
  scope: { sources: Sources; lookup: Lookup }
): { readonly name: string; readonly dockerName: string; readonly isNamedByFolder: boolean } {
  const tree = documents.findLast(({ entries }) => entries.has('name'))?.entries.get('name')
  const written = tree && new Value(withVariables(tree, scope), tree, scope.sources, ['name']).text()
  const named = options.name || scope.lookup('COMPOSE_PROJECT_NAME') || written
  const chosen = named || basename(directory)
  const dockerName = dockerNameOf(chosen)
  const name = labelOf(dockerName)
  if (!applicationName.safeParse(name).success) {
    refuse(
      chosen === written && tree ? tree : { file: scope.sources.shown(directory), line: 0 },
      `"${chosen.slice(0, 80)}" does not yield a name of 1 to 40 letters, digits and dashes; choose one with ` +
        '--name or "name:"'
    )
  }
  return { name, dockerName, isNamedByFolder: !named }
}
