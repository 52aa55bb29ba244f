/** Which nodes new clients get. */
import t from 'tap'
import { type Candidate, chooseCandidates } from '../../src/ssh-proxy/discovery/candidates.ts'

/** `name used/capacity`, in the order in which the nodes have joined; voters have capital letters. */
const nodesOf = (text: string): Candidate[] =>
  text.split(', ').map((node, joinedIndex) => {
    const [id = '', used = 0, capacity = 0] = node.split(/[ /]/)
    return { id, used: Number(used), capacity: Number(capacity), isVoter: id === id.toUpperCase(), joinedIndex }
  })

t.test('nodes are chosen in order until they have room for the next clients', t => {
  const nodes = 'V 0/50, a 45/50, b 10/50, c 13/50, d 0/50'
  const cases = [
    ['any', 10, nodes, 'a b c d'],
    ['newest-first', 10, nodes, 'd'],
    ['newest-first', 60, nodes, 'c d'],
    ['least-used', 10, nodes, 'd'],
    ['least-used', 60, nodes, 'b c d'],
    ['fill-first', 5, nodes, 'a'],
    ['fill-first', 10, nodes, 'a c'],
    ['fill-first', 10, 'a 0/50, b 0/50', 'a'],
    ['least-used', 10, 'a 0/50, b 3/50', 'a b'],
    ['newest-first', 10, 'V 0/50, W 20/50', 'W'],
    ['any', 10, 'V 0/50, W 20/50', 'V W'],
    ['fill-first', 1_000, 'V 0/50, a 49/50', 'a']
  ] as const
  for (const [order, room, nodes, expected] of cases)
    t.equal([...chooseCandidates(nodesOf(nodes), { order, room })].sort().join(' '), expected, `${order} ${nodes}`)
  t.end()
})

t.test('an even share of a burst overfills no chosen node', t => {
  const cases = [
    ['newest-first', 25, 'a 0/10, b 0/10, c 0/10, d 0/10', 'b c d'],
    ['any', 25, 'a 9/10, b 0/10, c 0/10', 'b c'],
    ['fill-first', 10, 'a 9/10, b 1/10, c 0/10', 'a b c'],
    ['any', 25, 'a 9/10, b 9/10, c 8/10', 'a b c']
  ] as const
  for (const [order, room, nodes, expected] of cases)
    t.equal([...chooseCandidates(nodesOf(nodes), { order, room })].sort().join(' '), expected, `${order} ${nodes}`)
  t.end()
})
