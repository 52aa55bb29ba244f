/** What `why` tells of resources and nodes, with a role that the core does not know. Uses a real log and database. */
import t from 'tap'
import { claimOf, LoggedCluster } from './logged-cluster.ts'

const ROLE = { byRole: true } as const
const LEADER = { actor: 'leader' }

for (const [log, isIndexing] of [
  ['a new log', true],
  ['the log of an older release', false]
] as const) {
  t.test(`a removed resource is followed back to the measurement and to the person, in ${log}`, async t => {
    const cluster = await LoggedCluster.found(t, isIndexing)
    cluster.create('mall/west')
    const crowd = cluster.record('counted', {}, { reason: '12 people wait' })
    let cause = cluster.create('till/t1', {}, { ...ROLE, cause: crowd })
    for (const reason of ['it boots', 'it is open']) cause = cluster.change('till/t1', {}, { ...ROLE, cause, reason })
    cluster.remove('mall/west', { reason: 'It is sold.' })
    cause = cluster.change('till/t1', {}, { ...ROLE, cause: 'removed mall/west', reason: 'it closes' })
    cause = cluster.change('till/t1', {}, { ...ROLE, cause, reason: 'it is empty' })
    cluster.remove('till/t1', { ...ROLE, cause })
    t.strictSame(await cluster.why('t1'), [
      'till/t1 (gone)',
      'At 12:12:00, the role shop removed till/t1.',
      'That goes back to 12:10:00, when the role shop changed it: it closes.',
      'That goes back to 12:09:00, when ann removed mall/west: It is sold.',
      '= person person:ann',
      'At 12:08:00, the role shop changed till/t1: it is open.',
      'That goes back to 12:06:00, when the role shop created it.',
      'That goes back to 12:05:00, when the role shop recorded: 12 people wait.',
      '= measurement role:shop'
    ])
  })

  t.test(`a write that lost against another one is not told, in ${log}`, async t => {
    const cluster = await LoggedCluster.found(t, isIndexing)
    cluster.create('till/t1', { definition: { size: 1 } })
    cluster.change('till/t1', { definition: { size: 2 } })
    cluster.change('till/t1', { definition: { size: 9 }, from: 1 }, { actor: 'person:eve@a' })
    cluster.create('till/t1', {}, { actor: 'person:eve@a' })
    cluster.change('till/t1', { definition: { size: 3 } }, { actor: 'token:ci@a' })
    t.strictSame(
      (await cluster.why('t1')).filter(line => line.startsWith('At')),
      [
        'At 12:08:00, the token ci changed till/t1 (size from 2 to 3).',
        'At 12:05:00, ann changed till/t1 (size from 1 to 2).',
        'At 12:04:00, ann created till/t1.'
      ]
    )
  })
}

t.test('a change without a reason is described by its fields, without private values', async t => {
  const cluster = await LoggedCluster.found(t)
  cluster.write('kind-defined', {
    kind: 'till',
    from: 0,
    schema: { type: 'object', properties: { size: { type: 'integer', default: 1 } } }
  })
  cluster.create(
    'till/t1',
    { definition: { state: 'new', password: 'a', url: 'x' } },
    { ...ROLE, actor: 'person:bob@b via role:shop@a' }
  )
  const definition = { size: 1, state: 'open', password: 'hunter2', url: 'pg://bob:hunter2@db' }
  cluster.change('till/t1', { definition, parent: claimOf('a').id }, ROLE)
  t.strictSame(await cluster.why('till/t1'), [
    'till/t1',
    'At 12:06:00, the role shop changed till/t1 (state from new to open, password, url, its parent from none to node/a).',
    '= unknown role:shop',
    'At 12:05:00, bob created till/t1.',
    '= person person:bob',
    'The log does not show why the role shop did that.'
  ])
})

