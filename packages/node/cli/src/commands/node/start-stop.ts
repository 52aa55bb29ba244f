/** `hivemind node start` and `node stop`: all managed processes of a node. */
import type { Process } from '@hivemind/api'
import { EXIT, type ExitCode } from '@hivemind/base'
import { type Context, defineCommand } from '@hivemind/command'
import { reasonOf } from '@hivemind/command/output'
import { hasSettled, type StateOptions, stateOptions, waitForProcesses } from '../process/process-options.ts'

const operands = [{ name: 'NAME', about: 'Name or ID of a node.' }] as const

export const nodeStart = defineCommand({
  name: 'node start',
  about: 'Start all managed processes of a node.',
  details: 'This also retries processes that failed. Exit code 1 means that one failed again. To start the agent of a ' +
    'node, use hivemind agent start there.',
  examples: ['hivemind node start px-09', 'hivemind node start px-09 --detach'],
  operands,
  options: stateOptions,
  run: ({ operands: [name = ''], options }, context) => changeAll(context, name, 'online', options)
})

export const nodeStop = defineCommand({
  name: 'node stop',
  about: 'Stop all managed processes of a node.',
  details: 'They stay stopped, also after a restart of the node, until hivemind node start or hivemind process start. ' +
    'Roles and the agent keep running; to stop everything on a node, run hivemind agent stop --processes there.',
  examples: ['hivemind node stop px-09 --reason "new disk"', 'hivemind node stop px-09 --dry-run'],
  operands,
  options: stateOptions,
  run: ({ operands: [name = ''], options }, context) => changeAll(context, name, 'offline', options)
})

const isAsWanted = ({ wanted, state }: Process, next: 'online' | 'offline'): boolean =>
  wanted === next && !(next === 'online' && state === 'FAILED')

async function changeAll (
  context: Context, name: string, wanted: 'online' | 'offline',
  { wait, detach, reason, 'dry-run': dryRun }: StateOptions
): Promise<ExitCode> {
  const client = await context.client()
  const { item: node } = await client.call('member-show', { params: { name } })
  const { items } = await client.call('process-list', { query: { node: node.id } })
  const processes = items.filter(process => process.managed && !isAsWanted(process, wanted))
  for (const { id } of processes)
    await client.call('process-want', { params: { name: id }, body: { wanted, dryRun, ...reasonOf(reason) } })
  const names = processes.map(process => process.name)
  const verb = wanted === 'online' ? 'starting' : 'stopping'
  context.output.show({
    kind: 'NodeProcesses',
    item: { node: { id: node.id, name: node.name }, wanted, processes: names, dryRun },
    text: () => `${names.length === 0 ? `no process of ${node.name} needs ${verb}` : `${verb} ${names.join(', ')}`}` +
      `${dryRun ? '\n(dry run: nothing was changed)' : ''}`
  })
  // Also for what an earlier command has requested, or a repeated one would report success too early.
  const open = items.filter(process => processes.includes(process) || (process.managed && !hasSettled(process)))
  return detach || dryRun ? EXIT.ok : await waitForProcesses(context, open.map(({ id }) => id), wait)
}
