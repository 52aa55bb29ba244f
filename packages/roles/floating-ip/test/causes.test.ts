/** What a move of an address names as its cause. */
import type { MemberRow, ResourceRow } from '@hivemind/role'
import t from 'tap'
import { explainChange } from '../src/decisions.ts'
import { READINESS, selectView } from '../src/view.ts'

const row = (kind: string, name: string, changedIndex: number, definition: ResourceRow['definition']): ResourceRow => ({
  id: name,
  kind,
  name,
  definition,
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  changedIndex
})

function groundsFor(held: object, a: Partial<MemberRow> = {}, state = 'ready') {
  const member = (name: string): MemberRow => ({
    id: `N${name}`,
    name,
    addresses: [],
    reachable: true,
    publishes: [READINESS]
  })
  const {
    addresses: [address]
  } = selectView({
    self: member('b'),
    degraded: false,
    feeds: [],
    members: [{ ...member('a'), ...a }, member('b')],
    resources: [
      row('address', 'web', 5, { ip: '203.0.113.10', prefix: 24, holder: 'Na', ...held }),
      row('machine', 'a', 6, { state })
    ]
  })
  return address && explainChange(address, { holder: 'Nb', reason: 'a was lost' })
}

t.test('the cause of a move is an order, or the entry that has taken the holder away', async t => {
  t.strictSame(groundsFor({}), { cause: undefined, reason: 'b gets it, because a was lost' }, 'silence is measured')
  t.equal(groundsFor({ holder: '' })?.cause, 5, 'it is new')
  t.equal(groundsFor({ moveTo: 'Nb' })?.cause, 5, 'somebody moves it')
  t.equal(groundsFor({}, {}, 'draining')?.cause, 6, 'its machine goes')
  t.equal(groundsFor({}, { isDraining: true, drainedIndex: 7 })?.cause, 7)
  t.equal(groundsFor({}, { reachable: false, failedIndex: 8 })?.cause, 8)
})
