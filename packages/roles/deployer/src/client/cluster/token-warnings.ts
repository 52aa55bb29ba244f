/**
 * Tells an admin who creates a deployer's token what that token will be refused, while there is time to plan for it.
 */
import { HivemindError, type TokenScope } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { listed, someOf } from '../../lists.ts'
import { requireScopedTokens } from './compat.ts'
import { askDeployer } from './requests.ts'

interface Unlimited {
  readonly app: string
  readonly unlimited: readonly string[]
}

export async function checkScope(context: Context, { apps }: TokenScope): Promise<readonly string[]> {
  await requireScopedTokens(await context.client())
  const ask = async <Item>(name: string): Promise<readonly Item[]> =>
    await askDeployer<readonly Item[]>(context, name, { apps }, { reads: true }).catch((error: unknown) => {
      if (error instanceof HivemindError) return [] // The role is off, or of an earlier release.
      throw error
    })
  const [unlimited, closed] = await Promise.all([ask<Unlimited>('app-unlimited'), ask<string>('app-closed')])
  return [
    ...unlimited.map(limitWarning),
    ...listed('this token cannot change these applications, which share a network with one outside --apps', closed)
  ]
}

const limitWarning = ({ app, unlimited }: Unlimited): string =>
  `this token cannot change ${app} until its file limits these: ${someOf(unlimited)}. Add "mem_limit" to services ` +
  'and "x-hivemind.size" to volumes. A service restarts when it gets its limit, so choose the time for a database'
