/** The requests that the commands about applications send to the deployer and to hypervisors. */
import { EXIT, HivemindError } from '@hivemind/base'
import { type Context, errorOf } from '@hivemind/command'
import { type AskOptions, askHolder, outputLine, sendCommand, valueIn } from '@hivemind/command/roles'
import { type AppStatus, DEPLOYER, type Plan } from '@hivemind/contracts'

/** The hint for a command that fails before it has changed the application. */
export const NOT_ORDERED = 'No release was ordered.'

export const askDeployer = async <Answer>(
  context: Context,
  ask: string,
  input: unknown,
  options?: AskOptions
): Promise<Answer> => await askHolder<Answer>(context, DEPLOYER, ask, input, options)

/** @returns undefined if the deployer is not enabled */
export async function deployerPerforms(context: Context, capability: string): Promise<boolean | undefined> {
  const { items } = await (await context.client()).call('role-list')
  return items.find(({ name }) => name === DEPLOYER)?.performs.includes(capability)
}

/** @returns null if there is no such application */
export async function fetchStatus(context: Context, name: string): Promise<AppStatus | null> {
  return await askDeployer<AppStatus>(context, 'app-show', { name }, { reads: true }).catch((error: unknown) => {
    const { code, exit } = error instanceof HivemindError ? error.details : {}
    if (code === 'HIVE_ROLE_DECLINED' && exit === EXIT.notFound) return null
    throw error
  })
}

/** @throws {HivemindError} HIVE_CLI_REFUSED */
export function throwIfRefused({ refusals }: Plan): void {
  if (refusals.length > 0) throw new HivemindError(errorOf('HIVE_CLI_REFUSED', refusals.join('; ')))
}

/** The values that the hypervisor of one node streams as its answer. */
export async function* rowsOf<Row>(context: Context, on: string, ask: string, input: object, signal: AbortSignal) {
  const reply = await (await context.client()).askRole({ role: 'hypervisor', ask, reads: true, on, input, signal })
  for await (const row of reply.type === 'stream' ? reply.rows : []) {
    const value = valueIn(row)
    if (value !== undefined) yield value as Row
  }
}

const LAST_LINES = 20
const LOGS = {
  name: 'vm logs',
  ask: 'vm-logs',
  reads: true,
  fields: [],
  next: { role: 'hypervisor', ask: 'logs', reads: true }
} as const

/**
 * The last output of a replica that has failed. It is fetched from the replica's node, because the replicated log is
 * open to all viewers and so has no output. If it cannot be read, the result is empty.
 *
 * @param health - set for the output of the health check instead
 */
export async function lastLinesOf(context: Context, replica: string, health?: true): Promise<readonly string[]> {
  const lines: string[] = []
  if (replica === '') return lines
  try {
    const input = { name: replica, tail: LAST_LINES, ...(health && { health }) }
    const reply = await sendCommand(context, 'placement', LOGS, input, { on: undefined })
    for await (const { value } of reply.type === 'stream' ? reply.rows : [])
      if (value !== undefined) lines.push(outputLine(value))
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    if (!health) context.progress.hint(`(the output of ${replica} cannot be read: ${error.message})`)
  }
  return lines
}
