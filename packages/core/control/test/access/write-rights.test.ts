/**
 * Goal: a compromised member that does not vote is one lost node: whatever its agent sends, it changes nothing that
 * gives power over others.
 */
import { nodeId } from '@hivemind/base'
import t from 'tap'
import {
  authorityOf,
  type Control,
  checkAsker,
  checkRemoteAsker,
  checkUnderstood,
  checkWriter,
  type EntryType,
  type JoinRequest,
  limitsMembers,
  mayHold,
  mayInherit,
  type Role
} from '../../src/index.ts'
import { apply, asking, enabling, founded, token } from '../fixtures/entries.ts'

const a = nodeId('a')
const b = nodeId('b')
const NEW = { actor: 'account:root@a' }

/** Voter `a`, and the member `b`. */
function cluster(around = NEW): Control {
  const control = founded('a', around)
  apply(control, 'token-created', token('t'))
  apply(control, 'join-requested', asking('j', 'b', 't'))
  apply(control, 'join-approved', { request: 'j', by: 'token' })
  return control
}

const refused = (control: Control, type: string, body: unknown, writer = b): boolean =>
  checkWriter(control, writer, {
    type,
    body,
    version: 1,
    txid: '',
    actor: '',
    cause: '',
    reason: '',
    trace: '',
    session: '',
    sequence: 0
  }) !== null

/** Fields that the checks read. */
const FIELDS = { drop: ['x'], fact: { type: 'event-appended', body: {} } }

/** What a plain member may write about itself or others: nothing, or the rest of the tests says more. */
const TYPES: Readonly<Record<EntryType, 'yes' | 'no' | 'own'>> = {
  'cluster-created': 'no',
  'voters-changed': 'no',
  'voter-wanted': 'no',
  'voter-unwanted': 'no',
  'voter-replaced': 'no',
  'token-created': 'no',
  'token-revoked': 'no',
  'join-requested': 'no',
  'join-approved': 'no',
  'join-denied': 'no',
  'member-left': 'own',
  'member-removed': 'no',
  'member-failed': 'no',
  'member-returned': 'no',
  'member-moved': 'no',
  'member-renamed': 'no',
  'member-tagged': 'no',
  'setting-changed': 'no',
  'epoch-bumped': 'no',
  'cluster-recovered': 'no',
  'resource-created': 'yes',
  'resource-changed': 'yes',
  'resource-removed': 'yes',
  'kind-defined': 'no',
  'kind-removed': 'no',
  'key-claimed': 'yes',
  'key-released': 'yes',
  'role-enabled': 'no',
  'role-disabled': 'no',
  'role-granted': 'no',
  'role-wrote': 'yes',
  'processes-added': 'no',
  'process-wanted': 'no',
  'process-updated': 'no',
  'process-removed': 'no',
  'member-drained': 'own',
  'member-prepared': 'own',
  'member-leaving': 'own',
  'member-torn-down': 'own',
  'role-update-begun': 'no',
  'role-update-reported': 'yes',
  'role-update-decided': 'no',
  'task-added': 'no',
  'task-begun': 'yes',
  'task-reported': 'yes',
  'task-cancelled': 'no',
  'task-retried': 'no',
  'tasks-forgotten': 'no',
  'cron-added': 'no',
  'cron-removed': 'no',
  'cron-paused': 'no',
  'cron-ticked': 'no',
  'secret-key-changed': 'no',
  'secret-set': 'no',
  'secret-resealed': 'no',
  'secret-removed': 'no',
  'member-readmitted': 'no',
  'event-appended': 'yes',
  'consumer-checkpointed': 'yes',
  'consumer-succeeded': 'yes',
  'consumer-moved': 'no',
  'upgrade-finished': 'no',
  'event-type-removed': 'no'
}

