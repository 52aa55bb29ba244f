/** What commands do only for agents of earlier releases. */
import type { CallerAccess, Client, RoleNode } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'

/** An agent of 0.1.0 has no route that asks the holders of a role for their state. */
export const cannotAskHolders = ({ code }: HivemindError): boolean => code === 'HIVE_API_NO_ROUTE'

/** An agent of 0.1.0 reports on its roles only to local callers, so its silence says nothing about a role. */
export const answersOnlyLocally = ({ problem = '' }: RoleNode): boolean => problem.endsWith('on its own node')

/** An agent of 0.1.4 says only in words that a holder is unreachable. */
export const isUnreachableHolder = ({ isUnreachable, problem = '' }: RoleNode): boolean =>
  isUnreachable ?? problem.endsWith(' is unreachable')

/** An agent of 0.1.1 does not say which revision of a role it runs, so it is taken to run the expected one. */
export const revisionOn = ({ here }: RoleNode, expected: number): number => here?.revision ?? expected

/** An agent of 0.1.1 does not say what the caller's token permits. */
export const omitsTokenPermission = (token: CallerAccess['token']): boolean =>
  token !== null && token.permission === undefined

/** An agent of 0.1.3 does not list the HTTPS ports of the voters. */
export const lacksVoterPorts = ({ code }: HivemindError): boolean => code === 'HIVE_API_NO_ROUTE'

/** An agent of 0.1.8 cannot be told to catch up before it shows the caller's access. */
export const lacksCurrentAccess = (error: unknown): boolean =>
  error instanceof HivemindError && ['HIVE_API_BAD_REQUEST', 'HIVE_API_NO_ROUTE'].includes(error.code)

/** An agent of 0.1.8 catches up before it reads its log, which a deployer may not do. This read has no entries. */
export async function catchUpThroughLog(client: Client, signal: AbortSignal): Promise<void> {
  await client.call('log-read', { query: { from: Number.MAX_SAFE_INTEGER, consistency: 'linearizable' } }, { signal })
}
