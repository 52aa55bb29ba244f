/**
 * A value of the merged files, as the compiler reads it. A value may be absent. An invalid one is rejected and then
 * reads as absent, so that compiling goes on and the user gets all errors at once.
 *
 * A value remembers which of its keys the compiler has read. `other-keys.ts` later notes or refuses all the others, so
 * no key is ever ignored silently.
 */
import { referencesIn, type SecretVariable } from '@hivemind/contracts'
import type * as z from 'zod'
import type { Sources } from '../loading/sources.ts'
import type { Gaps } from '../loading/variable-uses.ts'
import type { Place } from '../remarks.ts'
import { parseMiB, parseSeconds } from '../syntax/short-forms.ts'
import { childOf, isNull, type Scalar, type Tree } from '../yaml/tree.ts'

const KEY_SHOWN_MAX = 80
/**
 * The values into which the deployer fills stored variables. All others are needed here, or every viewer reads them.
 */
const TEMPLATED =
  /^(services\.\*\.(environment(\.\*)?|command|entrypoint|healthcheck\.test)|(secrets|configs)\.\*\.(environment|content))$/
const ONLY_TEMPLATED = 'stored variables apply only to the environment, commands, health checks, secrets and configs'

export const needsLocalValue = (name: string): string =>
  `set ${name} in your shell or in .env, because ${ONLY_TEMPLATED}`

export interface Unread {
  readonly value: Value
  readonly name: string
  /** The pattern of the mapping that has it, and the keys that were asked for there. */
  readonly path: string
  readonly known: readonly string[]
}

export class Value {
  /** Such as `services.web.ports`. */
  readonly key: string
  /** The key with `*` for names that users choose, such as `services.*.ports`. */
  readonly pattern: string
  /** The file and line of the value; for an absent value, those of the nearest value above it. */
  readonly place: Place
  readonly #path: readonly string[]
  readonly #tree: Tree | undefined
  readonly #sources: Sources
  readonly #children = new Map<string, Value>()
  #isSettled = false

  constructor(tree: Tree | undefined, place: Place, sources: Sources, path: readonly string[] = [], pattern = '') {
    this.#tree = tree === undefined || isNull(tree) ? undefined : tree
    this.place = tree ?? place
    this.#sources = sources
    this.#path = path
    this.key = path.map(name => name.slice(0, KEY_SHOWN_MAX)).join('.')
    this.pattern = pattern
  }

  get isGiven(): boolean {
    return this.#tree !== undefined
  }
  get kind(): Tree['kind'] | undefined {
    return this.#tree?.kind
  }