t.test('a member writes its own data and nothing that gives power; a voter writes everything', async t => {
  const control = cluster()
  for (const [type, may] of Object.entries(TYPES)) {
    t.equal(refused(control, type, { ...FIELDS }), may !== 'yes', type)
    t.equal(refused(control, type, { ...FIELDS, member: a }), may !== 'yes', `${type} about another member`)
    t.equal(refused(control, type, { ...FIELDS, member: b }), may === 'no', `${type} about itself`)
    t.equal(refused(control, type, {}, a), false, `${type} by a voter`)
  }
  t.ok(refused(control, 'of-a-later-release', {}))
})

t.test(
  'kinds that a role defines are reserved, and so are users and machines before their role is enabled',
  async t => {
    const control = cluster()
    const create = (kind: string): boolean => refused(control, 'resource-created', { kind })
    t.same(['user', 'machine', 'route', 'guest', 'site'].map(create), [true, true, true, false, false])
    apply(control, 'role-enabled', enabling('inn', { kinds: [{ kind: 'guest', schema: { type: 'object' } }] }))
    t.ok(create('guest'))
    const body = { id: 'R1', kind: 'guest', name: 'ada', definition: {}, tags: {}, parent: '', keys: [] }
    t.equal(apply(control, 'resource-created', body).error, null)
    t.ok(refused(control, 'resource-removed', { id: 'R1', from: 1 }))
    t.ok(refused(control, 'resource-changed', { ...body, from: 1 }))
  }
)

t.test('the kinds of shipped roles are reserved while these are disabled', async t => {
  const control = cluster()
  for (const kind of ['package', 'fence', 'network-address', 'ssh-usage', 'image', 'dns-record', 'spending'])
    t.ok(refused(control, 'resource-created', { kind }), kind)
})

t.test('a manifest reserves kinds, and a privileged one keeps its writers on voters', async t => {
  const control = cluster()
  const protects = { reserved: ['lease'], privileged: ['grant'], admin: ['policy'] }
  const proposes = { events: [], resources: ['grant'], keys: [] }
  apply(control, 'role-enabled', enabling('writer', { proposes }))
  const holds = (): boolean => mayHold(control, control.roles.get('writer') as Role, b)
  const creations = (): boolean[] =>
    ['lease', 'grant', 'policy'].map(kind => refused(control, 'resource-created', { kind }))
  t.same([holds(), ...creations()], [true, false, false, false])
  const body = enabling('vault', { protects })
  t.match(checkUnderstood(control, { type: 'role-enabled', body }), {
    code: 'HIVE_UPGRADE_PENDING',
    message: /0\.1\.2/
  })
  t.equal(apply(control, 'role-enabled', body).error, null)
  t.same([holds(), ...creations()], [false, true, true, true])
  const fact = { type: 'key-claimed', body: { key: 'name-policy/x' } }
  t.ok(refused(control, 'role-wrote', { role: 'writer', member: b, fence: 1, fact }), 'nor does a role take a name')
})

t.test('no member takes the name of a token, and a token is found by its kind', async t => {
  const control = cluster()
  const key = 'name-access-token/evil'
  const definition = { hash: '0'.repeat(64), permission: 'admin', owner: '', expiresAt: 1e15 }
  const body = { id: 'R1', kind: 'guest', name: 'evil', definition, tags: {}, parent: '', keys: [key] }
  t.same(
    ['resource-created', 'resource-changed'].map(type => refused(control, type, body)),
    [true, true]
  )
  t.same(
    ['key-claimed', 'key-released'].map(type => refused(control, type, { key, holder: 'x' })),
    [true, true]
  )
  t.equal(apply(control, 'resource-created', body).error, null, 'a voter may')
  t.equal(authorityOf(control, 'evil', definition.hash, 0), 'there is no such token')
})

t.test("a holder writes only the records of its own role's schedules", async t => {
  const control = cluster()
  const record = {
    id: 'R1',
    kind: 'role-schedule',
    name: 'bill.monthly',
    definition: {},
    tags: {},
    parent: '',
    keys: []
  }
  apply(control, 'resource-created', record)
  const refusedFor = (role: string, type: string, body: object): boolean =>
    refused(control, 'role-wrote', { role, member: b, fence: 1, fact: { type, body } })
  const writes = (role: string): boolean[] => [
    refusedFor(role, 'resource-created', { ...record, id: 'R2', name: 'bill.daily' }),
    refusedFor(role, 'resource-changed', { id: 'R1', name: `${role}.monthly` }),
    refusedFor(role, 'resource-removed', { id: 'R1' })
  ]
  t.same([writes('bill'), writes('cache')], [Array(3).fill(false), Array(3).fill(true)])
})

