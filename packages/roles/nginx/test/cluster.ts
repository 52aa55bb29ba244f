/** A real nginx that stands for a cluster, with the part of the role that watches the others. */

import { once } from 'node:events'
import { type IncomingMessage, type RequestListener, request } from 'node:http'
import { type AddressInfo, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { until } from '../../../../test/rig/until.ts'
import { OtherClusters } from '../src/clusters/other-clusters.ts'
import type { ClusterState } from '../src/clusters/peers.ts'
import { Prober } from '../src/clusters/prober.ts'
import type { Counts, Statistics } from '../src/control/statistics.ts'
import { CERTIFICATES, FILES } from '../src/files.ts'
import type { Settings } from '../src/nginx/config-text.ts'
import { clustersOf } from '../src/routes/clusters.ts'
import { type Instance, instanceAt } from '../src/routes/instance.ts'
import type { Route } from '../src/routes/route.ts'
import { poolNameOf } from '../src/routes/target.ts'
import { type Answer, Nginx } from './nginx.ts'

/** No other test takes ports of this address. */
export const ADDRESS = `127.51.${(process.pid >> 8) & 255}.${process.pid & 255}`
export const CLIENT = '127.52.0.1'
export const KEY = 'k'.repeat(32)

const given = new Set<number>()

/** A free port that no earlier call has returned. */
export async function unusedPort(): Promise<number> {
  const probe = createServer().listen(0, ADDRESS)
  await once(probe, 'listening')
  const { port } = probe.address() as AddressInfo
  await once(probe.close(), 'close')
  if (given.has(port)) return await unusedPort()
  given.add(port)
  return port
}

export interface Asked {
  readonly method?: string
  readonly body?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly from?: string
}

export class TestCluster {
  readonly name: string
  readonly port: number
  readonly nginx: Nginx
  readonly watcher: OtherClusters
  readonly #prober: Prober
  readonly #pools: Record<string, readonly Instance[]> = {}
  #routes: readonly Route[] = []

  /** @param authorities - the file with the certificates that it trusts */
  constructor(name: string, port: number, settings: Partial<Settings> = {}, authorities = CERTIFICATES) {
    this.name = name
    this.port = port
    const own = { listen: [`${ADDRESS}:${port}`], loopName: `hivemind-${name}`, ...settings }
    // Several workers would each have a copy of what was just changed, for a moment.
    this.nginx = new Nginx(own, config =>
      config.replaceAll(CERTIFICATES, authorities).replace('worker_processes auto', 'worker_processes 1')
    )
    this.#prober = new Prober(authorities)
    this.watcher = new OtherClusters(this.#prober)
  }

  get url(): string {
    return `http://${ADDRESS}:${this.port}`
  }

  async start(routes: readonly Route[], tls: Settings['tls'] = null): Promise<void> {
    this.#routes = routes
    await this.nginx.start(routes, '', tls)
    await this.setSecret(KEY)
  }

  async setSecret(value: string): Promise<void> {
    await this.watcher.readSecret(this.#routes, { secret: async () => value, again: () => {} })
    await this.check()
  }

  /** Probe the other clusters once. All names have the address of the test. */
  async check(): Promise<void> {
    const pools = this.#routes
      .flatMap(clustersOf)
      .map(one => [poolNameOf([one]), [instanceAt(ADDRESS, one.port, one.host)]])
    process.chdir(this.nginx.directory)
    await this.watcher.check(this.#routes, () => Object.fromEntries(pools), this.name)
  }

  /** Probe until the clusters of a route have these states, and nginx follows them. */
  async sees(host: string, ...states: ReadonlyArray<ClusterState['state']>): Promise<readonly ClusterState[]> {
    const found = () => this.watcher.exchangeOf({ name: `${host}-` })?.clusters ?? []
    await until(async () => {
      await this.check()
      // After a stall, a probe that has timed out hides why the cluster is unusable.
      const hasTimedOut = found().some(({ failure }) => failure.startsWith('no answer in'))
      return (
        !hasTimedOut &&
        found()
          .map(({ state }) => state)
          .join() === states.join()
      )
    })
    // nginx keeps what it has read of the peers for 10 ms.
    await new Promise(resolve => setTimeout(resolve, 20))
    return found()
  }

  async offer(service: string, ...instances: readonly Instance[]): Promise<void> {
    this.#pools[`service:${service}`] = instances
    await this.nginx.putInstances(this.#pools)
  }

  /** By default the instance answers with the cluster, and with all that it was asked, as JSON. */
  async serve(
    service: string,
    handler: RequestListener = async (asked, answer) => {
      const { method, url, headers } = asked
      answer.end(JSON.stringify({ cluster: this.name, method, url, headers, body: await text(asked) }))
    }
  ): Promise<Instance> {
    const instance = await this.nginx.serve(this.name, handler)
    await this.offer(service, instance)
    return instance
  }

  async ask(host: string, path = '/', { method = 'GET', body, headers, from = CLIENT }: Asked = {}): Promise<Answer> {
    const sent = request({
      host: ADDRESS,
      port: this.port,
      localAddress: from,
      path,
      method,
      headers: { host, ...headers },
      agent: false
    }).end(body)
    const [answer] = (await once(sent, 'response')) as [IncomingMessage]
    return { status: answer.statusCode ?? 0, headers: answer.headers, text: await text(answer) }
  }

  /** The cluster whose instance answers, or else the status. */
  async answerer(host: string, asked: Asked = {}): Promise<string> {
    const { status, text } = await this.ask(host, '/', asked)
    return status === 200 ? (JSON.parse(text) as { cluster: string }).cluster : String(status)
  }

  async control(path: string): Promise<unknown> {
    return JSON.parse((await this.nginx.ask('', path, { socket: FILES.control })).text)
  }

  async counts(host: string): Promise<Counts | undefined> {
    return ((await this.control('/statistics')) as Statistics).routes[`${host}-`]
  }

  async stop(): Promise<void> {
    this.#prober.close()
    await this.nginx.stop()
  }
}

export { until }