t.test('the changes of an application are told without its fields', async t => {
  const cluster = await LoggedCluster.found(t)
  let definition: object = { version: 1, wanted: 1, scale: {} }
  cluster.create('hivemind-app/shop', { definition }, { reason: 'release 1 (apply)' })
  const latest = async () => (await cluster.why('shop'))[1]?.replace(/^At \S+ ann /, '')
  t.equal(await latest(), 'ordered release 1 of app/shop.')
  for (const [fields, reason, told] of [
    [{ version: 2, wanted: 2, past: [{}], limited: true }, 'a fix', 'ordered release 2 of app/shop: a fix.'],
    [{ rollout: {} }, 'release 2: returning: web: it crashed', 'gave up release 2 of app/shop: web: it crashed.'],
    [{ wanted: 3 }, 'release 3 (env)', 'ordered release 3 of app/shop to change variables.'],
    [{ canaryPercent: 5 }, '', 'gave 5 % of the requests to the canary of app/shop.'],
    [{ scale: { web: 3, mail: 0 } }, '', 'scaled web to 3 and mail to 0 in app/shop.'],
    [{ stopped: ['db', 'web'] }, '', 'stopped db, web in app/shop.'],
    [{ stopped: ['web'] }, '', 'started db in app/shop.'],
    [{ version: 9, limited: false }, '', 'changed app/shop.'],
    [{ removing: true }, '', 'ordered the removal of app/shop.']
  ] as const) {
    definition = { ...definition, ...fields }
    cluster.change('hivemind-app/shop', { definition }, { reason })
    t.equal(await latest(), told)
  }
})

t.test('a cause that is no earlier entry ends the story', async t => {
  const cluster = await LoggedCluster.found(t)
  for (const [at, cause] of ['4', '999', '0', '-1', '1e0', 'removed till/none', 'removed /'].entries()) {
    cluster.create(`till/t${at}`, {}, { ...ROLE, cause })
    t.match(
      await cluster.explain(`t${at}`),
      [{ stories: [{ steps: { length: 1 }, origin: { type: 'unknown' } }] }],
      cause
    )
  }
})

t.test('a reason is no measurement if its cause is not found, or its writer is unknown', async t => {
  const cluster = await LoggedCluster.found(t)
  const grounds = { ...ROLE, cause: 'removed mall/west', reason: 'its mall is gone' }
  cluster.create('till/t1', {}, grounds)
  t.match((await cluster.why('t1')).slice(2), ['= unknown role:shop', /does not show why/])
  cluster.create('till/t2', {}, { actor: '', reason: 'I want it' })
  t.equal((await cluster.why('t2')).at(-1), '= unknown ')
  cluster.create('mall/west')
  cluster.remove('mall/west')
  await cluster.compact()
  cluster.create('till/t3', {}, grounds)
  t.match((await cluster.why('t3')).slice(2), ['= unknown role:shop', /does not go back/])
})

t.test('many long chains to one origin are not all followed', async t => {
  const cluster = await LoggedCluster.found(t)
  const origin = cluster.create('till/t1')
  for (let chain = 0; chain < 5; chain++) {
    let cause = origin
    for (let count = 0; count < 150; count++) cause = cluster.record('passed', {}, { cause })
    cluster.change('till/t1', {}, { ...ROLE, cause })
  }
  t.match((await cluster.why('t1')).at(-1), /^There are earlier causes before entry \d+: hivemind log show \d+\.$/)
})

t.test('a long history is told in a few sentences, and always with the creation', async t => {
  const cluster = await LoggedCluster.found(t)
  let cause = cluster.create('till/t1')
  for (let count = 0; count < 300; count++) cause = cluster.change('till/t1', {}, { ...ROLE, cause, reason: 'again' })
  t.match((await cluster.why('t1')).slice(3), [
    '= unknown role:shop',
    'At 12:04:00, ann created till/t1.',
    '= person person:ann',
    /^There are earlier causes before entry 105/
  ])
  for (let size = 0; size < 60; size++) cluster.change('till/t1', { definition: { size } })
  t.match(
    (await cluster.why('t1')).filter(line => line.startsWith('At')),
    Object.assign([/58 to 59/, /57 to 58/, /56 to 57/, /created/], { length: 4 })
  )
})

t.test('a name stands for the latest object of each kind that had it', async t => {
  const cluster = await LoggedCluster.found(t)
  for (const object of ['till/a', 'mall/a']) {
    cluster.create(object)
    cluster.remove(object)
  }
  const id = `R${cluster.create('till/a', { keys: ['ip-10.0.0.9'] })}`
  cluster.create('hivemind-app/a')
  const found = async (text: string): Promise<string> =>
    (await cluster.explain(text)).map(({ object, exists }) => (exists ? object : `(${object})`)).join(' ')
  t.equal(await found('a'), 'node/a till/a hivemind-app/a (mall/a)')
  t.same(await Promise.all(['node/a', 'app/a', 'mall/a', id, 'R6', '10.0.0.9'].map(found)), [
    'node/a',
    'hivemind-app/a',
    '(mall/a)',
    'till/a',
    '(mall/a)',
    'till/a'
  ])
  cluster.create('till/entrance')
  await t.rejects(found('entrnace'), { message: /entrance/ })
  await t.rejects(found('shelf/a'), { code: 'HIVE_NOT_FOUND', message: 'with that name there is node/a, till/a' })
  await t.rejects(found('b'), {
    code: 'HIVE_NOT_FOUND',
    message: 'there is no node, resource, role, service or secret "b", and the log has none'
  })
})

