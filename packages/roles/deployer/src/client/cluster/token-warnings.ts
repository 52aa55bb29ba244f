/**
 * Tells an admin who creates a deployer's token what that token will be refused, while there is time to plan for it.
 */

import { HivemindError, type Loss, type TokenScope, type Warning } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import { requireAccepted } from '@hivemind/command/input'
import { askWarnings } from '@hivemind/command/roles'
import { listed, someOf } from '../../lists.ts'
import { warningOf } from '../../warning-types.ts'
import { askDeployer } from './requests.ts'
import { requireScopedTokens } from './stored.ts'

interface Unlimited {
  readonly app: string
  readonly unlimited: readonly string[]
}

export async function checkScope(context: Context, { apps }: TokenScope): Promise<readonly Warning[]> {
  await requireScopedTokens(await context.client())
  await requireAccepted(context, await runcLosses(context))
  const ask = async <Item>(name: string): Promise<readonly Item[]> =>
    await askDeployer<readonly Item[]>(context, name, { apps }, { reads: true }).catch((error: unknown) => {
      if (error instanceof HivemindError) return [] // The role is off.
      throw error
    })
  const [unlimited, closed] = await Promise.all([ask<Unlimited>('app-unlimited'), ask<string>('app-closed')])
  return warningOf('token-restricted', [
    ...unlimited.map(limitWarning),
    ...listed('this token cannot change these applications, which share a network with one outside --apps', closed)
  ])
}

/** The agent refuses the token for this too, except in release 0.1.8. */
const runcLosses = async (context: Context): Promise<readonly Loss[]> =>
  (await askWarnings(await context.client(), 'placement'))
    .filter(({ object }) => object.startsWith('runc/') && object !== 'runc/unknown')
    .map(({ cause, remedy }) => ({
      kind: 'unprotects',
      name: 'nodes',
      text: `lets a deployer run any image, and ${cause}`,
      remedy
    }))

const limitWarning = ({ app, unlimited }: Unlimited): string =>
  `this token cannot change ${app} until its file limits these: ${someOf(unlimited)}. Add "mem_limit" to services ` +
  'and "x-hivemind.size" to volumes. A service restarts when it gets its limit, so choose the time for a database'