t.test('a role that manages machines works on voters, and where somebody put it', async t => {
  const control = cluster()
  const proposes = { events: [], resources: ['machine'], keys: [] }
  const role = (): Role => control.roles.get('fleet') as Role
  const writes = (): boolean =>
    refused(control, 'role-wrote', {
      role: 'fleet',
      member: b,
      fence: 1,
      fact: { type: 'resource-created', body: { kind: 'machine' } }
    })
  apply(control, 'role-enabled', enabling('fleet', { proposes }))
  t.same([mayHold(control, role(), a), mayHold(control, role(), b), writes()], [true, false, true])
  apply(control, 'role-enabled', enabling('fleet', { proposes, members: [b], from: role().revision }))
  t.same([mayHold(control, role(), b), writes()], [true, false])
})

t.test('a member changes no machines that other nodes run, although their role writes nothing', async t => {
  const control = cluster()
  apply(control, 'role-enabled', enabling('runs', { observes: ['vm'] }))
  apply(control, 'role-enabled', enabling('names', { observes: ['site'] }))
  t.match(checkRemoteAsker(control, b, 'runs'), { code: 'HIVE_WRITE_DENIED', message: /of another node/ })
  t.same([checkRemoteAsker(control, a, 'runs'), checkRemoteAsker(control, b, 'names')], [null, null])
  t.equal(checkAsker(control, b, 'runs'), null, 'it may ask the role on its own node')
})

t.test('a member gets the tags of its join token, and chooses none itself', async t => {
  const control = cluster()
  // A member chooses the version that it announces, so an old one must not give it more rights.
  apply(control, 'member-moved', { member: b, boot: 2, addresses: [], version: '0.1.0', signature: '00' })
  t.ok(refused(control, 'member-tagged', { member: b, put: { pool: 'px' }, drop: [] }))
  apply(control, 'token-created', token('px', { tags: { pool: 'px' } }))
  apply(control, 'join-requested', asking('k', 'c', 'px'))
  apply(control, 'join-approved', { request: 'k', by: 'token' })
  t.same(control.members.get(nodeId('c'))?.tags, { pool: 'px' })
})

t.test('a role that manages others goes over with the consent of an operator only', async t => {
  const control = cluster()
  const proposes = { events: [], resources: ['user'], keys: [] }
  apply(control, 'role-enabled', enabling('ssh', { proposes }))
  apply(control, 'role-enabled', enabling('names'))
  apply(control, 'token-created', token('b2', { replaces: 'b' }))
  const gets = (role: string, tokenId: string, by: 'token' | 'operator', voter = false): boolean => {
    const { token, claim } = asking('k', 'z', tokenId)
    const request = { claim: { ...claim, name: 'b' }, voter, token } as JoinRequest
    return mayInherit(control, control.roles.get(role) as Role, request, by)
  }
  t.same([gets('ssh', 't', 'token'), gets('names', 't', 'token')], [false, true])
  t.ok(gets('ssh', 'b2', 'token') && gets('ssh', 't', 'operator') && gets('ssh', 't', 'token', true))
})

t.test('members of a cluster that release 0.1.0 created keep their rights until somebody takes them', async t => {
  const control = cluster({ actor: 'operator' })
  t.notOk(limitsMembers(control))
  t.notOk(refused(control, 'role-enabled', {}))
  t.equal(apply(control, 'setting-changed', { key: 'members.write', value: 'own' }).error, null)
  t.ok(refused(control, 'role-enabled', {}))
  t.equal(apply(control, 'setting-changed', { key: 'members.write', value: 'all' }).error, null)
  t.notOk(refused(control, 'role-enabled', {}))
})
