/** The roles that `apply` offers to enable for an application. */
import { DEPLOYER, serviceDraft } from '@hivemind/contracts'
import t from 'tap'
import { enableLine, missingRoles } from '../../src/client/cluster/needed-roles.ts'

t.test('balancers go where the hypervisors are, and only a public name needs certificates', async t => {
  const linesFor = (host: string, members: string[], selector: string | null): readonly string[] =>
    missingRoles(
      [{ spec: serviceDraft.parse({ routes: [{ host, port: 80 }] }) }],
      [
        { name: 'hypervisor', members, selector },
        { name: DEPLOYER, members: [], selector: null }
      ]
    ).map(enableLine)
  for (const host of ['*', 'shop', 'shop.test', 'shop.example.com', '10.0.0.1'])
    t.same(linesFor(host, ['b', 'c'], null), ['hivemind role enable nginx --on b,c'], host)
  t.same(linesFor('shop.contest', [], 'guests=yes'), [
    "hivemind role enable nginx -l 'guests=yes'",
    'hivemind role enable certificates --set agreed=true'
  ])
})
