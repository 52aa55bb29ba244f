/**
 * The name server of one node: answers queries from the zones of the directory, and informs workers and secondaries of
 * changes.
 *
 * Reads key files, and keeps `serials.json` in its working directory, so that serials never go back. It waits
 * for no write, because it must go on answering, or say that it is behind, while its disk hangs.
 */
import { randomInt } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { NAME_SERVERS, publishFacts } from '@hivemind/contracts'
import { type Context, steadyNow } from '@hivemind/role'
import { type Endpoint, LagGuard, replaceFile, SerialQueue } from '@hivemind/system'
import { nodeAddressTest, rangesOf } from './addresses.ts'
import { ChallengeReports } from './challenges/reports.ts'
import { type Config, plainName } from './config.ts'
import { checkDriver, type Keys, readKeys, requireListenAddress } from './config-check.ts'
import type { Directory } from './directory.ts'
import { DynamicUpdateClient, type DynamicUpdateOptions, type DynamicUpdateStatus } from './dynamic-update/client.ts'
import { saysCurrent } from './monitoring/other-servers.ts'
import { Refusals } from './monitoring/refusals.ts'
import { Secondaries } from './monitoring/secondaries.ts'
import { type Counters, sumCounters } from './queries/counters.ts'
import { Responder } from './queries/responder.ts'
import { type StatusChange, StatusTable, statusRecord } from './queries/status-records.ts'
import { Listener } from './serving/listener.ts'
import { NotifySender } from './serving/notify-sender.ts'
import { updateOf } from './serving/worker-messages.ts'
import { Loading } from './startup/loading.ts'
import { RENEW_MS, ReportsFile, readReports } from './startup/reports-file.ts'
import type { Key } from './tsig.ts'
import { keyOf, type Name, nameText, parseName } from './wire/name.ts'
import type { ZoneChange } from './zone/builder.ts'

const SERIALS = 'serials.json'
/** A reachable node that has not reported after so long with a quorum has nothing to report. */
const RESTORED_MS_MAX = 120_000

type RoleContext = Pick<
  Context<unknown>,
  'again' | 'ageMs' | 'behind' | 'log' | 'publish' | 'refresh' | 'report' | 'self'
>

export class NameServer {
  readonly config: Config
  readonly directory: Directory
  readonly status = new StatusTable()
  readonly main: Name
  readonly secondaries: Secondaries
  readonly refusals = new Refusals()
  readonly #context: RoleContext
  readonly #reportsFile: ReportsFile
  readonly #lagGuard = new LagGuard<Endpoint>()
  readonly #serialsWrites = new SerialQueue()
  #areSerialsQueued = false
  /** For how long the server has had a quorum without a break, as `renewReports` has seen it. */
  #quorumMs = 0
  /** Null once the server knows the services. */
  #loading: Loading | null
  readonly #key: Key | null
  readonly #responder: Responder
  readonly #notifySender: NotifySender
  readonly #challengeReports: ChallengeReports
  readonly #updateClient: DynamicUpdateClient | null = null
  /** The last serial of each zone that a client or secondary may have seen. */
  readonly #serials: Map<string, number>
  #listener: Listener | null = null
  #failures = 0
  /** They are renewed only at a check of the secondaries, so that a busy zone does not flood the feed. */
  #publishedSerials: number[] = []

