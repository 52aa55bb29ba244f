/** Publishes the load of this node, which decides whether DNS offers it, and the traffic of its users for quotas. */
import { CONNECTIONS, publishFacts } from '@hivemind/contracts'
import { type Context, steadyNow } from '@hivemind/role'
import { IS_FINAL, type Ledger, totalOf, USAGE, usageFacts } from '../shared/accounting.ts'
import { ownPeriodsOf } from '../shared/admission.ts'
import { Allowances } from '../shared/allowances.ts'
import type { KeptCount } from '../shared/kept-counts.ts'
import { Accounting } from './accounting/journal.ts'
import { bandwidthOf, type Config, capacityOf, isAccepting } from './config.ts'
import { chooseCandidates, type Load, SESSIONS } from './discovery/candidates.ts'
import { isHidden, onlyAddressOf } from './discovery/endpoints.ts'
import { isLoggedIn } from './limits.ts'
import { readState } from './sessions.ts'
import type { View } from './view.ts'

/** The name of the listener among the role's `processes`. */
export const PROGRAM = 'sshd'

/** The bandwidth is measured over about this time, so that a short transfer does not make a node full. */
const BANDWIDTH_MS = 30_000
/** A node whose bandwidth was used up takes new clients again when it is so many percent below the limit. */
const BANDWIDTH_HYSTERESIS = 20

/** How often the number of sessions is published. A node that has become full leaves DNS at once. */
const SESSIONS_MS = 900
/** How often usage is published while nobody is near the end of a quota. */
const USAGE_MS = 5_000

type ProxyContext = Context<Config, View>

/**
 * Only logged-in sessions count as load. Otherwise anybody could make `fleet` order machines by opening connections.
 */
const countSessions = (): number | undefined => readState()?.connections.filter(isLoggedIn).length

export class Statistics {
  readonly allowances = new Allowances()
  /** A proxy whose disk is full can neither count a new session nor apply a change, so it leaves DNS. */
  lacksSpace = false
  /** So does one that stays behind the leader while another proxy is current. */
  stepsAside = false
  readonly #accounting = new Accounting()
  #countedMs = -Infinity
  /** When the end of a session last caused a report. */
  #endReportedMs = -Infinity
  #hasRoom = true
  #hasBandwidth = true
  #published = ''
  #publishedMs = 0
  /** What decides on DNS, as it was published. */
  #offer = ''
  #publishedUsage = ''
  #status = ''
  /** Bytes that were counted at several times, the oldest first. */
  #totals: ReadonlyArray<{ readonly ms: number; readonly bytes: number }> = []
  #load: Load | null = null

  /** How full the node was last; null before it has served. */
  get load(): Load | null {
    return this.#load
  }
  /** The total traffic of all users; null before the first count. */
  get bytes(): number | null {
    return this.#totals.at(-1)?.bytes ?? null
  }

  /** Publish everything again: facts are withdrawn when the role stops. */
  renew(): void {
    this.#published = this.#publishedUsage = this.#status = ''
  }

