/**
 * Networks that applications share. The owner gives its network a `name`, and the others declare that name `external`.
 * An order looks the name up and keeps the result in its revisions, so nobody can take the network's place later. Pure.
 */
import type { ServiceSpec } from '@hivemind/contracts'
import { coversApp, type TokenScope } from '@hivemind/role'
import { listed, someOf } from '../lists.ts'
import { type NamedSpec, ownValue } from '../state/applications.ts'
import { runningReleases } from '../state/history.ts'
import { networkName } from '../state/names.ts'
import { adminReasons } from '../state/rights.ts'
import type { Snapshot } from '../state/snapshot.ts'
import { validDeployerTokens } from './scope/tokens.ts'

type Network = ServiceSpec['networks'][number]

/** An application in a network that has a name in the cluster. */
interface Membership {
  readonly app: string
  readonly name: string
  readonly resource: string
  readonly internal: boolean
  readonly isOwner: boolean
}

function membershipsOf(app: string, services: readonly NamedSpec[]): Membership[] {
  const all = services.flatMap(({ spec }) =>
    spec.networks.flatMap(network => {
      const { external, internal } = network
      const name = external?.name ?? ownValue(spec.runtime?.networkNames ?? {}, network.name)
      return name === undefined
        ? []
        : { app, name, internal, resource: networkName(app, network, spec), isOwner: !external }
    })
  )
  return [...new Map(all.map(one => [`${one.name} ${one.resource}`, one])).values()]
}

const includes = (memberships: readonly Membership[], { name, resource }: Membership): boolean =>
  memberships.some(one => one.name === name && one.resource === resource)

const outsiderRefusal = ({ name }: Pick<Membership, 'name'>): string =>
  `an application that this token does not cover is in the network ${name}`

/** What an order for one application has to know about the networks of the others. */
export class SharedNetworks {
  readonly #app: string
  readonly #cluster: Snapshot
  readonly #scope: TokenScope | undefined
  readonly #own: Membership[] = []
  readonly #others: Membership[] = []
  /** The networks that can be joined, because they stay however their owner's rollout ends. A preview offers none. */
  readonly #offers: Membership[] = []

  /** @param scope - undefined for a caller who is not limited by one */
  constructor(app: string, snapshot: Snapshot, scope: TokenScope | undefined) {
    this.#app = app
    this.#cluster = snapshot
    this.#scope = scope
    for (const [
      name,
      {
        app: { preview, removing }
      }
    ] of snapshot.applications) {
      const [serving = [], onTrial = serving] = runningReleases(name, snapshot).map(one => membershipsOf(name, one))
      const list = name === app ? this.#own : this.#others
      list.push(...serving, ...onTrial.filter(one => !includes(serving, one)))
      if (name !== app && preview === undefined && removing !== true && this.#covers(name))
        this.#offers.push(...serving.filter(one => one.isOwner && includes(onTrial, one)))
    }
  }

  #covers(app: string): boolean {
    return this.#scope === undefined || coversApp(this.#scope, app)
  }

