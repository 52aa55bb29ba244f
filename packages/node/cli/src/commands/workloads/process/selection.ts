/** `--all` and its filters: which processes a command is about. */
import type { Client, Process } from '@hivemind/api'
import { usageError, type Values } from '@hivemind/command'

export const selectionOptions = {
  all: { kind: 'flag', about: 'All processes of the cluster, or all that the filters select, instead of NAME.' },
  on: { kind: 'text', value: 'NODE', about: 'With --all: only processes of this node.' },
  role: { kind: 'text', value: 'ROLE', about: 'With --all: only processes of this role.' },
  selector: {
    kind: 'text',
    short: 'l',
    value: 'SELECTOR',
    repeats: ',',
    about: 'With --all: filter by tags of the node, or by node, role or template: zone=ams,template!=worker.'
  }
} as const

export type Selection = Values<typeof selectionOptions>

export const optionalProcessOperand = {
  name: 'NAME',
  optional: true,
  about: 'Name or ID of a process. Required without --all.'
} as const

/** @returns null with `--all` @throws {HivemindError} HIVE_CLI_USAGE */
export function nameOrAll(command: string, name: string | undefined, selection: Selection): string | null {
  const { all, on, role, selector } = selection
  const hint = `Usage: hivemind ${command} NAME, or hivemind ${command} --all [--on NODE].`
  const filters = [on, role, selector].filter(filter => filter !== undefined)
  if (all && name !== undefined) throw usageError('NAME and --all cannot be used together', hint)
  if (!all && filters.length > 0) throw usageError('--on, --role and --selector need --all', hint)
  // An empty filter usually comes from an unset variable in a script.
  if (filters.some(filter => /^[\s,]*$/.test(filter))) throw usageError('an empty filter would select everything', hint)
  if (!all && name === undefined) throw usageError('NAME is missing: Name or ID of a process.', hint)
  return name ?? null
}

export const listSelected = async (client: Client, { on, role, selector }: Selection): Promise<Process[]> =>
  (await client.call('process-list', { query: { node: on, role, selector } })).items

/**
 * The selected processes, with every change that was acknowledged before.
 *
 * @throws {HivemindError} HIVE_DEGRADED without a quorum; HIVE_NOT_FOUND for an unknown node or role
 */
export async function selectProcesses(client: Client, selection: Selection): Promise<Process[]> {
  await client.call('log-read', { query: { tail: 1, consistency: 'linearizable' } })
  if (selection.role !== undefined) await client.call('role-show', { params: { name: selection.role } })
  return await listSelected(client, selection)
}
