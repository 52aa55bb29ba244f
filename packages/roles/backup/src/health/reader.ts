/**
 * Reads the repository of one subject back, and keeps the verdict in the log. It works beside the subject's worker and
 * takes no lock, so no backup waits for it. Damage that others have seen is noted at once, and a whole read then
 * confirms or refutes it.
 */
import type { RepositoryHealth } from '@hivemind/contracts'
import { backoffMs } from '@hivemind/system'
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../retention.ts'
import { digestOf } from '../target.ts'
import { isWhole, type Subject, storedBytes } from '../view.ts'
import type { Session } from '../worker.ts'
import { damageOf, newHealth, showsDamage, writeHealth } from './damage.ts'
import { healthOf, presentAccess, presentBackups, presentSecret } from './generations.ts'
import { duePart, isOverdue, nextDueAt, type Part, WHOLE } from './schedule.ts'

export type ReaderStep =
  | { readonly type: 'note'; readonly health: RepositoryHealth }
  | { readonly type: 'read'; readonly health: RepositoryHealth; readonly part: Part }

/** An order for a whole read. It has ended when a read that began after it has, with or without a verdict. */
export interface ReadRequest {
  hasEnded: boolean
}

const RETRY_MS = 10_000
/** A read that breaks off has cost traffic, so it is not repeated as often as a write to the log. */
const RETRY_MS_MAX = { note: MINUTE_MS, read: HOUR_MS } as const

export class Reader {
  readonly #subject: () => Subject
  readonly #session: Session
  running: { readonly step: ReaderStep; readonly stop: AbortController; readonly ended: Promise<void> } | null = null
  /** Why the last step came to no verdict. */
  failure: { readonly type: ReaderStep['type']; readonly cause: string; readonly at: number } | undefined
  /** Damage that this process has seen, and that the log does not have yet. */
  suspicion: string | undefined
  #tries = 0
  #requests: ReadRequest[] = []
  #recoveryKey = ''
  /** The nodes that have had the keys. They stay, because a report can arrive after its job or restore has ended. */
  readonly #witnesses = new Set<string>()
  #falseAlarmAt = -Infinity

  constructor(subject: () => Subject, session: Session) {
    this.#subject = subject
    this.#session = session
  }

