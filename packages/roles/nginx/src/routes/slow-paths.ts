/** The slow paths that nginx has found (`lua/slow_paths.lua`), as `route stats` shows them. */

import { isStream } from '@hivemind/contracts'
import { askNginx } from '../nginx/control-client.ts'
import { learnsPaths, planOf } from '../nginx/upstreams.ts'
import type { Route } from './route.ts'

const OBSTACLES = {
  sticky: 'clients stay at their instances',
  'side-by-side': 'instances answer requests side by side',
  'given-up': 'answers got slower while they were apart',
  'no-waits': 'they hold up no other requests',
  'too-few': 'too few instances'
}

/** So many fit into a table. */
const NAMED_MAX = 3

export interface SlowPaths {
  /** Milliseconds by method and path. */
  readonly paths: Readonly<Record<string, number>>
  /** Their part of the work. */
  readonly share: number
  /** Ids of the instances that get them. Lua gives an empty list as an object. */
  readonly apart: readonly string[] | Readonly<Record<string, never>>
  readonly instances: number
  readonly obstacle?: keyof typeof OBSTACLES
}

/** By the name of their route. There are none while nginx still has the configuration of an earlier release. */
export async function readSlowPaths (routes: readonly Route[]): Promise<ReadonlyMap<string, SlowPaths>> {
  const plans = routes.filter(route => !isStream(route) && learnsPaths(route)).map(planOf)
  const { status, text } = await askNginx('PUT', '/slow-paths', `[${plans.join(',')}]`)
  return new Map(status === 200 ? Object.entries(JSON.parse(text) as Record<string, SlowPaths>) : [])
}

/** For people, and as lists for programs. The slowest path is first. Pure. */
export function slowPathFields (found: SlowPaths | undefined) {
  const slow = Object.entries(found?.paths ?? {}).map(([path, ms]) => ({ path, ms: Math.round(ms) }))
    .sort((one, other) => other.ms - one.ms)
  const named = slow.slice(0, NAMED_MAX).map(({ path, ms }) => `${path} (${ms} ms)`)
  const more = slow.length > NAMED_MAX ? ` and ${slow.length - NAMED_MAX} more` : ''
  return {
    'slow-paths': `${named.join(', ')}${more}`, 'kept-apart': found === undefined ? '' : separationText(found),
    slow, 'slow-instances': Object.values(found?.apart ?? [])
  }
}

const separationText = ({ share, apart, instances, obstacle }: SlowPaths): string => obstacle === undefined
  ? `on ${Object.keys(apart).length} of ${instances} instances, for ${Math.round(share * 100)} % of the work`
  : `no: ${OBSTACLES[obstacle]}`
