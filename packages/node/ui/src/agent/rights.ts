/** What the person who is signed in may read and do, so that the console offers nothing that the agent refuses. */
import type { CallerAccess } from '@hivemind/api'
import type { Section } from '../model/address.ts'
import { SCOPED_SECTIONS } from '../model/menu.ts'
import type { Action } from './actions.ts'
import { useQuery } from './live.ts'
import * as queries from './queries.ts'
import type { Query, Result } from './query-cache.ts'

/** The scope of a deployer's token; undefined for anybody who sees the whole cluster. */
export const useScope = (): CallerAccess['scope'] => useQuery(queries.caller).value?.scope

/** An answer about the whole cluster, for which a deployer does not ask. */
export const useClusterQuery = <Value>(query: Query<Value> | false): Result<Value> =>
  useQuery(useScope() === undefined && query)

export const useMayOpen = (section: Section | null): boolean =>
  useScope() === undefined || section === null || SCOPED_SECTIONS.includes(section)

export function useMayDo({ right, grant, app }: Action): boolean {
  const { permission, scope } = useQuery(queries.caller).value ?? {}
  const isAllowed =
    useQuery(queries.decision(right)).value?.allowed === true &&
    (grant === undefined || scope === undefined || scope.grants.includes(grant))
  const { value } = useQuery(isAllowed && permission !== 'admin' && app !== undefined && queries.application(app))
  return isAllowed && value?.adminOnly !== true
}
