/** The deployer tokens in the log. Pure. */

import type { TokenScope } from '@hivemind/role'
import * as z from 'zod'
import type { View } from '../../view.ts'

export const TOKEN_KIND = 'access-token'

const deployerToken = z.object({ expiresAt: z.number(), scope: z.object({ apps: z.array(z.string()) }) })

interface DeployerToken {
  readonly name: string
  readonly scope: Pick<TokenScope, 'apps'>
}

export function validDeployerTokens({ resources }: View, now: number): DeployerToken[] {
  return resources.flatMap(({ kind, name, definition }) => {
    const token = kind === TOKEN_KIND ? deployerToken.safeParse(definition).data : undefined
    return token === undefined || token.expiresAt <= now ? [] : { name, scope: token.scope }
  })
}
