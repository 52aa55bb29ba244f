/** Data on a node, such as the disks of guests. It keeps the node from leaving or being removed by mistake. */
import type { MemberShown } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { announce } from '@hivemind/command/input'
import { ROLE_CLIENTS } from '../generated/role-clients.ts'
import { forecastNode } from '../roles/forecast.ts'

const NAMES_SHOWN = 10
export function listNames(names: readonly string[]): string {
  const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : ''
  return `${names.slice(0, NAMES_SHOWN).join(', ')}${more}`
}

/**
 * Refuse a node that has data. The agent would refuse it too, but only after its processes were stopped.
 *
 * @param command - the command that was typed, for the hint
 * @throws {HivemindError} HIVE_MEMBER_DATA
 */
export function checkNoData({ name, data = [] }: MemberShown, command: string): void {
  if (data.length === 0) return
  throw new HivemindError({
    code: 'HIVE_MEMBER_DATA',
    message: `"${name}" has the data of ${listNames(data)}`,
    hint:
      `Move it first: hivemind node drain ${name}. If the node is gone for good, or its data is not needed: ` +
      `hivemind ${command} --force --reason TEXT`,
    exit: 6,
    status: 409,
    changed: 'no',
    retry: 'no'
  })
}

/** Say what the removal of a node stops there, and what it cannot stop. */
export async function explainRemoval(context: Context, member: MemberShown, dryRun = false): Promise<void> {
  const { progress } = context
  const { name, condition, data = [] } = member
  await announce(context, await forecastNode(context, member.id, () => null), { yes: true, dryRun })
  if (data.length > 0) progress.hint(`the data of ${listNames(data)} stays on its disks`)
  if (condition === 'unreachable') {
    return progress.hint(
      `${name} is unreachable, so its guests and servers may go on with what they last knew. ` +
        'Switch it off, or run there: hivemind agent stop --guests --processes'
    )
  }
  const extensions = await ROLE_CLIENTS.extensionsOf('node remove')
  for (const note of extensions.flatMap(notesOf => notesOf(member))) progress.hint(note)
}
