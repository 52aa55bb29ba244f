/** Tells the user what a command takes away, and asks to confirm a destructive action. */
import {
  announcementLine,
  announcementsIn,
  type DeclaredImpact,
  HivemindError,
  lossesIn,
  refusedLosses
} from '@hivemind/base'
import type { Context } from '../context.ts'
import { errorOf } from '../errors.ts'
import { printable } from '../terminal/style.ts'
import { requireAccepted } from './consent.ts'
import { agrees, canAsk, openPrompt } from './questions.ts'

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

/**
 * Say what a command is about to interrupt, and refuse its losses unless they are accepted. A user at a terminal is
 * asked one question about both.
 *
 * @throws {HivemindError} HIVE_LOSS_REFUSED; HIVE_CLI_UNCONFIRMED if the user does not agree to an interruption
 */
export async function announce(
  context: Context,
  impacts: readonly DeclaredImpact[],
  { yes, dryRun }: { readonly yes?: boolean | undefined; readonly dryRun?: boolean | undefined }
): Promise<void> {
  const announcements = new Set(announcementsIn(impacts))
  for (const text of announcements) context.progress.print(printable(announcementLine(text)))
  const losses = lossesIn(impacts)
  const asksAboutLosses = refusedLosses(losses, context.accepted).length > 0
  await requireAccepted(context, losses, { dryRun })
  if (announcements.size > 0 && !asksAboutLosses && yes !== true && dryRun !== true) await askToGoOn(context)
}

/** @throws {HivemindError} HIVE_CLI_UNCONFIRMED if a user at a terminal does not agree */
export async function askToGoOn(context: Context): Promise<void> {
  if (!canAsk(context) || (await agrees(context, 'Go on?'))) return
  throw new HivemindError(
    errorOf('HIVE_CLI_UNCONFIRMED', 'the answer was not yes', { hint: 'Add --yes, or answer y.' })
  )
}
