/**
 * A command as data: its name, arguments, options, help texts and `run`. The parser, `--help`, the completion scripts
 * and docs/reference/cli.md are all made from it.
 */

import type { ExitCode } from '@hivemind/base'
import type { CommandPermission } from '@hivemind/catalogue'
import type { Context } from './context.ts'

/** `flag` is a boolean, `duration` is written as `90s` or `5 min` and read in ms, `count` is a whole number >= 0. */
export type OptionKind = 'flag' | 'text' | 'duration' | 'count'

export interface OptionRow {
  readonly kind: OptionKind
  readonly about: string
  /** One letter. */
  readonly short?: string
  /** The value's name in the help, such as `DIR`. */
  readonly value?: string
  /** The default value, as a user would type it. */
  readonly default?: string
  /** By the name of another option: the default if that one is given. */
  readonly defaultWith?: Readonly<Record<string, string>>
  /** Whether the default is only shown, because a role applies it. */
  readonly isDefaultRemote?: true
  readonly choices?: readonly string[]
  /** The minimum of a count, or of a duration in ms. The default is 0. */
  readonly minimum?: number
  /** Unit of a duration that is only a number. The default is an error that asks for a unit. */
  readonly plain?: 's'
  /**
   * For a text that may be given several times: `true` to get all values, or `,` to get them as one list with commas.
   * Of any other option the last value counts, with a warning.
   */
  readonly repeats?: true | ','
}
export type OptionTable = Readonly<Record<string, OptionRow>>

type Read<Kind extends OptionKind> = Kind extends 'flag' ? boolean : Kind extends 'text' ? string : number
type ValueOf<Row extends OptionRow> = Row['kind'] extends 'flag'
  ? boolean
  : Row extends { readonly repeats: true }
    ? readonly string[] | undefined
    : Row extends { readonly default: string }
      ? Read<Row['kind']>
      : Read<Row['kind']> | undefined

/** The parsed options of a table. */
export type Values<Table extends OptionTable> = { readonly [Name in keyof Table]: ValueOf<Table[Name]> }

/** A positional argument. Only the last one may be optional or repeated. */
export interface Operand {
  readonly name: string
  readonly about: string
  readonly optional?: true
  readonly many?: true
}

export interface Command<Table extends OptionTable = OptionTable> {
  /** One or two words: `join`, `join-token create`. */
  readonly name: string
  readonly about: string
  /** More help below `about`. */
  readonly details?: string
  readonly examples: readonly string[]
  readonly operands: readonly Operand[]
  /** The usual cause of too many operands. */
  readonly excess?: string
  readonly options: Table
  /** Options that work and that no help lists, such as earlier spellings. */
  readonly unlisted?: OptionTable
  /** The role that the command needs. */
  readonly role?: string
  /** For a command that asks a role: who may use it. */
  readonly permission?: CommandPermission | undefined
  /** Whether the command supports `--watch`. */
  readonly watches?: true
  /** Whether the command changes nothing, although it does not support `--watch`. */
  readonly reads?: true
  /** Whether a team's role has declared the command. It may then have the name of a shipped one. */
  readonly isOfTeam?: true
  /** Whether the command works on the data directory of this machine, and so only on Linux and not in a context. */
  readonly isLocal?: true
  /**
   * Whether the command works without an agent. It then runs although no agent can confirm that no role of the team has
   * a command of the same name.
   */
  readonly needsNoAgent?: true
  readonly run: (given: Given<Table>, context: Context) => Promise<ExitCode>
}

export interface Given<Table extends OptionTable> {
  readonly options: Values<Table>
  readonly operands: readonly string[]
}

/** A command without the type of its options. */
export type AnyCommand = Omit<Command, 'run'> & {
  readonly run: (
    given: { readonly options: Readonly<Record<string, never>>; readonly operands: readonly string[] },
    context: Context
  ) => Promise<ExitCode>
}

/** Infer the type of a command's options from its table. */
export const defineCommand = <const Table extends OptionTable>(command: Command<Table>): Command<Table> => command

/** Drop the type of a command's options. This is safe: `run` only receives values that its own table produced. */
export const anyCommand = <Table extends OptionTable>(command: Command<Table>): AnyCommand =>
  command as unknown as AnyCommand

/** `hivemind join <peer>... [options]`. */
export function usageOf(command: Pick<Command, 'name' | 'operands'>, program = 'hivemind'): string {
  const operands = command.operands.map(({ name, optional, many }) => {
    const dots = many === true ? '...' : ''
    return optional === true ? `[${name}${dots}]` : `<${name}>${dots}`
  })
  return [program, command.name, ...operands, '[options]'].filter(word => word !== '').join(' ')
}
