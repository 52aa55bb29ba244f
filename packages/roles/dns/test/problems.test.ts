/** The problems of a name server, as a table. */
import t from 'tap'
import { type ServerHealth, serverProblems } from '../src/monitoring/problems.ts'

const update = { server: '10.0.0.53', zone: 'example.com', state: 'behind', problem: null } as const

const CASES: ReadonlyArray<readonly [string, Partial<ServerHealth>, RegExp]> = [
  ['an update on its way', { update }, /^$/],
  ['a refused update', { update: { ...update, problem: 'NOTAUTH' } }, /^update-fails zone\/example.com: .*NOTAUTH$/],
  [
    'invalid records',
    { leftOut: ['www: no address', 'x'] },
    /^records-left-out zone\/hive: www: no address; and 1 more$/
  ]
]
for (const [what, over, expected] of CASES) {
  t.test(what, async t => {
    const found = serverProblems({ zone: 'hive', leftOut: [], update: null, ...over })
    t.match(found.map(({ type, object, cause }) => `${type} ${object}: ${cause}`).join('\n'), expected)
  })
}
