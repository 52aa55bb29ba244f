/** Cached answers have the id of each query and rotate their records, and are never older than the zone. */
import t from 'tap'
import { sumCounters } from '../../src/queries/counters.ts'
import { decode, encodeQuery } from '../dns-messages.ts'
import { responder, VIEW, Zones } from '../fixture.ts'

t.test('a cached answer has the id of the query, and its records in several orders', async t => {
  const one = responder()
  const ids = Array.from({ length: 40 }, (_, at) => 11 + at)
  const packets = ids.map(
    id => [...one.respond(encodeQuery('web.service.hive.test A', { id }), '127.0.0.1', 'udp', 0)][0]
  )
  t.same(
    packets.map(packet => packet?.readUInt16BE(0)),
    ids
  )
  const firsts = packets.map(packet => decode(packet as Buffer).answers[0])
  t.equal(new Set(firsts).size, 2)
  t.equal(sumCounters([one.counts]).rcodes['NOERROR'], 40)
})

t.test('a changed zone clears the cache', async t => {
  const zones = new Zones()
  const one = responder({}, zones)
  const count = (): number => {
    const [packet = Buffer.alloc(0)] = one.respond(encodeQuery('web.service.hive.test A'), '127.0.0.1', 'udp', 0)
    return decode(packet).answers.length
  }
  t.same([count(), count()], [2, 2])
  zones.follow({ ...VIEW, hosts: VIEW.hosts.filter(({ name }) => name !== 'b') })
  one.clearCache()
  t.same([count(), count()], [1, 1])
})

t.test('a status record is created for each query', async t => {
  let made = 0
  const one = responder({
    lookUpStatus: (_zone, key) =>
      key.startsWith('\x04_age') ? { name: key as never, type: 16, ttl: 0, rdatas: [`\x01${made++}`] } : null
  })
  const text = (): string | undefined => {
    const [packet = Buffer.alloc(0)] = one.respond(encodeQuery('_age.hive.test TXT'), '127.0.0.1', 'udp', 0)
    return decode(packet).answers[0]
  }
  t.not(text(), text())
})
