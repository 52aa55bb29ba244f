/** Whether a command reaches an agent through an HTTP proxy. */
import { HivemindError } from '@hivemind/base'
import { proxyFor } from '@hivemind/system/outside'
import { errorOf } from '../errors.ts'
import type { SavedContext } from './contexts.ts'
import type { Environment } from './discovery.ts'

/**
 * HIVEMIND_PROXY always counts. HTTPS_PROXY counts only for a context that was added through it, because it is often
 * set for the internet while the cluster is reached directly.
 *
 * @returns the option of `connect`
 * @throws {HivemindError} HIVE_CLI_USAGE if the URL of the proxy is invalid
 */
export function proxyOption(
  addr: string,
  context: SavedContext | undefined,
  env: Environment
): { readonly proxy?: string } {
  const target = addr.startsWith('https://') ? URL.parse(addr) : null
  if (target === null) return {}
  const general = context?.usesProxy ? env['HTTPS_PROXY'] || env['https_proxy'] : undefined
  try {
    const proxy = proxyFor(target, { ...env, HIVEMIND_PROXY: env['HIVEMIND_PROXY'] || general })
    return proxy === undefined ? {} : { proxy }
  } catch (error) {
    const hint = 'Correct HIVEMIND_PROXY or HTTPS_PROXY, or add the host to NO_PROXY.'
    throw new HivemindError(errorOf('HIVE_CLI_USAGE', (error as Error).message, { hint }))
  }
}
