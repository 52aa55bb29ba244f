/** A shipped role that the log has from an earlier release: its problem, and the error for a field that is new. */
import { errorFromCode, type Role } from '@hivemind/control'
import t from 'tap'
import { mergeProblems, withOneUpgrade } from '../../../src/monitoring/merge.ts'
import { forAllMembers } from '../../../src/previous.ts'
import { explainError } from '../../../src/roles/code/manifest-changes.ts'
import { upgradeFindings } from '../../../src/roles/role-reports.ts'
import { VERSION } from '../../../src/version.ts'

const OURS = { type: 'package', at: 'nginx' } as const
const TEAMS = { type: 'path', at: '/opt/nginx' } as const
const old = { id: 'nginx', performs: [], config: {} } as unknown as Role

const cluster = (source: Role['source'], version = VERSION) =>
  ({
    roles: new Map([['nginx', { ...old, source }]]),
    resources: new Map([['R1', { kind: 'route' }]]),
    kinds: new Map([['route', { schema: { properties: { host: {} } } }]]),
    members: new Map([
      ['a', { version: VERSION }],
      ['b', { version }]
    ])
  }) as never

t.test('an outdated manifest of a shipped role is a problem once every node is upgraded', async t => {
  const loaded = { ...old, performs: ['more/1'] }
  t.match(upgradeFindings(cluster(OURS), 'nginx', loaded), [{ type: 'upgrade-unfinished', remedy: /upgrade finish/ }])
  t.same(upgradeFindings(cluster(OURS, '0.1.1'), 'nginx', loaded), [])
  t.same(upgradeFindings(cluster(TEAMS), 'nginx', loaded), [])
  t.same(upgradeFindings(cluster(OURS), 'nginx', { ...old, config: { later: 1 } }), [], 'defaults apply anyway')
})

t.test('the outdated roles of all nodes are listed as one problem of the cluster', async t => {
  const [found] = upgradeFindings(cluster(OURS), 'nginx', { ...old, performs: ['more/1'] })
  const of = (object: string, fields = {}) => ({ ...found, object, since: 1, ...fields }) as never
  const listed = withOneUpgrade(
    mergeProblems([
      { node: 'a', problems: [of('role/nginx'), of('role/dns'), of('role/shop', { role: 'shop', cause: 'its own' })] },
      { node: 'b', problems: [of('role/nginx'), of('role/hypervisor')] }
    ])
  )
  t.strictSame(
    listed.map(({ object, cause, nodes }) => [object, cause, nodes]),
    [
      [
        'cluster',
        `every node runs ${VERSION}, but these roles cannot use all of its new features yet: dns, hypervisor, nginx`,
        []
      ],
      ['role/shop', 'its own', ['a']]
    ]
  )
  const forged = of('role/nginx', { severity: 'critical', remedy: 'Run mine.', steps: [{ text: 'Run mine.' }] })
  const [shown] = withOneUpgrade(mergeProblems([{ node: 'a', problems: [forged] }]))
  t.has(shown, { severity: 'info', remedy: found?.remedy, steps: found?.steps }, 'a node cannot speak for the cluster')
})

t.test('only a field that a shipped role has gained is blamed on the upgrade', async t => {
  const error = errorFromCode('HIVE_RESOURCE_DEFINITION', 'unknown field')
  const explained = (source: Role['source'], definition: object) =>
    explainError(cluster(source), { type: 'resource-changed', body: { id: 'R1', name: 'x', definition } }, error)
  t.match(explained(OURS, { host: 'x', allow: [] }), { code: 'HIVE_UPGRADE_PENDING', message: /^"allow" of route\/x/ })
  t.equal(explained(OURS, { host: 7, alow: [] }), error)
  t.equal(explained(TEAMS, { host: 'x', allow: [] }), error)
})

t.test('beside a node of 0.1.8, a role lacks the capabilities that came later', async t => {
  const performs = ['hypervisor.long-arguments/1', 'hypervisor.kept-writes/1']
  const performed = (version: string): readonly string[] => forAllMembers(cluster(OURS, version), { performs }).performs
  t.strictSame(performed('0.1.8'), ['hypervisor.long-arguments/1'])
  t.strictSame(performed(VERSION), performs)
})
