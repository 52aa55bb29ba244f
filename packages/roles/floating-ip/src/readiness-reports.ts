/** Checks whether this node has an interface and a healthy service for each address, and publishes the result. */
import { fitToTopic } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import { parseProbe, runProbe } from '@hivemind/system'
import { interfaceProblem } from './interfaces.ts'
import { type AddressView, READINESS, type Readiness, type View } from './view.ts'

/** A check has failed when it fails so often in a row. */
const FAILURES = 2
/** Nodes that do not have the address run its check less often. */
const STANDBY_ROUNDS = 5
/** A node that could not add an address is not ready for it for so long. */
const ADD_BACKOFF_MS = 5_000

/** A status such as 404 passes, because it shows that the web server works. */
const PROBE = { timeoutMs: 500, accepts: (status: number): boolean => status < 500 }

/** The longest text of a report. */
const TEXT_MAX = 200

/** The texts are cut until all reports fit. Pure. */
export const readinessFacts = (reports: ReadonlyMap<string, Readiness>): Readonly<Record<string, Readiness>> =>
  fitToTopic(TEXT_MAX, length =>
    Object.fromEntries(
      Array.from(reports, ([ip, { ready, problem, refusal }]) => [
        ip,
        {
          ready,
          problem: problem.slice(0, length),
          ...(refusal !== undefined && { refusal: refusal.slice(0, length) })
        }
      ])
    )
  )

export class ReadinessReports {
  /** By IP address. */
  readonly #reports = new Map<string, Readiness>()
  /** Failures in a row, by check. */
  readonly #failures = new Map<string, number>()
  /** Until when, and why this node cannot have an address. */
  readonly #addFailures = new Map<string, { readonly untilMs: number; readonly problem: string }>()
  /** Why the provider does not assign an address to this node, by IP address. */
  readonly providerErrors = new Map<string, string>()
  #round = 0
  #published = ''

  /** Whether this node is ready for an address; null before the first check. */
  of(ip: string): Readiness | null {
    return this.#reports.get(ip) ?? null
  }

  /** This node could not add an address, so another one should have it. */
  noteAddFailure(ip: string, problem: string): void {
    this.#addFailures.set(ip, { untilMs: performance.now() + ADD_BACKOFF_MS, problem: problem.slice(0, TEXT_MAX) })
  }

  hasAddFailed(ip: string): boolean {
    if (performance.now() >= (this.#addFailures.get(ip)?.untilMs ?? Infinity)) this.#addFailures.delete(ip)
    return this.#addFailures.has(ip)
  }

  /** Run all checks that are due, and publish what has changed. @returns whether something has changed */
  async update({ self, view: { addresses }, publish }: Context<unknown, View>): Promise<boolean> {
    const isFullRound = this.#round++ % STANDBY_ROUNDS === 0
    const due = addresses.filter(
      ({ address: { ip, holder } }) => isFullRound || holder === self.id || !this.#reports.has(ip)
    )
    const problems = new Map(
      await Promise.all(
        [...new Set(due.map(({ address: { check } }) => check))].map(
          async check => [check, await this.#run(check)] as const
        )
      )
    )
    for (const { address } of due) {
      const problem = this.hasAddFailed(address.ip)
        ? (this.#addFailures.get(address.ip)?.problem ?? '')
        : interfaceProblem(address) || (problems.get(address.check) ?? '')
      const refusal = this.providerErrors.get(address.ip)
      this.#reports.set(address.ip, { ready: problem === '', problem, ...(refusal === undefined ? {} : { refusal }) })
    }
    this.#forget(addresses)
    const text = JSON.stringify([...this.#reports])
    if (text === this.#published) return false
    publish(READINESS, readinessFacts(this.#reports))
    this.#published = text
    return true
  }

  async #run(check: string): Promise<string> {
    if (check === '') return ''
    const { ok, reason } = await runProbe(parseProbe(check), PROBE)
    // A check that has never passed fails at once, so that a node is not ready before its service is.
    const failures = ok ? 0 : (this.#failures.get(check) ?? FAILURES - 1) + 1
    this.#failures.set(check, failures)
    return failures < FAILURES ? '' : `${check}: ${reason}`.slice(0, TEXT_MAX)
  }

  #forget(addresses: readonly AddressView[]): void {
    for (const ip of this.#reports.keys())
      if (!addresses.some(({ address }) => address.ip === ip)) this.#reports.delete(ip)
  }
}
