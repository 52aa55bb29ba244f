/**
 * Commands that a role adds to `hivemind`: `hivemind ROLE COMMAND`, or both words as the role names them. Each one is
 * an ask with a help text; its options come from the schema of the ask's input.
 */
import { BUILT_IN_COMMANDS, GLOBAL_OPTIONS, HivemindError, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { errorOf } from '../errors.ts'
import type { Ask, Role } from './definition.ts'
import { describeIssue } from './manifest.ts'
import { named } from './named.ts'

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
  /** Fields of the answer that are shown as a table. By default it is shown as JSON. */
  columns: z.array(z.string().min(1).max(64)).max(16).default([]),
  /**
   * Field of the answer with a list of what was refused, as objects. They have a table of their own, and the exit code
   * tells of a partial success.
   */
  problems: z.string().min(1).max(64).optional(),
  /**
   * Ask another role next, with the rights of the same caller. Its input is the answer, or the last value of a
   * streamed one, whose texts before it are shown as progress. A field `on` of it names the node, and is left out.
   */
  next: z.strictObject({
    role: named(NAMES.role),
    ask: z.string().min(1).max(64),
    /** Whether that ask changes nothing, so that read access is enough. */
    reads: z.boolean().default(false)
  }).optional(),
  /**
   * The answer is a terminal: a stream that begins with `{ id, title }`, and goes on with text, which is shown as it
   * is. What the user types is sent with the ask `input`, as `{ id, text }`, to the node that answers.
   */
  terminal: z.strictObject({ input: z.string().min(1).max(64) }).optional()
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
  readonly fields: readonly CommandField[]
  readonly arguments: readonly string[]
  readonly columns: readonly string[]
  readonly problems?: string
  /** The ask of another role that gets the answer as its input. */
  readonly next?: { readonly role: string, readonly ask: string, readonly reads: boolean }
  /** The answer is shown as it is on the user's terminal, and what is typed there is sent with the ask `input`. */
  readonly terminal?: { readonly input: string }
}

/** @throws {HivemindError} HIVE_ROLE_MANIFEST with the command that is invalid */
export const readCommands = (
  commands: Readonly<Record<string, CommandInput>>, asks: Readonly<Record<string, Ask>>
): readonly RoleCommand[] => Object.entries(commands).map(([name, given]) => {
  const fail = (problem: string): never => {
    throw new HivemindError(errorOf('HIVE_ROLE_MANIFEST', `commands.${name}: ${problem}`))
  }
  if (!/^[a-z][a-z0-9-]{0,30}( [a-z][a-z0-9-]{0,30})?$/.test(name))
    fail('expected one or two words of lower-case letters, digits and dashes')
  const read = definition.safeParse(given)
  if (!read.success) return fail(describeIssue(read.error))
  const { ask: asked = name.replace(' ', '-'), details, files, paths, problems, next, terminal, ...rest } = read.data
  const ask = asks[asked]
  if (ask === undefined) return fail(`there is no ask "${asked}"`)
  const fields = fieldsOf(ask.input).map(one => ({
    ...one, ...files.includes(one.name) ? { kind: 'file' as const } : {},
    ...paths.includes(one.name) ? { kind: 'path' as const } : {}
  }))
  const unknown = [...rest.arguments, ...files, ...paths].find(given => !fields.some(one => one.name === given))
  if (unknown !== undefined) fail(`the input of ${asked} has no field "${unknown}"`)
  const taken = fields.find(one => GLOBAL_OPTIONS.includes(one.name))
  if (taken !== undefined) fail(`--${taken.name} is an option of every command`)
  return {
    name, ask: asked, reads: ask.reads, fields, ...rest, ...details === undefined ? {} : { details },
    ...problems === undefined ? {} : { problems }, ...next === undefined ? {} : { next },
    ...terminal === undefined ? {} : { terminal }
  }
})

/** Why a role cannot add its commands; null when it can. */
export function commandNameProblem (
  { commands = [], manifest: { name: role } }: Pick<Role, 'commands' | 'manifest'>
): string | null {
  const firstWords = commands.map(({ name }) => name.includes(' ') ? name.slice(0, name.indexOf(' ')) : role)
  const taken = firstWords.find(word => BUILT_IN_COMMANDS.includes(word))
  if (taken === undefined) return null
  return `role ${role} defines commands, but "hivemind ${taken}" is built in: ` +
    `give ${taken === role ? 'the role' : 'them'} another name`
}

interface Property {
  readonly type?: string
  readonly description?: string
  readonly enum?: readonly unknown[]
  readonly default?: unknown
  readonly items?: Property
}

function fieldsOf (input: z.ZodType): readonly CommandField[] {
  const schema = z.toJSONSchema(input, { io: 'input', unrepresentable: 'any' }) as {
    readonly properties?: Readonly<Record<string, Property>>, readonly required?: readonly string[]
  }
  return Object.entries(schema.properties ?? {}).map(([name, property]) => {
    const { description: about = '', default: standard } = property
    return {
      name, about, kind: kindOf(property), required: schema.required?.includes(name) === true,
      ...property.enum === undefined ? {} : { choices: property.enum.map(String) },
      ...standard === undefined ? {} : { default: typeof standard === 'string' ? standard : JSON.stringify(standard) }
    }
  })
}

function kindOf ({ type, items }: Property): CommandField['kind'] {
  if (type === 'boolean') return 'flag'
  if (type === 'integer' || type === 'number') return 'number'
  if (type === 'array' && items?.type === 'string') return 'list'
  return type === 'string' ? 'text' : 'json'
}
