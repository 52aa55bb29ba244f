/** What `role` commands say about the managed processes of a role, which they neither update nor stop. */

import type { Client, Process } from '@hivemind/api'
import type { Warning } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { warningOf } from '../warning-types.ts'
import { asEmpty } from './forecast.ts'

async function processesOf(client: Client, role: string, node?: string): Promise<readonly Process[]> {
  const { items } = await client.call('process-list', { query: { role, node } }).catch(asEmpty)
  return items.filter(process => process.node !== '')
}

const namesOf = (processes: readonly Process[]): string => processes.map(({ name }) => name).join(', ')

/** After a change of the role: name the processes that do not have its current template. */
export async function reportOutdatedProcesses(context: Context, role: string): Promise<void> {
  const byState = Map.groupBy(await processesOf(await context.client(), role), ({ templateState }) => templateState)
  const outdated = byState.get('outdated')
  const removed = byState.get('removed')
  if (outdated !== undefined)
    context.progress.print(
      `processes with an outdated template: ${namesOf(outdated)}. ` +
        `Update them with: hivemind process update --all --role ${role}`
    )
  if (removed !== undefined)
    context.progress.print(
      `processes whose template ${role} no longer has: ${namesOf(removed)}. ` +
        'They stay until you stop and remove them.'
    )
}

/** @returns lines for `announce` */
export async function processesLeftRunning(client: Client, role: string, node: string | undefined): Promise<Warning[]> {
  const running = (await processesOf(client, role, node)).filter(({ wanted }) => wanted === 'online')
  if (running.length === 0) return []
  const stop = `hivemind process stop --all -l role=${role}${node === undefined ? '' : ` --on ${node}`}`
  return [warningOf('processes-stay', `leaves these processes running: ${namesOf(running)}. Stop them with: ${stop}`)]
}
