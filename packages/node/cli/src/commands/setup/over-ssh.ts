/** What the commands that work over ssh share. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, errorOf, throwIfInterrupted } from '@hivemind/command'
import { agrees, canAsk } from '@hivemind/command/input'
import { type Reporter, Ssh } from '@hivemind/installer'
import { PACKAGE_DIRECTORY, VERSION } from '../../version.ts'

/** The checkout from which this command runs; null if it is installed. */
export function findCheckout (): { readonly root: string, readonly version: string } | null {
  const root = join(PACKAGE_DIRECTORY, '../..')
  return existsSync(join(root, 'packaging/debian-package.ts')) ? { root, version: VERSION } : null
}

export async function overSsh (
  context: Context, work: (tools: { readonly ssh: Ssh, readonly reporter: Reporter }) => Promise<ExitCode>
): Promise<ExitCode> {
  const { io, progress } = context
  io.cleansUp = true
  const ssh = new Ssh(io.stop, canAsk(context))
  try {
    return await work({ ssh, reporter: progress })
  } catch (error) {
    throwIfInterrupted(io.stop, 'A step that has begun goes on to its end. Run the command again for the rest.')
    throw error
  } finally { await ssh.close() }
}

/** Show a plan. @returns whether to perform it @throws {HivemindError} HIVE_CLI_UNCONFIRMED */
export async function confirmPlan (
  context: Context, plan: string, options: { readonly yes: boolean, readonly 'dry-run': boolean }
): Promise<boolean> {
  context.progress.clear()
  context.progress.print(`\n${plan}\n`)
  if (options['dry-run']) return false
  if (options.yes || (await agrees(context, 'Go on?'))) return true
  throw new HivemindError(
    errorOf('HIVE_CLI_UNCONFIRMED', 'the plan was not confirmed', { hint: 'Answer y, or add --yes.' })
  )
}
