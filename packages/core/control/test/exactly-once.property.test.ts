/**
 * No command of a session is applied twice, and none within the window expires before it is applied. Raft thesis 6.3.
 *
 * Method: clients repeat commands at random, and the network reorders them.
 */
import { fingerprintText, LIMITS } from '@hivemind/base'
import * as fc from 'fast-check'
import t from 'tap'
import { type Outcome, start } from '../src/index.ts'
import { apply, founded, token } from './fixtures/entries.ts'
import { history, TYPES, type Written, write } from './fixtures/random-history.ts'

/** Whether an entry is a command of a session with a known type and version. */
const remembered = ({ kind, envelope }: Written): boolean =>
  kind === 'command' &&
  envelope !== null &&
  envelope.session !== '' &&
  envelope.version === 1 &&
  (TYPES as readonly string[]).includes(envelope.type)

t.test('a command takes effect at most once, and repetitions get the first answer', async () => {
  await fc.assert(
    fc.property(history(80), entries => {
      const control = start()
      const first = new Map<string, Outcome>()
      return entries.every(entry => {
        const hash = fingerprintText(control.hash)
        const outcome = write(control, entry)
        if (!remembered(entry)) return true
        const key = `${entry.envelope?.session} ${entry.envelope?.sequence}`
        const before = first.get(key)
        if (before === undefined) {
          first.set(key, outcome)
          return outcome.repeats === null
        }
        const alike = outcome.repeats?.index === before.index && outcome.error?.code === before.error?.code
        return alike && outcome.changes.length === 0 && fingerprintText(control.hash) === hash
      })
    }),
    { numRuns: 300 }
  )
})

t.test('a repeated event is counted once', async () => {
  const command = fc.tuple(fc.constantFrom('x', 'y'), fc.integer({ min: 1, max: 30 }))
  const sent = fc.array(command, { minLength: 50, maxLength: 200 })
  await fc.assert(
    fc.property(sent, commands => {
      const control = founded()
      for (const [session, sequence] of commands) {
        apply(control, 'event-appended', { event: 'load', payload: sequence }, { session, sequence })
      }
      return control.eventCount === new Set(commands.map(([session, sequence]) => `${session} ${sequence}`)).size
    }),
    { numRuns: 100 }
  )
})

t.test('a repeated command does not create a token again after the token was collected', async t => {
  const control = founded()
  const once = { session: 's', sequence: 1, at: 0 }
  apply(control, 'token-created', token('t1'), once)
  apply(control, 'token-revoked', { id: 't1' })
  apply(control, 'epoch-bumped', { from: control.epoch })
  const again = apply(control, 'token-created', token('t1'), once)
  t.equal(again.repeats?.index, 2)
  t.equal(control.tokens.size, 0)
})

const WINDOW = LIMITS.sessionAnswersMax

t.test('within the window no command expires before it is applied, in any order', async () => {
  const places = fc.array(fc.nat({ max: WINDOW - 1 }), { minLength: 5, maxLength: 40 })
  await fc.assert(
    fc.property(places, fc.nat(), (lags, seed) => {
      const control = founded()
      for (const sequence of arrivals(3 * WINDOW, lags, seed)) {
        const { error } = apply(control, 'event-appended', { event: 'load', payload: 0 }, { session: 's', sequence })
        if (error !== null) return false
      }
      return control.eventCount === 3 * WINDOW
    }),
    { numRuns: 12 }
  )
})

/**
 * Sequence numbers from 1 in an order that a client within its window may cause: some are delayed by `lags` places, and
 * while one is delayed, no number beyond its window is sent.
 */
function arrivals(count: number, lags: readonly number[], seed: number): number[] {
  const heldUp = new Map<number, number>()
  const order: number[] = []
  let next = 1
  while (order.length < count) {
    const late = [...heldUp].find(([, until]) => until <= order.length)
    const oldest = Math.min(next, ...heldUp.keys())
    if (late !== undefined || next > count || next >= oldest + WINDOW) {
      const [sequence] = late ?? [...heldUp].sort(([, one], [, other]) => one - other)[0]!
      heldUp.delete(sequence)
      order.push(sequence)
    } else if ((next * 31 + seed) % 97 === 0) {
      heldUp.set(next, order.length + lags[(next + seed) % lags.length]!)
      next++
    } else order.push(next++)
  }
  return order
}
