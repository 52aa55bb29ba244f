/** What the backups leave out of applications. Only the deployer knows that, because it has their files. */
import { HivemindError } from '@hivemind/base'
import { type Context, pause, throwIfInterrupted } from '@hivemind/command'
import { printable } from '@hivemind/command/output'
import { askHolder, withRetries } from '@hivemind/command/roles'
import { type BackupCoverage, type BackupGaps, DEPLOYER } from '@hivemind/contracts'

export const GAPS_ASK = 'backup-gaps'
const POLL_MS = 500

/** A deployer of release 0.1.8 has no default schedule, and does not know the ask. */
export const lacksGapsAsk = (error: unknown): boolean =>
  error instanceof HivemindError && error.message.includes(`has no request "${GAPS_ASK}"`)

/** @returns null without a deployer that can tell */
export async function fetchCoverage(context: Context, name?: string): Promise<BackupCoverage | null> {
  const { items: roles } = await (await context.client()).call('role-list', {})
  if (!roles.some(role => role.name === DEPLOYER)) return null
  const ask = async () => await askHolder<BackupCoverage>(context, DEPLOYER, GAPS_ASK, { name }, { reads: true })
  return await withRetries(context, 'It is not known whether the backups leave out any data.', ask).catch(
    (error: unknown) => {
      if (lacksGapsAsk(error)) return null
      throw error
    }
  )
}

/** Wait until each volume that can get the default schedule has it. @param name - of an application; by default all */
export async function awaitSchedules(context: Context, name?: string): Promise<readonly BackupGaps[]> {
  for (let shown = ''; ; await pause(POLL_MS, context.io.stop)) {
    throwIfInterrupted(context.io.stop, 'The cluster goes on converting the volumes, and then backs them up.')
    const { hasRepository = false, applications = [] } = (await fetchCoverage(context, name)) ?? {}
    const pending = applications.flatMap(({ app, pending }) => pending.map(volume => `${app}/${volume}`))
    if (!hasRepository || pending.length === 0) return applications
    const text = `converting volumes for backups; ${pending.length} left`
    if (text !== shown) context.progress.step(text)
    shown = text
  }
}

/** Print what stays without a backup. @returns whether there is any such data */
export function reportGaps({ progress }: Context, applications: readonly BackupGaps[]): boolean {
  for (const { app, problem } of applications)
    if (problem !== undefined) progress.failed(printable(`${app}: ${problem.cause}. ${problem.remedy}`))
  return applications.some(({ problem }) => problem !== undefined)
}
