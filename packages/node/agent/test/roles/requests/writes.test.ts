/** A write of a role resolves when the role has seen it, or fails with the reason. Real processes, fake leader. */
import { index } from '@hivemind/base'
import t from 'tap'
import { makeNode, role, until, writeSimpleRole } from '../../fixtures/role-node.ts'

const WRITES = `reconcile: async (_, { propose, log }) => {
  const error = await propose({ type: 'event-appended', body: { event: 'x', payload: 0 } }, { cause: 5 })
    .then(({ index }) => ({ code: 'seen', message: index }), error => error)
  log('info', error.code + ': ' + error.message)
}`

t.test('a write is answered only after the role was sent the state that contains it', async t => {
  const { roles, grant, enable, control, conditions, drafts, lines } = makeNode()
  conditions.behind = true
  enable(role('waits', writeSimpleRole('waits', WRITES)))
  grant('waits', 7)
  await until('the write', () => drafts.length > 0)
  t.match(drafts[0], { cause: '5' })
  // The process answers in order, so an answer to its write would be here.
  await t.rejects(roles.ask('waits', 'nothing', {}, true, 5_000), { code: 'HIVE_ROLE_ASK' })
  t.same(lines, [])
  control.appliedIndex = index(9)
  roles.reconcile()
  await until('the answer', () => lines.includes('seen: 9'))
  await roles.stop()
})

t.test('a write that this node cannot see without a quorum is reported as written', async t => {
  const { roles, grant, enable, conditions, drafts, lines } = makeNode()
  conditions.behind = true
  enable(role('cut', writeSimpleRole('cut', `degraded: 'continue', ${WRITES}`), { degraded: 'continue' }))
  grant('cut', 7)
  await until('the write', () => drafts.length > 0)
  conditions.degraded = true
  roles.reconcile()
  t.match(
    await until('the error', () => lines.find(line => line.startsWith('HIVE_'))),
    /^HIVE_ROLE_BEHIND: the write is entry 9, .* lost the quorum/
  )
  await roles.stop()
})

t.test('a role that is revoked while it waits ends at once', async t => {
  const { roles, grant, enable, conditions, drafts, lines } = makeNode()
  conditions.behind = true
  enable(role('leaves', writeSimpleRole('leaves', WRITES)))
  grant('leaves', 7)
  await until('the write', () => drafts.length > 0)
  grant('leaves', null)
  t.match(await until('the error', () => lines.find(line => line.startsWith('HIVE_'))), /^HIVE_ROLE_REVOKED: .*unknown/)
  await roles.stop()
})

t.test('a role reads the resources that it declares, and no others', async t => {
  const { roles, grant, enable, lines } = makeNode()
  enable(
    role(
      'reads',
      writeSimpleRole(
        'reads',
        `reconcile: async (_, { resources, log }) => {
    log('info', 'site: ' + await resources.find('site', 'a'))
    await resources.find('vm', 'b').catch(({ code }) => log('info', 'vm: ' + code))
  }`
      )
    )
  )
  grant('reads', 7)
  await until('both', () => lines.some(line => line.startsWith('vm: ')))
  t.same(
    lines.filter(line => /^(site|vm): /.test(line)),
    ['site: null', 'vm: HIVE_ROLE_UNDECLARED']
  )
  await roles.stop()
})

t.test('many writes go to the leader in batches, and each has a result', async t => {
  const { roles, grant, enable, drafts, requests, lines } = makeNode()
  enable(
    role(
      'many',
      writeSimpleRole(
        'many',
        `reconcile: async (_, { proposeAll, log }) => {
    const eventOf = (_, payload) => ({ type: 'event-appended', body: { event: 'x', payload } })
    const facts = Array.from({ length: 501 }, eventOf)
    const results = await proposeAll(facts, { cause: 5 })
    log('info', 'written: ' + results.filter(({ position }) => position?.index === 9).length)
  }`
      )
    )
  )
  grant('many', 7)
  await until('the results', () => lines.includes('written: 501'))
  t.same(requests, [100, 100, 100, 100, 100, 1])
  t.match(drafts.at(-1), {
    type: 'role-wrote',
    cause: '5',
    body: { role: 'many', fence: 7, fact: { body: { payload: 500 } } }
  })
  await roles.stop()
})

t.test('each write has its own cause and reason, which is cut to what an entry takes', async t => {
  const { roles, grant, enable, drafts, lines } = makeNode()
  enable(
    role(
      'tells',
      writeSimpleRole(
        'tells',
        `reconcile: async (_, { propose, proposeAll, log }) => {
    const fact = { type: 'event-appended', body: { event: 'x', payload: 0 } }
    await propose(fact, { cause: { removed: 'pool/web' }, reason: '\\u20ac'.repeat(999) })
    await proposeAll([fact, { ...fact, cause: 6, reason: 'own' }], { cause: 5, reason: 'shared' })
    log('info', 'written')
  }`
      )
    )
  )
  grant('tells', 7)
  await until('the results', () => lines.includes('written'))
  t.same(
    drafts.slice(0, 3).map(({ cause, reason }) => [cause, reason]),
    [
      ['removed pool/web', `${'\u20ac'.repeat(340)}\ufffd`],
      ['5', 'shared'],
      ['6', 'own']
    ]
  )
  t.same(Object.keys(Object(drafts[2]?.body).fact), ['type', 'body'])
  await roles.stop()
})

t.test('a refreshed view contains what was committed before', async t => {
  const { roles, grant, enable, control, conditions, lines } = makeNode()
  conditions.behind = true
  enable(
    role(
      'fresh',
      writeSimpleRole(
        'fresh',
        `reconcile: async (_, { refresh, log }) => {
    log('info', 'asks')
    await refresh()
    log('info', 'knows')
  }`
      )
    )
  )
  grant('fresh', 7)
  await until('the request', () => lines.includes('asks'))
  await t.rejects(roles.ask('fresh', 'nothing', {}, true, 5_000), { code: 'HIVE_ROLE_ASK' })
  t.notOk(lines.includes('knows'))
  control.appliedIndex = index(9)
  roles.reconcile()
  await until('the answer', () => lines.includes('knows'))
  await roles.stop()
})
