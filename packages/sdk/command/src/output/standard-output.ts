/** `-` in place of a file that a command writes: stdout has its content, and nothing else. */
import { HivemindError } from '@hivemind/base'
import type { Context } from '../context.ts'
import { errorOf } from '../errors.ts'
import { usageError } from '../options.ts'
import { formatted, type Result } from '../terminal/output.ts'
import { terminalText } from '../terminal/style.ts'

export const STDOUT = '-'

/** Resolves when the content has been taken. */
export type WriteContent = (content: Uint8Array | string) => Promise<void>

/**
 * Prepare stdout for the content of a file. Call this before the work begins, so that a refusal comes early.
 *
 * @throws {HivemindError} HIVE_CLI_USAGE for binary content and a terminal
 */
export function standardOutput({ io }: Context, form: 'binary' | 'text'): WriteContent {
  const isTerminal = io.stdout.isTTY === true
  if (form === 'binary' && isTerminal)
    throw usageError(
      'the content is binary, and stdout is a terminal',
      'Specify a file, or pipe the output to another program.'
    )
  io.cleansUp = true // Otherwise a reader that has gone away would end the command with the exit code 0.
  const stream = io.stdout as NodeJS.WritableStream
  return async content =>
    await new Promise((resolve, reject) => {
      stream.write(isTerminal ? terminalText(String(content)) : content, error => {
        if (error == null) resolve()
        else reject(new HivemindError(errorOf('HIVE_CLI_OUTPUT', `cannot write to stdout: ${error.message}`)))
      })
    })
}

/** Show the result of a command that has written a file; on stderr if stdout has the content. */
export function showFileResult({ output, progress }: Context, file: string, shown: Result): void {
  if (file !== STDOUT) output.show(shown)
  else {
    progress.clear()
    for (const line of formatted(shown, output.form, progress.style).trimEnd().split('\n')) progress.print(line)
  }
}
