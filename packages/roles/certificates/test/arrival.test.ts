/** When a name whose first order has failed is ordered again, while its DNS records stay, move or flap. */
import * as fc from 'fast-check'
import t from 'tap'
import { AuthorityError, ValidationError } from '../src/acme/authority.ts'
import { awaitsArrival, type Certificate, NEW } from '../src/certificate.ts'
import { afterLookup, placeOf } from '../src/challenges/arrival.ts'
import { LETS_ENCRYPT } from '../src/config.ts'
import { certificateProblems } from '../src/monitoring/problems.ts'
import { type Change, timeText } from '../src/store.ts'
import { afterFailure } from '../src/transitions.ts'

const NOW = Date.parse('2030-01-01')
const HOST = 'shop.test'
const OWN = '192.0.2.1'
const OLD = '192.0.2.2'
const ROUTER = '192.0.2.3'
const REFUSED = new ValidationError('unauthorized', '404', [HOST])

/** Five hours in which every order fails. @returns the minutes of the orders, and the certificate after them */
function run(addressAt: (minute: number) => string, errorAt = (_minute: number): Error => REFUSED) {
  const one: Certificate = { ...NEW, id: 'R1', name: HOST, names: [HOST], version: 1, index: 1, tags: {} }
  const apply = (change: Change | null) => Object.assign(one, change, { tags: { ...one.tags, ...change?.tags } })
  const orders: number[] = []
  for (let minute = 0; minute < 300; minute++) {
    const now = NOW + minute * 60_000
    if (awaitsArrival(one)) apply(afterLookup(one, placeOf([[addressAt(minute)]], [OWN]), now))
    if (Date.parse(one.nextAt) > now) continue
    orders.push(minute)
    apply({ orderedAt: timeText(now), ...afterFailure(one, errorAt(minute), LETS_ENCRYPT, now) })
  }
  return { orders, one }
}

t.test('a name that seems to lead elsewhere is retried too, but only three times in an hour', async t => {
  t.same(run(() => OLD).orders, [0, 2, 8, 61, 115, 277])
  t.same(run(() => OWN).orders, [0, 2, 8, 26, 80, 242])
})

t.test('a name is ordered when it moves to a balancer, or to an address that may forward to one', async t => {
  const minutes = Array.from({ length: 120 }, (_, at) => at + 2)
  for (const address of [OWN, ROUTER])
    t.same(
      minutes.filter(moved => !run(minute => (minute < moved ? OLD : address)).orders.includes(moved)),
      []
    )
})

t.test('however DNS changes, no name has five failed validations in an hour', async t => {
  const stays = fc.array(fc.integer({ min: 1, max: 70 }), { minLength: 2, maxLength: 30 })
  await t.resolves(
    fc.assert(
      fc.property(stays, fc.shuffledSubarray([OWN, OLD, ROUTER], { minLength: 2 }), (stays, addresses) => {
        const answers = stays.flatMap((length, at) => Array.from({ length }, () => addresses[at % addresses.length]))
        const { orders } = run(minute => answers[minute % answers.length] ?? '')
        return orders.every((minute, at) => (orders[at + 4] ?? Infinity) - minute > 60)
      }),
      { seed: 1 }
    )
  )
})

t.test('the arrival of a name gets the fourth validation of an hour, and no move gets a fifth', async t => {
  const { orders } = run(minute => (minute < 30 || minute % 2 === 1 ? OLD : OWN))
  t.same(orders.slice(0, 5), [0, 2, 8, 30, 61])
})

t.test('addresses that rotate for ever soon cause no more orders', async t => {
  t.has(run(minute => `198.51.100.${minute % 200}`).one.tags, { 'dns-moves': '5' })
})

t.test('a move does not shorten a wait that the CA has asked for', async t => {
  const limited = new AuthorityError('rateLimited', 'later', { waitMs: 86_400_000 })
  t.same(
    run(
      minute => (minute < 5 ? OLD : OWN),
      minute => (minute === 0 ? REFUSED : limited)
    ).orders,
    [0, 2]
  )
})

t.test('a failed order is quiet only if its name leads elsewhere and never had a certificate', async t => {
  const problemsOf = (...certificates: readonly Certificate[]): readonly string[] =>
    certificateProblems({ certificates, invalid: [], hosts: [HOST] }, true, NOW).map(
      one => `${one.severity} ${one.type}`
    )
  const { one: away } = run(() => OLD)
  t.same(problemsOf(away), ['info needs-dns'])
  t.same(problemsOf(run(() => OWN).one), ['critical order-failed'])
  const expired = { ...away, source: 'imported', fingerprint: 'f', expiresAt: '2029-01-01' } as const
  t.same(problemsOf(away, expired), ['critical order-failed', 'critical expired'])
})
