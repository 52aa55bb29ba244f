/** What an agent reports about broken links. A link is written as the names of its ends. */
import { start } from '@hivemind/control'
import type { BrokenLink } from '@hivemind/kernel'
import t from 'tap'
import { clusterFindings, linkFindings } from '../../src/monitoring/cluster-findings.ts'
import { quorumOf } from '../../src/monitoring/evidence/quorum.ts'

const linksOf = (pairs: string): readonly BrokenLink[] =>
  (pairs.match(/\w\w/g) ?? []).map(([voter, member]) => ({ voter, member }) as BrokenLink)
const members = new Map([...'abcmn'].map(id => [id, { id, name: id, addresses: [`${id}:7400`] }]))

t.test('the tolerated failures are those after which some voter still reaches a majority', async t => {
  for (const [voters, down, broken, tolerates] of [
    ['', '', '', 0],
    ['a', '', '', 0],
    ['abc', '', '', 1],
    ['abc', 'c', '', 0],
    ['abc', 'bc', '', 0],
    ['abc', '', 'bc', 0],
    ['abc', '', 'am', 1],
    ['abcde', '', 'ab', 2],
    ['abcde', '', 'ab cd', 2],
    ['abcde', '', 'ab ac', 1],
    ['abcde', 'e', 'ab ac', 0],
    ['abcde', '', 'bc bd be cd ce de', 0],
    ['abcdefg', '', '', 3]
  ] as const) {
    const all = [...voters].map(id => ({ id, name: id, condition: down.includes(id) ? 'unreachable' : 'alive' }))
    const quorum = quorumOf({ voters: [...voters], members: all, stalled: [] } as never, linksOf(broken))
    t.equal(quorum.tolerates, tolerates, `voters "${voters}", down "${down}", broken "${broken}"`)
  }
})

t.test('the broken links of one voter are one problem', async t => {
  const found = linkFindings({ members } as never, linksOf('ac bm bn'))
  t.strictSame(
    found.map(({ object, cause }) => [object, cause.split(':')[0]]),
    [
      ['node/a', 'voter a has no connection to c'],
      ['node/b', 'voter b has no connection to m, n']
    ]
  )
})

t.test('a holder that is cut off from the leader counts only if its role needs no lease', async t => {
  const causes = (degraded: string): readonly string[] => {
    const role = { id: 'r', holders: 1, degraded, members: ['m'], requires: [], watches: { resources: [] } }
    const roles = new Map([['r', { ...role, config: {} }]])
    const grants = new Map([['r/m', { role: 'r', member: 'm' }]])
    return clusterFindings({ ...start(), members, roles, grants } as never, ['m'] as never).map(({ cause }) => cause)
  }
  t.strictSame([causes('stop'), causes('continue')], [['no node holds role r: m does not reach the leader'], []])
})
