/**
 * Goal: every route answers as the API contract requires, over a real unix socket.
 * Method: each route is called once through the client, and the answer is parsed strictly with the contract's schema.
 */

import type { RouteName } from '@hivemind/api'
import { contract, type RouteContract } from '@hivemind/api/contract'
import { decodeJoinToken, PATHS, tokenProof } from '@hivemind/api/internal'
import { nodeId, wallMs } from '@hivemind/base'
import t from 'tap'
import { accountActor } from '../../../src/audit/actors.ts'
import { storedProof } from '../../../src/membership/token-signature.ts'
import { addMutedProblem, joinRequest, SELF, token } from '../fixtures/fake-node.ts'
import { ARGS } from '../fixtures/route-args.ts'
import { raw, startServer } from '../fixtures/server.ts'

t.test('the applied state and a backup can be exported', async t => {
  const { client } = await startServer(t)
  const { item } = await client.call('state-export')
  t.match(item, { chain: /^0{64}$/, state: { version: 1, appliedIndex: 0 } })
  const pieces: Uint8Array[] = []
  for await (const piece of client.backup()) pieces.push(piece)
  t.equal(Buffer.concat(pieces).toString(), 'HIVEBAK\n')
})

t.test('a member is shown with the facts of its node that can be read', async t => {
  const { client, node } = await startServer(t)
  const show = async () => (await client.call('member-show', { params: { name: 'b' } })).item.facts
  t.equal(await show(), null)
  node.published = { cpu: '{"model":"x","threads":2,"usable":1}', os: '{', later: '1' }
  const facts = await show()
  t.match(facts, { boot: 2, seq: 3, at: '2026-01-02T00:00:00.000Z', cpu: { threads: 2 }, os: null, disks: null })
  t.ok((facts?.ageMs ?? -1) >= 0)
})

t.test('each route answers in the schema of the contract', async t => {
  const { client, node } = await startServer(t)
  node.requests.push(joinRequest('j1'))
  node.tokens.push(
    token('t1'),
    token('t2', { expiresAt: wallMs(1) }),
    token('t3', { usesLeft: 0 }),
    token('t4', { revoked: true })
  )
  addMutedProblem(node)
  for (const name of Object.keys(PATHS) as RouteName[]) {
    const route: RouteContract = contract[name]
    if (route.stream?.when === 'always') continue
    if (name.startsWith('sign-on-')) continue // test/security/remote-access.test.ts has a provider for them.
    const answer = await client.call(name as 'status', ARGS[name] ?? {})
    const read = route.response.safeParse(answer)
    t.ok(read.success, `${name} matches its schema`, { error: read.error?.message, answer })
    t.same(read.data, answer, `${name} has no other fields`)
  }
  t.equal(
    (await client.call('join-token-list')).items.map(({ status }) => status).join(),
    'usable,expired,used,revoked'
  )
})

t.test('the load of the control plane counts every reachable member at one voter', async t => {
  const { client, node } = await startServer(t)
  const [, b] = node.members
  if (b === undefined) throw new Error('b is a member')
  for (let at = 0; at < 40; at++) {
    const id = nodeId(`12D3KooWm${at}`)
    node.members.push({ ...b, id, name: `m${at}`, raft: 'none', condition: at === 0 ? 'unreachable' : 'alive' })
  }
  node.over = { voters: [SELF, b.id] }
  const { items } = await client.call('control-plane-load')
  t.match(items, [
    { name: 'a', followers: 2 },
    { name: 'b', followers: null }
  ])
  t.equal(
    items.reduce((sum, { members }) => sum + members, 0),
    39
  )
  t.ok(
    items.every(({ members }) => members > 5),
    'the members are spread'
  )
})

t.test('a change to members, settings or joins is answered once this node has applied it', async t => {
  const { client, node } = await startServer(t)
  node.requests.push(joinRequest('j1'))
  const names = [
    'member-drain',
    'member-rename',
    'member-tag',
    'config-set',
    'config-unset',
    'join-token-create',
    'join-token-revoke',
    'join-request-approve',
    'join-request-deny'
  ] as const
  let awaited = 0
  node.waitForApplied = async () => {
    awaited = node.end
  }
  for (const name of names) {
    await client.call(name as 'status', ARGS[name])
    t.equal(awaited, node.end, name)
  }
})

