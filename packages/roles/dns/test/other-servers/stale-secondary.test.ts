/** When the copy of a secondary counts as old: as a table, and with knot. */
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { role } from '../../src/index.ts'
import { type Copy, nextCopy, resolverAt, type SerialAnswer, serialAt } from '../../src/monitoring/secondaries.ts'
import { freePort, Knot, missingProgram } from '../knot.ts'
import { useTemporaryDirectory } from '../temporary-directory.ts'

useTemporaryDirectory(t)
const skip = missingProgram('knotd', ['--version']) ?? false

const CASES: ReadonlyArray<readonly [string, SerialAnswer[], Array<number | undefined>, misses: number]> = [
  ['a copy that stays behind all servers is old', [5, 5, 5], [7, 9], 3],
  ['a copy of any server is current', [7, 7, 7], [7, 9], 0],
  ['a copy that follows a busy zone is current', [3, 4, 5], [7, 9], 1],
  ['a signing secondary may be ahead', [12, 12], [7, 9], 0],
  ['a server without published serials may be the source', [5, 5], [7, undefined], 0],
  ['a copy that no longer answers is missed', [7, 'failed', 'failed'], [7], 2],
  ['a server that has never answered is not missed', ['failed', 'failed'], [7], 0],
  ['a server that has dropped the zone is not missed', [5, 'not-served'], [7], 0]
]
for (const [title, answers, serials, misses] of CASES) {
  t.test(title, async t => {
    const copy = answers.reduce<Copy | undefined>((last, answer) => nextCopy(last, answer, serials), undefined)
    t.equal(copy?.misses ?? 0, misses)
  })
}

t.test('a secondary is reported once the name server that it has copied is dead', { skip }, async t => {
  const port = await freePort()
  const secondary = `127.0.0.1:${port}`
  const file = 'shop.test. 60 SOA ns admin 1700000000 60 10 604800 5\nshop.test. 60 NS ns.other.test.\n'
  const knot = new Knot({ port, zone: 'shop.test', file, key: btoa('unused') })
  const config = { zone: 'shop.test', listen: '127.0.0.1:0', workers: 0, transfer: { notify: [secondary] } }
  const cluster = harness(role, { config })
  t.teardown(async () => await Promise.all([knot.stop(), cluster.stop()]))
  await until(async () => (await serialAt(resolverAt(secondary), 'shop.test')) === 1_700_000_000)
  const facts = { server: { host: '127.0.0.2', port }, serials: [1_700_000_000] }
  cluster.apply({ feeds: [{ topic: 'dns', origin: 'B', boot: 1, seq: 1, at: 0, facts }] }).grant()
  async function problemsIf(reachable: boolean): Promise<readonly string[]> {
    await cluster.apply({ members: [{ id: 'B', name: 'b', addresses: ['127.0.0.2:7'], reachable }] }).settled()
    for (let checks = 0; checks < 5; checks++) await cluster.run('every.secondaries')
    return (await cluster.problems()).map(({ type, object }) => `${type} ${object}`)
  }
  t.same(await problemsIf(true), [])
  t.same(await problemsIf(false), ['secondary-stale zone/shop.test'])
  t.same(await problemsIf(true), [])
  t.match(cluster.published.get('dns'), { serials: [Number] })
})
