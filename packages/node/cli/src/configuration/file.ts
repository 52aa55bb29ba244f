/** Reads configuration files, and checks what needs no cluster. Pure. See docs/how-to/configuration.md. */
import { didYouMean, NAMES } from '@hivemind/base'
import type { Entry, Place, Section, Spec } from '@hivemind/command/configuration'
import { isRow } from '@hivemind/command/roles'
import { RefusedFile, type Remark, readYaml } from '@hivemind/compose'
import type * as z from 'zod'
import type { SectionsWith } from './sections/index.ts'
import { isTeamKind, RESOURCES } from './sections/team-kinds.ts'

export const FORMAT = 1
const SOURCE_NAME = NAMES.label
/** Enough for 50,000 users. */
export const FILE_LIMITS = { charactersMax: 32 * 1024 * 1024, valuesMax: 1_000_000 }

export interface Configuration {
  /** The name of the configuration, with which the cluster tags the objects that it creates. */
  readonly source: string | undefined
  /** Names of the secrets that the configuration needs. */
  readonly secrets: readonly string[]
  /** The kinds of a team that appear below `resources`. */
  readonly kinds: readonly string[]
  /** The entries of each section, by its path with dots. */
  readonly entries: ReadonlyMap<string, readonly Entry[]>
}

interface File {
  readonly name: string
  readonly text: string
}
type Path = readonly PropertyKey[]
type Fields = Readonly<Record<string, unknown>>

/** Several files are parts of one configuration. @throws {RefusedFile} with all that is wrong */
export function readConfiguration(files: readonly File[], sectionsWith: SectionsWith): Configuration {
  const reader = new Reader(sectionsWith)
  for (const { name, text } of files) reader.read(name, text)
  return reader.finish()
}

class Reader {
  readonly #sectionsWith: SectionsWith
  readonly #problems: Remark[] = []
  readonly #entries = new Map<string, Map<string, Entry>>()
  readonly #secrets = new Set<string>()
  readonly #kinds = new Set<string>()
  #source: string | undefined
  /** Finds the line of a value in the file that is being read. */
  #placeOf: (path: Path) => Place = () => ({ file: '', line: 0, key: '' })

  constructor(sectionsWith: SectionsWith) {
    this.#sectionsWith = sectionsWith
  }

  read(file: string, text: string): void {
    const { value, placeOf } = readYaml(text, file, FILE_LIMITS)
    this.#placeOf = path => ({ ...placeOf(path), key: path.join('.') })
    if (!isRow(value) || value['hivemind'] !== FORMAT) {
      this.#refuse(['hivemind'], `expected the line "hivemind: ${FORMAT}", as hivemind export writes it`)
      return
    }
    const known = ['hivemind', 'source', 'secrets', RESOURCES, ...this.#sectionsWith([]).map(({ path }) => path.join())]
    for (const key of Object.keys(value).filter(key => !known.includes(key) && !key.startsWith('x-')))
      this.#refuse([key], `there is no such section${didYouMean(key, known)}`)
    this.#readSource(value['source'] ?? undefined)
    this.#readSecrets(value['secrets'] ?? [])
    const resources = this.#mapping(value[RESOURCES], [RESOURCES])
    const kinds = Object.keys(resources).filter(isTeamKind)
    for (const kind of Object.keys(resources)) {
      if (isTeamKind(kind)) this.#kinds.add(kind)
      else this.#refuse([RESOURCES, kind], 'expected a custom kind; built-in kinds have their own sections or commands')
    }
    for (const section of this.#sectionsWith(kinds)) {
      const [first = '', kind] = section.path
      const given = this.#mapping(kind === undefined ? value[first] : resources[kind], section.path)
      for (const [key, fields] of Object.entries(given)) this.#readEntry(section, key, fields)
    }
  }

  finish(): Configuration {
    const entries = new Map([...this.#entries].map(([path, byKey]) => [path, [...byKey.values()]]))
    const clashes = this.#sectionsWith([]).flatMap(
      ({ path, clashes }) => clashes?.(entries.get(path.join('.')) ?? []) ?? []
    )
    if (this.#problems.length + clashes.length > 0) throw errorAbout([...this.#problems, ...clashes])
    return { source: this.#source, secrets: [...this.#secrets], kinds: [...this.#kinds], entries }
  }

  #refuse(path: Path, message: string): void {
    this.#problems.push({ ...this.#placeOf(path), message })
  }

  /** Require a YAML mapping. A key without a value counts as an empty mapping. */
  #mapping(value: unknown, path: Path): Fields {
    if (isRow(value)) return value
    if (value != null) this.#refuse(path, 'expected lines of "NAME: VALUE", without dashes')
    return {}
  }

  #readSource(source: unknown): void {
    if (source === undefined) return
    if (typeof source !== 'string' || !SOURCE_NAME.pattern.test(source))
      this.#refuse(['source'], `expected ${SOURCE_NAME.expected}`)
    else if ((this.#source ?? source) !== source)
      this.#refuse(['source'], `another file sets the source to ${this.#source}`)
    else this.#source = source
  }

  #readSecrets(names: unknown): void {
    // The message has no value, since somebody may have put a password there.
    if (!Array.isArray(names) || !names.every(name => typeof name === 'string' && NAMES.secret.pattern.test(name)))
      this.#refuse(['secrets'], 'expected a list of names; their values are set by hivemind secret set')
    else for (const name of names) this.#secrets.add(name)
  }

  #readEntry(section: Section, text: string, given: unknown): void {
    const path = [...section.path, text]
    const entries = this.#entries.get(section.path.join('.')) ?? new Map<string, Entry>()
    this.#entries.set(section.path.join('.'), entries)
    const { data, error } = section.schema.safeParse(given ?? {}, { reportInput: true })
    for (const issue of error?.issues ?? []) this.#refuseIssue(section, path, issue)
    try {
      const key = section.keyOf(text)
      const { file, line } = entries.get(key)?.place ?? {}
      if (file !== undefined) throw new SyntaxError(`${file}:${line} has the same ${section.noun}`)
      if (data !== undefined)
        entries.set(key, { key, spec: section.specOf(data as Spec, key), place: this.#placeOf(path) })
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error
      this.#refuse(path, error.message)
    }
  }

  #refuseIssue({ schema }: Section, entry: Path, issue: z.core.$ZodIssue): void {
    const path = [...entry, ...issue.path]
    if (issue.code !== 'unrecognized_keys') {
      this.#refuse(path, issue.code === 'invalid_type' ? typeProblem(issue) : issue.message)
      return
    }
    const known = Object.keys((schema as z.ZodObject).shape)
    const all = `; expected ${known.join(', ')}`
    for (const key of issue.keys) this.#refuse([...path, key], `there is no such field${didYouMean(key, known) || all}`)
  }
}

const TYPES: Readonly<Record<string, string>> = {
  array: 'a list, such as [a, b]',
  string: 'text; put it in quotes',
  boolean: 'true or false',
  number: 'a number',
  int: 'a whole number',
  object: 'lines of "FIELD: VALUE"',
  record: 'lines of "FIELD: VALUE"'
}

const typeProblem = ({ expected, input }: z.core.$ZodIssueInvalidType): string =>
  input == null ? 'it needs a value' : `expected ${TYPES[expected] ?? expected}`

/** One error with all problems, ordered by file and line. */
export const errorAbout = (problems: readonly Remark[]): RefusedFile =>
  new RefusedFile(problems.toSorted((one, other) => one.file.localeCompare(other.file) || one.line - other.line))
