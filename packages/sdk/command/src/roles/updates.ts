/** Follows the rolling update of a role, and finds the shipped roles that need an update. */
import type { Client, Role } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { shippedRoleOf } from '@hivemind/catalogue'
import { type Context, pause, throwIfInterrupted } from '../context.ts'
import { errorOf } from '../errors.ts'

const POLL_MS = 200

/**
 * Print the progress until the update completes or stops.
 *
 * @param waitMs - no limit when undefined
 * @returns ok when it completes, partial when it stops
 * @throws {HivemindError} HIVE_CLI_WAIT_OVER, HIVE_CLI_INTERRUPTED; the update continues
 */
export async function followUpdate(context: Context, name: string, waitMs: number | undefined): Promise<ExitCode> {
  const {
    progress,
    io: { stop }
  } = context
  const hint = `The update continues. Watch it with: hivemind role update ${name}; or cancel it with --abort.`
  const end = performance.now() + (waitMs ?? Number.POSITIVE_INFINITY)
  for (let printed = ''; ;) {
    const role = await readRole(context, name)
    if (role?.update === null) {
      progress.done(`${name} runs version ${role.version} on ${role.holdingCount} nodes`)
      return EXIT.ok
    }
    if (role?.update?.failed != null) {
      const { member, problem } = role.update.failed
      const { version, update } = role
      progress.failed(`${name} ${update.version} failed on ${member}, which returned to ${version}: ${problem}`)
      if (update.done > 0)
        progress.hint(
          `${update.done} of its nodes keep the new version. To roll back: hivemind role update ${name} --abort`
        )
      progress.hint(stoppedUpdateAdvice(name, member))
      if (role.source.type !== 'archive' && shippedRoleOf(name, role.source) === undefined)
        progress.hint(codeNote(role))
      return EXIT.partial
    }
    const now = progressText(role)
    if (now !== printed) progress.print(now)
    printed = now
    if (performance.now() > end)
      throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', `the update of ${name} has not completed yet`, { hint }))
    await pause(POLL_MS, stop)
    throwIfInterrupted(stop, hint)
  }
}

/** An update keeps the archive and the settings with which it began, so resuming it takes no corrected ones. */
export const stoppedUpdateAdvice = (role: string, node: string): string =>
  `To correct the code or the settings, run hivemind role update ${role} --abort, and then update again. If you have ` +
  `repaired ${node} instead, try the same version again: hivemind role update ${role} --resume`

/** A rollback changes the version in the log, but not the files at the path of the role. */
export const codeNote = ({ version, source }: Role): string =>
  `The old code is not stored: version ${version} runs whatever is at ${source.at}. If you changed that in place, ` +
  'restore it before you go back.'

/** Null when the agent has no answer now, such as during an election. */
async function readRole(context: Context, name: string): Promise<Role | null> {
  try {
    return (await (await context.client()).call('role-show', { params: { name } })).item
  } catch (error) {
    if (error instanceof HivemindError && error.details.retry !== 'no') return null
    throw error
  }
}

function progressText(role: Role | null): string {
  if (role?.update == null) return 'no answer'
  const { done, left, turn, version } = role.update
  return `${role.name} ${version}: ${done} of ${done + left} nodes done${turn === null ? '' : `, updating ${turn}`}`
}

/**
 * The shipped roles whose installed code differs from their entry in the log. New defaults of settings do not count,
 * because they apply without an update. Roles are checked one at a time, because each check starts a process.
 *
 * @param only - the name of the one role that matters
 * @throws {HivemindError} HIVE_ROLE_CONFIG if this node cannot use the settings of a role that is checked
 */
export async function outdatedRoles(client: Client, only?: string): Promise<readonly Role[]> {
  const { items } = await client.call('role-list')
  const shipped = items.filter(({ name, source }) => shippedRoleOf(name, source) !== undefined)
  const outdated: Role[] = []
  for (const role of shipped.filter(({ name }) => only === undefined || name === only))
    if (await isOutdated(client, role.name)) outdated.push(role)
  return outdated
}

export async function isOutdated(client: Client, name: string): Promise<boolean> {
  const {
    item: { differs }
  } = await client.call('role-describe', { params: { name } })
  return differs.some(part => part !== 'config')
}
