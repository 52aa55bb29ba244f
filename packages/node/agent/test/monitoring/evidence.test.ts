/** What the voters conclude from missing evidence, and that the reference names the evidence for every shipped kind. */
import { readFileSync } from 'node:fs'
import { kindsOf, SHIPPED_ROLES } from '@hivemind/catalogue'
import { start } from '@hivemind/control'
import t from 'tap'
import {
  decodeEvidence,
  EVIDENCE_FACT,
  encodeEvidence,
  type MissingEvidence
} from '../../src/monitoring/evidence/evidence-fact.ts'
import { evidenceFindings } from '../../src/monitoring/evidence/evidence-findings.ts'

const WORKS = { waitsFor: '', behind: {} }
const STARTS = { ...WORKS, waitsFor: 'role nginx is not ready' }
const behind = (nginx: number): MissingEvidence => ({ ...WORKS, behind: { nginx } })
const DOWN = { failure: { returned: null } }

/** The balancers `a` and `b`, and a route that has changed at index 10. */
const clusterWith = (b: Readonly<Record<string, unknown>>) =>
  ({
    ...start(),
    members: new Map(['a', 'b'].map(id => [id, { id, name: id, version: '0.1.4', ...(id === 'b' && b) }])),
    failures: new Map([['b', b['failure']]]),
    kinds: new Map([['route', { role: 'nginx' }]]),
    resources: new Map([['R1', { kind: 'route', name: 'shop', definition: {}, changedIndex: 10 }]]),
    idsByKind: new Map([['route', new Set(['R1'])]]),
    roles: new Map([['nginx', { holders: 0, members: [], changedIndex: 1, watches: { resources: ['route'] } }]])
  }) as never

for (const [title, ofA, ofB, b, expected] of [
  ['nodes that work are confirmed', WORKS, WORKS, {}, []],
  ['a node that starts is unconfirmed', WORKS, STARTS, {}, ['node/b']],
  ['evidence that cannot be read is not complete', WORKS, { ...WORKS, isUnreadable: true }, {}, ['node/b']],
  ['a drained node owes nothing', WORKS, STARTS, { drainedIndex: 5 }, []],
  ['a holder that has not reported is missed', WORKS, null, {}, ['cluster']],
  ['an unreachable node has a problem of its own', WORKS, null, DOWN, []],
  ['one working balancer confirms a route', behind(9), WORKS, {}, []],
  ['a balancer that failed after it had a route confirms it', behind(9), behind(10), {}, []],
  ['a route that no balancer has is unconfirmed', behind(9), behind(0), {}, ['role/nginx']],
  ['an unreachable balancer confirms nothing', behind(9), WORKS, DOWN, ['role/nginx']]
] as const) {
  t.test(title, async t => {
    t.strictSame(
      evidenceFindings(clusterWith(b), id => (id === 'a' ? ofA : ofB)).map(({ object }) => object),
      expected
    )
  })
}

t.test('the fact of another node is read without what is invalid in it', async t => {
  const read = (value: Uint8Array | null) => decodeEvidence([{ key: EVIDENCE_FACT, seq: 1, value }])
  for (const one of [WORKS, STARTS, behind(9)]) t.strictSame(read(encodeEvidence(one)), one)
  for (const text of ['{', 'null', '{"waitsFor":[],"behind":{}}', '{"waitsFor":"","behind":{"nginx":"9"}}'])
    t.strictSame(read(Buffer.from(text)), { ...WORKS, isUnreadable: true })
  t.equal(read(encodeEvidence({ ...WORKS, waitsFor: 'a\nb' })).waitsFor, 'a b')
})

/** The words in backticks in one column of all tables of a reference page. */
function column(page: string, heading: string): readonly string[] {
  const text = readFileSync(new URL(`../../../../../docs/reference/${page}`, import.meta.url), 'utf8')
  return text.split('\n\n').flatMap(table => {
    const [head = [], ...rows] = table.split('\n').map(row => row.split('|').map(cell => cell.trim()))
    return rows.flatMap(row => row[head.indexOf(heading)]?.match(/(?<=`)[\w-]+(?=`)/g) ?? [])
  })
}

t.test('the reference has a row of evidence for every shipped kind', async t => {
  t.strictSame(new Set(column('evidence.md', 'kinds').toSorted()), new Set(SHIPPED_ROLES.flatMap(kindsOf).sort()))
})

t.test('those rows name only types of problems that exist', async t => {
  const types = column('problems.md', 'type')
  t.strictSame(
    column('evidence.md', 'problems').filter(type => !types.includes(type)),
    []
  )
})
