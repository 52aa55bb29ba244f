/**
 * Plans every address and port on which nginx listens: for HTTP, gRPC and HTTPS, and for TCP and UDP routes.
 *
 * The address and the ports can change while nginx runs. If the node lacks the address, the update of the role fails
 * after a minute, and nginx continues as before.
 */

import { existsSync, readFileSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { isStream, isUdp, streamPortOf } from '@hivemind/contracts'
import { canonicalAddress, type Protocol, programsAt } from '@hivemind/system/sockets'
import { addressOf, httpsPortOf, portOf } from '../config.ts'
import { FILES } from '../files.ts'
import type { Settings } from '../nginx/config-text.ts'
import type { Listener, TcpServer } from '../nginx/stream-lines.ts'
import { tcpWeights } from '../routes/groups.ts'
import { endpointOf, type Instance, streamServerOf } from '../routes/instance.ts'
import { permissionProblem } from '../routes/permissions.ts'
import type { Route } from '../routes/route.ts'
import { serverId } from '../routes/target.ts'
import type { ProxyContext, View } from '../view.ts'
import { InstanceBackoff } from './instance-backoff.ts'
import { guestAddresses, isSharedPort, isUsable, localProblem } from './port-conflicts.ts'
import { type PortProblem, Ports, singleAddress } from './ports.ts'
import { type ListeningSocket, ownAddresses } from './sockets.ts'

/** A refused route is tried again after this time, because its port may be free by then, or a package installed. */
const RETRY_MS = 5_000

export interface ListenerPlan {
  readonly settings: Pick<Settings, 'listen' | 'grpcListen' | 'closed' | 'tcp'>
  /** Addresses with the port for HTTPS, or why there are none; null without certificates. */
  readonly https: readonly string[] | string | null
  /** Sockets that nginx must close first. */
  readonly inTheWay: readonly ListeningSocket[]
}

type InstancesOf = (route: Route) => readonly Instance[]
type Context = Pick<ProxyContext, 'config' | 'self' | 'again'>

export class Listeners {
  /** Why TCP routes are left out on this node, by their names. */
  #refusals: ReadonlyMap<string, string> = new Map()
  #planned: ReadonlyArray<readonly Instance[]> = []
  #isUsable: (route: Route, instance: Instance) => boolean = () => true
  readonly #backoff = new InstanceBackoff()
  readonly #floating = new FloatingAddress()
  /** Why the last plan could not have the port for HTTP or gRPC; empty if it could. */
  failure = ''

  /** Why no client reaches the address of nginx; empty if all is well. */
  get problem(): string {
    return this.#floating.problem
  }

  /** The instances that a TCP route may use on this node. */
  usable(route: Route, instances: readonly Instance[]): readonly Instance[] {
    return instances.filter(instance => this.#isUsable(route, instance))
  }

  refusal({ name }: Route): string | null {
    return this.#refusals.get(name) ?? null
  }

  /** Whether instances of TCP routes have changed since the last plan. They are part of the configuration. */
  isOutdated({ routes }: View, instancesOf: InstancesOf): boolean {
    const present = routes.filter(isStream).map(route => this.usable(route, instancesOf(route)))
    return !isDeepStrictEqual(present, this.#planned) || this.#backoff.isDue(performance.now())
  }

  /** @throws when nginx could not listen for HTTP or gRPC; then it should keep the configuration that it has */
  async plan(view: View, context: Context, instancesOf: InstancesOf): Promise<ListenerPlan> {
    const { config, self } = context
    const address = addressOf(config, self.name)
    const isFloating = this.#floating.isFloating(address, portOf(config), view.floating)
    const ports = new Ports(address, isFloating)
    const udp = new Ports(address, isFloating, 'udp')
    const http = await this.#require(ports, portOf(config), true)
    const grpc = config.grpcPort === undefined ? NONE : await this.#require(ports, config.grpcPort)
    this.failure = ''
    const https = view.certificates.length === 0 ? null : await ports.open(httpsPortOf(config))
    const tcp = await this.#planStreams(view, context, { tcp: ports, udp }, instancesOf)
    if (this.#refusals.size > 0) context.again(Date.now() + RETRY_MS)
    const closed = [http, grpc, https ?? NONE].flatMap(one => ('reason' in one ? [] : one.closed))
    return {
      settings: { listen: http.listen, grpcListen: grpc.listen, closed, tcp },
      https: https && ('reason' in https ? withOwner(https, httpsPortOf(config)) : https.listen),
      inTheWay: [...ports.inTheWay, ...udp.inTheWay]
    }
  }

  async #require(ports: Ports, port: number, isChecked = false): Promise<Listener> {
    const opened = await ports.open(port, isChecked)
    if (!('reason' in opened)) return opened
    const advice = opened.isAbsent ? ', and it is not a floating address; correct the "address" setting' : ''
    this.failure = withOwner(opened, port) + advice
    throw new Error(`${opened.reason}${advice}`)
  }

  async #planStreams(
    view: View,
    context: Context,
    all: Readonly<Record<Protocol, Ports>>,
    instancesOf: InstancesOf
  ): Promise<readonly TcpServer[]> {
    const routes = view.routes.filter(isStream)
    const { config, self } = context
    const guests = guestAddresses(
      self.name,
      routes.flatMap(route => instancesOf(route)),
      view
    )
    const place = { name: self.name, hosts: all.tcp.hosts, floating: view.floating, guests }
    this.#isUsable = (route, instance) => isUsable(route, instance, config, place, view)
    const planned = routes.map(route => this.usable(route, instancesOf(route)))
    const targets = Object.groupBy([...view.ownServices, ...planned.flat()], ({ udp }) => (udp ? 'udp' : 'tcp'))
    // A rollout waits for a change of the groups, and that is no flapping. The new key resets the backoff.
    const keyOf = ({ name, groups }: Route): string => JSON.stringify([name, groups])
    const wanted = new Map(routes.map((route, index) => [keyOf(route), (planned[index] ?? []).map(streamServerOf)]))
    const chosen = this.#backoff.choose(wanted, performance.now())
    const refusals = new Map<string, string>()
    const servers: TcpServer[] = []
    for (const [index, route] of routes.entries()) {
      const protocol = isUdp(route) ? 'udp' : 'tcp'
      const port = streamPortOf(route) ?? 0
      const ports = all[protocol]
      const node = { ...place, targets: targets[protocol] ?? [] }
      const reason =
        permissionProblem(route, config, planned[index]?.map(endpointOf)) ?? localProblem(route, config, node)
      const opened =
        reason === null ? await (isSharedPort(port, node) ? ports.openExactly(port) : ports.open(port)) : { reason }
      const instances = chosen.get(keyOf(route)) ?? []
      const weights = tcpWeights(route, planned[index]?.filter(one => instances.includes(streamServerOf(one))) ?? [])
      if ('reason' in opened) refusals.set(route.name, opened.reason)
      else servers.push({ route: route.name, ...opened, instances, weights })
    }
    this.#refusals = refusals
    this.#planned = planned
    return servers
  }
}

/** The reason, with the program that has the port. */
function withOwner({ reason, isAbsent }: PortProblem, port: number): string {
  const [owner] = isAbsent ? [] : programsAt(port, ['tcp'])
  return owner === undefined ? reason : `${reason}; ${owner} has that port`
}

const NONE: Listener = { listen: [], closed: [] }

/**
 * The settings without any listener on the ports of these sockets. Loading them makes nginx close the sockets. Pure.
 */
export function withoutPorts(settings: Settings, sockets: readonly ListeningSocket[]): Settings {
  const stays = (endpoint: string): boolean => !sockets.some(({ port }) => endpoint.endsWith(`:${port}`))
  const { listen, grpcListen, closed = [], tls = null, tcp = [] } = settings
  return {
    ...settings,
    listen: listen.filter(stays),
    grpcListen: grpcListen.filter(stays),
    closed: closed.filter(stays),
    tls: tls && { ...tls, listen: tls.listen.filter(stays) },
    tcp: tcp.filter(({ listen }) => listen.every(stays))
  }
}

export class FloatingAddress {
  /** The address that was floating at the last plan; null for none, and undefined before the first plan. */
  #known: string | null | undefined
  /** Why no client reaches nginx; empty if all is well. */
  problem = ''

  /**
   * Whether the setting `address` is a floating address. It still counts as one after it was removed from the cluster,
   * because nginx could not bind it otherwise, and would load no configuration any more.
   *
   * @param port - the port for HTTP
   */
  isFloating(address: string | undefined, port: number, floating: readonly string[]): boolean {
    const host = singleAddress(address)
    const isListed = floating.some(one => canonicalAddress(one) === host)
    const isRemoved =
      host !== null && !isListed && (this.#known === undefined ? wasLoadedAsFloating(host, port) : this.#known === host)
    this.#known = isListed || isRemoved ? host : null
    this.problem =
      isRemoved && !ownAddresses().includes(host)
        ? `the "address" setting is ${host}, which is no longer a floating address`
        : ''
    return isListed || isRemoved
  }
}

/** Whether an earlier process treated the address as floating: its configuration serves it through a wildcard. */
function wasLoadedAsFloating(host: string, port: number): boolean {
  const text = existsSync(FILES.config) ? readFileSync(FILES.config, 'utf8') : ''
  return (
    text.includes(`listen ${serverId({ host, port })} default_server`) &&
    ['0.0.0.0', '[::]'].some(wildcard => text.includes(`listen ${wildcard}:${port};`))
  )
}
