/**
 * The world outside the cluster: clients that keep a ledger, a server for the worker and for notices, and somebody who
 * reads the verdict and the problems of every agent. Only ssh and the secondary name server are programs of their own.
 */
import { Resolver } from 'node:dns/promises'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import type { RequestOptions } from 'node:https'
import { json } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { verdictOf } from '@hivemind/api/health'
import { run } from '@hivemind/system'
import { Knot } from '../../../packages/roles/dns/test/knot.ts'
import { get } from '../../rig/clients/steady-clients.ts'
import type { ClientProfile, SeenProblem } from './history.ts'
import type { Journal } from './journal.ts'
import { type MachineSite, OUTSIDE_PORT, OWN, outsideOf, SECONDARY_PORT } from './site.ts'
import { NODES } from './steps.ts'
import { APP, DNS_NODE, OFFICE, ROLE, ROUTE, SSH_NODE, USER, VOLUME } from './workload.ts'

const PAUSE_MS = 2_000
const SSH_PAUSE_MS = 5_000
const SECONDARY_PAUSE_MS = 500
const ZONE = 'hive.internal'
const DNS_PORT = 7_453
export const API_PORT = 7_443
const ANSWER_MS = 5_000

/** A part of the cluster that clients use. */
type Part = Pick<ClientProfile, 'needs' | 'objects'>

const allOf = (...parts: readonly Part[]): Part => ({
  needs: parts.flatMap(({ needs }) => needs),
  objects: parts.flatMap(({ objects }) => objects)
})
const profileOf = (client: string, ...parts: readonly Part[]): ClientProfile => ({ client, ...allOf(...parts) })

/** Replicas can be on any node. */
const serviceOf = (service: string): Part => ({
  needs: [
    `app/${APP}/${service}*`,
    `vm/${APP}.${service}*`,
    `network/${APP}.*`,
    'node/*',
    'storage/*',
    'role/hypervisor',
    'role/placement',
    'role/hivemind-deployer'
  ],
  objects: [service]
})
const routeOf = (host: string): Part => ({ needs: [`route/${host}`, 'role/nginx'], objects: [host] })

const SITE = allOf(routeOf(ROUTE), serviceOf('web'))
const SIDECAR = allOf(routeOf(OFFICE.host), routeOf(OFFICE.otherHost), serviceOf('sidecar'))
const DATABASE = allOf({ needs: [`vm/volume.${VOLUME}`], objects: [VOLUME, `the data of ${APP}`] }, serviceOf('db'))
const NAME_SERVER: Part = {
  needs: ['zone/*', 'role/dns', 'role/nginx', `node/${DNS_NODE}`],
  objects: ['dns', `node ${DNS_NODE}`]
}
const PROXY: Part = {
  needs: [`user/${USER}`, 'role/ssh-proxy', 'role/accounts', `node/${SSH_NODE}`],
  objects: [USER, 'ssh-proxy', `node ${SSH_NODE}`]
}

/** @returns the addresses of the balancers */
async function resolveAt(server: string): Promise<readonly string[]> {
  const resolver = new Resolver({ timeout: ANSWER_MS, tries: 1 })
  resolver.setServers([server])
  return await resolver.resolve4(`web.service.${ZONE}`)
}

/** They connect a user to the server outside, through the proxy on a host. */
export function sshArguments(site: MachineSite, user: string, host: string): readonly string[] {
  const options = [
    'IdentitiesOnly=yes',
    'IdentityAgent=none',
    'StrictHostKeyChecking=no',
    'UserKnownHostsFile=/dev/null',
    'BatchMode=yes',
    'LogLevel=error',
    'KexAlgorithms=curve25519-sha256'
  ]
  return [
    '-F',
    'none',
    '-i',
    site.path(user),
    ...options.map(option => `-o${option}`),
    '-W',
    outsideOf(site),
    `ssh://nobody@${site.network.ip(host)}:2222`
  ]
}

function expectRecent(heardMs: number): void {
  if (Date.now() - heardMs > ANSWER_MS) throw new Error('is silent')
}

export class Clients {
  /** Whether notices are recorded. The test of the channel comes before. */
  takesNotices = false
  /** The leader that an agent has named last. */
  leader = ''
  readonly #site: MachineSite
  readonly #journal: Journal
  readonly #acts: number
  readonly #attempts: Array<() => Promise<void>> = []
  #holder = { node: '', fence: 0, version: '', heardMs: 0 }
  #workerHeardMs = 0
  #secondary: Knot | undefined
  #writes = 0
  #isStopped = false

