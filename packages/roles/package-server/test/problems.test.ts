/** When new machines cannot get the package. */
import t from 'tap'
import { packageProblems } from '../src/problems.ts'
import type { PackageView, WantedPackage } from '../src/view.ts'

t.test('a package is missing while no node serves it', async t => {
  const wanted = { sha256: 'new' } as WantedPackage
  const other = (sha256: string): PackageView['others'] => [{ node: 'b', sha256, urls: [], isBehindNat: false }]
  const cases: ReadonlyArray<readonly [Pick<PackageView, 'wanted' | 'others'>, served: string, count: number]> = [
    [{ wanted: null, others: [] }, '', 0],
    [{ wanted, others: [] }, 'new', 0],
    [{ wanted, others: other('new') }, '', 0],
    [{ wanted, others: other('old') }, 'old', 1]
  ]
  for (const [view, served, count] of cases) t.equal(packageProblems(view, served).length, count)
})

t.test('a package that only nodes behind NAT serve is missing, with NAT as the cause', async t => {
  const wanted = { sha256: 'new' } as WantedPackage
  const home = { node: 'home', sha256: 'new', urls: [], isBehindNat: true }
  t.match(packageProblems({ wanted, others: [home] }, ''), [{ cause: /only nodes behind NAT/ }])
  t.same(packageProblems({ wanted, others: [home] }, 'new'), [])
  t.same(packageProblems({ wanted, others: [home, { ...home, node: 'b', isBehindNat: false }] }, ''), [])
})