  /** Two owners may use one name, as when they come from one file. An application stays with the one it has joined. */
  #offersOf(name: string): readonly Membership[] {
    const offers = this.#offers.filter(one => one.name === name)
    const joined = offers.filter(one => includes(this.#own, one))
    return joined.length > 0 ? joined : offers
  }

  #peersOf({ resource }: Membership): string[] {
    return [...new Set(this.#others.filter(one => one.resource === resource).map(({ app }) => app))]
  }

  /** Look up the resource of each external network. A resource that the caller has sent is not trusted. */
  resolve<Wanted extends NamedSpec>(service: Wanted): Wanted {
    const networks = service.spec.networks.map((network): Network => {
      if (network.external === undefined) return network
      const { name } = network.external
      const [offer, rival] = this.#offersOf(name)
      return offer === undefined || rival !== undefined
        ? { ...network, external: { name } }
        : { ...network, internal: offer.internal, external: { name, resource: offer.resource } }
    })
    return { ...service, spec: { ...service.spec, networks } }
  }

  /**
   * @param services - those that the application has after the order, resolved; none if it is removed
   * @param running - names of the revisions that still have a guest
   */
  refusals(services: readonly NamedSpec[], running: ReadonlySet<string>): string[] {
    const wanted = membershipsOf(this.#app, services)
    const given = this.#own.filter(one => one.isOwner && !includes(wanted, one))
    return [
      ...new Set([
        ...wanted.flatMap(({ name, isOwner }) => (isOwner ? [] : this.#lookupRefusals(name))),
        ...wanted.flatMap(one =>
          this.#peersOf(one).flatMap(peer => this.#accessRefusals(one, peer, services, running))
        ),
        ...given.flatMap(one =>
          listed(
            `the network ${one.name} must stay as it is until these applications have left it`,
            this.#peersOf(one).map(peer => (this.#covers(peer) ? peer : 'one outside this token'))
          )
        )
      ])
    ]
  }

  /** Why the caller may not run a program of its own choice in the application as it is. */
  entryRefusals(): string[] {
    return this.#own.filter(one => this.#peersOf(one).some(peer => !this.#covers(peer))).map(outsiderRefusal)
  }

  /**
   * The applications that a token covers and yet cannot use, because they share a network with one outside it.
   *
   * @param services - those that the application has after an order, resolved; by default the present ones
   */
  closedTo(token: Pick<TokenScope, 'apps'>, services?: readonly NamedSpec[]): ReadonlySet<string> {
    const all = [...(services === undefined ? this.#own : membershipsOf(this.#app, services)), ...this.#others]
    const mixed = new Set(all.filter(({ app }) => !coversApp(token, app)).map(({ resource }) => resource))
    return new Set(all.filter(({ app, resource }) => coversApp(token, app) && mixed.has(resource)).map(one => one.app))
  }

  /** The tokens that an order locks out, in lines that complete "this ...". A deployer does not learn their names. */
  lockouts(services: readonly NamedSpec[], now: number): string[] {
    const lost = validDeployerTokens(this.#cluster.view, now).flatMap(({ name, scope }) => {
      const before = this.closedTo(scope)
      return [...this.closedTo(scope, services)].filter(app => !before.has(app)).map(app => ({ app, name }))
    })
    return [...Map.groupBy(lost, ({ app }) => app)]
      .filter(([app]) => this.#covers(app))
      .map(
        ([app, tokens]) =>
          `blocks access to ${app} for deployer tokens that do not cover every application in its networks` +
          (this.#scope === undefined ? `: ${someOf(tokens.map(({ name }) => name))}` : '')
      )
  }

  #lookupRefusals(name: string): string[] {
    const owners = this.#offersOf(name).map(({ app }) => app)
    if (owners.length === 1) return []
    if (owners.length > 1) return [`several networks have the name ${name}; rename all but one: ${someOf(owners)}`]
    return [
      `the network ${name} is external, and no other application${this.#scope ? ' of this token' : ''} has it. ` +
        `First apply a non-preview application that defines a network with "name: ${name}". Instead of joining a ` +
        "proxy's network, give a service a route under x-hivemind"
    ]
  }

  /** A person who may change one application of a network reaches all others there, so all need the same rights. */
  #accessRefusals(
    { name }: Membership,
    peer: string,
    services: readonly NamedSpec[],
    running: ReadonlySet<string>
  ): string[] {
    if (!this.#covers(peer)) return [outsiderRefusal({ name })]
    const needAdmin = (some: readonly NamedSpec[]): boolean => adminReasons(undefined, running, some).length > 0
    const isClosed = needAdmin(services)
    const isAlike = isClosed
      ? runningReleases(peer, this.#cluster).every(release => release.length === 0 || needAdmin(release))
      : adminReasons(this.#cluster.applications.get(peer), running).length === 0
    const [closed, open] = isClosed ? [this.#app, peer] : [peer, this.#app]
    return isAlike ? [] : [`${closed} is admin-only and ${open} is not, so they cannot share the network ${name}`]
  }

  notes(services: readonly NamedSpec[]): string[] {
    return membershipsOf(this.#app, services).flatMap(one =>
      listed(
        `it shares the network ${one.name} with`,
        this.#peersOf(one).filter(peer => this.#covers(peer))
      )
    )
  }
}
