/**
 * Decides the access rules that the routes of a release get. The planner writes them in the same entry that creates a
 * route, and a plan shows them beforehand. Pure.
 */
import {
  type Access,
  ALLOW_OWNER_TAG,
  type AllowOwner,
  APPLICATION_USERS_PREFIX,
  accessFields,
  accessIn,
  type Inheritance,
  inheritanceIn,
  isRedirect,
  isRestricted,
  OPEN_ACCESS,
  PRIVATE_NETWORKS,
  privatePartOf,
  ROUTE,
  type RouteEntry,
  type RouteTable,
  routeEntryOf,
  routeKey,
  routeTableOf,
  servingRoute,
  withInherited
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { ACCESS_RECORD, type Release } from '../../kinds.ts'
import { type NamedSpec, ownRevisions, servicesOf } from '../../state/applications.ts'
import { type Ingress, ingressesOf, sha256, TAGS, usersPrefix, usersSecretsOf } from '../../state/names.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import { asLastingList, supportsRouteAccess } from '../../stored.ts'
import { lastingAccess, withoutPrivateList } from './access-records.ts'
import { withoutSettings } from './route-settings.ts'

export interface Succession {
  /** The services of the release that serves, and of the one that follows it. Outside a trial they are the same. */
  readonly former: readonly NamedSpec[]
  readonly next: readonly NamedSpec[]
  readonly origin: Release['origin'] | undefined
}

/** A route from which others may inherit. */
interface Source extends RouteEntry {
  readonly row: ResourceRow
}

interface Sources {
  readonly table: RouteTable
  readonly own: readonly Source[]
  /** The routes that come with the next release and have `auth`. */
  readonly coming: RouteTable
}

const entryOf = ({ match, offer, auth = '' }: Ingress): RouteEntry => ({
  ...match,
  target: `service:${offer}`,
  access: { ...OPEN_ACCESS, auth }
})

/** The networks that a file gives to a redirect say nothing about the password of its site. */
const isOpenRedirect = (row: ResourceRow): boolean => isRedirect(row.definition) && !isRestricted(lastingAccess(row))

/** The route of another application as its new owner gets it. Of the old file's settings, only the networks stay. */
export function takenOver(row: ResourceRow, { isPublic }: Ingress): ResourceRow {
  const { allow } = accessIn(row.definition)
  const tags = isPublic ? { ...row.tags, [ALLOW_OWNER_TAG]: 'route' } : row.tags
  return { ...row, tags, definition: { ...withoutSettings(row.definition), ...(allow.length > 0 && { allow }) } }
}

export class ReleaseAccess {
  readonly #app: string
  readonly #snapshot: Snapshot
  readonly #succession: Succession
  readonly #former: ReadonlyMap<string, Ingress>
  readonly #next: ReadonlyMap<string, Ingress>
  /** Only a new route needs them. */
  #sources: Sources | undefined

  constructor(app: string, succession: Succession, snapshot: Snapshot) {
    const byKey = (services: readonly NamedSpec[]) =>
      new Map(services.flatMap(one => ingressesOf(app, one)).map(ingress => [ingress.key, ingress]))
    this.#app = app
    this.#snapshot = snapshot
    this.#succession = succession
    this.#former = byKey(succession.former)
    this.#next = byKey(succession.next)
  }

  /** The definition of a route with its access rules, before the settings of its file are laid over it. */
  definitionOf(service: string, ingress: Ingress, present: ResourceRow | undefined): ResourceRow['definition'] {
    const { allow: lasting, auth: had = '', ...others } = this.#lastingRules(service, ingress, present)
    const auth = this.#passwordOf(ingress, String(had))
    const declared = ingress.isPublic ? [] : PRIVATE_NETWORKS
    const allow = lasting.length === 0 ? declared : asLastingList(lasting, this.#snapshot.view)
    return { ...others, ...accessFields({ ...OPEN_ACCESS, allow, auth }) }
  }

  /** Who owns the allow list of that definition. */
  allowOwnerOf(service: string, ingress: Ingress, present: ResourceRow | undefined): AllowOwner {
    return ingress.isPublic || this.#lastingRules(service, ingress, present).allow.length > 0 ? 'route' : 'file'
  }

  /** What a route has or inherits, without the settings and the `public: false` of its file. */
  #lastingRules(
    service: string,
    ingress: Ingress,
    present: ResourceRow | undefined
  ): ResourceRow['definition'] & Pick<Access, 'allow'> {
    // A redirect had nothing to protect, so it inherits like a new route when it begins to lead to the service.
    const isNew = present === undefined || (isOpenRedirect(present) && ingress.redirect === undefined)
    const inherited = isNew ? accessFields(this.inheritance(service, ingress).access) : {}
    const { allow } = present === undefined ? OPEN_ACCESS : lastingAccess(present)
    return { ...withoutSettings(present?.definition ?? {}), allow, ...inherited }
  }

  /** What a route that does not exist begins with. Its own last rules come before those of other routes. */
  inheritance(service: string, ingress: Ingress): Inheritance {
    const isKnown = this.#hasServed(ingress) && supportsRouteAccess(this.#snapshot.view)
    const isExempt = isKnown || ingress.redirect !== undefined
    const found = isExempt ? { access: OPEN_ACCESS } : this.#fromOthers(service, ingress)
    const inherited = isExempt || isRestricted(found.access) ? found : (this.#fromSource(service, ingress) ?? found)
    const recorded = this.#recorded(ingress)
    const yields = inherited.access.auth !== '' && (this.#isForeign(recorded.auth) || this.hasEnded(recorded.auth))
    const access = withInherited(accessFields(yields ? { ...recorded, auth: '' } : recorded), inherited.access)
    // The balancers refuse a route that has both a list of networks and directives about addresses.
    const hasFiledList = ingress.settings?.allow !== undefined || (!ingress.isPublic && access.allow.length === 0)
    return { ...inherited, access: hasFiledList ? { ...access, directives: [] } : access }
  }

  /** Whether a route has led to the release that serves. One that it takes over begins only after it has passed. */
  #hasServed({ key, route }: Ingress): boolean {
    const before = this.#former.get(key)
    const application = this.#snapshot.applications.get(this.#app)
    const taken = application?.releases.get(application.app.serving)?.takes?.routes ?? []
    return before !== undefined && before.redirect === undefined && !taken.includes(route)
  }

  /** Whether these are the users of a file that no kept release has, so that their secret is deleted. */
  hasEnded(secret: string): boolean {
    if (!secret.startsWith(APPLICATION_USERS_PREFIX)) return false
    if ([...this.#next.values()].some(({ auth }) => auth === secret)) return false
    const owner = [...this.#snapshot.applications].find(([name]) => secret.startsWith(usersPrefix(name)))
    const revisions = owner === undefined ? [] : ownRevisions(owner[1])
    return !revisions.some(([, { app, spec }]) => usersSecretsOf(app, spec).includes(secret))
  }

  /** The users that the files give to a route, unless it has the password of a command. */
  filedUsers({ key, auth }: Ingress): string | undefined {
    return auth || this.#next.get(key)?.auth
  }

  /** Whether these users have ended, and guard no route of somebody else. Only then may a file decline them. */
  #isLeftOver(secret: string): boolean {
    return (
      this.hasEnded(secret) &&
      !this.#snapshot.view.resources.some(
        ({ kind, tags, definition }) =>
          kind === ROUTE.name && tags[TAGS.app] !== this.#app && definition['auth'] === secret
      )
    )
  }

  #isOwn(secret: string): boolean {
    return secret.startsWith(usersPrefix(this.#app))
  }

  /** Whoever deploys another application chooses its users, so they only guard a route that has no other password. */
  #isForeign(secret: string): boolean {
    return secret.startsWith(APPLICATION_USERS_PREFIX) && !this.#isOwn(secret)
  }

  /**
   * A file replaces no password of a command. Its own arrives before any new replica gets requests, and leaves only
   * when an applied file that has dropped it takes over the route, so a rollback keeps it.
   *
   * @param ingress - of the revision that has the route now
   */
  #passwordOf(ingress: Ingress, present: string): string {
    const { key, auth } = ingress
    const filed = this.filedUsers(ingress)
    if (this.#isForeign(present) && !(auth === '' && this.#isLeftOver(present))) return filed || present
    if (present !== '' && !present.startsWith(APPLICATION_USERS_PREFIX)) return present
    const before = this.#former.get(key)
    const isDropped =
      before === undefined
        ? auth === ''
        : this.#succession.origin === 'apply' && (auth === '' ? before.auth !== '' : before.auth === present)
    return filed || (isDropped ? '' : present)
  }

  /** The users of a file yield to those of the route's new file. If they have ended, the route returns closed. */
  #recorded({ route, auth }: Ingress): Access {
    const access = accessIn(this.#snapshot.find(ACCESS_RECORD.name, route)?.definition ?? {})
    return auth && access.auth.startsWith(APPLICATION_USERS_PREFIX) ? { ...access, auth: '' } : access
  }

  /**
   * A copy has the data of its source. So if its file says nothing about who gets in, a new route gets the rules that
   * the source has for the same service, port and path, unless one of the source's hosts is open there.
   */
  #fromSource(service: string, ingress: Ingress): Inheritance | undefined {
    const { applications } = this.#snapshot
    const copy = applications.get(this.#app)
    const hasRules = ingress.auth !== undefined || ingress.settings?.allow !== undefined || !ingress.isPublic
    if (copy?.app.copyOf === undefined || hasRules) return undefined
    const [name, source] = [...applications].find(([, one]) => one.row.id === copy.app.copyOf) ?? []
    if (name === undefined || source === undefined) return undefined
    const entries = servicesOf(source, source.app.serving)
      .filter(one => one.name === service)
      .flatMap(one => ingressesOf(name, one))
      .filter(({ port, isHttp, redirect }) => port === ingress.port && isHttp === ingress.isHttp && !redirect)
      .flatMap(({ key }) => this.#snapshot.routeWith(key) ?? [])
      .map(({ definition }) => routeEntryOf(definition))
    const table = routeTableOf(entries)
    const serving = entries.flatMap(({ host }) => servingRoute(table, { host, path: ingress.match.path }) ?? [])
    const [from] = serving
    return from && serving.every(({ access }) => isRestricted(access)) ? { access: from.access, from } : undefined
  }

  #fromOthers(service: string, ingress: Ingress): Inheritance {
    this.#sources ??= this.#findSources()
    const { table, own, coming } = this.#sources
    const found = inheritanceIn(table, entryOf(ingress), this.#siblingsOf(service, own))
    // A copy of the file's own list would stay when the file drops that list.
    const row = ingress.settings?.allow === undefined ? undefined : own.find(one => one === found.from)?.row
    const listed = row === undefined ? found.access.allow : lastingAccess(row).allow
    const allow = listed.length === 0 && this.#wouldPublish(ingress, table) ? PRIVATE_NETWORKS : listed
    const access = { ...found.access, allow: this.#staysPrivate(ingress, found.from) ? privatePartOf(allow) : allow }
    const from = access.auth === '' && !ingress.auth ? servingRoute(coming, ingress.match) : undefined
    return from === undefined ? { ...found, access } : { from, access: { ...access, auth: from.access.auth } }
  }

  /**
   * Whether a new route may inherit only private networks. Another host or port of a private route still gets the whole
   * list with which somebody has overridden `public: false` there, so that renaming it locks nobody out.
   */
  #staysPrivate({ match, isPublic }: Ingress, from: RouteEntry | undefined): boolean {
    if (isPublic || from === undefined) return false
    return from.host === match.host || this.#former.get(routeKey(from, sha256))?.isPublic !== false
  }

  /** Whether a new public route takes a path from one that has `public: false`, and keeps that. */
  #wouldPublish({ match, isPublic, settings }: Ingress, table: RouteTable): boolean {
    const above = servingRoute(table, match)
    if (!isPublic || settings?.allow !== undefined || above?.host !== match.host) return false
    const key = routeKey(above, sha256)
    return this.#former.get(key)?.isPublic === false && this.#next.get(key)?.isPublic !== true
  }

  /** A service without routes may be a renamed one, and so follows the services that the release removes. */
  #siblingsOf(service: string, own: readonly Source[]): readonly Source[] {
    const serviceOf = ({ row }: Source): string | undefined => row.tags[TAGS.service]
    const served = own.filter(({ row }) => row.keys.some(key => this.#former.has(key)))
    const staying = new Set<unknown>(this.#succession.next.map(({ name }) => name))
    return (
      [
        served.filter(one => serviceOf(one) === service),
        served.filter(one => !staying.has(serviceOf(one))),
        own.filter(one => serviceOf(one) === service)
      ].find(({ length }) => length > 0) ?? []
    )
  }

  #findSources(): Sources {
    const own = this.#snapshot
      .ownedBy(this.#app, ROUTE.name)
      .filter(row => !isOpenRedirect(row))
      .flatMap(row => this.#ownSource(row) ?? [])
    const foreign = this.#snapshot.view.resources
      .filter(({ kind, tags }) => kind === ROUTE.name && tags[TAGS.app] !== this.#app)
      .map(({ definition }) => routeEntryOf(definition))
    const coming = [...this.#next.values()].filter(({ key, auth }) => auth && !this.#former.has(key))
    return { own, table: routeTableOf([...own, ...foreign]), coming: routeTableOf(coming.map(entryOf)) }
  }

  /** The routes of one release appear in any order, so what the file says about a new one is not passed on here. */
  #ownSource(row: ResourceRow): Source | undefined {
    const entry = { ...routeEntryOf(row.definition), row }
    const [next] = row.keys.flatMap(key => this.#next.get(key) ?? [])
    const auth = next === undefined ? entry.access.auth : this.#passwordOf(next, entry.access.auth)
    if (next === undefined || this.#former.has(next.key))
      return { ...entry, access: { ...withoutPrivateList(entry.access, row), auth } }
    const access = { ...lastingAccess(row), auth: this.#isOwn(auth) ? '' : auth }
    return isRestricted(access) ? { ...entry, access: { ...access, auth } } : undefined
  }
}
