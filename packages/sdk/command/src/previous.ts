/** What commands do only for agents of the previous release. */
import type { Client } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'

/** An agent of 0.1.8 cannot be told to catch up before it shows the caller's access. */
export const lacksCurrentAccess = (error: unknown): boolean =>
  error instanceof HivemindError && ['HIVE_API_BAD_REQUEST', 'HIVE_API_NO_ROUTE'].includes(error.code)

/** An agent of 0.1.8 catches up before it reads its log, which a deployer may not do. This read has no entries. */
export async function catchUpThroughLog(client: Client, signal: AbortSignal): Promise<void> {
  await client.call('log-read', { query: { from: Number.MAX_SAFE_INTEGER, consistency: 'linearizable' } }, { signal })
}
