/** What probes, counters and the events of nftables are taken to mean. test/faults/host-damage has the real ones. */
import t from 'tap'
import { Drops } from '../../../src/hypervisor/networks/watch/drops.ts'
import { ruleEventReader } from '../../../src/hypervisor/networks/watch/events.ts'
import { PATHS_PER_ROUND, type Path, PathProbes } from '../../../src/hypervisor/networks/watch/paths.ts'

const asked = new Set<string>()

const pathTo = (name: string, passing: number, { peerMtu = 1_370, hasKernel = false } = {}): Path => ({
  peer: { id: name, name },
  isEncrypted: true,
  address: name,
  mtu: 1_370,
  echo: {
    reachesKernel: async () => hasKernel,
    async ask(address, bytes) {
      asked.add(address)
      return bytes <= passing ? peerMtu : null
    }
  }
})

async function brokenAfter(...rounds: ReadonlyArray<readonly Path[]>): Promise<readonly number[]> {
  const probes = new PathProbes(0)
  for (const paths of rounds) await probes.round(paths)
  return probes.broken.map(({ passingBytes }) => passingBytes)
}

t.test('the search finds every size exactly', async t => {
  const sizes = [0, ...Array.from({ length: 1_370 - 64 }, (_, at) => 64 + at)]
  const found = await Promise.all(sizes.map(async size => await brokenAfter([pathTo('b', size)], [pathTo('b', size)])))
  t.strictSame(found.flat(), sizes)
})

t.test('a single loss, a peer that has gone, a hanging role and a peer with a smaller MTU break no path', async t => {
  const silent = [pathTo('b', 0)]
  t.strictSame(await brokenAfter(silent, [pathTo('b', 1_370)], silent), [])
  t.strictSame(await brokenAfter(silent, silent, []), [])
  for (const path of [pathTo('b', 0, { hasKernel: true }), pathTo('b', 1_300, { peerMtu: 1_300 })])
    t.strictSame(await brokenAfter([path], [path]), [])
})

t.test('a round probes a bounded number of peers, and all get their turn', async t => {
  const peers = (passing: number): Path[] => Array.from({ length: 100 }, (_, at) => pathTo(`n${at}`, passing))
  const probes = new PathProbes(7)
  asked.clear()
  for (let round = 0; round < 100 / PATHS_PER_ROUND; round++) await probes.round(peers(1_370))
  t.equal(asked.size, 100)
  for (let round = 0; round < 5; round++) {
    asked.clear()
    await probes.round(peers(0))
  }
  t.equal(asked.size, 2 * PATHS_PER_ROUND)
})

t.test('a flow is blocked while nothing of it passes', async t => {
  const drops = new Drops()
  for (const [seconds, before, after, blocked] of [
    [0, 50, 0, false],
    [5, 51, 0, false],
    [10, 52, 0, true],
    [15, 60, 1, false],
    [20, 70, 1, true],
    [25, 70, 1, true],
    [90, 70, 1, false],
    [95, 0, 0, false]
  ] as const) {
    drops.update(
      new Map([
        ['inside-before', before],
        ['inside-after', after]
      ]),
      seconds * 1_000
    )
    t.strictSame(drops.blocked, blocked ? ['inside'] : [], `after ${seconds} s`)
  }
})

t.test('only the transactions of other programs are events', async t => {
  const read = ruleEventReader()
  for (const [line, event] of [
    ['add table ip hivemind-signature', null],
    ['delete table bridge hivemind-hnabcd', null],
    ['# new generation 7 by process 1 (nft)', null],
    ['delete rule ip hivemind-hnabcd routed handle 4', 'rules'],
    ['add rule inet filter forward drop', 'firewall'],
    ['add element inet filter banned { 192.0.2.1 }', null],
    ['# ERROR: We lost some netlink events!', null],
    ['delete table ip hivemind-forwarding', null]
  ] as const)
    t.equal(read(line), event, line)
})
