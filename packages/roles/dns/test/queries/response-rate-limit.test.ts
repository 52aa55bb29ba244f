/**
 * Response rate limiting: above the limit of a network, every second answer is truncated, and the others are dropped.
 */
import t from 'tap'
import { sumCounters } from '../../src/queries/counters.ts'
import {
  createRateCounts,
  hashOf,
  networkOf,
  networkOfSockaddr,
  ResponseRateLimiter
} from '../../src/queries/response-rate-limit.ts'
import { decode, encodeQuery } from '../dns-messages.ts'
import { responder } from '../fixture.ts'

t.test('each network has its own limit per second', async t => {
  const limiter = new ResponseRateLimiter(2)
  const judged = (address: string, now: number): string => limiter.check(networkOf(address), hashOf('web'), now)
  t.same(
    [1, 2, 3, 4, 5].map(at => judged(`10.0.0.${at}`, 5_000)),
    ['send', 'send', 'drop', 'cut', 'drop']
  )
  t.equal(judged('10.0.1.1', 5_000), 'send')
  t.equal(judged('10.0.0.9', 6_000), 'send')
  t.equal(new ResponseRateLimiter(0).check(networkOf('10.0.0.1'), hashOf('web'), 0), 'send')
  t.equal(networkOf('2001:db8:1:ff02::1'), networkOf('2001:db8:1:ff99::2'))
  t.not(networkOf('2001:db8:1:fe02::1'), networkOf('2001:db8:1:ff02::1'))
  t.not(networkOf('::ffff:10.0.0.1'), networkOf('::ffff:10.0.1.1'), 'an IPv4 client of an IPv6 socket')
})

t.test('addresses from the kernel are grouped by the same networks', async t => {
  const four = (...bytes: readonly number[]): number => networkOfSockaddr(Uint8Array.from([2, 0, 0, 53, ...bytes]), 0)
  t.equal(four(10, 0, 0, 1), four(10, 0, 0, 200))
  t.not(four(10, 0, 0, 1), four(10, 0, 1, 1))
  const six = (...bytes: readonly number[]): number => {
    const address = new Uint8Array(28)
    address[0] = 10
    address.set(bytes, 8)
    return networkOfSockaddr(address, 0)
  }
  t.equal(six(0x20, 1, 0xd, 0xb8, 0, 1, 0xff, 2), six(0x20, 1, 0xd, 0xb8, 0, 1, 0xff, 0x99))
  t.not(six(0x20, 1, 0xd, 0xb8, 0, 1, 0xfe), six(0x20, 1, 0xd, 0xb8, 0, 1, 0xff))
  t.equal(six(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 10, 0, 0, 7), four(10, 0, 0, 1))
})

t.test('limiters that share their counts have one limit together', async t => {
  const counts = createRateCounts()
  const one = new ResponseRateLimiter(3, counts, 5)
  const other = new ResponseRateLimiter(3, counts, 5)
  const judged = [one, other, one, other].map(limiter => limiter.check(1, 2, 9_000))
  t.same(judged, ['send', 'send', 'send', 'cut'])
})

t.test('the limit is per name, all missing names of a zone count as one, and TCP has no limit', async t => {
  const one = responder({ responsesPerSecond: 10 })
  const count = (name: (at: number) => string, transport: 'udp' | 'tcp'): readonly [whole: number, cut: number] => {
    const packets = Array.from({ length: 100 }, (_, at) => [
      ...one.respond(encodeQuery(name(at)), '10.0.0.1', transport, 1_000)
    ]).flat()
    const cut = packets.filter(packet => decode(packet).head.includes('tc')).length
    return [packets.length - cut, cut]
  }
  t.same(
    count(() => 'web.service.hive.test A', 'udp'),
    [10, 45]
  )
  t.same(
    count(at => `r${at}.hive.test A`, 'udp'),
    [10, 45]
  )
  t.same(
    count(() => 'web.service.hive.test A', 'tcp'),
    [100, 0]
  )
  t.equal(sumCounters([one.counts]).dropped, 90)
})
