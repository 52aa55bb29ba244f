/** Connects the stream of changes, the cache of answers, and the components that show them. */
import { useLayoutEffect } from 'preact/hooks'
import { Cell, useRender } from '../cell.ts'
import type { Connection } from '../model/notice.ts'
import { watchChanges } from './changes.ts'
import * as queries from './queries.ts'
import { type Query, QueryCache, type Result } from './query-cache.ts'

const TICK_MS = 200

const cache = new QueryCache(Date.now)

export const connection = new Cell<Connection>({ state: 'connecting' })

/** A hidden tab reads nothing, and catches up when it is shown. */
function refresh(): void {
  if (document.visibilityState === 'visible') cache.refresh()
}

export function readAgain(topics: readonly string[] | 'all'): void {
  cache.outdate(topics)
  refresh()
}

/** Keep all answers current. @returns a function that ends it, and forgets them */
export function goLive(): () => void {
  const timer = setInterval(refresh, TICK_MS)
  let heardAt: number | null = null
  const stop = watchChanges({
    onChange: readAgain,
    onLive: (isLive, meta) => {
      if (isLive) heardAt = Date.now()
      connection.set(isLive && meta !== null ? { state: 'live', meta } : { state: 'lost', heardAt })
    }
  })
  return () => {
    stop()
    clearInterval(timer)
    cache.clear()
    connection.set({ state: 'connecting' })
  }
}

/** The current answer. @param query - false to read nothing */
export function useQuery<Value>(query: Query<Value> | false): Result<Value> {
  const render = useRender()
  useLayoutEffect(() => (query === false ? undefined : cache.watch(query, render)), [query === false ? '' : query.key])
  return query === false ? {} : cache.resultOf(query)
}

/** Also false while the list of roles is still loading. */
export const useIsEnabled = (role: string): boolean =>
  useQuery(queries.roles).value?.some(({ name }) => name === role) === true

/** The answer of a role, if that is enabled. */
export const useQueryOf = <Value>(role: string, query: Query<Value>): Result<Value> =>
  useQuery(useIsEnabled(role) && query)
