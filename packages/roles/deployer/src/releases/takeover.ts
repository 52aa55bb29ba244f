/**
 * Checks `apply --take-from`: which routes a release takes from another application, and whether its author may order
 * that. `rollout/resources/takeover.ts` moves them. Pure.
 */

import {
  accessIn,
  GUEST_KINDS,
  isAddressRule,
  matchText,
  ROUTE,
  routeEntryOf,
  routeTableOf,
  servingRoute
} from '@hivemind/contracts'
import { type Caller, coversApp, type Loss, type ResourceRow } from '@hivemind/role'
import type { Release } from '../kinds.ts'
import { listed } from '../lists.ts'
import { takenOver } from '../rollout/resources/release-access.ts'
import { settingsClash } from '../rollout/resources/route-settings.ts'
import { cededBy } from '../rollout/resources/takeover.ts'
import { type NamedSpec, ownValue, servicesOf } from '../state/applications.ts'
import { isUnderway } from '../state/history.ts'
import { type Ingress, ingressesOf, TAGS, usersPrefix, volumeResource } from '../state/names.ts'
import { isAdminOnly } from '../state/ownership.ts'
import type { Snapshot } from '../state/snapshot.ts'
import { isStopped } from '../state/stops.ts'
import { supportsRouteAccess } from '../stored.ts'
import { withoutRoutes } from './consequences/access.ts'
import type { Draft } from './draft.ts'

/** Their names must fit into the resource of the former owner. */
const CEDED_MAX = 32

export interface TakeoverRequest extends Pick<Release, 'app' | 'origin'> {
  readonly takeFrom?: string | undefined
  readonly noStart?: boolean | undefined
  readonly canaryPercent?: number | undefined
  readonly shadow?: object | undefined
  readonly preview?: object | undefined
}

export class Takeover {
  /** The services with the routes that they will really have. */
  readonly routed: readonly NamedSpec[]
  readonly #request: TakeoverRequest
  readonly #snapshot: Snapshot
  readonly #caller: Pick<Caller, 'isAdmin' | 'scope'>
  /** The routes of the former owner. A token learns nothing about those of an application outside its scope. */
  readonly #offered: readonly ResourceRow[]
  readonly #taken: readonly Ingress[]

