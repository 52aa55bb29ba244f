/** Refuses an invalid proxy at the start, while an admin is watching. Otherwise not even a notice could tell of it. */
import { HivemindError } from '@hivemind/base'
import { proxyVariables } from '@hivemind/system/outside'
import { errorOf } from '../errors.ts'

/** @throws {HivemindError} HIVE_AGENT_SETTINGS */
export function checkProxy(env: NodeJS.ProcessEnv): void {
  try {
    proxyVariables(env)
  } catch (error) {
    const hint = 'Correct HIVEMIND_PROXY (for the service, in /etc/hivemind/environment). Then: hivemind agent start'
    throw new HivemindError(errorOf('HIVE_AGENT_SETTINGS', (error as Error).message, { hint }))
  }
}
