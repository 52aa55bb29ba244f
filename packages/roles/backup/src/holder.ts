/** The holder: keeps a worker for each subject, and limits how many of them run restic at once. */

import { SerialQueue } from '@hivemind/system'
import { withSeedOf } from './health/rotation.ts'
import type { Step } from './steps.ts'
import type { OpenStore } from './store.ts'
import { TARGET_SECRET, type Target, target } from './target.ts'
import { type BackupContext, mayWrite, type Session, Worker } from './worker.ts'

/** The limit is low because the holder is a voter, and each start of restic uses half a second of CPU for its key. */
const RUNNING_MAX = 3
const LOG_ONLY: ReadonlyArray<Step['type']> = ['grant', 'forget-folders', 'end', 'expire']

/** @returns null before `backup enable` */
export async function readTarget(context: BackupContext): Promise<Target | null> {
  try {
    return target.parse(JSON.parse(await context.secret(TARGET_SECRET)))
  } catch (error) {
    if ((error as { readonly code?: string }).code === 'HIVE_SECRET_UNKNOWN') return null
    throw error
  }
}

export class Holder {
  readonly openStore: OpenStore
  readonly now: () => number
  readonly workers = new Map<string, Worker>()
  /** Null if there is no target; undefined while that is unknown. */
  session: Session | null | undefined
  /** Why the holder cannot work at all; null if it can. */
  obstacle: string | null = null
  #stop = new AbortController()
  readonly #turns = new SerialQueue()

  constructor(openStore: OpenStore, now: () => number) {
    this.openStore = openStore
    this.now = now
  }

  /** Start the steps that are due, without waiting for their end. */
  async advance(context: BackupContext): Promise<void> {
    if (this.session?.context.signal.aborted === true) await this.interrupt() // The role was granted anew.
    await this.#turns.run(async () => {
      if (context.signal.aborted) return
      try {
        if (this.session === undefined) this.session = await this.#begin(context)
        if (this.session !== null) this.#startSteps(this.session, await this.#adoptKey(this.session))
        this.obstacle = null
      } catch (error) {
        this.obstacle = (error as Error).message
      }
      try {
        for (const worker of this.workers.values()) await worker.handOver()
      } catch (error) {
        context.log('debug', `the next holder would miss a fault: ${(error as Error).message}`)
      }
    })
  }

  /** End all work, and start none during `change`. The next `advance` reads the target again. */
  async interrupt(change?: () => Promise<void>): Promise<void> {
    await this.#turns.run(async () => {
      this.#stop.abort()
      await Promise.all([...this.workers.values()].flatMap(one => [one.running?.ended, one.reader.running?.ended]))
      this.workers.clear()
      this.session = undefined
      this.obstacle = null
      await change?.()
    })
  }

  async #begin(context: BackupContext): Promise<Session | null> {
    await context.refresh()
    const target = await readTarget(context)
    this.#stop = new AbortController()
    const signal = AbortSignal.any([context.signal, this.#stop.signal])
    return target && { context, target, signal, now: this.now, openStore: this.openStore }
  }

  /** Store the seed of a new recovery key, before any repository depends on it. @returns the present key */
  async #adoptKey(session: Session): Promise<string> {
    const { context } = session
    const recoveryKey = (await context.backup.recoveryKeys()).at(-1) ?? ''
    const target = withSeedOf(recoveryKey, session.target, context.view)
    if (target !== session.target) await context.writeSecret(TARGET_SECRET, JSON.stringify(target))
    session.target = target
    return recoveryKey
  }

  #startSteps(session: Session, recoveryKey: string): void {
    const { workers } = this
    const { subjects } = session.context.view
    for (const name of Object.keys(subjects)) if (!workers.has(name)) workers.set(name, new Worker(name, session))
    for (const [name, { running }] of workers) if (!(name in subjects) && running === null) workers.delete(name)
    for (const [name, worker] of [...workers]) {
      const step = worker.nextStep(recoveryKey)
      if (step === undefined || !this.#hasRoomFor(step)) continue
      worker.start(step)
      // The worker goes to the end of the queue, so that subjects that keep failing do not starve the others.
      workers.delete(name)
      workers.set(name, worker)
    }
    this.#startReaders(session, recoveryKey)
  }

  /** Readers have a limit of their own, one step of each type, so that they take no place from a backup. */
  #startReaders(session: Session, recoveryKey: string): void {
    const workers = [...this.workers.values()]
    for (const { reader, running } of workers) {
      const step = reader.nextStep(recoveryKey, mayWrite(session) && running?.step.type !== 'prune')
      if (step !== undefined && workers.every(one => one.reader.running?.step.type !== step.type)) reader.start(step)
    }
  }

  #hasRoomFor({ type }: Step): boolean {
    const running = [...this.workers.values()].flatMap(worker => worker.running?.step.type ?? [])
    if (type === 'prune' && running.includes('prune')) return false
    // The agent takes only so many requests of a role at once, so writes to the log have a limit too.
    return running.filter(other => LOG_ONLY.includes(other) === LOG_ONLY.includes(type)).length < RUNNING_MAX
  }
}