  constructor(
    request: TakeoverRequest,
    services: readonly NamedSpec[],
    snapshot: Snapshot,
    caller: Pick<Caller, 'isAdmin' | 'scope'>
  ) {
    const { app, takeFrom: from = app } = request
    this.#request = request
    this.#snapshot = snapshot
    this.#caller = caller
    this.routed = withoutRoutes(services, this.ceded)
    this.#offered = from !== app && coversApp(caller.scope, from) ? snapshot.ownedBy(from, ROUTE.name) : []
    const table = routeTableOf(this.#offered.map(({ definition }) => routeEntryOf(definition)))
    // A new path below one of its routes takes requests away too, and so waits for the same moment.
    this.#taken = services
      .flatMap(one => ingressesOf(app, one))
      .filter(({ isHttp, key, match }) => {
        const row = snapshot.routeWith(key)
        const isOffered = servingRoute(table, match)?.host === match.host
        return isHttp && isOffered && (row === undefined || row.tags[TAGS.app] === from)
      })
  }

  /** The field of the release. */
  get fields(): Pick<Release, 'takes'> {
    const { takeFrom: from } = this.#request
    const routes = this.routes
    return from === undefined || routes.length === 0 ? {} : { takes: { from, routes, isByAdmin: this.#caller.isAdmin } }
  }

  get routes(): string[] {
    return this.#taken.map(({ route }) => route)
  }

  get hosts(): string[] {
    return this.#taken.map(({ match }) => match.host)
  }

  /** The routes that a repeated release names and leaves to their new owner. An applied file claims all its routes. */
  get ceded(): string[] {
    return this.#request.origin === 'apply' ? [] : cededBy(this.#request.app, this.#snapshot)
  }

  /** The services that get a route back without having changed. They are restarted, so that a rollout tests them. */
  restartsIn({ services }: Draft): ReadonlySet<string> {
    const { app, origin } = this.#request
    const application = this.#snapshot.applications.get(app)
    const serving = application?.releases.get(application.app.serving)?.services ?? {}
    const gained = new Set(origin === 'apply' ? [...this.routes, ...cededBy(app, this.#snapshot)] : [])
    return new Set(
      services
        .filter(({ name, keeps = 0 }) => keeps === ownValue(serving, name)?.revision)
        .filter(one => ingressesOf(app, one).some(({ route }) => gained.has(route)))
        .map(({ name }) => name)
    )
  }

  get needsAdmin(): string[] {
    const { takeFrom: name = '' } = this.#request
    const isClosed = this.#taken.length > 0 && isAdminOnly({ name, snapshot: this.#snapshot })
    return isClosed ? [`it takes routes from ${name}, which is admin-only`] : []
  }

  refusals({ services }: Draft): string[] {
    const { app, takeFrom: from, canaryPercent, shadow, preview, noStart } = this.#request
    if (from === undefined) return []
    if (!coversApp(this.#caller.scope, from)) return [`--take-from needs a token for both ${app} and ${from}`]
    const owner = this.#snapshot.applications.get(from)?.app
    if (owner === undefined || from === app) return [`--take-from: there is no other application ${from}`]
    if (this.#taken.length === 0) return []
    if (!supportsRouteAccess(this.#snapshot.view))
      return ['release 0.1.4 does not support --take-from; upgrade all nodes, and run: hivemind upgrade finish']
    if ((canaryPercent ?? shadow ?? preview) !== undefined)
      return ['routes move immediately and permanently, so a canary, a shadow or a preview cannot take them over']
    if (isUnderway(owner) || owner.rollout?.phase === 'finishing')
      return [`${from} has a rollout underway, so wait for it to finish: hivemind app show ${from}`]
    if (this.#taken.length + (owner.ceded ?? []).length > CEDED_MAX)
      return [`at most ${CEDED_MAX} routes can be taken from ${from} before its file is applied without them`]
    const routes = new Set(this.routes)
    const taker = this.#snapshot.applications.get(app)?.app
    return services.flatMap(one =>
      ingressesOf(app, one)
        .filter(({ route }) => routes.has(route))
        .flatMap(ingress => {
          const isIdle = noStart || one.change.replicas === 0 || (taker !== undefined && isStopped(taker, one.name))
          const problem = isIdle
            ? `no replica would serve it; start ${one.name} without this route first, and then add it with --take-from`
            : this.#problemOf(ingress, from)
          return problem === null ? [] : `service ${one.name}: ${matchText(ingress.match)}: ${problem}`
        })
    )
  }

  #problemOf(ingress: Ingress, from: string): string | null {
    const row = this.#snapshot.routeWith(ingress.key)
    if (row === undefined) return null
    const { auth, directives } = accessIn(row.definition)
    if (auth.startsWith(usersPrefix(from)) && !ingress.auth)
      return (
        `its users come from the file of ${from}, and would be deleted with that application; set them with "auth" ` +
        'in this file too, or with hivemind route change --auth'
      )
    if (directives.some(isAddressRule) && (!ingress.isPublic || ingress.settings?.allow !== undefined))
      return 'it has address directives, which conflict with "allow" or "public: false"'
    return settingsClash(ingress, takenOver(row, ingress))
  }

  /** Somebody who renames an application in this way expects its data to come along. */
  get losses(): Loss[] {
    const { app, takeFrom: from = app } = this.#request
    const owner = this.#snapshot.applications.get(from)
    if (owner === undefined || this.#taken.length === 0) return []
    const former = new Set(
      servicesOf(owner, owner.app.serving).flatMap(({ spec }) => spec.volumes.map(one => one.name))
    )
    const empty = this.routed
      .flatMap(({ spec }) => spec.volumes)
      .filter(one => former.has(one.name) && !this.#snapshot.find(GUEST_KINDS.guest, volumeResource(app, one)))
    return empty.map(({ name }) => ({
      kind: 'skips',
      name: `${from}/${name}`,
      group: from,
      text: `moves the routes of ${from} without its data, so the volume ${name} starts empty`,
      remedy: `To bring the data along, first make ${app} a copy: hivemind app restore ${from} --as ${app}`
    }))
  }

  get notes(): string[] {
    const { takeFrom: from } = this.#request
    if (from === undefined) return []
    if (this.#taken.length === 0) return [`the file shares no route with ${from}, so no routes move`]
    const taken = this.#taken.map(({ match }) => matchText(match))
    const staying = this.#offered.map(({ definition }) => matchText(routeEntryOf(definition)))
    return [
      ...listed(`these move here from ${from}, with their access rules and their "route change" settings`, taken),
      ...listed(
        `these stay with ${from}`,
        staying.filter(text => !taken.includes(text))
      )
    ]
  }
}