  constructor(site: MachineSite, journal: Journal) {
    this.#site = site
    this.#journal = journal
    this.#acts = openSync(site.write('acts', ''), 'r')
    const server = createServer((request, response) => {
      this.#receive(request).then(
        () => response.end('received'),
        () => response.destroy()
      )
    }).listen(OUTSIDE_PORT)
    site.cleanup.add(() => {
      this.#isStopped = true
      server.close().closeAllConnections()
      closeSync(this.#acts)
      void this.#secondary?.stop()
    })
  }

  /** Resolves when each client has made its first attempt. */
  async start(): Promise<void> {
    await Promise.all([
      ...NODES.map(node => this.repeat(PAUSE_MS, () => this.#look(node))),
      ...this.#startShopClients(),
      ...this.#startResolvers(),
      this.#probe(
        { client: 'the role', needs: [`role/${ROLE}`, 'node/*'], objects: [ROLE], lagMs: ANSWER_MS },
        async () => expectRecent(this.readActs().heardMs)
      ),
      this.#probe(profileOf('the ssh user', PROXY), () => this.logIn(USER), SSH_PAUSE_MS)
    ])
  }

  /** Each client makes one more attempt at once, which finds a command that has returned too early. */
  tryNow(): void {
    for (const attempt of this.#attempts) void attempt()
  }

  /** @returns the version of the shop */
  async page(node: string): Promise<string> {
    return await this.request(node, { headers: { host: ROUTE } })
  }

  /** @returns the number that was acknowledged */
  async write(node: string): Promise<number> {
    const number = ++this.#writes
    const { server } = await this.#query(node, 'POST', String(number))
    this.#journal.record({ type: 'write', volume: VOLUME, number, server })
    return number
  }

  async read(node: string): Promise<readonly number[]> {
    const startMs = Date.now()
    const { numbers } = await this.#query(node, 'GET', 'all')
    this.#journal.record({ type: 'read', volume: VOLUME, startMs, numbers })
    return numbers
  }

  /** Record what the role has done since the last call. @returns its newest holder */
  readActs(): { readonly node: string; readonly version: string; readonly heardMs: number } {
    const added = readFileSync(this.#acts, 'utf8')
    for (const [, node = '', digits, version = ''] of added.matchAll(/^(\w+) (\d+) (.+)\n/gm)) {
      const fence = Number(digits)
      this.#journal.record({ type: 'act', node, fence })
      if (fence >= this.#holder.fence) this.#holder = { node, fence, version, heardMs: Date.now() }
    }
    return this.#holder
  }

  /** @returns the body @throws unless the status is 200 */
  async request(node: string, options: RequestOptions): Promise<string> {
    const signal = AbortSignal.timeout(ANSWER_MS)
    const answer = await get({ ...options, host: this.#site.network.ip(node), signal })
    if (!answer.startsWith('200 ')) throw new Error(answer.replace(/<.*/s, ''))
    return answer.slice('200 '.length).trim()
  }

  /** Any certificate will do, so that only the agent can make the call fail. */
  async callApi(node: string, token: string): Promise<void> {
    const headers = { authorization: `Bearer ${token}` }
    await this.request(node, { port: API_PORT, path: '/v1/epoch', headers, ca: [], rejectUnauthorized: false })
  }

  async logIn(user: string): Promise<void> {
    const request = { input: 'GET / HTTP/1.0\r\n\r\n', timeoutMs: ANSWER_MS }
    const { stdout } = await run('ssh', sshArguments(this.#site, user, SSH_NODE), request)
    if (!stdout.endsWith('received')) throw new Error('the target has not answered')
  }

  /** Resolves after the first attempt, and goes on until the run ends. */
  async repeat(pauseMs: number, attempt: () => Promise<void>): Promise<void> {
    if (this.#isStopped) return
    await attempt()
    void delay(pauseMs, null, { ref: false }).then(() => this.repeat(pauseMs, attempt))
  }

  async #probe(profile: ClientProfile, use: () => Promise<unknown>, pauseMs = PAUSE_MS): Promise<void> {
    const attempt = async (): Promise<void> => {
      const startMs = Date.now()
      const error = await use().then(
        () => null,
        ({ message }: Error) => message.replace(/\s+/g, ' ').slice(0, 120)
      )
      this.#journal.record({ type: 'probe', ...profile, startMs, error })
    }
    this.#attempts.push(attempt)
    await this.repeat(pauseMs, attempt)
  }

  async #look(node: string): Promise<void> {
    const { client } = this.#site.node(node)
    const startMs = Date.now()
    const limit = { deadlineMs: ANSWER_MS }
    const seen = await Promise.all([client.call('status', {}, limit), client.call('problem-list', {}, limit)]).then(
      ([{ item, meta }, { items }]) => {
        this.leader = item.leader?.name ?? this.leader
        return { verdict: verdictOf(item, meta).state, problems: items }
      },
      () => ({ verdict: null, problems: [] })
    )
    this.#journal.record({ type: 'look', node, startMs, ...seen })
  }

  #startShopClients(): ReadonlyArray<Promise<void>> {
    return [
      ...NODES.flatMap(node => [
        this.#probe(profileOf(`the page at ${node}`, SITE), () => this.page(node)),
        this.#probe(profileOf(`the buyer at ${node}`, SITE, DATABASE), () => this.write(node)),
        this.#probe(profileOf(`the sidecar at ${node}`, SIDECAR, DATABASE), () => this.#useSidecar(node))
      ]),
      this.#probe(profileOf('the queue', SITE, DATABASE), () => this.#readQueue()),
      this.#probe(
        { ...profileOf('the worker', serviceOf('worker'), DATABASE), lagMs: ANSWER_MS + PAUSE_MS },
        async () => expectRecent(this.#workerHeardMs)
      )
    ]
  }

  /** The secondary has its own copy of the zone, so no command about its primary may interrupt it. */
  #startResolvers(): ReadonlyArray<Promise<void>> {
    const hosts = { own: this.#site.network.ip(OWN), primary: this.#site.network.ip(DNS_NODE) }
    this.#secondary = new Knot({ hosts, port: SECONDARY_PORT, primary: DNS_PORT, zones: [ZONE] })
    return [
      this.#probe(profileOf('the resolver', NAME_SERVER), () => resolveAt(`${hosts.primary}:${DNS_PORT}`)),
      this.#probe(
        { client: 'the secondary', needs: [...NAME_SERVER.needs, 'node/*'], objects: [] },
        async () => {
          const addresses = await resolveAt(`${hosts.own}:${SECONDARY_PORT}`)
          if (addresses.every(one => one === hosts.primary)) throw new Error('it lacks the services of other nodes')
        },
        SECONDARY_PAUSE_MS
      )
    ]
  }

  async #query(node: string, method: string, query: string): Promise<{ server: string; numbers: number[] }> {
    const answer = await this.request(node, { method, path: `/cgi-bin/orders?${query}`, headers: { host: ROUTE } })
    const [rows = '', server] = answer.split('server ')
    if (server === undefined) throw new Error('the answer is incomplete')
    return { server, numbers: (rows.match(/^\d+$/gm) ?? []).map(Number) }
  }

  async #readQueue(): Promise<void> {
    const { numbers } = await this.#query(NODES[0], 'GET', 'queue')
    if (numbers.length === 0) throw new Error('nothing is stored under this host name')
  }

  /** Its users know both hosts, of which each release has at least one. */
  async #useSidecar(node: string): Promise<void> {
    const options = { path: '/cgi-bin/orders', auth: `${OFFICE.user}:${OFFICE.password}` }
    await this.request(node, { ...options, headers: { host: OFFICE.host } }).catch(async (error: Error) => {
      if (!/^40[34]/.test(error.message)) throw error
      await this.request(node, { ...options, headers: { host: OFFICE.otherHost } })
    })
  }

  async #receive(request: IncomingMessage): Promise<void> {
    if (request.url === '/worker') this.#workerHeardMs = Date.now()
    if (request.url !== '/notices' || !this.takesNotices) return
    const { notices } = (await json(request)) as { notices: ReadonlyArray<SeenProblem & { state: string }> }
    for (const { state, type, object, cause } of notices)
      this.#journal.record({ type: 'notice', text: `${type} ${object} ${state}: ${cause}` })
  }
}
