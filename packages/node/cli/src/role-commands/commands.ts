/** Makes a command of `hivemind` from one of a role, with the options that commands of its kind have in the core. */
import type { RoleAnswerRow, RoleCommands, RoleReply } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { commandPermission } from '@hivemind/catalogue'
import { type AnyCommand, type Context, type Operand, type OptionTable, usageError } from '@hivemind/command'
import type { CommandOverride } from '@hivemind/command/clients'
import { announce, confirm, confirmOnTerminal } from '@hivemind/command/input'
import { checkOption, reasonOption, showOrWatch, yesOption } from '@hivemind/command/output'
import {
  answerResult,
  answerTextOf,
  fromLogNote,
  holdersElsewhere,
  isRow,
  lossesOfAsk,
  noTtyOption,
  onOption,
  outputLine,
  type PipeOptions,
  refusedIn,
  requestIn,
  runPipe,
  runTerminal,
  type SendOptions,
  sendCommand,
  showAnswer
} from '@hivemind/command/roles'
import { ROLE_CLIENTS } from '../generated/role-clients.ts'
import { csvOptions, csvText } from './csv.ts'
import { askFirstHolder, showAllHolders } from './holders.ts'
import { type Field, inputOf, inTermsOfOptions, listedOptions, nameOptions, unlistedOptions } from './options.ts'

type RoleCommand = RoleCommands['commands'][number]

/** The two words of a command. */
export const commandName = (role: string, { name }: RoleCommand): string =>
  name.includes(' ') ? name : `${role} ${name}`

/** A declared command with the changes that the client of a shipped role makes to it. */
type OverriddenCommand = RoleCommand & CommandOverride

export function commandOf(role: string, declared: RoleCommand): AnyCommand {
  const name = commandName(role, declared)
  const command = { ...declared, ...ROLE_CLIENTS.overrideOf(role, declared.ask), name }
  const { about, details, examples, fields } = command
  const positional = command.arguments.flatMap(argument => fields.filter(field => field.name === argument))
  const named = nameOptions(fields.filter(field => !positional.includes(field)))
  const listed = listedOptions(named)
  const unlisted = unlistedOptions(named)
  const isFree = (option: string): boolean => !(option in listed || option in unlisted)
  const standard = Object.fromEntries(Object.entries(standardOptions(command)).filter(([option]) => isFree(option)))
  return {
    name,
    about,
    role,
    permission: commandPermission(role, command),
    ...(details !== undefined && { details }),
    examples: examples.length > 0 ? examples : [`hivemind ${name}`],
    operands: positional.map((field, at) => operandOf(field, at === positional.length - 1)),
    options: { ...listed, ...standard },
    unlisted: { ...unlisted, ...(isFree('dry-run') && { 'dry-run': checkOption }) },
    ...(!writes(command) && !isSession(command) && { reads: true }),
    ...(!writes(command) && !isSession(command) && command.format !== 'lines' && { watches: true }),
    async run({ options: given, operands }, context) {
      const input = inputOf(positional, named, given, operands, context.io.stderr)
      const dryRun = isFree('dry-run') && given['dry-run'] === true
      if (dryRun && command.dryRun !== true)
        throw usageError(`"${name}" cannot be tried with --dry-run`, 'Remove --dry-run to run it.')
      const risk = command.riskyFlag
      const destroys = risk !== undefined && input[risk.flag] === true ? risk.action : destructionOf(command, operands)
      const reason = 'reason' in standard ? given['reason'] : undefined
      const yes = given['yes'] === true
      // The first call chooses the agent for the whole command.
      if (command.writesNode === true && given['on'] === undefined) await context.client('this-agent')
      if (command.announces === true) {
        const losses = await lossesOfAsk(context, { role, ask: command.ask, input, on: given['on'], reason })
        await announce(context, losses, { yes: yes || destroys !== null, dryRun: given['dry-run'] === true })
      }
      if (destroys !== null && given['dry-run'] !== true)
        await (command.needsYes ? confirm : confirmOnTerminal)(context, yes, operands[0] ?? 'yes', destroys)
      const loss = dryRun ? null : ((await command.findLoss?.(context, input)) ?? null)
      if (loss !== null) await confirm(context, yes, operands[0] ?? 'yes', loss)
      const terminal = 'no-tty' in standard && { noTty: given['no-tty'] === true }
      return await runCommand(context, role, command, input, { on: given['on'], reason, dryRun, ...terminal }).catch(
        (error: unknown) => {
          throw inTermsOfOptions(error, named)
        }
      )
    }
  }
}

const isSession = ({ terminal, pipe }: RoleCommand): boolean => terminal !== undefined || pipe !== undefined
const writes = ({ reads, next }: RoleCommand): boolean => !reads || next?.reads === false

