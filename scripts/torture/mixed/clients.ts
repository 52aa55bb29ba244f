/**
 * The world outside the cluster: clients that keep a ledger, a server for the worker and for notices, and somebody who
 * reads the verdict and the problems of every agent. Only the ssh user starts a program.
 */
import { Resolver } from 'node:dns/promises'
import { closeSync, openSync, readFileSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import { json } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { verdictOf } from '@hivemind/api/health'
import { run } from '@hivemind/system'
import type { Cleanup } from '../../../test/support/cleanup.ts'
import { get } from '../../../test/support/clients.ts'
import { type Cluster, OUTSIDE_PORT } from './cluster.ts'
import type { SeenProblem } from './history.ts'
import type { Journal } from './journal.ts'
import { NODES } from './steps.ts'
import { APP, DNS_NODE, ROLE, ROUTE, SSH_NODE, USER, VOLUME } from './workload.ts'

const [PAUSE_MS, SSH_PAUSE_MS] = [2_000, 5_000]
const ANSWER_MS = 5_000

/** Replicas can be on any node. */
const needsOf = (service: string): readonly string[] => [
  `app/${APP}/${service}*`, `vm/${APP}.${service}*`, `network/${APP}.*`, 'node/*', 'storage/*',
  'role/hypervisor', 'role/placement', 'role/hivemind-deployer'
]
const SITE = [`route/${ROUTE}`, 'role/nginx', ...needsOf('web')]
const DATABASE = [`vm/volume.${VOLUME}`, ...needsOf('db')]

function expectRecent (heardMs: number): void {
  if (Date.now() - heardMs > ANSWER_MS) throw new Error('is silent')
}

export class Clients {
  /** Whether notices are recorded. The test of the channel comes before. */
  takesNotices = false
  readonly #cluster: Cluster
  readonly #journal: Journal
  readonly #acts: number
  #holder = { node: '', fence: 0, version: '', heardMs: 0 }
  #workerHeardMs = 0
  #writes = 0
  #isStopped = false

  constructor (cleanup: Cleanup, cluster: Cluster, journal: Journal) {
    this.#cluster = cluster
    this.#journal = journal
    this.#acts = openSync(cluster.write('acts', ''), 'r')
    const server = createServer((request, response) => {
      this.#receive(request).then(() => response.end('received'), () => response.destroy())
    }).listen(OUTSIDE_PORT)
    cleanup.add(() => {
      this.#isStopped = true
      server.close().closeAllConnections()
      closeSync(this.#acts)
    })
  }

  /** Resolves when each client has made its first attempt. */
  async start (): Promise<void> {
    const proxy = [`user/${USER}`, 'role/ssh-proxy', 'role/accounts', `node/${SSH_NODE}`]
    await Promise.all([
      ...NODES.flatMap(node => [
        this.#repeat(PAUSE_MS, () => this.#look(node)),
        this.#probe(`the page at ${node}`, SITE, () => this.page(node)),
        this.#probe(`the buyer at ${node}`, [...SITE, ...DATABASE], () => this.write(node))
      ]),
      this.#probe('the worker', [...needsOf('worker'), ...DATABASE], async () => expectRecent(this.#workerHeardMs)),
      this.#probe('the role', [`role/${ROLE}`, 'node/*'], async () => expectRecent(this.readActs().heardMs)),
      this.#probe('the resolver', ['zone/*', 'role/dns', 'role/nginx', `node/${DNS_NODE}`], () => this.#resolve()),
      this.#probe('the ssh user', proxy, () => this.#logIn(), SSH_PAUSE_MS)
    ])
  }

  /** @returns the version of the shop */
  async page (node: string): Promise<string> { return await this.#request(node, 'GET', '/') }

  /** @returns the number that was acknowledged */
  async write (node: string): Promise<number> {
    const number = ++this.#writes
    const { server } = await this.#query(node, 'POST', String(number))
    this.#journal.record({ type: 'write', volume: VOLUME, number, server })
    return number
  }

  async read (node: string): Promise<readonly number[]> {
    const startMs = Date.now()
    const { numbers } = await this.#query(node, 'GET', 'all')
    this.#journal.record({ type: 'read', volume: VOLUME, startMs, numbers })
    return numbers
  }

  /** Record what the role has done since the last call. @returns its newest holder */
  readActs (): { readonly node: string, readonly version: string, readonly heardMs: number } {
    const added = readFileSync(this.#acts, 'utf8')
    for (const [, node = '', digits, version = ''] of added.matchAll(/^(\w+) (\d+) (.+)\n/gm)) {
      const fence = Number(digits)
      this.#journal.record({ type: 'act', node, fence })
      if (fence >= this.#holder.fence) this.#holder = { node, fence, version, heardMs: Date.now() }
    }
    return this.#holder
  }

  async #repeat (pauseMs: number, attempt: () => Promise<void>): Promise<void> {
    if (this.#isStopped) return
    await attempt()
    void delay(pauseMs, null, { ref: false }).then(() => this.#repeat(pauseMs, attempt))
  }

  async #probe (client: string, needs: readonly string[], use: () => Promise<unknown>, pauseMs = PAUSE_MS) {
    await this.#repeat(pauseMs, async () => {
      const startMs = Date.now()
      const error = await use().then(() => null, ({ message }: Error) => message.replace(/\s+/g, ' ').slice(0, 120))
      this.#journal.record({ type: 'probe', client, needs, startMs, error })
    })
  }

  async #look (node: string): Promise<void> {
    const [{ client }, startMs, limit] = [this.#cluster.machine(node), Date.now(), { deadlineMs: ANSWER_MS }]
    const seen = await Promise.all([client.call('status', {}, limit), client.call('problem-list', {}, limit)]).then(
      ([{ item, meta }, { items }]) => ({ verdict: verdictOf(item, meta).state, problems: items }),
      () => ({ verdict: null, problems: [] })
    )
    this.#journal.record({ type: 'look', node, startMs, ...seen })
  }

  async #request (node: string, method: string, path: string): Promise<string> {
    const host = this.#cluster.network.ip(node)
    const answer = await get({ host, method, path, headers: { host: ROUTE }, signal: AbortSignal.timeout(ANSWER_MS) })
    if (!answer.startsWith('200 ')) throw new Error(answer.replace(/<.*/s, ''))
    return answer.slice('200 '.length).trim()
  }

  async #query (node: string, method: string, query: string): Promise<{ server: string, numbers: number[] }> {
    const [rows = '', server] = (await this.#request(node, method, `/cgi-bin/orders?${query}`)).split('server ')
    if (server === undefined) throw new Error('the answer is incomplete')
    return { server, numbers: (rows.match(/^\d+$/gm) ?? []).map(Number) }
  }

  async #resolve (): Promise<void> {
    const resolver = new Resolver({ timeout: ANSWER_MS, tries: 1 })
    resolver.setServers([`${this.#cluster.network.ip(DNS_NODE)}:7453`])
    await resolver.resolve4('web.service.hive.internal')
  }

  async #logIn (): Promise<void> {
    const options = [
      'IdentitiesOnly=yes', 'IdentityAgent=none', 'StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null',
      'BatchMode=yes', 'LogLevel=error', 'KexAlgorithms=curve25519-sha256'
    ]
    const { stdout } = await run('ssh', [
      '-F', 'none', '-i', this.#cluster.path(USER), ...options.map(option => `-o${option}`),
      '-W', this.#cluster.outside, `ssh://nobody@${this.#cluster.network.ip(SSH_NODE)}:2222`
    ], { input: 'GET / HTTP/1.0\r\n\r\n', timeoutMs: ANSWER_MS })
    if (!stdout.endsWith('received')) throw new Error('the target has not answered')
  }

  async #receive (request: IncomingMessage): Promise<void> {
    if (request.url === '/worker') this.#workerHeardMs = Date.now()
    if (request.url !== '/notices' || !this.takesNotices) return
    const { notices } = await json(request) as { notices: ReadonlyArray<SeenProblem & { state: string }> }
    for (const { state, type, object, cause } of notices)
      this.#journal.record({ type: 'notice', text: `${type} ${object} ${state}: ${cause}` })
  }
}
