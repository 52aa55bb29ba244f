/** Runs one command line of `hivemind`, prints its error and returns its exit code. */
import { type ErrorDetails, EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import {
  type AnyCommand,
  type CommandIo,
  contextOf,
  errorOf,
  type GlobalValues,
  globalOptions,
  type Program,
  readOptions,
  rejectSingleDash,
  usageError,
  usageOf
} from '@hivemind/command'
import { errorJson, errorText, styleOf, terminalText } from '@hivemind/command/output'
import { needsLinux, requireLinux } from '../agent/linux.ts'
import { explainUnreachable } from '../agent/unreachable.ts'
import { effectOf } from './effects.ts'
import { type Found, findCommand } from './lookup.ts'
import { withSafeAdvice } from './retry-advice.ts'

/** Run one command line, without the program's own name. Never rejects. */
export async function run(argv: readonly string[], io: CommandIo): Promise<ExitCode> {
  try {
    return await perform(argv, io)
  } catch (cause) {
    const error = detailsOf(cause, io)
    const noColor = argv.includes('--no-color')
    const ascii = argv.includes('--ascii')
    const text = wantsJson(argv, io)
      ? errorJson(error)
      : errorText(error, styleOf(io.stderr, { noColor, ascii, env: io.env }))
    io.stderr.write(`${text}\n`)
    return error.exit
  }
}

const PROGRAM: Program = {
  run,
  commandsUnder: async (word, context) => await (await import('./role-lookup.ts')).allCommandsUnder(word, context)
}

async function perform(argv: readonly string[], io: CommandIo): Promise<ExitCode> {
  rejectSingleDash(globalOptions, argv)
  const found = await findCommand(argv, io)
  if (found.type !== 'command') return await showHelp(found, readOptions(globalOptions, found.rest).options, io)
  const { command, rest } = found
  if (asksForHelp(rest)) return await showHelp(found, null, io)
  if (needsLinux(command)) requireLinux(command.name)
  const { options, operands, overridden } = readOptions(
    { ...globalOptions, ...command.options },
    rest,
    command.unlisted
  )
  const spaced = spacedList(command, rest)
  checkOperands(command, operands, spaced)
  // The rest of the list has become an optional operand.
  if (spaced !== null) throw usageError(spaced.cause, spaced.hint)
  if (options.watch && command.watches !== true)
    throw usageError(`"${command.name}" does not support --watch`, 'Remove -w.')
  // A role of an earlier release may have an option with one of these names, which is then its own.
  const globals = {
    ...options,
    ...('context' in command.options && { context: undefined }),
    ...('accept' in command.options && { accept: undefined })
  }
  const effect = effectOf(command, operands)
  const context = contextOf(io, globals, PROGRAM, effect.needsCurrentState)
  if (command.isLocal === true && context.location.context !== undefined)
    throw usageError(
      `"${command.name}" works only on the local machine, but the context "${context.location.context.name}" is a ` +
        'remote cluster',
      'Run it on the node itself. For an agent on this machine, add --data-dir DIR.'
    )
  const twice = overridden.find(name => !(name in globalOptions))
  if (twice !== undefined) throw usageError(`--${twice} is given more than once, but takes one value`, 'Give it once.')
  try {
    const exit = await command.run({ options: options as never, operands }, context)
    const { changedAtMs } = context.calls
    const isDetached = 'detach' in options && options['detach'] === true
    if (changedAtMs !== null && !isDetached && (exit === EXIT.ok || exit === EXIT.partial))
      await (await import('./convergence.ts')).awaitConvergence(context, changedAtMs)
    if (context.calls.tokenWarning !== null) context.progress.warn(context.calls.tokenWarning)
    return exit
  } catch (cause) {
    const error = detailsOf(await explainUnreachable(cause, context.location, io.env), io)
    const whole = context.calls.withWrites(error)
    // A final refusal has a known outcome, and its hint says what must change first.
    const isFinal = error.changed === 'no' && error.retry === 'no'
    throw new HivemindError(isFinal ? whole : withSafeAdvice(whole, effect, context.calls, argv), { cause })
  } finally {
    context.progress.clear()
    for (const close of context.closing) await close()
  }
}

async function showHelp(found: Found, options: GlobalValues | null, io: CommandIo): Promise<ExitCode> {
  io.stdout.write(
    options?.version === true
      ? `hivemind ${(await import('../version.ts')).VERSION}\n`
      : terminalText(await (await import('./help.ts')).helpFor(found, io, options))
  )
  return EXIT.ok
}

/** What follows `--` is an operand, even if it is spelt like an option. */
const possibleOptions = (words: readonly string[]): readonly string[] =>
  words.includes('--') ? words.slice(0, words.indexOf('--')) : words

const asksForHelp = (words: readonly string[]): boolean =>
  possibleOptions(words).some(word => word === '--help' || word === '-h')

interface SpacedList {
  readonly cause: string
  readonly hint: string
}

/** Find a list such as `--on b, c`, which the shell has split into several words. */
function spacedList({ options }: AnyCommand, argv: readonly string[]): SpacedList | null {
  const words = possibleOptions(argv).flatMap(word => /^(--[^=]+)=(.*)$/s.exec(word)?.slice(1) ?? word)
  for (const [name, { repeats, value, short }] of Object.entries(options)) {
    if (repeats !== ',' && value !== 'LIST') continue
    for (const [at, word] of words.entries()) {
      if (word !== `--${name}` && word !== `-${short}`) continue
      const [first = '', ...others] = words.slice(at + 1)
      let list = first
      for (const next of others) {
        if (next.startsWith('-') || !(list.endsWith(',') || next.startsWith(','))) break
        list += next
      }
      if (list !== first)
        return { cause: `the list of ${word} must not contain spaces`, hint: `Write ${word} ${list}.` }
    }
  }
  return null
}

export function checkOperands(
  command: AnyCommand,
  operands: readonly string[],
  spaced: SpacedList | null = null
): void {
  const least = command.operands.filter(({ optional }) => optional !== true).length
  const most = command.operands.some(({ many }) => many === true) ? Number.POSITIVE_INFINITY : command.operands.length
  const missing = command.operands[operands.length]
  if (operands.length < least && missing !== undefined)
    throw usageError(`${missing.name} is missing: ${missing.about}`, `Usage: ${usageOf(command)}`)
  const extra = operands[most]
  // Somebody may have typed the value of a secret.
  const shown = command.name.startsWith('secret ') ? '' : ` "${extra}"`
  const cause = spaced?.cause ?? command.excess
  if (operands.length > most)
    throw usageError(
      `unexpected argument${shown}${cause === undefined ? '' : `: ${cause}`}`,
      spaced?.hint ?? `Usage: ${usageOf(command)}`
    )
}

function detailsOf(error: unknown, io: CommandIo): ErrorDetails {
  if (error instanceof HivemindError) return error.details
  const failure = error instanceof Error ? error : new Error(String(error))
  const trace = io.env['HIVEMIND_DEBUG'] ? `\n${failure.stack}` : ''
  return errorOf('HIVE_CLI_UNEXPECTED', `${failure.message}${trace}`)
}

function wantsJson(words: readonly string[], io: CommandIo): boolean {
  const argv = possibleOptions(words)
  if (argv.includes('--json')) return true
  const at = argv.findIndex(word => word === '-o' || word === '--output')
  const asked = argv[at + 1]
  if (at !== -1) return /^(nd)?json$/i.test(asked ?? '')
  return (
    argv.some(word => /^(-o|--output=)(nd)?json$/i.test(word)) ||
    /^\s*(nd)?json\s*$/i.test(io.env['HIVEMIND_OUTPUT'] ?? '')
  )
}
