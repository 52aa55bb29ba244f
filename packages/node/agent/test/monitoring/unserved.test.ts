/** A resource that needs a role, while no node holds that role, is a problem. */
import { kindsOf, SHIPPED_ROLES } from '@hivemind/catalogue'
import { type Control, type Kind, type Resource, type Role, type Secret, start } from '@hivemind/control'
import t from 'tap'
import { clusterFindings } from '../../src/monitoring/cluster-findings.ts'
import { Debounce } from '../../src/monitoring/finding.ts'
import { withTraits } from '../../src/monitoring/merge.ts'
import { MANIFEST } from '../http/fixtures/applied.ts'

/** A cluster without nodes, and with these resources. */
function clusterWith(resources: ReadonlyArray<Pick<Resource, 'kind' | 'definition'>>): Control {
  const control = start()
  for (const [at, resource] of resources.entries()) {
    const id = `R${at}`
    control.resources.set(id, { id, ...resource } as Resource)
    control.idsByKind.set(resource.kind, (control.idsByKind.get(resource.kind) ?? new Set<string>()).add(id))
  }
  return control
}

/** The findings of a cluster without nodes and with one resource, whose kind a role has defined. */
const findings = (kind: string, role: string, definition = {}, enabled?: Partial<Role>): string[] =>
  clusterFindings({
    ...clusterWith([{ kind, definition }]),
    kinds: new Map([[kind, { id: kind, role } as Kind]]),
    roles: new Map(enabled && [[role, { ...MANIFEST, id: role, requires: [], members: [], ...enabled } as Role]])
  }).map(({ severity, type, object }) => `${severity} ${type} ${object}`)

t.test('routes, users, applications and running guests need their roles', async t => {
  t.same(findings('route', 'nginx'), ['critical unserved role/nginx'])
  t.same(findings('user', 'accounts'), ['critical unserved role/ssh-proxy', 'warning unattended role/accounts'])
  t.same(findings('vm', 'placement', { wanted: 'running' }), [
    'critical unserved role/hypervisor',
    'warning unattended role/placement'
  ])
  t.same(
    findings('hivemind-app', 'hivemind-deployer'),
    ['hivemind-deployer', 'hypervisor', 'placement'].map(role => `critical unserved role/${role}`)
  )
})

const enabled = (id: string, fields: object = {}): [string, Role] => [
  id,
  { ...MANIFEST, id, requires: [], members: [], selector: 'a=b', config: {}, ...fields } as unknown as Role
]
const commandsFor = (control: Control, wanted: string): string[] =>
  clusterFindings(control)
    .filter(({ type }) => type === wanted)
    .flatMap(({ steps = [] }) => steps[0]?.command?.join(' ') ?? [])

t.test('the remedy for a disabled companion leaves its main role alone', async t => {
  for (const [kind, main, companion] of [
    ['user', 'ssh-proxy', 'accounts'],
    ['vm', 'hypervisor', 'placement']
  ] as const) {
    const control = clusterWith([{ kind, definition: { wanted: 'running' } }])
    control.kinds.set(kind, { id: kind, role: companion } as Kind)
    t.same(commandsFor({ ...control, roles: new Map([enabled(main)]) }, 'unattended'), [
      `hivemind role enable ${companion}`
    ])
  }
})

t.test('a consumer of events that are turned off is a problem', async t => {
  const bill = enabled('bill', { consumes: [{ name: 'totals', events: ['hivemind.ssh-usage'] }] })
  const remedyWith = (...roles: Array<[string, Role]>) =>
    commandsFor({ ...start(), roles: new Map(roles) }, 'events-off')
  t.same(remedyWith(bill, enabled('accounts')), ['hivemind role update accounts --set usageEvents=1h'])
  t.same(remedyWith(bill), ['hivemind role enable accounts --set usageEvents=1h'])
  t.same(remedyWith(bill, enabled('accounts', { config: { usageEvents: '5m' } })), [])
  t.same(remedyWith(enabled('accounts')), [])
})

t.test('a stopped guest needs no role', async t => {
  t.same(findings('vm', 'placement', { wanted: 'stopped' }), [])
})

t.test('the kind of a team needs its own role, even if a shipped kind has the same name', async t => {
  t.same(findings('route', 'bus-planner'), ['warning unattended role/bus-planner'])
  t.same(findings('route', 'bus-planner', {}, { selector: 'bus=yes' }), [])
})

t.test('what keeps working for a while is a warning, and what does not is critical', async t => {
  for (const [kind, role, problem] of [
    ['certificate', 'certificates', 'warning unattended'],
    ['machine', 'fleet', 'warning unattended'],
    ['pool', 'fleet', 'warning unattended'],
    ['package', 'package-server', 'warning unattended'],
    ['address', 'floating-ip', 'critical unserved']
  ] as const)
    t.same(findings(kind, role), [`${problem} role/${role}`])
})

