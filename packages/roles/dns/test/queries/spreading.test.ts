/** Which machines new clients get, and how evenly. */
import t from 'tap'
import { Directory } from '../../src/directory.ts'
import { decode, encodeQuery } from '../dns-messages.ts'
import { CONFIG, host, responder, service, Zones } from '../fixture.ts'

t.test('each address is first once in each round of answers, from the cache or not', async t => {
  for (const count of [3, 8, 20]) {
    const hosts = Array.from({ length: count }, (_, at) =>
      host(`n${at}`, { addresses: [`10.0.0.${at + 1}`], services: [service('web')] })
    )
    const one = responder({ seed: 3 }, new Zones({ hosts, records: [] }))
    const round = (): readonly unknown[] =>
      hosts.map(
        () =>
          decode([...one.respond(encodeQuery('web.service.hive.test A'), '127.0.0.1', 'udp', 0)][0] as Buffer)
            .answers[0]
      )
    const rounds = Array.from({ length: 10 }, round)
    t.same(new Set(rounds.map(firsts => new Set(firsts).size)), new Set([count]))
    t.ok(new Set(rounds.map(String)).size > 1, 'the order differs between rounds')
  }
})

t.test('a drained node is in no answer, unless it has the last instance', async t => {
  const drained = host('a', { addresses: ['10.0.0.1'], isDraining: true, services: [service('web'), service('db')] })
  const other = host('b', { addresses: ['10.0.0.2'], services: [service('web')] })
  const one = responder({}, new Zones({ hosts: [drained, other], records: [] }))
  const ask = (query: string): string =>
    decode([...one.respond(encodeQuery(query), '127.0.0.1', 'udp', 0)][0] as Buffer).answers.join()
  t.same(
    ['web', 'db'].map(name => ask(`${name}.service.hive.test A`).match(/10\.0\.0\.\d/g)),
    [['10.0.0.2'], ['10.0.0.1']]
  )
  t.match(ask('_why.web.service.hive.test TXT'), /left out, the node is drained/)
})

t.test('the services of a spare, and of a machine that is being drained, are standbys', async t => {
  const directory = new Directory(CONFIG)
  const none = { put: [], drop: [] }
  const facts = { 'service/web': { port: 80, protocol: 'tcp', tags: [], health: 'passing' } }
  directory.apply({
    members: { ...none, put: [{ id: 'M', name: 'm', addresses: ['10.0.0.1:7400'], reachable: true }] },
    resources: none,
    feeds: { ...none, put: [{ topic: 'services', origin: 'M', boot: 1, seq: 1, at: 1, facts }] }
  })
  const definitions = [{ state: 'ready', spare: true }, { state: 'ready', spare: false }, { state: 'draining' }, null]
  t.same(
    definitions.map(definition => {
      const row = { id: 'R', kind: 'machine', name: 'm', tags: {}, parent: '', keys: [], version: 1 }
      const resources = definition === null ? { ...none, drop: ['R'] } : { ...none, put: [{ ...row, definition }] }
      directory.apply({ members: none, feeds: none, resources })
      directory.commit(() => 1)
      return directory.hosts[0]?.services[0]?.standby
    }),
    [true, false, true, false]
  )
  t.same(directory.problems, [])
})