  /** The variables that are named like secrets in what has been read of it, except below the keys that match. */
  secretVariables(except: RegExp): SecretVariable[] {
    if (except.test(this.pattern)) return []
    const own = this.#tree?.kind === 'scalar' ? (this.#tree.secrets ?? []) : []
    return [...own, ...[...this.#children.values()].flatMap(child => child.secretVariables(except))]
  }

  note(message: string): undefined {
    this.#sources.note(this.place, message, this.key)
  }

  /** Note that the value has no effect. Only `app check` prints this. */
  ignore(message: string): undefined {
    this.#sources.noteIgnored(this.place, message, this.key)
  }

  /** Declare that the value names a file or folder whose content may get into the cluster. */
  uses(path: string): void {
    this.#sources.use(path, this.place, this.key)
  }

  /** Declare that variables which are not set are missing from the value, or from one of its entries. */
  lacks(gaps: Gaps, ...entry: readonly string[]): void {
    const { stored, variables } = this.#sources
    const nameOf = (gap: Gaps[number]): string => (typeof gap === 'string' ? gap : gap.name)
    variables.use(
      [...this.#path, ...entry],
      gaps.filter(gap => !stored.has(nameOf(gap)))
    )
    const needed = gaps.map(nameOf).find(name => stored.has(name))
    if (needed !== undefined && !TEMPLATED.test(this.pattern)) this.reject(needsLocalValue(needed))
  }

  /** Declare that the value is missing altogether, because it only names a variable that is not set. */
  lacksAll(name: string): void {
    this.lacks([name])
    if (!this.#sources.stored.has(name)) this.note('left out, because it has no value here, in your shell or in .env')
  }

  reject(message: string): undefined {
    this.#sources.reject(this.place, message, this.key)
    this.settle()
  }

  /** Mark the value as handled, so that its unread keys get no remarks. */
  settle(): void {
    this.#isSettled = true
  }

  get(name: string): Value {
    return this.#child(name, this.#is('mapping', 'keys with values') ? childOf(this.#tree, name) : undefined, name)
  }

  /** The entries of a mapping whose keys the user chooses. */
  entries(): ReadonlyArray<readonly [string, Value]> {
    if (!this.#is('mapping', 'names with values') || this.#tree?.kind !== 'mapping') return []
    return [...this.#tree.entries].map(([name, tree]) => [name, this.#child(name, tree, '*')])
  }

  items(): readonly Value[] {
    if (!this.#is('list', 'a list') || this.#tree?.kind !== 'list') return []
    return this.#tree.items.flatMap((tree, index) => {
      const item = this.#children.get(String(index)) ?? new Value(tree, tree, this.#sources, this.#path, this.pattern)
      this.#children.set(String(index), item)
      return item.isGiven ? [item] : (item.reject('an entry of the list is empty') ?? [])
    })
  }

  /** The names and texts under a key such as `labels`, in either form. The key still counts as unread. */
  peekAssignments(key: string): ReadonlyArray<readonly [name: string, text: string]> {
    const tree = this.#tree?.kind === 'mapping' ? childOf(this.#tree, key) : undefined
    const textOf = (one: Tree): string => (one.kind === 'scalar' ? one.text : '')
    if (tree?.kind === 'mapping') return [...tree.entries].map(([name, one]) => [name, textOf(one)])
    const lines = tree?.kind === 'list' ? tree.items.map(textOf) : []
    return lines.map(line => line.split('=')).map(([name = '', ...rest]) => [name, rest.join('=')])
  }

  /** One value, or a list of them. */
  oneOrMore(): readonly Value[] {
    return this.kind === 'list' ? this.items() : this.isGiven ? [this] : []
  }

  /** The text of a scalar as it is written in the file. */
  text(): string | undefined {
    return this.scalar()?.text
  }

  texts(): string[] {
    return this.items().flatMap(item => item.text() ?? [])
  }

  scalar(): Scalar | undefined {
    if (!this.#is('scalar', 'a text or a number') || this.#tree?.kind !== 'scalar') return undefined
    this.lacks(this.#tree.gaps ?? [])
    const stored = referencesIn(this.#tree.template).filter(({ name }) => this.#sources.stored.has(name))
    for (const { name, given } of TEMPLATED.test(this.pattern) ? [] : stored) {
      // A default of the file, such as a password for development, must not take the place of the stored value.
      if (given === undefined) this.reject(needsLocalValue(name))
      else this.note(`this does not get the stored value of ${name}, because ${ONLY_TEMPLATED}`)
    }
    return this.#tree
  }

  /** @param parse - throws a `SyntaxError` */
  parsed<Result>(parse: (text: string) => Result): Result | undefined {
    const text = this.text()
    return text === undefined ? undefined : this.attempt(() => parse(text))
  }

  attempt<Result>(parse: () => Result): Result | undefined {
    try {
      return parse()
    } catch (error) {
      if (error instanceof SyntaxError) return this.reject(error.message)
      throw error
    }
  }

  flag(): boolean | undefined {
    const text = this.text()
    if (text === undefined) return undefined
    if (/^(true|yes|y|on)$/i.test(text)) return true
    return /^(false|no|n|off)$/i.test(text) ? false : this.reject('expected true or false')
  }

  number(): number | undefined {
    const text = this.text()
    if (text === undefined) return undefined
    return /^-?(\d{1,15}(\.\d*)?|\.\d+)$/.test(text) ? Number(text) : this.reject('expected a number')
  }

  seconds(): number | undefined {
    return this.parsed(parseSeconds)
  }
  mebibytes(): number | undefined {
    return this.parsed(parseMiB)
  }

  choice<Result>(choices: Readonly<Record<string, Result>>): Result | undefined {
    const text = this.text()
    if (text === undefined) return undefined
    return Object.hasOwn(choices, text) ? choices[text] : this.reject(`expected ${Object.keys(choices).join(', ')}`)
  }

  /** Check what was compiled from this value against a schema. A failure is reported at this value's line. */
  checked<Schema extends z.ZodType>(schema: Schema, made: unknown): z.output<Schema> | undefined {
    if (made === undefined) return undefined
    const { data, error } = schema.safeParse(made)
    return error === undefined ? data : this.reject(describeIssue(error))
  }

  /** The keys at any depth that nobody has asked for. */
  *unread(): Generator<Unread> {
    if (this.#isSettled) return
    for (const child of this.#children.values()) yield* child.unread()
    if (this.#tree?.kind !== 'mapping') return
    const known = [...this.#children.keys()]
    for (const [name, tree] of this.#tree.entries)
      if (!this.#children.has(name)) yield { value: this.#child(name, tree, name), name, path: this.pattern, known }
  }

  #is(kind: Tree['kind'], expected: string): boolean {
    if (this.#tree !== undefined && this.#tree.kind !== kind) this.reject(`expected ${expected}`)
    return this.#tree?.kind === kind
  }

  #child(name: string, tree: Tree | undefined, patternName: string): Value {
    const pattern = this.pattern === '' ? patternName : `${this.pattern}.${patternName}`
    const child = this.#children.get(name) ?? new Value(tree, this.place, this.#sources, [...this.#path, name], pattern)
    this.#children.set(name, child)
    return child
  }
}

function describeIssue({ issues: [issue] }: z.ZodError): string {
  const unit = /MiB$/.test(String(issue?.path.at(-1))) ? ' MiB' : ''
  const counted = (origin: string): string => ({ array: ' entries', string: ' characters' })[origin] ?? unit
  if (issue?.code === 'too_big') return `expected at most ${issue.maximum}${counted(issue.origin)}`
  if (issue?.code === 'too_small') return `expected at least ${issue.minimum}${counted(issue.origin)}`
  if (issue?.code === 'invalid_key') return issue.issues[0]?.message ?? issue.message
  return issue?.code === 'invalid_type' && issue.expected === 'int' ? 'expected a whole number' : (issue?.message ?? '')
}

/** Choose between two keys that mean the same. If both are given, the second gets a note. */
export function firstGiven(first: Value, second: Value): Value {
  if (first.isGiven && second.isGiven) second.ignore(`not used, since ${first.key} is set`)
  return first.isGiven ? first : second
}

/** Drop the fields that are undefined or empty lists, so that equal services have equal specs. */
export const present = (fields: Readonly<Record<string, unknown>>): Record<string, unknown> =>
  Object.fromEntries(
    Object.entries(fields).filter(([, value]) => value !== undefined && !(Array.isArray(value) && value.length === 0))
  )
