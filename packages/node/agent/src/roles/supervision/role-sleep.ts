/**
 * Decides when a role that declares `sleep` gives up its process, and when it needs one again.
 *
 * After a minute in which nothing has disturbed the role, it is asked whether it may sleep. Its consent counts only if
 * nothing has disturbed it while it answered, so no change and no request is lost with the process. To the role, waking
 * is a start like any other, under the same fence.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { HivemindError } from '@hivemind/base'
import { errorFromCode } from '@hivemind/control'
import {
  type FromRole,
  type LIST_METRICS,
  LIST_PROBLEMS,
  type SleepConsent,
  sleepConsent
} from '@hivemind/role/protocol'
import type { Rows } from '../process/state-updates.ts'

/** A start costs about half a second of CPU time, so a role that is always woken at once wastes 1 % of a core. */
const QUIET_MS = 60_000
/** If a role is wrong about having nothing to do, its work is late by no more than this. */
const SLEEP_MS_MAX = 3_600_000
/** The process starts so long before the time that the role has named. */
const LEAD_MS = 5_000
/** Waking takes under a second, unless the node is overloaded. */
const WAKE_MS = 20_000
/** After this time, a role that has not woken must stop showing as ready. */
const STUCK_MS = 60_000

type Declaration = (FromRole & { readonly type: 'hello' })['sleep']

export class RoleSleep {
  readonly #quietMs: number
  #declaration: Declaration
  /** The last facts of each node without the ignored fields, as JSON, by topic and node. */
  readonly #facts = new Map<string, string>()
  #disturbances = 0
  #quietSince = 0
  #wakingSince = Infinity
  /** Requests and actions that have not ended. */
  #pending = 0
  /** Set from the role's consent until its next process has reconciled. */
  #sleep: (SleepConsent & { readonly disturbances: number; readonly ended: PromiseWithResolvers<void> }) | null = null

  constructor(quietMs = QUIET_MS) {
    this.#quietMs = quietMs
  }

  /** Whether the role sleeps, or has not finished waking. */
  get isDormant(): boolean {
    return this.#sleep !== null
  }

  get mustWake(): boolean {
    return this.#sleep?.disturbances !== this.#disturbances || Date.now() >= this.#sleep.untilMs - LEAD_MS
  }

  get isStuck(): boolean {
    return this.isDormant && performance.now() - this.#wakingSince > STUCK_MS
  }

  beginWaking(): void {
    this.#wakingSince = performance.now()
  }

  /** What the role has saved for its next process. */
  get saved(): unknown {
    return this.#sleep?.saved
  }

  /** A new process has said whether its role sleeps. */
  declare(declaration: Declaration): void {
    this.#declaration = declaration
    this.#facts.clear()
    this.disturb()
  }

  /** Something has happened that the role must see. */
  disturb(): void {
    this.#disturbances++
    this.#quietSince = performance.now()
  }

  /** Changed rows disturb the role, unless it ignores all that has changed in them. */
  notice({ type: _type, members, resources, feeds, ...others }: Rows): void {
    if (this.#declaration === undefined) return
    for (const { topic, origin } of feeds.drop) this.#facts.delete(`${topic} ${origin}`)
    const facts = feeds.put.filter(row => this.#hasNews(row))
    const changes = [members.put, members.drop, resources.put, resources.drop, facts, feeds.drop, Object.keys(others)]
    if (changes.some(({ length }) => length > 0)) this.disturb()
  }

  #hasNews({ topic, origin, boot, facts }: Rows['feeds']['put'][number]): boolean {
    const ignored = this.#declaration?.ignores[topic]
    if (!Array.isArray(ignored)) return true
    const key = `${topic} ${origin}`
    const text = JSON.stringify([boot, withoutFields(facts, ignored)])
    const isNews = this.#facts.get(key) !== text
    this.#facts.set(key, text)
    return isNews
  }

  /** The agent asks for problems and metrics all the time, so a dormant role's last answers stand in for it. */
  lastAnswer(ask: typeof LIST_PROBLEMS | typeof LIST_METRICS): unknown {
    return ask === LIST_PROBLEMS ? this.#sleep?.problems : this.#sleep?.metrics
  }

  /** Keep the role awake until a request or an action has ended. */
  async during<Result>(work: () => Promise<Result>): Promise<Result> {
    this.#pending++
    this.disturb()
    try {
      return await work()
    } finally {
      this.#pending--
      this.disturb()
    }
  }

  /** Whether it is time to ask the role. */
  get isQuiet(): boolean {
    return (
      this.#declaration !== undefined &&
      this.#sleep === null &&
      this.#pending === 0 &&
      performance.now() - this.#quietSince >= this.#quietMs
    )
  }

  /**
   * Ask the role. After a refusal, it is asked again when it has been quiet for another minute.
   *
   * @param fallAsleep - ends its process
   */
  async offer(ask: () => Promise<unknown>, fallAsleep: () => void): Promise<void> {
    this.disturb()
    const disturbances = this.#disturbances
    const { data: consent } = sleepConsent.safeParse(await ask().catch(() => null))
    if (consent === undefined || disturbances !== this.#disturbances) return
    const untilMs = Math.min(consent.untilMs, Date.now() + SLEEP_MS_MAX)
    if (untilMs - LEAD_MS - Date.now() < this.#quietMs) return
    this.#sleep = { ...consent, untilMs, disturbances, ended: Promise.withResolvers() }
    this.#wakingSince = Infinity
    fallAsleep()
  }

  /**
   * Resolves when the role is no longer dormant, or takes too long to wake. A request that changes something waits only
   * as long as its caller. Others wait longer, so that a slow start lets no resource be written unchecked.
   *
   * @throws {HivemindError} HIVE_TIMEOUT for a request that changes something and must not be sent any more
   */
  async awake(deadlineMs: number, readsOnly: boolean): Promise<void> {
    const ms = readsOnly ? Math.max(WAKE_MS, deadlineMs) : deadlineMs
    await Promise.race([this.#sleep?.ended.promise, pause(ms, null, { ref: false })])
    if (!this.isDormant || readsOnly) return
    throw new HivemindError({ ...errorFromCode('HIVE_TIMEOUT', `the role did not wake in ${ms} ms`), changed: 'no' })
  }

  /** The role has woken, or will not come back as it was. An answer that is on its way no longer counts. */
  end(): void {
    this.#sleep?.ended.resolve()
    this.#sleep = null
    this.disturb()
  }
}

const withoutFields = (facts: Readonly<Record<string, unknown>>, fields: readonly string[]): unknown[] =>
  Object.entries(facts).map(([key, fact]) =>
    typeof fact === 'object' && fact !== null
      ? [key, Object.entries(fact).filter(([field]) => !fields.includes(field))]
      : [key, fact]
  )
