/** What an update of the role announces, besides the restart of each server. */
import t from 'tap'
import { config } from '../../src/config.ts'
import { lossesOf } from '../../src/zone/losses.ts'

const driver = { kind: 'update', server: '10.0.0.53:53', keyFile: '/key' }
const allow = ['10.0.0.53']

const CASES: ReadonlyArray<readonly [before: object, after: object, losses: readonly string[]]> = [
  [{ driver }, { driver, zone: 'Hive.Internal.', workers: 2 }, []],
  [{}, { zone: 'b.test' }, ['removes the node and service names under hive.internal', 'the zone hive.internal']],
  [{}, { zone: 'b.test', zones: ['hive.internal'] }, ['removes the node and service names']],
  [{}, { driver }, []],
  [{ clients: ['local'] }, {}, ['opens:dns/clients']],
  [{ listen: '127.0.0.1:53' }, { listen: '0.0.0.0:53' }, ['opens:dns/clients']],
  [{ transfer: { allow, keyFile: '/key' } }, { transfer: { allow } }, ['opens:dns/transfer']],
  [{ transfer: { allow } }, { transfer: { allow: ['10.0.0.54'] } }, ['removes the secondary 10.0.0.53']]
]

t.test('new settings announce the names and the protection that they end', async t => {
  for (const [before, after, expected] of CASES) {
    const found = lossesOf({ type: 'settings', config: config.parse(after) }, config.parse(before))
      .slice(1)
      .map(one => (typeof one === 'string' ? one : `${one.kind}:${one.name}`))
    t.match([found.length, found], [expected.length, expected], JSON.stringify([before, after]))
  }
})
