/** What a revision has answered leaves the cache of a route when that revision loses its requests. Pure. */
import type { Purge, RouteGroup } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { listOf } from '../cluster.ts'

type Definition = ResourceRow['definition']

const servingIn = ({ groups }: Definition): readonly string[] =>
  listOf<RouteGroup>(groups).filter(({ weight }) => weight > 0).map(({ name }) => name)

/** The purge is a part of the write that changes the groups, so no balancer has one without the other. */
export function withPurge (next: Definition, present: Definition = {}): Definition {
  const serving = servingIn(next)
  if (!present['cache'] || servingIn(present).every(name => serving.includes(name))) return next
  const number = Math.max(0, ...listOf<Purge>(present['purges']).map(purge => purge.number)) + 1
  return { ...next, purges: [{ path: '/', number }] }
}
