/**
 * Commands that a role adds to `hivemind`: `hivemind ROLE COMMAND`, or both words as the role names them. Each one is
 * an ask with a help text; its options come from the schema of the ask's input.
 */
import { BUILT_IN_COMMANDS, GLOBAL_OPTIONS, HivemindError, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { errorOf } from '../errors.ts'
import { describeIssue } from '../manifest/manifest.ts'
import { named } from '../manifest/named.ts'
import { type AskPermission, permissionOf } from '../manifest/permissions.ts'
import type { Ask } from './asks.ts'
import type { Role } from './definition.ts'

const line = z.string().min(1).max(256)
const field = z.string().regex(/^[a-zA-Z][a-zA-Z0-9-]{0,31}$/)
const definition = z.strictObject({
  /** What it does, in one sentence. */
  about: line,
  /** More help. */
  details: z.string().max(2_000).optional(),
  /** Command lines: `hivemind fleet list --region ams`. */
  examples: z.array(line).max(8).default([]),
  /** The ask that it sends; by default the one with its name, `user-add` for `user add`. */
  ask: z.string().optional(),
  /** Fields of the input that are given without their names, in this order. */
  arguments: z.array(field).max(8).default([]),
  /** Fields of the input with the text of a file: the command gets its path, or - for stdin. */
  files: z.array(field).max(8).default([]),
  /** Fields with the path of a file: a relative one is made absolute, and a URL stays as it is. */
  paths: z.array(field).max(8).default([]),
  /**
   * How fields are given. An option has the name of its field in kebab-case; one whose name ends with a unit, such as
   * `idleSeconds` or `bodyMiB`, loses it and takes `90s` or `1GiB`.
   */
  options: z
    .record(
      field,
      z.strictObject({
        /** Another name for the option. */
        name: z
          .string()
          .regex(/^[a-z][a-z0-9-]{0,31}$/)
          .optional(),
        /** One letter for it. */
        short: z
          .string()
          .regex(/^[a-gi-npqs-vxz]$/, 'expected a letter that no standard option uses')
          .optional(),
        /** For a list: false if each value is one item, commas included, such as KEY=VALUE. */
        split: z.literal(false).optional(),
        /** For a text: the option may be repeated, and its values are joined by this. */
        join: z.string().min(1).max(8).optional()
      })
    )
    .default({}),
  /** Fields of the answer that are shown as a table. */
  columns: z.array(z.string().min(1).max(64)).max(16).default([]),
  /**
   * An answer without columns is shown as JSON, or as names and values, which is the default for `show`. With `lines`
   * it is a stream of objects, of which the field `text` is shown.
   */
  format: z.enum(['json', 'fields', 'lines']).optional(),
  /** Field of the answer with sentences to print below it, such as what a change has removed. */
  notes: z.string().min(1).max(64).optional(),
  /** What it destroys, as in "This will ...": on a terminal it asks first. `remove` and `delete` ask without it. */
  confirm: line.optional(),
  /**
   * Field of the answer with a list of what was refused, as objects. They have a table of their own, and the exit code
   * tells of a partial success.
   */
  problems: z.string().min(1).max(64).optional(),
  /**
   * Ask another role next, with the rights of the same caller. Its input is the answer, or the last value of a
   * streamed one, whose texts before it are shown as progress. A field `on` of it names the node, and is left out.
   */
  next: z
    .strictObject({
      role: named(NAMES.role),
      ask: z.string().min(1).max(64),
      /** Whether that ask changes nothing, so that read access is enough. */
      reads: z.boolean().default(false)
    })
    .optional(),
  /**
   * The answer is a terminal: a stream that begins with `{ id, title }`, and goes on with text, which is shown as it
   * is. What the user types is sent with the ask `input`, as `{ id, text }`, to the node that answers. The stream
   * ends with `{ exit }`. If its first value has `resizes: true`, `input` also gets `{ id, size: { rows, columns } }`.
   */
  terminal: z.strictObject({ input: z.string().min(1).max(64) }).optional(),
  /**
   * The answer is a program: a stream of `{ id }`, then `{ stdout }` and `{ stderr }` in Base64, then `{ exit }`. The
   * ask `input` gets its stdin as `{ id, data }` in Base64, and then `{ id, end: true }`. If it answers
   * `{ full: true }`, the data is sent again. On a terminal, the request has `terminal: { rows, columns }`, and
   * `{ id, size }` follows each resize. With `tunnel`, the client first adds `tunnel: true` to the request, and expects
   * the offer of a tunnel, as the role `hypervisor` makes it.
   */
  pipe: z.strictObject({ input: z.string().min(1).max(64), tunnel: z.boolean().optional() }).optional(),
  /**
   * A query that answers with `lines`. If a streamed answer fails, the field `explain` of its values is sent there, as
   * with `next`, and the lines are shown before the error.
   */
  explain: z.strictObject({ role: named(NAMES.role), ask: z.string().min(1).max(64) }).optional()
})
export type CommandInput = z.input<typeof definition>

/** An option or argument of a command. */
export interface CommandField {
  readonly name: string
  readonly about: string
  /**
   * `list`: words with commas; `file`: the text of a file, which is given by its path; `path`: an absolute path;
   * `json`: any other type.
   */
  readonly kind: 'flag' | 'text' | 'number' | 'list' | 'file' | 'path' | 'json'
  readonly required: boolean
  readonly choices?: readonly string[]
  readonly default?: string
  /** For `json`: an object of texts, which can also be given as KEY=VALUE. */
  readonly pairs?: true
  /** For `json`: a list of numbers, which can also be given with commas. */
  readonly numbers?: true
  readonly option?: string
  readonly short?: string
  readonly split?: false
  readonly join?: string
}

/** A command as the program `hivemind` gets it. */
export interface RoleCommand {
  /** One word after the name of the role, or two words instead of it. */
  readonly name: string
  readonly about: string
  readonly details?: string
  readonly examples: readonly string[]
  readonly ask: string
  /** Whether it changes nothing. */
  readonly reads: boolean
  /** Absent if its ask declares none. */
  readonly permission?: AskPermission
  readonly fields: readonly CommandField[]
  readonly arguments: readonly string[]
  readonly columns: readonly string[]
  readonly problems?: string
  readonly format?: 'json' | 'fields' | 'lines'
  readonly notes?: string
  readonly confirm?: string
  /** Whether its ask can be tried without an effect. */
  readonly dryRun?: true
  /** Whether it is tried first, to tell what it takes away. */
  readonly announces?: true
  /** Whether it works while no holder answers. */
  readonly fromLog?: true
  /** Whether it only reads, and its answer is about the node that gives it. */
  readonly readsNode?: true
  /** Whether it changes the node that is asked, and has no second step. */
  readonly writesNode?: true
  /** The ask of another role that gets the answer as its input. */
  readonly next?: { readonly role: string; readonly ask: string; readonly reads: boolean }
  /** The answer is shown as it is on the user's terminal, and what is typed there is sent with the ask `input`. */
  readonly terminal?: { readonly input: string }
  /** The answer is a program, whose stdin is sent with the ask `input`. */
  readonly pipe?: { readonly input: string; readonly tunnel?: boolean | undefined }
  /** The query whose lines say why it has failed. */
  readonly explain?: { readonly role: string; readonly ask: string }
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST with the command that is invalid */
export const readCommands = (
  commands: Readonly<Record<string, CommandInput>>,
  asks: Readonly<Record<string, Ask>>
): readonly RoleCommand[] =>
  Object.entries(commands).map(([name, given]) => {
    const fail = (problem: string): never => {
      throw new HivemindError(errorOf('HIVE_ROLE_MANIFEST', `commands.${name}: ${problem}`))
    }
    if (!/^[a-z][a-z0-9-]{0,30}( [a-z][a-z0-9-]{0,30})?$/.test(name))
      fail('expected one or two words of lower-case letters, digits and dashes')
    const read = definition.safeParse(given)
    if (!read.success) return fail(describeIssue(read.error))
    const { ask: asked = name.replace(' ', '-'), files, paths, options, ...rest } = read.data
    const ask = asks[asked]
    if (ask === undefined) return fail(`there is no ask "${asked}"`)
    const fields = fieldsOf(ask.input).map((one): CommandField => {
      const { name: option, ...how } = options[one.name] ?? {}
      const kind = paths.includes(one.name) ? 'path' : files.includes(one.name) ? 'file' : one.kind
      return withoutUndefined({ ...one, ...how, option, kind })
    })
    const unknown = [...rest.arguments, ...files, ...paths, ...Object.keys(options)].find(
      given => !fields.some(one => one.name === given)
    )
    if (unknown !== undefined) fail(`the input of ${asked} has no field "${unknown}"`)
    const taken = fields.flatMap(one => [one.name, one.option ?? '']).find(word => GLOBAL_OPTIONS.includes(word))
    if (taken !== undefined) fail(`--${taken} is reserved as a global option`)
    if (ask.announces === true && ask.dryRun !== true) fail(`${asked} sets announces, so it also needs dryRun`)
    const [dryRun, announces, fromLog, readsNode] = [
      ask.dryRun,
      ask.announces,
      ask.fromLog,
      ask.reads && ask.local
    ].map(flag => flag === true || undefined)
    const writesNode = (ask.local === true && !ask.reads && rest.next === undefined) || undefined
    const permission = permissionOf(ask)
    return withoutUndefined({
      name,
      ask: asked,
      reads: ask.reads,
      permission,
      fields,
      ...rest,
      dryRun,
      announces,
      fromLog,
      readsNode,
      writesNode
    })
  })

type Defined<Value> = { [Name in keyof Value]: Exclude<Value[Name], undefined> }

const withoutUndefined = <Value extends object>(value: Value): Defined<Value> =>
  Object.fromEntries(Object.entries(value).filter(([, one]) => one !== undefined)) as Defined<Value>

/** Why a role cannot add its commands; null when it can. */
export function commandNameProblem({
  commands = [],
  manifest: { name: role }
}: Pick<Role, 'commands' | 'manifest'>): string | null {
  const firstWords = commands.map(({ name }) => (name.includes(' ') ? name.slice(0, name.indexOf(' ')) : role))
  const taken = firstWords.find(word => BUILT_IN_COMMANDS.includes(word))
  if (taken === undefined) return null
  return (
    `role ${role} defines commands, but "hivemind ${taken}" is built in: ` +
    `give ${taken === role ? 'the role' : 'them'} another name`
  )
}

interface Property {
  readonly type?: string
  readonly description?: string
  readonly enum?: readonly unknown[]
  readonly default?: unknown
  readonly items?: Property
  readonly additionalProperties?: Property | boolean
}

function fieldsOf(input: z.ZodType): readonly CommandField[] {
  const schema = z.toJSONSchema(input, { io: 'input', unrepresentable: 'any' }) as {
    readonly properties?: Readonly<Record<string, Property>>
    readonly required?: readonly string[]
  }
  return Object.entries(schema.properties ?? {}).map(([name, property]) => {
    const { description: about = '', default: standard } = property
    return {
      name,
      about,
      kind: kindOf(property),
      required: schema.required?.includes(name) === true,
      ...(isPairs(property) ? { pairs: true as const } : {}),
      ...(property.type === 'array' && kindOf(property.items ?? {}) === 'number' ? { numbers: true as const } : {}),
      ...(property.enum === undefined ? {} : { choices: property.enum.map(String) }),
      ...(standard === undefined ? {} : { default: typeof standard === 'string' ? standard : JSON.stringify(standard) })
    }
  })
}

const isPairs = ({ type, additionalProperties: values }: Property): boolean =>
  type === 'object' && typeof values === 'object' && values.type === 'string'

function kindOf({ type, items }: Property): CommandField['kind'] {
  if (type === 'boolean') return 'flag'
  if (type === 'integer' || type === 'number') return 'number'
  if (type === 'array' && items?.type === 'string') return 'list'
  return type === 'string' ? 'text' : 'json'
}
