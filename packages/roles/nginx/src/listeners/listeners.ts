/**
 * All that nginx listens on: HTTP, gRPC, HTTPS, and the ports of TCP and UDP routes.
 *
 * The address and the ports can change while nginx runs. With an address that the node lacks, the update of the role
 * fails after a minute, and nginx continues as before.
 */

import { isDeepStrictEqual } from 'node:util'
import { isStream, isUdp, streamPortOf } from '@hivemind/contracts'
import { addressOf, portOf } from '../config.ts'
import { tcpWeights } from '../groups/membership.ts'
import type { Settings } from '../nginx/config-text.ts'
import type { Route } from '../routes/route.ts'
import { InstanceBackoff } from '../tcp/backoff.ts'
import type { TcpServer } from '../tcp/config-lines.ts'
import { guestAddresses, isSharedPort, isUsable, localProblem } from '../tcp/local-port.ts'
import { permissionProblem } from '../tcp/permission.ts'
import { httpsPortOf } from '../tls/listener.ts'
import { endpointOf, type Instance, type ProxyContext, type View } from '../view.ts'
import { FloatingAddress } from './floating.ts'
import { type Listener, type PortProblem, Ports } from './ports.ts'
import type { ListeningSocket, Protocol } from './sockets.ts'

/** A port may be free again, or a package installed. */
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

  /** Why no client reaches the address of nginx; empty if all is well. */
  get problem (): string { return this.#floating.problem }

  /** The instances that a TCP route may use on this node. */
  usable (route: Route, instances: readonly Instance[]): readonly Instance[] {
    return instances.filter(instance => this.#isUsable(route, instance))
  }

  refusal ({ name }: Route): string | null { return this.#refusals.get(name) ?? null }

  /** Whether instances of TCP routes have changed since the last plan. They are part of the configuration. */
  isOutdated ({ routes }: View, instancesOf: InstancesOf): boolean {
    const present = routes.filter(isStream).map(route => this.usable(route, instancesOf(route)))
    return !isDeepStrictEqual(present, this.#planned) || this.#backoff.isDue(performance.now())
  }

  /** @throws when nginx could not listen for HTTP or gRPC; then it should keep the configuration that it has */
  async plan (view: View, context: Context, instancesOf: InstancesOf): Promise<ListenerPlan> {
    const { config, self } = context
    const address = addressOf(config, self.name)
    const isFloating = this.#floating.isFloating(address, portOf(config), view.floating)
    const [ports, udp] = [new Ports(address, isFloating), new Ports(address, isFloating, 'udp')]
    const http = required(await ports.open(portOf(config), true))
    const grpc = config.grpcPort === undefined ? NONE : required(await ports.open(config.grpcPort))
    const https = view.certificates.length === 0 ? null : await ports.open(httpsPortOf(config))
    const tcp = await this.#planStreams(view, context, { tcp: ports, udp }, instancesOf)
    if (this.#refusals.size > 0) context.again(Date.now() + RETRY_MS)
    const closed = [http, grpc, https ?? NONE].flatMap(one => 'reason' in one ? [] : one.closed)
    return {
      settings: { listen: http.listen, grpcListen: grpc.listen, closed, tcp },
      https: https && ('reason' in https ? https.reason : https.listen), inTheWay: [...ports.inTheWay, ...udp.inTheWay]
    }
  }

  async #planStreams (
    view: View, context: Context, all: Readonly<Record<Protocol, Ports>>, instancesOf: InstancesOf
  ): Promise<readonly TcpServer[]> {
    const routes = view.routes.filter(isStream)
    const { config, self } = context
    const guests = guestAddresses(self.name, routes.flatMap(route => instancesOf(route)), view)
    const place = { name: self.name, hosts: all.tcp.hosts, floating: view.floating, guests }
    this.#isUsable = (route, instance) => isUsable(route, instance, config, place, view)
    const planned = routes.map(route => this.usable(route, instancesOf(route)))
    const targets = Object.groupBy([...view.ownServices, ...planned.flat()], ({ udp }) => udp ? 'udp' : 'tcp')
    // A change of the groups is no flapping, and somebody waits for it: it begins without a pause.
    const keyOf = ({ name, groups }: Route): string => JSON.stringify([name, groups])
    const wanted = new Map(routes.map((route, at) => [keyOf(route), (planned[at] ?? []).map(({ id }) => id)]))
    const chosen = this.#backoff.choose(wanted, performance.now())
    const refusals = new Map<string, string>()
    const servers: TcpServer[] = []
    for (const [at, route] of routes.entries()) {
      const protocol = isUdp(route) ? 'udp' : 'tcp'
      const [port, ports] = [streamPortOf(route) ?? 0, all[protocol]]
      const node = { ...place, targets: targets[protocol] ?? [] }
      const reason = permissionProblem(route, config, planned[at]?.map(endpointOf)) ?? localProblem(route, config, node)
      const opened =
        reason === null ? await (isSharedPort(port, node) ? ports.openExactly(port) : ports.open(port)) : { reason }
      const instances = chosen.get(keyOf(route)) ?? []
      const weights = tcpWeights(route, planned[at]?.filter(({ id }) => instances.includes(id)) ?? [])
      if ('reason' in opened) refusals.set(route.name, opened.reason)
      else servers.push({ route: route.name, ...opened, instances, weights })
    }
    this.#refusals = refusals
    this.#planned = planned
    return servers
  }
}

const NONE: Listener = { listen: [], closed: [] }

function required (opened: Listener | PortProblem): Listener {
  if (!('reason' in opened)) return opened
  const advice = opened.isAbsent ? ', and it is no floating address; correct the setting "address"' : ''
  throw new Error(`${opened.reason}${advice}`)
}

/** The settings without all that listens on the ports of some sockets. Pure. */
export function withoutPorts (settings: Settings, sockets: readonly ListeningSocket[]): Settings {
  const stays = (endpoint: string): boolean => !sockets.some(({ port }) => endpoint.endsWith(`:${port}`))
  const { listen, grpcListen, closed = [], tls = null, tcp = [] } = settings
  return {
    ...settings, listen: listen.filter(stays), grpcListen: grpcListen.filter(stays), closed: closed.filter(stays),
    tls: tls && { ...tls, listen: tls.listen.filter(stays) }, tcp: tcp.filter(({ listen }) => listen.every(stays))
  }
}
