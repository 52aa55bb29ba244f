/**
 * Reads secrets and recovery keys from a file, stdin or the terminal. They are never arguments, which the process list
 * and the history of the shell would show.
 */
import { Writable } from 'node:stream'
import { HivemindError, LIMITS } from '@hivemind/base'
import { readAtMost } from '@hivemind/system'
import type { Context } from '../context.ts'
import { errorOf } from '../errors.ts'
import { usageError } from '../options.ts'
import { openPrompt } from './questions.ts'

type Terminal = Pick<Context, 'io' | 'progress'>

/** Above the limit of a secret, so that the refusal of a value that is a little too long can give its size. */
const INPUT_BYTES_MAX = 2 * LIMITS.secretBytesMax

/**
 * The value of a secret: the bytes of a file, what is typed, or stdin. After a single line on stdin the line end is
 * dropped, since `echo` adds one.
 *
 * @throws {HivemindError} HIVE_CLI_USAGE
 */
export async function readSecretValue(context: Terminal, file: string | undefined, name: string): Promise<Buffer> {
  const value =
    file !== undefined
      ? readBytes(file)
      : context.io.stdin.isTTY === true
        ? Buffer.from(await askHidden(context, `Value of ${name} (it is not shown): `))
        : withoutLineEnd(await readStdin(context))
  if (value.length === 0) {
    throw usageError(
      `the value of ${name} is empty`,
      "Give it with --file FILE, or on stdin. In a shell, quote a value that contains &, as in: echo 'VALUE'"
    )
  }
  if (value.length > LIMITS.secretBytesMax)
    throw usageError(`the value of ${name} has ${value.length} bytes; at most ${LIMITS.secretBytesMax} are allowed`)
  return value
}

/** Read a recovery key, with or without the label that was printed before it. @throws {HivemindError} HIVE_CLI_USAGE */
export async function readRecoveryKey(context: Terminal, file: string | undefined): Promise<string> {
  const text =
    file === undefined && context.io.stdin.isTTY === true
      ? await askHidden(context, 'Recovery key (it is not shown): ')
      : (file === undefined ? await readStdin(context) : readBytes(file)).toString()
  return text.trim().replace(/^recovery key +/gm, '')
}

function readBytes(file: string): Buffer {
  try {
    return readAtMost(file === '-' ? 0 : file, INPUT_BYTES_MAX)
  } catch (cause) {
    throw usageError(`cannot read ${file === '-' ? 'stdin' : file}: ${(cause as Error).message}`)
  }
}

async function readStdin({ io }: Pick<Terminal, 'io'>): Promise<Buffer> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of io.stdin) {
    chunks.push(Buffer.from(chunk as Uint8Array))
    bytes += chunk.length
    if (bytes > INPUT_BYTES_MAX) throw usageError(`stdin is too large; expected at most ${INPUT_BYTES_MAX} bytes`)
  }
  return Buffer.concat(chunks)
}

/** Text of several lines, such as a PEM file, keeps its last line end. */
function withoutLineEnd(value: Buffer): Buffer {
  const end = value.indexOf('\n')
  if (end < 0 || end !== value.length - 1) return value
  return value.subarray(0, value[end - 1] === 0x0d ? end - 1 : end)
}

/** Ask on the terminal without showing what is typed. */
export async function askHidden({ io, progress }: Terminal, question: string): Promise<string> {
  const output = new Writable({ write: (_chunk, _encoding, done) => done() })
  const keyboard = openPrompt({ input: io.stdin, output, terminal: true, historySize: 0 })
  const interrupted = Promise.withResolvers<never>()
  keyboard.on('SIGINT', () => {
    interrupted.reject(new HivemindError(errorOf('HIVE_CLI_INTERRUPTED', 'nothing was changed')))
  })
  let isLonger = false
  keyboard.on('line', () => {
    isLonger = true
  })
  io.stderr.write(question)
  try {
    const text = await Promise.race([keyboard.question('', { signal: io.stop }), interrupted.promise])
    if (isLonger || keyboard.line !== '')
      throw usageError('the prompt accepts one line, but several were pasted', 'Use --file FILE.')
    return text
  } finally {
    keyboard.close()
    progress.print('')
  }
}