t.test('a DNS record, which has no schema, needs a name server unless the role of a team reads it', async t => {
  const control = clusterWith([{ kind: 'dns-record', definition: {} }])
  const reader = {
    ...MANIFEST,
    id: 'zones',
    requires: [],
    members: [],
    selector: 'a=b',
    watches: { resources: ['dns-record'] }
  }
  t.same(
    clusterFindings(control).map(({ object }) => object),
    ['role/dns']
  )
  t.same(clusterFindings({ ...control, roles: new Map([['zones', reader as never]]) }), [])
})

t.test('the findings read only the resources of kinds that a role serves', async t => {
  const control = clusterWith([...Array(1_000).fill({ kind: 'invoice' }), { kind: 'route', definition: {} }])
  control.kinds.set('route', { id: 'route', role: 'nginx' } as Kind)
  control.kinds.set('invoice', { id: 'invoice', role: 'billing' } as Kind)
  const read = new Set<string>()
  for (const [id, resource] of control.resources) {
    control.resources.set(
      id,
      new Proxy(resource, {
        get(target, field) {
          read.add(id)
          return Reflect.get(target, field)
        }
      })
    )
  }
  const found = clusterFindings(control)
  t.same(
    found.map(({ object }) => object),
    ['role/nginx', 'role/billing']
  )
  t.match(found[1]?.cause, /1,?000 invoice resources/)
  t.equal(read.size, 1)
})

/** These kinds only record what has happened, or matter only as a part of something that is served. */
const NEED_NO_ROLE = [
  'fence',
  'hivemind-backup-job',
  'hivemind-backup-record',
  'hivemind-host-paths',
  'hivemind-load',
  'hivemind-notice',
  'hivemind-release',
  'hivemind-release-snapshot',
  'hivemind-revision',
  'hivemind-route-access',
  'hivemind-run',
  'hivemind-shadow',
  'hivemind-variables',
  'image',
  'network',
  'network-address',
  'spending',
  'ssh-usage'
]

t.test('some role declares that it serves each other shipped kind', async t => {
  const served = SHIPPED_ROLES.flatMap(({ monitoring }) => monitoring?.serves ?? []).map(({ kind }) => kind)
  t.same([...new Set(SHIPPED_ROLES.flatMap(kindsOf))].filter(kind => !served.includes(kind)).sort(), NEED_NO_ROLE)
})

t.test('an enabled role without a node is one problem', async t => {
  t.same(findings('route', 'nginx', {}, { selector: 'edge=yes' }), ['critical unserved role/nginx'])
  t.same(findings('route', 'nginx', {}, {}), ['critical no-holder role/nginx'])
})

t.test('a backup schedule without the role for backups is a warning', async t => {
  t.same(findings('vm', 'placement', { backup: 'hourly' }), ['warning backups-stopped role/hivemind-backup'])
})

t.test('backups that have stopped are reported without a delay', async t => {
  const control = clusterWith([{ kind: 'vm', definition: { backup: 'hourly' } }])
  control.kinds.set('vm', { id: 'vm', role: 'placement' } as Kind)
  t.match(new Debounce().update(clusterFindings(control), 0, 0), [{ type: 'backups-stopped' }])
})

t.test('a cluster that used to be backed up misses the role for backups', async t => {
  t.same(findings('hivemind-backup-repository', 'hivemind-backup', { subject: 'cluster' }), [
    'warning backups-stopped role/hivemind-backup'
  ])
})

t.test('the problems of a disabled role count as unknown, and not as ended', async t => {
  for (const [type, role] of [
    ['unserved', 'dns'],
    ['unattended', 'fleet'],
    ['backups-stopped', 'hivemind-backup']
  ])
    t.equal(withTraits(start(), { role: '', type, object: `role/${role}` } as never).hidesOthers, true, `${type}`)
})

t.test('receivers of alerts and a heartbeat need the notifier', async t => {
  const withSecret = (id: string) =>
    clusterFindings({ ...start(), secrets: new Map([[id, { id } as Secret]]) }).filter(({ object }) =>
      object.startsWith('role/')
    )
  for (const name of ['hivemind-webhook', 'hivemind-smtp', 'hivemind-heartbeat']) {
    t.match(withSecret(name), {
      length: 1,
      0: { severity: 'warning', object: 'role/hivemind-notifier', remedy: `hivemind secret remove ${name}` }
    })
  }
  t.same(withSecret('password'), [])
})
