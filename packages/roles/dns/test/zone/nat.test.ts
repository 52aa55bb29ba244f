/** Which name servers a zone lists when some are behind NAT. */
import type { MemberRow } from '@hivemind/role'
import t from 'tap'
import { Directory } from '../../src/directory.ts'
import { SERVERS } from '../../src/view.ts'
import { TYPE } from '../../src/wire/constants.ts'
import { rdataText } from '../../src/wire/rdata.ts'
import { CONFIG } from '../fixture.ts'

const NONE = { put: [], drop: [] }
const CLOUD = { id: 'cloud', name: 'cloud', addresses: [], reachable: true }
const HOME = { ...CLOUD, id: 'home', name: 'home', isBehindNat: true, observedAddress: '198.18.0.1' }

t.test('a name server behind NAT has an NS record only while no other one is reachable', async t => {
  const directory = new Directory(CONFIG)
  const facts = { server: { host: '0.0.0.0', port: 53 } }
  const rows = [CLOUD, HOME].map(({ id }) => ({ topic: SERVERS, origin: id, boot: 1, seq: 1, at: 1, facts }))
  directory.apply({ members: NONE, resources: NONE, feeds: { put: rows, drop: [] } })
  const serversAfter = (...put: MemberRow[]): unknown => {
    directory.apply({ members: { put, drop: [] }, resources: NONE, feeds: NONE })
    const zone = directory.commit(() => 1).zones[0]?.zone
    return zone?.nodes
      .get(zone.key)
      ?.sets.find(({ type }) => type === TYPE.NS)
      ?.rdatas.map(rdata => rdataText(TYPE.NS, rdata).split('.')[0])
  }
  t.strictSame(serversAfter(CLOUD, HOME), ['cloud'])
  t.strictSame(serversAfter({ ...CLOUD, reachable: false }), ['home'])
  t.strictSame(serversAfter(CLOUD), ['cloud'])
})
