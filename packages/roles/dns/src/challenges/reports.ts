/**
 * Finds out when the CA may check a challenge: it can ask any server of the zone, so those that copy it from us must
 * have the records too. Sends DNS queries to the secondaries in `transfer.notify`, and to the server of `driver`.
 * A secondary that is down or does not serve the zone is skipped. The order fails if any other of these, or a reachable
 * name server, still lacks the records after two minutes.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { ChallengeRecord, ChallengeReport } from '@hivemind/contracts'
import { type Config, plainName } from '../config.ts'
import { resolverAt, serialAt } from '../monitoring/secondaries.ts'
import type { ChallengeRecords, PlacedChallenge } from './records.ts'

const POLL_MS = 250
/** A fact has at most 8 KiB. The role `certificates` has four orders at a time. */
const REPORTS_MAX = 12
const REASON_LENGTH_MAX = 400

interface ExternalServer {
  readonly address: string
  /**
   * Whether to wait for the server even while it does not answer. Resolvers skip a silent secondary, but not the
   * primary.
   */
  readonly isPrimary: boolean
}

export class ChallengeReports {
  readonly #servers: readonly ExternalServer[]
  /** The longest first. */
  readonly #zones: readonly string[]
  readonly #records: Pick<ChallengeRecords, 'placed'>
  readonly #onChange: () => void
  /** The servers that lack the records of a challenge. */
  readonly #lacking = new WeakMap<PlacedChallenge, readonly ExternalServer[]>()
  #isClosed = false

  constructor(config: Config, records: Pick<ChallengeRecords, 'placed'>, onChange: () => void) {
    const { transfer, driver, zone, zones } = config
    this.#zones = [zone, ...zones].map(plainName).sort((one, other) => other.length - one.length)
    this.#servers = [
      ...transfer.notify.map(address => ({ address, isPrimary: false })),
      ...(driver.kind === 'update' ? [{ address: driver.server, isPrimary: true }] : [])
    ]
    this.#records = records
    this.#onChange = onChange
  }

  /** The reports on the newest challenges, by the ID of their certificate. */
  get all(): Record<string, ChallengeReport> {
    const newest = [...this.#records.placed].sort(([, one], [, other]) => other.index - one.index).slice(0, REPORTS_MAX)
    return Object.fromEntries(newest.map(([id, challenge]) => [id, this.#reportOf(challenge)]))
  }

  /** Call it when challenges have changed. */
  update(): void {
    for (const [id, challenge] of this.#records.placed)
      if (challenge.refusal === null && !this.#lacking.has(challenge)) void this.#follow(id, challenge)
    this.#onChange()
  }

  close(): void {
    this.#isClosed = true
  }

  #reportOf(challenge: PlacedChallenge): ChallengeReport {
    const { index, refusal } = challenge
    if (refusal !== null) return { index, state: 'refused', reason: refusal.slice(0, REASON_LENGTH_MAX) }
    const addresses = (this.#lacking.get(challenge) ?? this.#servers).map(({ address }) => address).join(', ')
    if (addresses === '') return { index, state: 'served', reason: '' }
    return { index, state: 'waiting', reason: `they have not reached ${addresses}`.slice(0, REASON_LENGTH_MAX) }
  }

  async #follow(id: string, challenge: PlacedChallenge): Promise<void> {
    let lacking = this.#servers
    this.#lacking.set(challenge, lacking)
    while (lacking.length > 0) {
      await delay(POLL_MS, undefined, { ref: false })
      if (this.#isClosed || this.#records.placed.get(id) !== challenge) return
      const lacks = await Promise.all(lacking.map(async one => await lacksAny(one, challenge.records, this.#zones)))
      lacking = lacking.filter((_, index) => lacks[index])
      this.#lacking.set(challenge, lacking)
      if (lacks.includes(false) && !this.#isClosed) this.#onChange()
    }
  }
}

async function lacksAny(
  { address, isPrimary }: ExternalServer,
  records: readonly ChallengeRecord[],
  zones: readonly string[]
): Promise<boolean> {
  const resolver = resolverAt(address)
  const lacks = await Promise.all(
    records.map(async ({ name, value }) => {
      const zone = zones.find(one => `.${name}`.endsWith(`.${one}`)) ?? name
      if ((await serialAt(resolver, zone)) === 'not-served') return false
      try {
        return !(await resolver.resolveTxt(name)).some(texts => texts.join('') === value)
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException
        return isPrimary || (code !== 'ETIMEOUT' && code !== 'ECONNREFUSED')
      }
    })
  )
  return lacks.includes(true)
}