t.test('each write route proposes its entry', async t => {
  const { client, node } = await startServer(t)
  node.requests.push(joinRequest('j1'))
  const drafts = async (name: RouteName): Promise<unknown> => {
    await client.call(name as 'status', ARGS[name] ?? {})
    const last = node.asked.at(-1)
    if (last?.type !== 'propose') return last
    return last.drafts.map(({ type, version, actor, reason, body }) => ({ type, version, actor, reason, body }))
  }
  const b = '12D3KooWb'
  const entry = (type: string, body: object, reason = ''): object[] => [
    { type, version: 1, actor: accountActor(), reason, body }
  ]
  t.same(await drafts('member-remove'), entry('member-removed', { member: b }, 'old'))
  t.same(await drafts('member-rename'), entry('member-renamed', { member: b, name: 'z' }, 'moved'))
  t.same(await drafts('member-tag'), entry('member-tagged', { member: b, put: { zone: 'ams' }, drop: ['old'] }))
  t.same(await drafts('leave'), entry('member-left', { member: SELF }, 'moving'))
  t.same(await drafts('control-plane-add'), entry('voter-wanted', { member: b }))
  t.same(await drafts('control-plane-replace'), entry('voter-replaced', { member: SELF, by: b }, 'old'))
  t.same(await drafts('control-plane-remove'), entry('voter-unwanted', { member: SELF }))
  t.same(await drafts('join-token-revoke'), entry('token-revoked', { id: 't1' }))
  t.same(await drafts('join-request-approve'), entry('join-approved', { request: 'j1', by: 'operator' }))
  t.same(
    await drafts('join-request-deny'),
    entry('join-denied', { request: 'j1', code: 'HIVE_JOIN_DENIED', message: 'unknown machine' }, 'unknown machine')
  )
  t.same(
    await drafts('resource-change'),
    entry('resource-changed', {
      id: 'R1',
      name: 'w1',
      definition: { cpus: 4 },
      tags: { env: 'prod' },
      keys: ['ip-10.0.0.1'],
      from: 1,
      parent: ''
    })
  )
  t.same(await drafts('resource-remove'), entry('resource-removed', { id: 'R1', from: 1 }, 'old'))
  t.same(
    await drafts('kind-define'),
    entry('kind-defined', { kind: 'site', schema: { type: 'object' }, from: 0 }, 'new')
  )
  t.same(await drafts('kind-remove'), entry('kind-removed', { kind: 'vm', from: 1 }, 'old'))
  t.match(await drafts('role-enable'), entry('role-enabled', { role: 'lead', from: 3, members: [b], holders: 1 }))
  t.match(
    await drafts('process-add'),
    entry(
      'processes-added',
      {
        member: b,
        enables: [{ role: 'lead', from: 3, members: [SELF, b], config: {} }],
        adds: [{ role: 'lead', template: '', settings: { instances: '2' } }]
      },
      'more'
    )
  )
  t.same(await drafts('process-want'), entry('process-wanted', { id: 'p1-1', from: 1, wanted: 'online' }))
  t.same(
    await drafts('process-remove'),
    entry(
      'process-removed',
      {
        id: 'p1-1',
        from: 1,
        state: 'UNKNOWN',
        forced: true
      },
      'burnt'
    )
  )
  t.same(await drafts('member-drain'), entry('member-drained', { member: b, draining: true }, 'new kernel'))
  t.match(
    await drafts('role-update'),
    entry('role-update-begun', { role: 'lead', from: 3, source: { type: 'path', at: '/new' }, holders: 1 })
  )
  t.same(
    await drafts('role-update-decide'),
    entry('role-update-decided', { role: 'lead', revision: 3, go: false }, 'it falls')
  )
  t.same(await drafts('role-disable'), entry('role-disabled', { role: 'lead', from: 3 }, 'old'))
  t.same(
    await drafts('task-add'),
    entry('task-added', {
      id: 'T3',
      role: 'lead',
      action: 'fill',
      input: { by: 3 },
      members: [SELF],
      any: false,
      queue: 'q',
      holds: false,
      triesMax: 2
    })
  )
  t.same(await drafts('task-retry'), entry('task-retried', { task: 'T1' }, 'mended'))
  t.same(await drafts('task-cancel'), entry('task-cancelled', { task: 'T2' }))
  t.same(
    await drafts('cron-add'),
    entry('cron-added', {
      id: 'hourly',
      schedule: '@hourly',
      zone: 'UTC',
      catchUp: 'last',
      overlaps: false,
      jitterMs: 500,
      task: { role: 'lead', action: 'fill', input: {}, members: [], any: true, queue: '', holds: false, triesMax: 1 }
    })
  )
  t.same(await drafts('cron-remove'), entry('cron-removed', { id: 'nightly' }, 'old'))
  t.same(await drafts('cron-pause'), entry('cron-paused', { id: 'nightly', paused: true }))
  t.match(await drafts('cron-run'), entry('task-added', { id: /^nightly\.[0-9a-f]{10}$/, role: 'lead', any: true }))
  t.same(await drafts('key-claim'), entry('key-claimed', { key: 'port-a/81', holder: 'job' }))
  t.same(await drafts('key-release'), entry('key-released', { key: 'port-a/80', holder: 'job' }))
  t.same(await drafts('epoch-bump'), entry('epoch-bumped', { from: 1 }, 'drill'))
  const key = 'members.failed'
  t.same(await drafts('config-set'), entry('setting-changed', { key, value: 'never' }))
  t.same(await drafts('config-unset'), entry('setting-changed', { key, value: null }))
  t.same(await drafts('control-plane-transfer'), { type: 'transfer', to: b })
})

