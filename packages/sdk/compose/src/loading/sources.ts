/**
 * Reads the files and variables of one project. It limits their total size, checks that they belong to the project, and
 * collects the remarks about them.
 */
import { existsSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { isSecretName } from '@hivemind/base'
import type { Template } from '@hivemind/contracts'
import { type Place, RefusedFile, type Remark, refuse } from '../remarks.ts'
import { parseEnvFile, parseRawEnvFile } from '../syntax/env-file.ts'
import { readText } from '../text-file.ts'
import { YAML_LIMITS } from '../yaml/parse.ts'
import type { Dangling } from '../yaml/tree.ts'
import { type Gaps, joinGaps, VariableUses } from './variable-uses.ts'

export type Lookup = (name: string) => string | undefined

/** All maps have the names of its entries as their keys. */
export interface EnvFile {
  readonly values: ReadonlyMap<string, string>
  readonly gaps: ReadonlyMap<string, Gaps>
  readonly templates: ReadonlyMap<string, Template>
}

/** Files name other files, and variables repeat other variables: both could multiply without end. */
const CHARACTERS_MAX = 8 * 1_048_576
/** Opening a file counts as this many characters, which also limits the number of files. */
const FILE_CHARACTERS = 1_024
const REMARKS_MAX = 10_000

export const isFile = (path: string): boolean => existsSync(path) && !statSync(path).isDirectory()

const unsetMessage = (name: string): string => `the variable ${name} is not set, and is treated as empty`

const danglingMessage = (entry: string): string =>
  `in the value of ${entry}, a $ refers to an unset variable; use single quotes for a literal $, or set the variable`

export class Sources {
  /** The names of the variables that the cluster stores. They are known only once the project has its name. */
  stored: ReadonlySet<string> = new Set()
  /** The files that have variables or secrets. */
  readonly privateFiles = new Set<string>()
  readonly variables = new VariableUses()
  readonly #directory: string
  readonly #boundary: Boundary
  readonly #isConfined: boolean
  readonly #notes = new Map<string, Remark>()
  readonly #reasons = new Map<string, Remark>()
  readonly #unset = new Set<string>()
  readonly #dangling: Dangling[] = []
  #characters = 0

  /** @param directory - messages name files relative to it */
  constructor(directory: string, boundary: Boundary, isConfined: boolean) {
    this.#directory = directory
    this.#boundary = boundary
    this.#isConfined = isConfined
  }

  get notes(): readonly Remark[] {
    const untrue = new Set([...this.stored].map(unsetMessage))
    const notes = new Map(this.#notes)
    for (const { name, entry, place } of this.#dangling)
      if (!this.stored.has(name)) add(notes, place, danglingMessage(entry), '')
    return inOrder(notes).filter(({ message }) => !untrue.has(message))
  }

  shown(path: string): string {
    const near = relative(this.#directory, path) || '.'
    return path === '-' ? 'stdin' : near.startsWith('../..') ? path : near
  }

  note(place: Place, message: string, key = ''): void {
    add(this.#notes, place, message, key)
  }

  noteIgnored(place: Place, message: string, key = ''): void {
    add(this.#notes, place, message, key, { isIgnored: true })
  }

  /** Reading goes on, so that the user gets all reasons at once. */
  reject(place: Place, message: string, key = ''): void {
    add(this.#reasons, place, message, key)
  }

  /** Check a file or folder whose content may get into the cluster against the boundary of the project. */
  use(path: string, place: Place, key = ''): void {
    const outside = path === '-' ? undefined : this.#boundary.outside(path)
    if (outside === undefined) return
    const message = `${outside} is outside the project, so plan and apply use it only with --allow-outside`
    add(this.#isConfined ? this.#reasons : this.#notes, place, message, key)
  }

  /** Whether a builder may use this folder, which need not exist yet. */
  permits(path: string): boolean {
    if (!existsSync(path)) return this.permits(dirname(path))
    return !this.#isConfined || this.#boundary.outside(path) === undefined
  }

  /** @throws {RefusedFile} */
  stopIfRejected(): void {
    if (this.#reasons.size > 0) throw new RefusedFile(inOrder(this.#reasons))
  }

  /** Reject the passwords that would get into the release without what follows a `$`. */
  rejectCutSecrets(): void {
    for (const { entry, via, place, path } of this.variables.cutValues(this.stored)) {
      if (path[0] === 'secrets' || [entry, ...via, ...path.slice(3)].some(isSecretName))
        this.reject(place, danglingMessage(entry))
    }
  }

  noteUnset(name: string, place: Place): void {
    if (!this.#unset.has(name)) this.note(place, unsetMessage(name))
    this.#unset.add(name)
  }

  spend(characters: number, place: Place): void {
    this.#characters += characters
    if (this.#characters > CHARACTERS_MAX)
      refuse(place, `the files and variables of the project expand to more than ${CHARACTERS_MAX} characters`)
  }

  text(path: string, from?: Place): string {
    const place = from ?? { file: this.shown(path), line: 0 }
    this.use(path, place)
    const text = readText(path, YAML_LIMITS.charactersMax, this.shown(path), from)
    this.spend(FILE_CHARACTERS + text.length, place)
    return text
  }

  envFile(path: string, lookup: Lookup, from?: Place, isRaw = false): EnvFile {
    this.privateFiles.add(path)
    const gaps = new Map<string, Gaps>()
    const templates = new Map<string, Template>()
    let ofEntry: Gaps = []
    const unset = new Map<string, Place>()
    const values = (isRaw ? parseRawEnvFile : parseEnvFile)(this.text(path, from), {
      file: this.shown(path),
      lookup,
      isStored: name => this.stored.has(name),
      refer: (name, value) => this.variables.refer(name, value),
      onUnset: (name, place) => {
        this.variables.dangle(name)
        unset.set(name, place)
      },
      onDefault: name => {
        this.variables.read(name, undefined)
        ofEntry = joinGaps(ofEntry, [name])
      },
      onRead: (name, value, place) => {
        this.spend(value?.length ?? 0, place)
        if (value !== undefined) ofEntry = joinGaps(ofEntry, this.variables.read(name, value))
      },
      onEntry: (name, value, template) => {
        const dangling = [...unset].map(([one, place]) => ({ name: one, entry: name, place, via: [] }))
        for (const one of dangling) if (this.#dangling.length < REMARKS_MAX) this.#dangling.push(one)
        unset.clear()
        ofEntry = joinGaps(ofEntry, dangling)
        if (value === undefined) this.variables.read(name, undefined)
        else this.variables.define(name, value, ofEntry, template)
        templates.set(name, template)
        gaps.set(name, value === undefined ? [name] : ofEntry)
        ofEntry = []
      }
    })
    return { values, gaps, templates }
  }

  /** The variables of `outer` take precedence, and then those of later files. */
  withEnvFiles(outer: Lookup, paths: readonly string[], from?: Place): Lookup {
    const values = new Map<string, string>()
    const lookup: Lookup = name => outer(name) ?? values.get(name)
    for (const path of paths) for (const pair of this.envFile(path, lookup, from).values) values.set(...pair)
    return lookup
  }
}

function add(
  remarks: Map<string, Remark>,
  { file, line }: Place,
  message: string,
  key: string,
  more: Pick<Remark, 'isIgnored'> = {}
): void {
  if (remarks.size < REMARKS_MAX)
    remarks.set(`${file}:${line}:${key}:${message}`, { file, line, key, message, ...more })
}

const inOrder = (remarks: ReadonlyMap<string, Remark>): readonly Remark[] =>
  [...remarks.values()].sort((one, other) => one.file.localeCompare(other.file) || one.line - other.line)

const contains = (folder: string, path: string): boolean => !/^\.\.(\/|$)/.test(relative(folder, path))

/**
 * Only the native function treats `LINK/..` as the kernel does.
 *
 * @returns undefined for a missing file, or a pipe
 */
function realPathOf(path: string): string | undefined {
  try {
    return realpathSync.native(path)
  } catch {
    return undefined
  }
}

/** The root of a project: its Git repository, or else its folder. A home folder that is kept in Git does not count. */
function rootOf(directory: string, home: string | undefined): string {
  for (let folder = directory; folder !== dirname(folder); folder = dirname(folder)) {
    if (home !== undefined && contains(folder, home)) break
    if (existsSync(join(folder, '.git'))) return folder
  }
  return directory
}

/** Tells which files belong to a project. A stranger's project must not get the user's keys copied into a cluster. */
export class Boundary {
  readonly #roots: readonly string[]

  /**
   * @param directory - that of the project
   * @param named - files that the user has named
   */
  constructor(directory: string, named: readonly string[], home: string | undefined) {
    const realHome = home ? realPathOf(home) : undefined
    this.#roots = [
      rootOf(realPathOf(directory) ?? directory, realHome),
      ...named.flatMap(path => realPathOf(path) ?? [])
    ]
  }

  /** @returns the real path, with links followed, if it is outside the project */
  outside(path: string): string | undefined {
    const real = realPathOf(path)
    return real === undefined || this.#roots.some(root => contains(root, real)) ? undefined : real
  }
}