t.test('a note says when the log no longer reaches back far enough', async t => {
  const cluster = await LoggedCluster.found(t)
  const cause = cluster.create('mall/west')
  cluster.create('till/old')
  await cluster.compact()
  cluster.create('till/new', {}, { ...ROLE, cause, reason: 'the mall needs it' })
  cluster.remove('till/old')
  const cut = /^This node's log does not go back that far: it begins with entry \d\d+\./
  t.match(await cluster.why('west'), ['mall/west', 'It has existed since 12:04:00.', cut])
  t.match(await cluster.why('new'), ['till/new', /created till\/new: the mall needs it/, '= unknown role:shop', cut])
  t.match(await cluster.why('old'), ['till/old (gone)', /ann removed till\/old/, '= person person:ann', cut])
})

t.test('a node is followed back to the token that let it in, its failure, and who drained it', async t => {
  const cluster = await LoggedCluster.found(t)
  const member = cluster.join('b')
  cluster.write('member-drained', { member, draining: true }, { actor: 'account:root@a', reason: 'new disk' })
  const accusers = [{ id: claimOf('a').id, missed: 3, denied: 0, silentTicks: 99, connected: false }]
  const cause = cluster.write('member-failed', { member, incarnation: 1, observers: 1, accusers }, LEADER)
  cluster.write('member-removed', { member }, { ...LEADER, cause })
  const told = await cluster.why('b')
  t.strictSame(told, [
    'node/b (gone)',
    'At 12:09:00, the leader removed node/b.',
    'That goes back to 12:08:00, when it became unreachable for 1 of its 1 observers.',
    '= measurement leader',
    'At 12:07:00, root on node a drained node/b: new disk.',
    '= person account:root',
    'At 12:06:00, node/b joined with a token.',
    'That goes back to 12:04:00, when ann created the join token T1.',
    '= person person:ann'
  ])
  cluster.control.tombstones.clear()
  t.strictSame(await cluster.why('node/b'), told, 'also when the state has forgotten it')
})

t.test('times are those of the zone of the caller, with a date unless they are of today', async t => {
  const cluster = await LoggedCluster.found(t)
  t.match(await cluster.why('a', 'Asia/Tokyo'), [
    'node/a',
    'At 21:01:00, root on node a founded the cluster with node/a.'
  ])
  await cluster.compact()
  await cluster.compact()
  cluster.create('till/t1')
  t.match(await cluster.why('t1'), ['till/t1', 'At 2030-01-02 08:04:00, ann created till/t1.'])
  await t.rejects(cluster.why('a', 'Mars/Base'), { code: 'HIVE_API_BAD_REQUEST', message: 'found "Mars/Base"' })
})

t.test('a reason appears once, and a change of "enabled" becomes the verb', async t => {
  const cluster = await LoggedCluster.found(t)
  const reason = 'ticket 42'
  cluster.create('till/t1', { definition: { enabled: true, reason: '' } })
  cluster.change('till/t1', { definition: { enabled: false, reason } }, { reason })
  cluster.change('till/t1', { definition: { enabled: true, reason: '', size: 2 } })
  const request = { request: 'j1', claim: claimOf('c'), voter: false, token: null, via: claimOf('a').id }
  cluster.write('join-requested', request, LEADER)
  cluster.write('join-denied', { request: 'j1', code: 'HIVE_JOIN_DENIED', message: reason }, { reason })
  t.strictSame(
    [...(await cluster.why('t1')), ...(await cluster.why('c'))].filter(line => line.startsWith('At')),
    [
      'At 12:06:00, ann enabled till/t1 (size set to 2).',
      'At 12:05:00, ann disabled till/t1: ticket 42.',
      'At 12:04:00, ann created till/t1.',
      'At 12:08:00, ann did not let node/c join: ticket 42.'
    ]
  )
})

t.test('without a quorum, a node that does not answer is named as a cause', async t => {
  const cluster = await LoggedCluster.found(t)
  const cases = [
    [true, 'suspect', 1],
    [true, 'alive', 0],
    [false, 'suspect', 0]
  ] as const
  for (const [degraded, condition, count] of cases) {
    cluster.seen = { degraded, members: [{ name: 'a', condition }] }
    t.equal((await cluster.explain('a'))[0]?.causes?.filter(({ type }) => type === 'silent').length, count)
  }
})