t.test('a join token contains what a joining node needs, and the log only a public key', async t => {
  const { client, node, lines } = await startServer(t)
  const { item } = await client.call('join-token-create', { body: {} })
  const text = decodeJoinToken(item.token)
  t.match(text, { cluster: 'c1', id: item.id, voters: [SELF] })
  t.equal(item.uses, 1)
  const [row] = node.rows.slice(-1)
  t.match(row?.envelope?.body, { id: item.id, secretHash: storedProof(item.id, tokenProof(text.secret)), uses: 1 })
  t.notMatch(JSON.stringify(row), text.secret)
  t.notMatch(
    JSON.stringify(await client.log.show(node.end)),
    storedProof(item.id, tokenProof(text.secret)),
    'readers of the log do not see the key either'
  )
  t.notMatch(JSON.stringify(lines), item.token)
})

t.test('an agent answers before it stops', async t => {
  const { client, node } = await startServer(t)
  t.same((await client.call('agent-stop', { body: { reason: 'upgrade' } })).item, { pid: 4242 })
  t.same(node.stopped, ['upgrade'])
})

t.test('the metadata of an answer says how recent and reliable it is', async t => {
  const { client, node } = await startServer(t)
  t.match((await client.call('status')).meta, {
    index: 2,
    consistency: 'stale',
    stale: false,
    ageMs: 40,
    leader: 'a',
    degraded: false
  })
  t.match((await client.log.read()).meta, { consistency: 'linearizable', stale: false })
  node.over = { degraded: true, degradedReason: '2 of 3 voters are gone', leader: null }
  t.match((await client.call('status')).meta, { stale: true, leader: null, degraded: true })
})

t.test('a failing health check is named, with status 503 and Retry-After', async t => {
  const { node, socketPath } = await startServer(t)
  t.match(await raw({ socketPath }, 'GET', '/healthz'), { status: 200, text: /"checks":\[\]/ })
  node.over = { degraded: true, degradedReason: '2 of 3 voters are gone', leader: null }
  const answer = await raw({ socketPath }, 'GET', '/healthz?level=control')
  t.match(answer, { status: 503, headers: { 'retry-after': '1', 'content-type': /^application\/json/ } })
  t.match(JSON.parse(answer.text), {
    status: 'failing',
    checks: [
      { name: 'leader', ok: false },
      { name: 'quorum', reason: '2 of 3 voters are gone' }
    ]
  })
  t.equal((await raw({ socketPath }, 'GET', '/livez')).status, 200)
  t.equal((await raw({ socketPath }, 'GET', '/readyz')).status, 200)
  node.over = { phase: 'joining' }
  t.equal((await raw({ socketPath }, 'GET', '/readyz?verbose')).status, 503)
})

