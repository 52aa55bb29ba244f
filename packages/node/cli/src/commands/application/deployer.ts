/** Requests to the role that rolls out applications, and to others with one holder. */
import type { RoleRequest } from '@hivemind/api'
import { EXIT, HivemindError } from '@hivemind/base'
import { type Context, errorOf } from '@hivemind/command'
import { type AppStatus, DEPLOYER } from '@hivemind/contracts'

/** An order writes a revision and a secret for each of up to 256 services. */
const ORDER_MS = 60_000

type Terms = Pick<RoleRequest, 'reason' | 'dryRun' | 'reads'>

export async function askHolder<Answer> (
  context: Context, role: string, ask: string, input: unknown, terms: Terms = {}
): Promise<Answer> {
  const { globals: { timeout }, io: { stop: signal } } = context
  const deadlineMs = terms.reads === true ? timeout : Math.max(timeout, ORDER_MS)
  const reply = await (await context.client()).askRole({ role, ask, input, signal, deadlineMs, ...terms })
  if (reply.type === 'reply') return reply.reply.item.answer as Answer
  throw new HivemindError(errorOf('HIVE_CLI_ROLE', `the role ${role} has answered ${ask} with a stream`))
}

export const askDeployer = async <Answer>(
  context: Context,
  ask: string,
  input: unknown,
  terms?: Terms
): Promise<Answer> => await askHolder<Answer>(context, DEPLOYER, ask, input, terms)

/** @returns null if there is no such application */
export async function statusOf (context: Context, name: string): Promise<AppStatus | null> {
  return await askDeployer<AppStatus>(context, 'app-show', { name }, { reads: true }).catch((error: unknown) => {
    const { code, exit } = error instanceof HivemindError ? error.details : {}
    if (code === 'HIVE_ROLE_DECLINED' && exit === EXIT.notFound) return null
    throw error
  })
}
