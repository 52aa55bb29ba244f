/** Asks a user at a terminal. */
import type { Interface, ReadLineOptions } from 'node:readline/promises'
import type { Context } from '../context.ts'

/** node:readline is loaded on first use, because most commands never ask anything. */
export const openPrompt = (options: ReadLineOptions): Interface =>
  process.getBuiltinModule('node:readline/promises').createInterface(options)

/** Whether a user at a terminal can answer a question. */
export const canAsk = ({ io, output }: Pick<Context, 'io' | 'output'>): boolean =>
  io.stdin.isTTY === true && io.stderr.isTTY === true && output.form === 'table'

/** Ask a question. @returns false unless the user types "y" or "yes" on a terminal */
export async function agrees(context: Pick<Context, 'io' | 'output' | 'progress'>, question: string): Promise<boolean> {
  if (!canAsk(context)) return false
  const { io, progress } = context
  const keyboard = openPrompt({ input: io.stdin, output: io.stderr as NodeJS.WritableStream })
  try {
    progress.print(question)
    return /^y(es)?$/i.test((await keyboard.question('[y/N] ', { signal: io.stop }).catch(() => '')).trim())
  } finally {
    keyboard.close()
  }
}
