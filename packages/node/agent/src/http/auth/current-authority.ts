/** Answers a node that is behind, and asks whether an access token is still valid. This file is loaded at startup. */
import { HivemindError } from '@hivemind/base'
import { type Authority, authorityOf } from '@hivemind/control'
import { errorOf } from '../../errors.ts'
import type { AgentContext } from '../../runtime/runtime.ts'

/** The node that asks waits no longer. */
export const AUTHORITY_MS = 2_000

/**
 * @param token - its name and the hash that the log has, neither of which is a secret
 * @returns null if the token is not valid
 * @throws {HivemindError} HIVE_NODE_BEHIND if this node cannot prove that it is current
 */
export async function currentAuthority(
  { kernel, runtime }: Pick<AgentContext, 'kernel' | 'runtime'>,
  token: { readonly name: string; readonly hash: string }
): Promise<Authority | null> {
  if (!(await runtime.tryCatchUp(AUTHORITY_MS)))
    throw new HivemindError(errorOf('HIVE_NODE_BEHIND', `${kernel.name} cannot confirm that its state is current`))
  const found = authorityOf(kernel.control, token.name, token.hash, runtime.wallClock.now())
  return typeof found === 'string' ? null : found
}