t.test('metrics have the OpenMetrics format', async t => {
  const { socketPath } = await startServer(t)
  const { text, headers } = await raw({ socketPath }, 'GET', '/metrics')
  t.match(headers['content-type'], /^application\/openmetrics-text/)
  t.match(text, /^hivemind_raft_is_leader 1$/m)
  t.match(text, /^hivemind_refused_frames_total\{reason="wrong \\"cluster\\""\} 2$/m)
  t.ok(text.endsWith('# EOF\n'))
  for (const line of text.trimEnd().split('\n'))
    t.match(line, /^(# (TYPE|UNIT|HELP|EOF)|hivemind_[a-z_]+(\{[a-z_]+=".*"\})? [0-9.e+-]+$)/)
})

t.test('the parent of a resource is a member or a resource, by name', async t => {
  const { client, node } = await startServer(t)
  const create = async (parent: string): Promise<unknown> => {
    await client.call('resource-create', { body: { kind: 'vm', name: 'w', parent } })
    const last = node.asked.at(-1)
    return last?.type === 'propose' ? last.drafts[0]?.body : last
  }
  t.match(await create('b'), { parent: '12D3KooWb' })
  t.match(await create('w1'), { parent: 'R1' })
  t.match(await create('vm/w1'), { parent: 'R1' })
  await t.rejects(create('nothing'), { code: 'HIVE_NOT_FOUND' })
})

t.test('a resource is shown with the observations of roles', async t => {
  const { client, node } = await startServer(t)
  const show = async () => (await client.call('resource-show', { params: { name: 'w1' } })).item.observed
  t.same(await show(), [], 'there are no observations')
  node.published = { 'seen/lead/:r1': '{"at":5,"value":{"up":true}}', 'seen/lead/:r9': '{"at":5,"value":1}' }
  t.match(await show(), [
    {
      member: 'a',
      role: 'lead',
      at: '1970-01-01T00:00:00.005Z',
      reachable: true,
      boot: 2,
      seq: 3,
      value: { up: true }
    }
  ])
  t.same((await client.call('resource-show', { params: { name: 'shop' } })).item.observed, [], 'of another kind')
  t.match(
    (await client.call('member-show', { params: { name: 'a' } })).item.observed,
    [{ resource: 'vm/w1', id: 'R1', role: 'lead', value: { up: true } }],
    'without those of removed resources'
  )
})

t.test('resources are selected by kind, tags and parent', async t => {
  const { client } = await startServer(t)
  const found = async (query: object): Promise<string> =>
    (await client.call('resource-list', { query })).items.map(({ name }) => name).join()
  t.equal(await found({ selector: 'env=prod' }), 'w1')
  t.equal(await found({ selector: '!env' }), 'shop,a.site-1,ann,ann-1')
  t.equal(await found({ kind: 'site' }), 'shop')
  t.equal(await found({ parent: 'w1' }), 'shop')
  t.equal(await found({ selector: 'env=prod', inherited: 'true' }), 'w1,shop', 'shop inherits the tags of w1')
  await t.rejects(found({ selector: 'a b' }), { code: 'HIVE_SELECTOR' })
  const { items } = await client.call('key-list', { query: { selector: 'env=prod' } })
  t.same(
    items.map(({ key }) => key),
    ['name-vm/w1', 'ip-10.0.0.1'],
    'a key without a resource has no tags'
  )
})

t.test('a task shows what it waits for, and its result at each target', async t => {
  const { client } = await startServer(t)
  const { items } = await client.call('task-list')
  t.same((await client.status()).unmet, [{ role: 'lead', capability: 'dns.records/1' }])
  t.match(items, [
    { id: 'T1', state: 'failed', targets: { failed: 1, done: 0 }, waitsFor: '' },
    { id: 'T2', state: 'open', open: 1, targets: { waiting: 1 }, waitsFor: 'its role to start' }
  ])
  const chosen = async (selector: string): Promise<string> =>
    (await client.call('task-list', { query: { selector } })).items.map(({ id }) => id).join()
  t.equal(await chosen('node=a,state=failed'), 'T1')
  t.equal(await chosen('role=lead,state!=failed'), 'T2')
  t.equal(await chosen('zone=nowhere'), '')
  await t.rejects(chosen('a b'), { code: 'HIVE_SELECTOR' })
  t.match((await client.call('task-show', { params: { id: 'T1' } })).item.ledger, [
    { target: 'a', state: 'failed', attempt: 1, by: 'a', problem: 'it leaks' }
  ])
  t.match((await client.call('ledger-list')).items, [{ task: 'T1' }, { task: 'T2', state: 'waiting' }])
  await t.rejects(client.call('task-show', { params: { id: 'T9' } }), { code: 'HIVE_NOT_FOUND' })
  await t.rejects(client.call('task-add', { body: { role: 'lead', action: 'fill', selector: 'zone=ams' } }), {
    code: 'HIVE_NOT_FOUND'
  })
})

t.test('the reply to an update names the actions of the new version', async t => {
  const { client, node } = await startServer(t)
  const described = await node.describeRole()
  node.describeRole = async () => ({ ...described, actions: [{ name: 'trim', about: '', repeatable: true }] })
  const { item } = await client.call('role-update', { params: { name: 'lead' }, body: { dryRun: true } })
  t.same(item.role.actions, ['trim'])
})
