/**
 * Goal: with `resume` each event is applied once and in order, and without it none is missed. Method: a seeded model
 * around the real delivery and state machine. Holders crash or are deposed and run on, calls and checkpoints come late,
 * fail or lose their answers, and an admin skips the events that can never be applied. A store with `recheck` is also
 * replaced by older copies, the last time when no further event comes.
 */
import { setImmediate as settle } from 'node:timers/promises'
import { draw, type Index, nodeId, prng, type RandomSource, index as toIndex } from '@hivemind/base'
import t from 'tap'
import type { LoggedEvent } from '../../../src/events/local-events.ts'
import type { CallOutcome } from '../../../src/roles/consumers/decisions.ts'
import { Delivery } from '../../../src/roles/consumers/delivery.ts'
import { MemoryLog } from './memory-log.ts'

const SEEDS = 40
const STEPS = 400
const member = nodeId('a')
const failed = (error: string): CallOutcome => ({ type: 'failed', error })

class Model {
  readonly log: MemoryLog
  readonly store = { fence: 0, position: null as string | null, booked: [] as number[] }
  holder: Delivery
  readonly #random: RandomSource
  /** Everything that is on its way. The seed decides what arrives next. */
  readonly #pending: Array<() => void> = []
  #hasFaults = true
  #session = 1
  #nowMs = 0

  constructor(seed: number, resumes: boolean, rechecks?: true) {
    this.#random = { prng: prng(seed) }
    this.log = new MemoryLog(resumes, { rechecks })
    this.holder = this.#newHolder()
  }

  async step(): Promise<void> {
    if (this.#happens(20)) this.log.append('sold', this.#happens(5) ? 'poison' : this.#happens(5) ? 'invalid' : 'good')
    if (this.#happens(10)) this.log.append('other')
    if (this.#happens(2)) this.#session++
    if (this.log.spec.rechecks && this.#happens(2)) this.rewind()
    if (this.#happens(2)) {
      if (this.#happens(50)) this.holder.close()
      this.holder = this.#newHolder()
    }
    if (this.#pending.length > 0) this.#pending.splice(draw(this.#random, this.#pending.length), 1)[0]?.()
    this.#nowMs += draw(this.#random, 2_000)
    this.holder.update(this.log.spec)
    await settle()
    const { skipTo, error, move } = this.holder.status()
    const isHopeless = error === 'poison' || error === 'invalid'
    if (skipTo !== null && isHopeless && move.index === this.log.record.movedIndex) this.log.move(skipTo)
  }

  rewind(): void {
    const { store, log } = this
    store.booked.length = Math.max(0, store.booked.length - 1 - draw(this.#random, 5))
    store.position = log.events.find(({ index }) => index === store.booked.at(-1))?.position ?? null
  }

  /** Run without faults until the consumer has caught up, and a while longer. */
  async heal(): Promise<void> {
    this.#hasFaults = false
    for (let step = 0; step < 10 * STEPS && this.holder.status().lag !== 0; step++) await this.step()
    for (let step = 0; step < 40; step++) await this.step()
  }

  #happens(percent: number): boolean {
    return this.#hasFaults && draw(this.#random, 100) < percent
  }

  #later(): Promise<void> {
    return new Promise(resolve => {
      this.#pending.push(resolve)
    })
  }

  async #call(work: () => CallOutcome): Promise<CallOutcome> {
    await this.#later()
    if (this.#happens(10)) return this.#happens(50) ? failed('the store is down') : { type: 'interrupted' }
    const outcome = work()
    return this.#happens(10) ? { type: this.#happens(50) ? 'failed' : 'crashed', error: 'no answer' } : outcome
  }

  #takeOver(fence: Index): CallOutcome {
    if (fence < this.store.fence) return failed('fenced')
    this.store.fence = fence
    return { type: 'resumed', position: this.store.position }
  }

  #book(events: readonly LoggedEvent[], fence: Index, previous: string | null): CallOutcome {
    const offset = events.findIndex(({ payload }) => payload === 'invalid')
    if (offset >= 0) return { type: 'invalid', offset, error: 'invalid' }
    if (this.log.spec.resumes && fence !== this.store.fence) return failed('fenced')
    if (this.log.spec.rechecks && previous !== this.store.position) return failed('went back')
    if (events.some(({ payload }) => payload === 'poison')) return failed('poison')
    this.store.booked.push(...events.map(({ index }) => index))
    this.store.position = events.at(-1)?.position ?? null
    return { type: 'applied' }
  }

  #newHolder(): Delivery {
    const { log } = this
    log.write('role-disabled', { role: 'ledger', from: 1 })
    const { index: after } = log.enable()
    const { index: fence } = log.write('role-granted', { role: 'ledger', member, replaces: '', after })
    return new Delivery(
      {
        record: () => log.record,
        end: () => log.applied.value,
        nowMs: () => this.#nowMs,
        warn() {},
        isLatecomer: () => false,
        isOnHold: () => false,
        heirOf: () => undefined,
        takeOver: async () => null,
        waitOf: () => Promise.reject(new Error('it has no successor')),
        tenure: () => ({ fence: toIndex(1), isOutdated: false }),
        pause: () => '',
        events: {
          check: position => log.check(position),
          first: () => log.first(),
          positionAt: at => log.positionAt(at),
          read: async query => {
            await this.#later()
            if (this.#happens(5)) throw new Error('no voter answers')
            return await log.read({ ...query, limit: Math.min(query.limit, 4) })
          }
        },
        checkpoints: {
          read: async record => record.checkpoint,
          write: async ({ role, name: consumer }, checkpoint) => {
            const body = { role, consumer, member, fence, ...checkpoint }
            const written = this.#later().then(() => log.write('consumer-checkpointed', body))
            if (this.#happens(20) || (await written).error !== null) throw new Error('it is refused, or late')
          }
        },
        role: {
          session: () => this.#session,
          isAsleep: () => false,
          wake() {},
          resume: () => this.#call(() => this.#takeOver(fence)),
          apply: (events, previous) => this.#call(() => this.#book(events, fence, previous))
        }
      },
      log.spec
    )
  }
}

const PROMISES = [
  ['at least once', false],
  ['exactly once', true],
  ['once to a store that goes back', true, true]
] as const

for (const [promise, resumes, rechecks] of PROMISES) {
  t.test(`events are applied in order and ${promise}, and the log then rests`, async t => {
    for (let seed = 1; seed <= SEEDS; seed++) {
      const model = new Model(seed, resumes, rechecks)
      const {
        log,
        store: { booked }
      } = model
      for (let step = 0; step < STEPS; step++) await model.step()
      await model.heal()
      if (rechecks) {
        model.rewind()
        await model.heal()
        await model.heal()
      }
      const end = log.applied.value
      await model.heal()
      const wanted = log.events.filter(({ payload }) => payload === 'good').map(({ index }) => index)
      const found = [(resumes ? booked : [...new Set(booked)]).join(), model.holder.status().state, log.applied.value]
      if (!t.same(found, [wanted.join(), 'running', end], `seed ${seed}`)) break
    }
  })
}
