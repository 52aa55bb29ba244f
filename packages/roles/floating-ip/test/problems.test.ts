/** The problems of addresses, as a table. */
import t from 'tap'
import { ADDRESSES } from '../src/address.ts'
import { addressProblems } from '../src/monitoring/problems.ts'
import { READINESS, type Readiness, selectView } from '../src/view.ts'

const IP = '203.0.113.10'
const READY = { ready: true, problem: '' }
const UNREADY = { ready: false, problem: 'no nginx' }

const CASES: ReadonlyArray<readonly [string, definition: object, Readiness, isMissing: boolean, RegExp]> = [
  ['an address on its node', { holder: 'a' }, READY, false, /^$/],
  ['no node that runs the role', { nodes: ['c'] }, READY, false, /^no-node: .*none of them runs the role.*\(c\)/],
  ['no node that is ready', {}, UNREADY, false, /^no-node: .*no nginx/],
  ['a lease that has ended', { holder: 'a' }, READY, true, /^no-node: .*quorum/],
  ['a holder whose check fails', { holder: 'a' }, UNREADY, false, /^not-ready: .*stays on a.*no nginx/],
  [
    'a provider that refuses',
    { holder: 'a', provider: 'hetzner' },
    { ...READY, refusal: '401 unauthorized' },
    false,
    /^provider-refuses: hetzner .*401 unauthorized/
  ]
]
for (const [what, more, readiness, isMissing, expected] of CASES) {
  t.test(what, async t => {
    const definition = { ip: IP, prefix: 24, ...more }
    const view = selectView({
      self: { id: 'a', name: 'a' },
      degraded: false,
      members: [{ id: 'a', name: 'a', addresses: [], reachable: true, publishes: [READINESS] }],
      resources: [{ id: 'R1', kind: ADDRESSES.name, name: IP, definition, tags: {}, parent: '', keys: [], version: 1 }],
      feeds: [{ topic: READINESS, origin: 'a', boot: 1, seq: 1, at: 1, facts: { [IP]: readiness } }]
    })
    t.match(
      addressProblems(view, () => isMissing)
        .map(({ type, cause }) => `${type}: ${cause}`)
        .join('\n'),
      expected
    )
  })
}

t.test('an address waits for a person only if a restore or a recovery has left its holder behind', async t => {
  for (const [lineage, tags, holder, waits] of [
    ['0', {}, 'gone', false],
    ['2', {}, 'gone', true],
    ['2', { 'hivemind-lineage': '1' }, 'gone', true],
    ['2', { 'hivemind-lineage': '2' }, 'gone', false],
    ['2', {}, 'a', false],
    ['2', {}, '', false]
  ] as const) {
    const definition = { ip: IP, prefix: 24, holder }
    const view = selectView({
      self: { id: 'a', name: 'a' },
      degraded: false,
      lineage,
      members: [{ id: 'a', name: 'a', addresses: [], reachable: true, publishes: [READINESS] }],
      resources: [{ id: 'R1', kind: ADDRESSES.name, name: IP, definition, tags, parent: '', keys: [], version: 1 }],
      feeds: [{ topic: READINESS, origin: 'a', boot: 1, seq: 1, at: 1, facts: { [IP]: READY } }]
    })
    const remedies = addressProblems(view, () => false).map(({ remedy }) => remedy)
    t.equal(remedies.join().endsWith(`address move ${IP} --to a`), waits, JSON.stringify([lineage, tags, holder]))
  }
})
