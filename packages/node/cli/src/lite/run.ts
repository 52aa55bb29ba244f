/** Runs one command line of `hivemind-lite`. It loads as little as possible, to start fast. */
import { setTimeout as sleep } from 'node:timers/promises'
import { didYouMean, EXIT, HivemindError } from '@hivemind/base'
import { type CommandIo, errorOf, findAgent, outputFormat, readOptions, usageError } from '@hivemind/command'
import { errorJson, errorText, type Form, type Output, outputTo, styleOf } from '@hivemind/command/output'
import { LITE_QUERIES } from '../generated/lite-queries.ts'
import { VERSION } from '../version.ts'
import { Changes } from './changes.ts'
import { LITE_COMMANDS, type LiteCommand, liteHelp, liteOptions } from './commands.ts'
import { exitOf, unknownHealth } from './health.ts'
import { type Reader, readerOf } from './reader.ts'
import { follow, type LiteResult, show } from './show.ts'

const POLL_MS = 500

/** Run one command line, without the program's own name. Never rejects. */
export async function runLite(argv: readonly string[], io: CommandIo): Promise<number> {
  let form: Form = 'table'
  try {
    const { options, operands } = readOptions(liteOptions, argv)
    form = formOf(options, io)
    if (options.help) return write(io, liteHelp())
    if (options.version) return write(io, `hivemind-lite ${VERSION}\n`)
    const { command, words } = commandOf(operands)
    if (options.changes && command !== 'nodes' && command !== 'services')
      throw usageError('--changes works only with nodes and services', 'Example: hivemind-lite services --changes.')
    const output = outputTo(
      io.stdout,
      form,
      styleOf(io.stdout, { noColor: options['no-color'], ascii: options.ascii, env: io.env })
    )
    return await perform(command, words, options, output, io)
  } catch (cause) {
    const error =
      cause instanceof HivemindError ? cause.details : errorOf('HIVE_CLI_UNEXPECTED', (cause as Error).message)
    const style = styleOf(io.stderr, { noColor: false, ascii: false, env: io.env })
    io.stderr.write(`${form === 'table' ? errorText(error, style) : errorJson(error)}\n`)
    return error.exit
  }
}

type Options = ReturnType<typeof readOptions<typeof liteOptions>>['options']

async function perform(
  command: LiteCommand,
  words: readonly string[],
  options: Options,
  output: Output,
  io: CommandIo
): Promise<number> {
  const { 'data-dir': dataDir, addr = options.peer, context } = options
  const location = findAgent({ 'data-dir': dataDir, addr, context }, io.env)
  const reader = readerOf(location, options.timeout, io.env)
  try {
    if (command === 'log' && reader.summary === null && (options.follow || options.watch))
      return await follow(reader, output, options.number, io.stop, text => io.stderr.write(text))
    if (options.watch || options.changes) return await watch(command, words, reader, options, output, io)
    const { shown, exit, note } = await runOnce(command, words, reader, options)
    output.show(shown)
    if (note !== undefined && output.form === 'table') io.stderr.write(`${note(output.style)}\n`)
    return exit
  } catch (error) {
    if (reader.summary !== null) throw error
    const { explainUnreachable } = await import('./on-demand.ts')
    throw await explainUnreachable(error, location, io.env)
  } finally {
    reader.close()
  }
}

/** Run a command once. `health` and `version` have a result even if no agent answers. */
async function runOnce(
  command: LiteCommand,
  words: readonly string[],
  reader: Reader,
  options: Options
): Promise<LiteResult> {
  try {
    return await show(command, words, reader, options.number)
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    if (command === 'health') {
      const health = unknownHealth(`${error.code}: ${error.message}`)
      return { shown: { kind: 'Health', item: health, text: () => health.line }, exit: exitOf(health.level) }
    }
    if (command === 'version')
      return {
        shown: {
          kind: 'Version',
          item: { version: VERSION, agent: null },
          text: () => `hivemind-lite ${VERSION}; no agent answers`
        },
        exit: EXIT.ok
      }
    throw error
  }
}

async function watch(
  command: LiteCommand,
  words: readonly string[],
  reader: Reader,
  options: Options,
  output: Output,
  io: CommandIo
): Promise<number> {
  // An upgrade may replace that file while this command runs.
  await import('./on-demand.ts')
  let exit: number = EXIT.ok
  const changes = new Changes(output.form)
  while (!io.stop.aborted) {
    try {
      const result = await runOnce(command, words, reader, options)
      if (!options.changes || result.watched === undefined) output.redraw(result.shown)
      else for (const line of changes.linesFor(result.watched)) output.write(line)
      exit = result.exit
    } catch (error) {
      if (!(error instanceof HivemindError) || error.details.retry === 'no') throw error
    }
    await sleep(POLL_MS, undefined, { signal: io.stop }).catch(() => {})
  }
  return command === 'health' ? exit : EXIT.ok
}

function commandOf(operands: readonly string[]): { readonly command: LiteCommand; readonly words: readonly string[] } {
  const [word = 'status', ...words] = operands
  const query = LITE_QUERIES.find(({ name }) => name === word)
  const expected = query?.operands ?? []
  const missing = expected[words.length]
  if (missing !== undefined && !missing.startsWith('['))
    throw usageError(`${missing} is missing`, `Usage: hivemind-lite ${word} ${expected.join(' ')}`)
  const extra = words[expected.length]
  if (extra !== undefined)
    throw usageError(`unexpected argument "${extra}"`, 'Usage: hivemind-lite [command] [options]')
  const singular = word === 'node' ? 'nodes' : word
  if (!Object.hasOwn(LITE_COMMANDS, singular))
    throw usageError(
      `there is no command "${word}"${didYouMean(word, Object.keys(LITE_COMMANDS))}`,
      `Commands: ${Object.keys(LITE_COMMANDS).join(', ')}. To change something, use hivemind.`
    )
  return { command: query ?? (singular as LiteCommand), words }
}

function formOf(options: Options, io: CommandIo): Form {
  const format = outputFormat(options, io.env)
  return format === 'wide' ? 'table' : format
}

function write(io: CommandIo, text: string): number {
  io.stdout.write(text)
  return EXIT.ok
}