  get health(): RepositoryHealth | undefined {
    return healthOf(this.#subject(), this.#recoveryKey)
  }
  get hasBackups(): boolean {
    return presentBackups(this.#subject(), this.#recoveryKey).length > 0
  }
  get damage(): string | undefined {
    return this.health?.damage?.cause ?? this.suspicion ?? this.#sighted()?.cause
  }

  get isOverdue(): boolean {
    const {
      context: { config },
      now
    } = this.#session
    return this.hasBackups && this.health !== undefined && isOverdue(this.health, config.readBackDays, now())
  }

  request(): ReadRequest {
    const request = { hasEnded: false }
    this.#requests.push(request)
    if (this.running?.step.type === 'read' && this.running.step.part !== WHOLE) this.running.stop.abort()
    return request
  }

  /** @param mayRead - false while this cluster or another one may be pruning, which moves data */
  nextStep(recoveryKey: string, mayRead: boolean): ReaderStep | undefined {
    if (this.#recoveryKey !== recoveryKey) this.running?.stop.abort()
    this.#recoveryKey = recoveryKey
    const { hosts, jobs } = this.#subject()
    for (const id of [...hosts, ...jobs.map(({ node }) => node)]) this.#witnesses.add(id)
    if (this.health?.damage !== undefined) this.suspicion = undefined
    const step = this.#wantedStep(mayRead)
    // A read can take hours, and new damage must not wait so long for the log.
    if (step?.type === 'note' && this.running?.step.type === 'read') this.running.stop.abort()
    return step === undefined || this.running !== null || this.#isBackingOff(step) ? undefined : step
  }

  #wantedStep(mayRead: boolean): ReaderStep | undefined {
    const {
      context: { view, config },
      now
    } = this.#session
    const { health, damage } = this
    if (!view.keepsHealth || this.#subject().repository === undefined) return undefined
    if (health === undefined) return { type: 'note', health: newHealth(this.#subject(), this.#recoveryKey, now()) }
    if (damage !== undefined && health.damage === undefined)
      return { type: 'note', health: { ...health, damage: damageOf(damage) } }
    const part = this.#requests.length > 0 ? WHOLE : duePart(health, config.readBackDays, now())
    return part !== undefined && mayRead && this.hasBackups ? { type: 'read', health, part } : undefined
  }

  #isBackingOff({ type }: ReaderStep): boolean {
    if (this.failure?.type !== type || this.#requests.length > 0) return false
    return Math.abs(this.#session.now() - this.failure.at) < backoffMs(this.#tries, RETRY_MS, RETRY_MS_MAX[type])
  }

  /** What hypervisors report about the present repository, unless it was read whole since. */
  #sighted(): { readonly cause: string; readonly digest: string } | undefined {
    const {
      context: { view },
      now
    } = this.#session
    // Without this pause, a hacked node could cause one whole read after another, and prevent every prune.
    if (Math.abs(now() - this.#falseAlarmAt) < DAY_MS) return undefined
    const secret = presentSecret(this.#subject())
    const all = view.sightings.filter(one => one.secret === secret && this.#witnesses.has(one.node))
    const digest = digestOf(
      all
        .map(({ at }) => at)
        .sort()
        .join()
    )
    if (all[0] === undefined || digest === this.health?.refuted) return undefined
    return { cause: `the node ${view.nodes[all[0].node]?.name ?? all[0].node} could not read a part of it`, digest }
  }

  start(step: ReaderStep): void {
    const { context, now } = this.#session
    const stop = new AbortController()
    const signal = AbortSignal.any([this.#session.signal, stop.signal])
    const served = step.type === 'read' ? [...this.#requests] : []
    const work =
      step.type === 'read'
        ? this.#read(step.health, step.part, signal)
        : this.#write(step.health, step.health.damage === undefined ? 'it is to be read back' : 'damage was seen')
    const ended = work
      .then(
        () => {
          ;[this.failure, this.#tries] = [undefined, 0]
        },
        ({ message: cause }: Error) => {
          if (signal.aborted) return
          this.failure = { type: step.type, cause, at: now() }
          this.#tries++
          context.log('warn', 'reading back has failed', { subject: this.#subject().name, cause })
        }
      )
      .finally(() => {
        for (const request of served) request.hasEnded = !signal.aborted
        this.#requests = this.#requests.filter(({ hasEnded }) => !hasEnded)
        this.running = null
      })
    this.running = { step, stop, ended }
  }

  async #read(health: RepositoryHealth, part: Part, signal: AbortSignal): Promise<void> {
    const sighted = this.#sighted()
    // One wrong answer may come from the network, or from a file that a backup is still writing.
    const cause = (await this.#findDamage(part, signal)) && (await this.#findDamage(part, signal))
    signal.throwIfAborted()
    if (cause !== undefined) return await this.#write({ ...health, damage: damageOf(cause, true) }, 'it is damaged')
    // While there is damage, every read is a whole one.
    const { damage: refuted, ...sound } = health
    const readAt = this.#session.now()
    if (refuted?.isConfirmed === false) this.#falseAlarmAt = readAt
    const dueAt = nextDueAt(health, part, readAt)
    await this.#write({ ...sound, readAt, dueAt, ...(sighted && { refuted: sighted.digest }) }, 'it was read back')
  }

  /** @throws for an outage */
  async #findDamage(part: Part, signal: AbortSignal): Promise<string | undefined> {
    const access = presentAccess(this.#session.target, this.#subject(), this.#recoveryKey)
    const backups = presentBackups(this.#subject(), this.#recoveryKey)
    const store = this.#session.openStore(access, signal)
    try {
      await store.check(storedBytes(backups), part)
      // Only the log knows which snapshots there should be.
      const found = await store.snapshotIds()
      const lost = backups.filter(backup => !isWhole(backup, found))
      return lost.length === 0 ? undefined : `the repository lacks ${lost.length} of its backups`
    } catch (error) {
      if (showsDamage(error, access)) return (error as Error).message
      throw error
    }
  }

  async #write(health: RepositoryHealth, reason: string): Promise<void> {
    await writeHealth(this.#session.context, this.#subject(), health, reason)
  }
}
