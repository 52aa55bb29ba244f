/** Which holders a change takes a role from, and which settings a renamed node loses. */
import { kindsOf, OUTAGES, outageLines, SHIPPED_ROLES } from '@hivemind/catalogue'
import t from 'tap'
import { departureOf, isChosen, lostByRenaming, mayRunOn, type Node } from '../../src/roles/departures.ts'

const node = (name: string, more: Partial<Node> = {}): Node => ({
  id: `ID-${name}`,
  name,
  condition: 'alive',
  roles: [],
  ...more
})
const a = node('a', { roles: ['web'] })
const b = node('b', { tags: { lb: '' } })
const c = node('c', { condition: 'unreachable' })

t.test('a holder is the last one if no reachable node can follow it', async t => {
  t.equal(departureOf('web', [a, b, c], [a]), null)
  t.strictSame(departureOf('web', [a, b, c], [b]), { nodes: ['a'], isLast: false })
  t.strictSame(departureOf('web', [a, b, c], [c]), { nodes: ['a'], isLast: true })
  t.strictSame(departureOf('web', [a, b, c], []), { nodes: ['a'], isLast: true })
})

t.test('a selector adds to the named nodes in the log, and narrows them in a request', async t => {
  for (const [members, selector, inLog, inRequest] of [
    [[], null, 'abc', 'abc'],
    [['A', 'ID-c'], null, 'ac', 'ac'],
    [[], 'lb', 'b', 'b'],
    [['a'], 'lb', 'ab', '']
  ] as const) {
    const names = (allows: typeof mayRunOn): string =>
      [a, b, c]
        .filter(one => allows({ members, selector }, one))
        .map(({ name }) => name)
        .join('')
    t.strictSame([names(mayRunOn), names(isChosen)], [inLog, inRequest])
  }
})

t.test('a renamed node loses a setting that has only its old name', async t => {
  const roles = [{ name: 'dns', config: { zone: 'a', listen: { a: '10.0.0.1:53', x: '10.0.0.1:53' } } }]
  t.match(lostByRenaming(roles, 'a', 'y'), {
    length: 1,
    0: {
      kind: 'deletes',
      name: 'dns/listen',
      text: /^detaches the setting listen\.a of dns/,
      remedy: /--set listen\.y=/
    }
  })
  t.strictSame(lostByRenaming(roles, 'a', 'x'), [])
  t.strictSame(lostByRenaming(roles, 'b', 'y'), [])
})

t.test('each shipped role says what ends with its last holder, unless it serves nothing', async t => {
  t.strictSame(Object.keys(OUTAGES).sort(), SHIPPED_ROLES.map(({ name }) => name).sort())
  const kinds = SHIPPED_ROLES.flatMap(kindsOf)
  t.strictSame(
    Object.values(OUTAGES)
      .flatMap(one => one?.kind ?? [])
      .filter(kind => !kinds.includes(kind)),
    []
  )
  t.strictSame(
    ['', 'ab', 'abcdef'].map(names => outageLines({ kind: 'route', loss: 'ends' }, [...names])),
    [[], ['ends: a, b'], ['ends: a, b, c, d, e and others']]
  )
  t.strictSame(outageLines({ loss: 'ends all' }, []), ['ends all'])
})
