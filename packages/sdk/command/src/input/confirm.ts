/** Tells the user what a command takes away, and asks to confirm a destructive action. */
import type { Interface, ReadLineOptions } from 'node:readline/promises'
import { HivemindError } from '@hivemind/base'
import type { Context } from '../context.ts'
import { errorOf } from '../errors.ts'
import { printable } from '../terminal/style.ts'

/** node:readline is loaded on first use, because most commands never ask anything. */
export const openPrompt = (options: ReadLineOptions): Interface =>
  process.getBuiltinModule('node:readline/promises').createInterface(options)

/** Whether a user at a terminal can answer a question. */
export const canAsk = ({ io, output }: Context): boolean =>
  io.stdin.isTTY === true && io.stderr.isTTY === true && output.form === 'table'

/** Like `confirm`, but it asks only on a terminal, so that scripts can run the command without `--yes`. */
export const confirmOnTerminal = async (context: Context, yes: boolean, name: string, action: string): Promise<void> =>
  await confirm(context, yes || !canAsk(context), name, action)

/**
 * Return when the user passed `--yes` or types the name.
 *
 * @param action - what the command will do, such as "remove node a"
 * @throws {HivemindError} HIVE_CLI_UNCONFIRMED otherwise
 */
export async function confirm(context: Context, yes: boolean, name: string, action: string): Promise<void> {
  if (yes) return
  const { io, progress } = context
  if (!canAsk(context)) {
    throw new HivemindError(
      errorOf('HIVE_CLI_UNCONFIRMED', `cannot ask for confirmation without a terminal: use --yes to ${action}`)
    )
  }
  progress.print(`This will ${action}.`)
  const keyboard = openPrompt({ input: io.stdin, output: io.stderr as NodeJS.WritableStream })
  try {
    const typed = await keyboard.question(`Type ${name} to confirm: `, { signal: io.stop })
    if (typed.trim() !== name)
      throw new HivemindError(errorOf('HIVE_CLI_UNCONFIRMED', `expected "${name}", found "${typed.trim()}"`))
  } finally {
    keyboard.close()
  }
}

/** Ask a question. @returns false unless the user types "y" or "yes" on a terminal */
export async function agrees(context: Context, question: string): Promise<boolean> {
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

/**
 * Say what a command is about to take away. Only a user at a terminal is asked, so a script goes on.
 *
 * @param losses - each completes "this ...", such as "ends 2 sessions of ada"
 * @throws {HivemindError} HIVE_CLI_UNCONFIRMED if the user does not agree
 */
export async function announce(
  context: Context,
  losses: readonly string[],
  { yes, dryRun }: { readonly yes?: boolean | undefined; readonly dryRun?: boolean | undefined }
): Promise<void> {
  for (const loss of new Set(losses)) context.progress.print(`warning: this ${printable(loss)}`)
  if (losses.length > 0 && yes !== true && dryRun !== true) await askToGoOn(context)
}

/** @throws {HivemindError} HIVE_CLI_UNCONFIRMED if a user at a terminal does not agree */
export async function askToGoOn(context: Context): Promise<void> {
  if (!canAsk(context) || (await agrees(context, 'Go on?'))) return
  throw new HivemindError(
    errorOf('HIVE_CLI_UNCONFIRMED', 'the answer was not yes', { hint: 'Add --yes, or answer y.' })
  )
}