/** What a command destroys, as in "This will ..."; null for nothing. */
function destructionOf(command: RoleCommand, operands: readonly string[]): string | null {
  const [noun, verb] = command.name.split(' ')
  if (command.confirm !== undefined) return [command.confirm, operands.join(' ')].filter(Boolean).join(': ')
  return writes(command) && (verb === 'remove' || verb === 'delete') ? [verb, noun, ...operands].join(' ') : null
}

const standardOptions = (command: OverriddenCommand): OptionTable => ({
  ...(command.dryRun === true && { 'dry-run': checkOption }),
  ...(writes(command) && !isSession(command) && { reason: reasonOption }),
  ...((destructionOf(command, []) !== null ||
    (command.riskyFlag ?? command.findLoss) !== undefined ||
    command.announces === true) && {
    yes: yesOption
  }),
  ...(command.pipe !== undefined && { 'no-tty': noTtyOption }),
  ...(command.csvColumns !== undefined && csvOptions),
  on: onOption
})

const operandOf = ({ name, about, required, kind }: Field, isLast: boolean): Operand => ({
  name: name.toUpperCase(),
  about: about || name,
  ...(isLast && !required && { optional: true }),
  ...(isLast && kind === 'list' && { many: true })
})

async function runCommand(
  context: Context,
  role: string,
  command: OverriddenCommand,
  input: Readonly<Record<string, unknown>>,
  how: SendOptions & PipeOptions
): Promise<ExitCode> {
  const { terminal, pipe, explain, send = sendCommand } = command
  const isAll = how.on === 'all'
  if (terminal !== undefined) return await runTerminal(context, role, { ...command, terminal }, input, how.on)
  if (pipe !== undefined) return await runPipe(context, role, { ...command, pipe }, input, how)
  const choosesHolder = command.readsNode === true && !writes(command) && how.on === undefined
  const holders = choosesHolder ? await holdersElsewhere(await context.client(), role) : []
  if (holders.length > 1 && command.columns.length > 0 && command.next === undefined)
    return await showAllHolders(context, role, command, input)
  const ask = async (on = how.on): Promise<RoleReply> => await send(context, role, command, input, { ...how, on })
  const request = async (): Promise<RoleReply> =>
    holders.length === 0 ? await ask() : await askFirstHolder(context, holders, ask)
  const columns = context.globals.output === 'csv' ? command.csvColumns?.(input) : undefined
  const text = columns === undefined ? answerTextOf(command) : csvText(context, columns, command.notes, how.on)
  if (context.globals.watch) {
    return await showOrWatch(context, async () => {
      const reply = await request()
      if (reply.type === 'stream')
        throw usageError(`${isAll ? 'the answers of all nodes' : 'a streamed answer'} cannot be watched`, 'Remove -w.')
      const note = reply.reply.item.fromLog === true ? `\n${fromLogNote(role)}` : ''
      return answerResult(reply.reply, { ...text, whole: (answer, style) => text.whole(answer, style) + note })
    })
  }
  const reply = await request()
  const code = await showAnswer(context, explain ? withExplanation(context, explain, reply) : reply, how, text)
  return reply.type === 'reply' && refusedIn(command, reply.reply.item.answer).length > 0 ? EXIT.partial : code
}

const EXPLAINED_MAX = 3

type ExplainQuery = NonNullable<RoleCommands['commands'][number]['explain']>

/**
 * Says why a command has failed, with lines that another role has, such as the last output of a guest. They are asked
 * for with the rights of the caller, so the first role needs no access to them.
 */
const withExplanation = (context: Context, query: ExplainQuery, reply: RoleReply): RoleReply =>
  reply.type === 'stream' && context.output.form === 'table'
    ? { type: 'stream', rows: explained(context, query, reply.rows) }
    : reply

async function* explained(
  context: Context,
  query: ExplainQuery,
  rows: AsyncIterable<RoleAnswerRow>
): AsyncGenerator<RoleAnswerRow, void, void> {
  const failed: Array<Readonly<Record<string, unknown>>> = []
  for await (const row of rows) {
    const { value, problem } = row
    if (isRow(value) && value['explain'] !== undefined && failed.length < EXPLAINED_MAX) failed.push(value)
    if (problem !== undefined) for (const one of failed.splice(0)) await showLastLines(context, query, one)
    yield row
  }
}

async function showLastLines(
  { client, io }: Context,
  query: ExplainQuery,
  { name = 'it', explain }: Readonly<Record<string, unknown>>
): Promise<void> {
  try {
    const reply = await (await client()).askRole({ ...query, ...requestIn(explain), reads: true, signal: io.stop })
    const lines: string[] = []
    for await (const { value } of reply.type === 'stream' ? reply.rows : [])
      if (value !== undefined) lines.push(`  ${outputLine(value)}\n`)
    if (lines.length > 0) io.stderr.write(`The last lines of ${outputLine(name)}:\n${lines.join('')}`)
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error // The failure of the command itself says more.
  }
}
