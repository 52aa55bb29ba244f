/** What `lua/taps.lua` needs in the configuration of nginx. Pure. */
import { isStream } from '@hivemind/contracts'
import type { Route } from '../routes/route.ts'
import { isProxied } from '../routes/target.ts'
import type { View } from '../view.ts'

/** Whether it passes requests of HTTP to instances. */
export const canBeTapped = ({ host, targets, protocol }: Route): boolean => !isStream({ host }) &&
  protocol !== 'grpc' && targets.every(target => isProxied(target) && target.type !== 'bucket')

/** An `if` takes as long to load as a location. */
const PREPARED_ROUTES_MAX = 200

/**
 * Which routes can keep bodies. Without that, a tap gets no answer's body and no large body of a request, which only
 * an isolated shadow cannot do without. So only that, and only among very many routes, causes a reload.
 *
 * @returns their names; undefined for all
 */
export const routesWithBodies = ({ routes, shadows }: Pick<View, 'routes' | 'shadows'>): string[] | undefined =>
  routes.length <= PREPARED_ROUTES_MAX ? undefined
    : shadows.flatMap(({ definition: { route, isolated, report } }) => isolated && report === undefined ? [route] : [])

/**
 * A filter costs time for every answer of its location. An `if` is a location of its own, which only tapped requests
 * enter, and which inherits all else.
 *
 * @param checks - the calls of the location's own `rewrite_by_lua`, which this one replaces
 */
export const bodyLine = (checks: string): string =>
  `if ($hive_tapped) { rewrite_by_lua_block { ${checks} require('taps').keep_request_body() }
        body_filter_by_lua_block { require('taps').keep_answer_body(require('proxy').request()) } }`