  private constructor(
    config: Config,
    directory: Directory,
    context: RoleContext,
    keys: Keys,
    serials: Map<string, number>
  ) {
    const { transfer: key, update: updateKey } = keys
    this.config = config
    this.directory = directory
    this.main = parseName(config.zone) as Name
    this.#context = context
    this.#loading = new Loading(directory, context)
    this.#reportsFile = new ReportsFile(directory.reports, context.log)
    this.#serials = serials
    this.#key = key
    const {
      transfer: { allow, notify: targets },
      responsesPerSecond,
      clients
    } = config
    this.#responder = new Responder(
      {
        responsesPerSecond,
        clients: clients && rangesOf(clients),
        isNode: nodeAddressTest(clients, this.status),
        transfers: { allow, key },
        isLoading: () => this.status.isLoading || this.status.stepsAside,
        seed: randomInt(2 ** 31),
        lookUpStatus: (zone, name) => statusRecord(zone, name, this.main, this.status, Date.now())
      },
      new Map([...directory.zones].map(([key, { zone }]) => [key, zone])),
      directory.zones
    )
    const log: DynamicUpdateOptions['log'] = (message, fields) => context.log('warn', message, fields)
    this.#notifySender = new NotifySender({ targets, key, log })
    this.secondaries = new Secondaries(targets)
    this.#challengeReports = new ChallengeReports(config, directory.challenges, () => this.#publish())
    const { driver } = config
    if (driver.kind === 'update' && updateKey !== null) {
      const apex = parseName(driver.zone ?? config.zone) as Name
      this.#updateClient = new DynamicUpdateClient(apex, { server: driver.server, key: updateKey, log })
    }
  }

  /**
   * Bring the zones up to date and listen.
   *
   * @throws {Error} when the settings have no address for this node, the address is in use, or a key cannot be read
   */
  static async open(config: Config, directory: Directory, context: RoleContext): Promise<NameServer> {
    checkDriver(config)
    const listen = requireListenAddress(config, context.self.name)
    const server = new NameServer(config, directory, context, await readKeys(config), await readSerials())
    directory.restore(readReports(context.self.id))
    await server.#loading?.start()
    for (const { name, seq, addresses } of directory.hosts) server.status.hosts.set(name, { name, seq, addresses })
    server.update()
    server.checkLag()
    try {
      await server.#listen(listen)
    } catch (error) {
      await server.close()
      throw error
    }
    return server
  }

  async #listen(listen: { readonly host: string; readonly port: number }): Promise<void> {
    const { config } = this
    this.#listener = await Listener.open({
      ...listen,
      config,
      key: this.#key,
      zones: this.directory.zones,
      status: this.status,
      respond: (packet, address, transport) => this.#responder.respond(packet, address, transport, Date.now()),
      onError: error => this.#logFailure(error)
    })
    const { fallbackReason: reason } = this.#listener
    if (reason !== null)
      this.#context.log('info', 'datagrams are received one at a time, which needs more CPU', { reason })
    this.#publish()
    this.#reportStatus()
  }

  #publish(): void {
    if (this.#listener === null) return
    const { config } = this
    const { host } = requireListenAddress(config, this.#context.self.name)
    const zones = [config.zone, ...config.zones].map(plainName)
    publishFacts(this.#context, NAME_SERVERS, {
      server: { host, port: this.port },
      zones: zones.filter(zone => !zone.endsWith('.arpa')),
      challenges: this.#challengeReports.all,
      ...(this.#publishedSerials.length > 0 && { serials: this.#publishedSerials })
    })
  }

  async checkSecondaries(): Promise<void> {
    if (this.config.transfer.notify.length === 0 || this.status.isLoading) return
    const zones = [...this.directory.zones.keys()].map(key => nameText(key)).sort()
    const serials = zones.map(zone => this.#serials.get(zone) ?? 0)
    if (serials.join() !== this.#publishedSerials.join()) {
      this.#publishedSerials = serials
      this.#publish()
    }
    await this.secondaries.check(zones.map(plainName), [serials, ...this.directory.otherSerials])
  }

  /** Call it every `LagGuard.EVERY_MS`. */
  checkLag(): void {
    const { directory, status, config } = this
    const { behind, ageMs } = this.#context
    this.#lagGuard.update(
      { behind, degraded: directory.degraded },
      { peers: () => directory.otherServers, isCurrent: async server => await saysCurrent(server, config.zone) }
    )
    const { stepsAside } = this.#lagGuard
    if (behind === (status.behindSince !== null) && stepsAside === status.stepsAside) return
    const change = { ...status.unchanged, stepsAside, behindSince: behind ? Date.now() - ageMs : null }
    status.apply(change)
    this.#responder.clearCache()
    this.#listener?.send({ type: 'change', zones: [], status: change })
    this.#reportStatus()
  }

  /** Call it every `RENEW_MS`. */
  renewReports(): void {
    this.#quorumMs = this.status.isLoading || this.directory.degraded ? 0 : this.#quorumMs + RENEW_MS
    if (this.#quorumMs > RESTORED_MS_MAX && this.directory.dropRestored()) this.#context.again(Date.now())
    this.#reportsFile.renew()
  }

  /** What the server needs before it gives its zones to other servers; null once it has caught up. */
  get awaited(): string | null {
    if (!this.status.isLoading) return null
    return this.status.awaitsLeader ? 'a leader' : 'the services of the nodes'
  }

  get port(): number {
    return this.#listener?.port ?? 0
  }
  get counters(): Counters {
    return sumCounters([this.#responder.counts, ...(this.#listener?.counts ?? [])])
  }
  /** Why records are left out of our zones, or of the one that gets dynamic updates. */
  get leftOut(): readonly string[] {
    return [...this.directory.problems, ...(this.#updateClient?.conflicts ?? [])]
  }

  /** State of the dynamic updates; null when none are configured. */
  get updateStatus(): DynamicUpdateStatus | null {
    return this.#updateClient?.status ?? null
  }
  /** Number of threads that receive datagrams in batches; 0 when this thread receives them one at a time. */
  get workers(): number {
    return this.#listener?.counts.length ?? 0
  }

  /** Bring the zones up to date. @param forceNewSerials - also for zones that did not change */
  update(forceNewSerials = false): void {
    const { challenges } = this.directory
    const endsLoading = this.#loading?.continues() === false
    if (endsLoading) this.#loading = null
    this.#reportsFile.save()
    // New serials clear the cached failures, and make the secondaries copy the zones.
    this.#commit(forceNewSerials || endsLoading)
    // Challenges are placed after the commit, because they are checked for conflicts with all other records.
    if (challenges.place(Date.now())) {
      this.#commit(false)
      this.#challengeReports.update()
    }
    if (challenges.firstEnd !== null) this.#context.again(challenges.firstEnd)
  }

  #commit(forceNewSerials: boolean): void {
    const now = Date.now()
    const { degraded } = this.directory
    const { zones, versions } = this.directory.commit(
      zone => Math.max(Math.floor(steadyNow() / 1_000), (this.#serials.get(nameText(zone)) ?? 0) + 1),
      forceNewSerials
    )
    const status: StatusChange = {
      ...this.status.unchanged,
      versions,
      degradedSince: degraded ? (this.status.degradedSince ?? now) : null,
      changedAt: zones.length > 0 ? now : this.status.changedAt,
      isLoading: this.#loading !== null,
      awaitsLeader: this.#loading?.awaitsLeader === true
    }
    this.status.apply(status)
    for (const { zone } of zones) this.#serials.set(nameText(zone.key), zone.serial)
    if (zones.length > 0) {
      this.#saveSerials()
      this.#responder.clearCache()
    }
    this.#listener?.send({ type: 'change', zones: zones.map(updateOf), status })
    this.#reportStatus()
    if (status.isLoading) return
    for (const { zone } of zones) this.#notifySender.notify(zone)
    this.#updateRemoteZone(zones)
  }

  /** Only the primary server sends updates; those of other servers would conflict with them. */
  #updateRemoteZone(changes: readonly ZoneChange[]): void {
    const { driver, zone } = this.config
    if (this.#updateClient === null || driver.kind !== 'update') return
    const key = keyOf(parseName(driver.zone ?? zone) as Name)
    const { primaryServer, self, zones } = this.directory
    this.#updateClient.setZone(
      primaryServer === self ? (zones.get(key)?.zone ?? null) : null,
      changes.find(change => change.zone.key === key)?.difference ?? null
    )
  }

  #reportStatus(): void {
    const { serial = 0, nodes } = this.directory.zones.get(keyOf(this.main))?.zone ?? {}
    const { problemCount } = this.directory
    const problems = problemCount === 0 ? '' : `, ${problemCount} problems`
    const quorum = this.status.degradedSince === null ? '' : ', no quorum'
    const loading = this.awaited === null ? '' : `, waiting for ${this.awaited}, zone transfers withheld`
    const aside = this.status.stepsAside ? ', behind: it answers SERVFAIL' : ''
    const names = `${this.config.zone} serial ${serial}, ${nodes?.size ?? 0} names`
    this.#context.report(`${names}, port ${this.port}${problems}${quorum}${loading}${aside}`)
  }

  #logFailure(error: unknown): void {
    if (this.#failures++ > 0) return // Log only the first one, so that a repeated packet cannot flood the log.
    this.#context.log('error', 'a query could not be answered', {
      error: error instanceof Error ? error.stack : String(error)
    })
  }

  /** If this fails, serials still rise after a restart, unless the clock was set back: they start at the time. */
  #saveSerials(): void {
    if (this.#areSerialsQueued) return
    this.#areSerialsQueued = true
    void this.#serialsWrites.run(async () => {
      this.#areSerialsQueued = false
      await replaceFile(SERIALS, JSON.stringify(Object.fromEntries(this.#serials)), { durable: false }).catch(error =>
        this.#context.log('warn', 'the zone serials cannot be saved', { error: String(error) })
      )
    })
  }

  /** Stop serving at once. Resolves when the files are written. */
  async close(): Promise<void> {
    this.#loading?.close()
    this.#notifySender.close()
    this.#challengeReports.close()
    this.#updateClient?.close()
    this.#listener?.close()
    await Promise.all([this.#reportsFile.close(), this.#serialsWrites.settled()])
  }
}

async function readSerials(): Promise<Map<string, number>> {
  try {
    const read = JSON.parse(await readFile(SERIALS, 'utf8')) as Record<string, unknown>
    return new Map(Object.entries(read).filter((row): row is [string, number] => Number.isSafeInteger(row[1])))
  } catch {
    return new Map() // The first start, or a damaged file: serials start at the time.
  }
}
