/**
 * Tells an admin who creates a deployer's token what that token will be refused, while there is time to plan for it.
 */
import { HivemindError, type TokenScope } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { someOf } from '../../lists.ts'
import { requireScopedTokens } from './compat.ts'
import { askDeployer } from './requests.ts'

interface Unlimited { readonly app: string, readonly unlimited: readonly string[] }

export async function checkScope (context: Context, { apps }: TokenScope): Promise<readonly string[]> {
  await requireScopedTokens(await context.client())
  const found = await askDeployer<readonly Unlimited[]>(context, 'app-unlimited', { apps }, { reads: true })
    .catch((error: unknown) => {
      if (error instanceof HivemindError) return [] // The role is off, or of release 0.1.3.
      throw error
    })
  return found.map(({ app, unlimited }) =>
    `this token cannot change ${app} until its file limits these: ${someOf(unlimited)}. Add "mem_limit" to services ` +
    'and "x-hivemind.size" to volumes. A service restarts when it gets its limit, so choose the time for a database')
}
