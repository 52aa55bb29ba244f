/** A resource that needs a role, while no node holds that role, is a critical problem. */
import { type Kind, type Resource, type Role, start } from '@hivemind/control'
import t from 'tap'
import { clusterFindings } from '../../src/monitoring/cluster-findings.ts'
import { MANIFEST } from '../http/fixtures/applied.ts'

/** The findings of a cluster without nodes and with one resource, whose kind a role has defined. */
const findings = (kind: string, role: string, definition = {}, enabled?: Partial<Role>): string[] => clusterFindings({
  ...start(),
  kinds: new Map([[kind, { id: kind, role } as Kind]]),
  resources: new Map([['R1', { kind, definition } as Resource]]),
  roles: new Map(enabled && [[role, { ...MANIFEST, id: role, requires: [], members: [], ...enabled } as Role]])
}).map(({ severity, type, object }) => `${severity} ${type} ${object}`)

t.test('routes, users, applications and running guests need their roles', async t => {
  t.same(findings('route', 'nginx'), ['critical unserved role/nginx'])
  t.same(findings('user', 'accounts'), ['critical unserved role/ssh-proxy'])
  t.same(findings('vm', 'placement', { wanted: 'running' }), ['critical unserved role/hypervisor'])
  t.same(findings('hivemind-app', 'hivemind-deployer'),
    ['hivemind-deployer', 'hypervisor', 'placement'].map(role => `critical unserved role/${role}`))
})

t.test('a stopped guest needs no role, and neither does a kind of a team with the same name', async t => {
  t.same([...findings('vm', 'placement', { wanted: 'stopped' }), ...findings('route', 'bus-planner')], [])
})

t.test('an enabled role without a node is one problem', async t => {
  t.same(findings('route', 'nginx', {}, { selector: 'edge=yes' }), ['critical unserved role/nginx'])
  t.same(findings('route', 'nginx', {}, {}), ['critical no-holder role/nginx'])
})

t.test('a backup schedule without the role for backups is a warning', async t => {
  t.same(findings('vm', 'placement', { backup: 'hourly' }), ['warning backups-stopped role/hivemind-backup'])
})