  /** Publish how full the node is. A full one gets new clients from DNS only while all are full. */
  async publishSessions(context: ProxyContext, users: string): Promise<void> {
    const { config, self, publish, report, serve, view } = context
    const used = countSessions()
    if (used === undefined) return
    const capacity = capacityOf(config, self.name, view.poolCapacity)
    const status = `${used} of ${capacity} sessions, ${users}`
    if (status !== this.#status) report(status)
    this.#status = status
    const megabits = this.#megabits()
    this.#hasRoom = isAccepting(used, capacity, config.hysteresis, this.#hasRoom)
    const percent = (megabits / bandwidthOf(config, self.name)) * 100
    this.#hasBandwidth = isAccepting(percent, 100, BANDWIDTH_HYSTERESIS, this.#hasBandwidth)
    const isClosed = view.isDraining || this.lacksSpace || this.stepsAside
    const accepting = this.#hasRoom && this.#hasBandwidth && !isClosed && view.isSpare !== true
    const load: Load = { used, capacity, accepting }
    this.#load = load
    const facts = { ...load, megabits: Math.round(megabits) }
    const room = Math.max(config.room, view.poolRoom ?? 0)
    const standby = !chooseCandidates(view.candidates(load), { ...config, room }).has(self.id)
    // A standby would be in DNS when all are full. But a full proxy still takes clients, who cannot reach this one.
    const isOffered = !isClosed && !(isHidden(config, self.name, view) && view.hasOpenProxy())
    const address = onlyAddressOf(config, self.name, view)
    const offer = JSON.stringify([accepting, standby, isOffered, address])
    const text = JSON.stringify({ facts, offer })
    if (text === this.#published) return
    if (this.#published !== '' && offer === this.#offer && performance.now() - this.#publishedMs < SESSIONS_MS) return
    // A pool may now delete this machine at any moment, and with it what was not counted yet.
    if (view.isDraining && used === 0) this.#countedMs = -Infinity
    publish(SESSIONS, { sessions: facts })
    this.reportConnections(context)
    const { port, service } = config
    await serve(service, {
      port,
      accepting: isOffered,
      standby,
      process: PROGRAM,
      ...(address === undefined ? {} : { address })
    })
    this.#published = text
    this.#offer = offer
    this.#publishedMs = performance.now()
  }

  /** Report how many sessions there are, also when that has not changed. */
  reportConnections({ config, self, publish, view }: ProxyContext): void {
    const active = countSessions()
    if (active === undefined) return
    publishFacts({ publish }, CONNECTIONS, {
      active,
      capacity: capacityOf(config, self.name, view.poolCapacity),
      at: Date.now(),
      accepting: this.#hasRoom && this.#hasBandwidth
    })
  }

  /**
   * Count and publish the users' traffic: at an interval, when a session has ended, and when an allowance is used up.
   *
   * @param isHeard - whether the node is in contact with its cluster
   */
  async publishUsage(context: ProxyContext, isHeard: boolean): Promise<void> {
    if (!(await this.#isReportDue(context))) return
    this.#countedMs = performance.now()
    const { view, publish } = context
    const now = steadyNow()
    const isFinal = view.isDraining && countSessions() === 0
    const ledger = await this.#count(context, isHeard, now)
    this.#addTotal(totalOf(ledger.users))
    const facts = { ...usageFacts(ledger, now, ownPeriodsOf(view.users)), ...(isFinal && { [IS_FINAL]: true }) }
    const text = JSON.stringify(facts)
    if (text !== this.#publishedUsage) publish(USAGE, facts)
    this.#publishedUsage = text
    await this.#accounting.save()
  }

  /** Add the traffic that the cluster has kept and the ledger has lost, and report the result at once. */
  restore(counts: readonly KeptCount[], { view, log }: ProxyContext): void {
    if (counts.length === 0) return
    const bytes = this.#accounting.restore(counts, steadyNow(), ownPeriodsOf(view.users))
    if (bytes === 0) return
    log('warn', `the saved usage was missing ${bytes} bytes that this node had reported; they are counted again`)
    this.#countedMs = -Infinity
    // This is no present traffic, and must not use up the bandwidth.
    this.#totals = this.#totals.map(total => ({ ...total, bytes: total.bytes + bytes }))
  }

  /** A role that was removed cannot publish. Its last traffic waits in the ledger, under its day, until it returns. */
  async countUnreported(context: ProxyContext): Promise<void> {
    await this.#count(context, false, steadyNow())
    await this.#accounting.save()
  }

  async #count({ self, view, log }: ProxyContext, isHeard: boolean, now: number): Promise<Ledger> {
    const names = new Set(view.users.map(({ name }) => name))
    return await this.#accounting.count({ node: self.id, isHeard }, names, now, log)
  }

  /**
   * People remove a proxy as soon as a transfer is over, so its end does not wait for the interval. That adds at most
   * one report to each interval, because sessions end all the time on a busy proxy.
   */
  async #isReportDue(context: ProxyContext): Promise<boolean> {
    const ms = performance.now()
    if (ms - this.#countedMs >= USAGE_MS || (await this.#isAllowanceUsed(context))) return true
    if (ms - this.#endReportedMs < USAGE_MS || !(await this.#accounting.hasEndedSession(context.log))) return false
    this.#endReportedMs = ms
    return true
  }

  async #isAllowanceUsed({ view: { users, rows }, log }: ProxyContext): Promise<boolean> {
    const limited = new Map(users.filter(({ quota }) => quota !== '').map(({ name, id }) => [name, id]))
    if (limited.size === 0) return false
    const moved = await this.#accounting.uncounted(name => limited.has(name), log)
    return [...moved].some(([name, bytes]) => bytes > this.allowances.bytesOf(rows.get(limited.get(name) ?? '')))
  }

  #addTotal(bytes: number): void {
    const ms = performance.now()
    this.#totals = [...this.#totals.filter(total => total.ms > ms - BANDWIDTH_MS), { ms, bytes }]
  }

  /** The recent megabits a second, in both directions together. The total can drop when users are removed. */
  #megabits(): number {
    const first = this.#totals[0]
    const last = this.#totals.at(-1)
    if (first === undefined || last === undefined || first === last) return 0
    return (Math.max(0, last.bytes - first.bytes) * 8) / 1_000 / (last.ms - first.ms)
  }
}
