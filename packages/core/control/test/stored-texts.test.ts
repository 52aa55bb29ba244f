/**
 * Goal: texts that are stored in the state are the same in all releases. With other texts the hash of the state would
 * differ between members of different releases, which they take for divergence.
 * Method: every way to store a text, against the texts of the first release.
 */
import { LIMITS, nodeId, wallMs } from '@hivemind/base'
import t from 'tap'
import type { Control, EntryBodies } from '../src/index.ts'
import { apply, asking, claimOf, enabling, founded, token } from './fixtures/entries.ts'

/** Ask for a name, approve, and return the stored reason of the denial. */
function denial(control: Control, body: EntryBodies['join-requested'], by: 'token' | 'operator' = 'token'): string {
  apply(control, 'join-requested', body)
  apply(control, 'join-approved', { request: body.request, by }, { at: 2_000_000 })
  const { code, message } = control.requests.get(body.request) ?? {}
  return `${code}: ${message}`
}

const join = (control: Control, id: string, voter = false): void => {
  apply(control, 'join-requested', asking(`join-${id}`, id, null, voter))
  apply(control, 'join-approved', { request: `join-${id}`, by: 'operator' })
}

const fail = (control: Control, id: string): void => {
  const accusers = [{ id: nodeId('a'), missed: 2, denied: 0, silentTicks: 9, connected: false }]
  apply(control, 'member-failed', { member: nodeId(id), incarnation: 0, observers: 1, accusers })
}

t.test('the reasons of denied join requests', async t => {
  const control = founded()
  for (const id of ['revoked', 'used', 'valid']) apply(control, 'token-created', token(id, { expiresAt: wallMs(9e6) }))
  apply(control, 'token-created', token('expired'))
  apply(control, 'token-revoked', { id: 'revoked' })
  apply(control, 'join-requested', asking('J0', 'b', 'used'))
  apply(control, 'join-approved', { request: 'J0', by: 'token' })
  const forged = { ...asking('J2', 'c', 'valid'), token: { id: 'valid', secretHash: 'f'.repeat(64) } }
  t.same(
    [
      denial(control, asking('J1', 'c')),
      denial(control, asking('J1b', 'c', 'none')),
      denial(control, forged),
      denial(control, asking('J3', 'c', 'revoked')),
      denial(control, asking('J4', 'c', 'expired')),
      denial(control, asking('J5', 'c', 'used')),
      denial(control, asking('J6', 'c', 'valid', true))
    ],
    [
      'HIVE_TOKEN_UNKNOWN: the request came without a join token',
      'HIVE_TOKEN_UNKNOWN: join token "none" does not exist',
      'HIVE_TOKEN_FORGED: the secret of join token "valid" is wrong',
      'HIVE_TOKEN_REVOKED: join token "revoked" was revoked',
      'HIVE_TOKEN_EXPIRED: join token "expired" expired 1000 s ago',
      'HIVE_TOKEN_USED: join token "used" has been used 1 of 1 times',
      'HIVE_TOKEN_NOT_FOR_VOTER: join token "valid" admits members, and a voter asks'
    ]
  )
})

t.test('the reasons that do not depend on a token', async t => {
  const control = founded()
  const late = { ...asking('J1', 'x'), claim: claimOf('x', 'b') }
  apply(control, 'join-requested', late)
  join(control, 'b')
  apply(control, 'join-approved', { request: 'J1', by: 'operator' })
  const replacing = (request: string, name: string): EntryBodies['join-requested'] => ({
    ...asking(request, 'y'),
    claim: claimOf('y', name),
    replaces: true
  })
  const decide = (request: string): string => {
    apply(control, 'join-approved', { request, by: 'operator' })
    return `${control.requests.get(request)?.code}: ${control.requests.get(request)?.message}`
  }
  const texts = [`${control.requests.get('J1')?.code}: ${control.requests.get('J1')?.message}`]
  fail(control, 'b')
  apply(control, 'join-requested', replacing('J2', 'b'))
  apply(control, 'member-returned', { member: nodeId('b'), incarnation: 1 })
  texts.push(decide('J2'))
  fail(control, 'b')
  apply(control, 'join-requested', replacing('J3', 'b'))
  apply(control, 'setting-changed', { key: 'members.failed', value: 'never' })
  texts.push(decide('J3'))
  apply(control, 'setting-changed', { key: 'members.failed', value: null })
  apply(control, 'join-requested', replacing('J4', 'b'))
  apply(control, 'voter-wanted', { member: nodeId('b') })
  texts.push(decide('J4'))
  apply(control, 'voter-unwanted', { member: nodeId('b') })
  apply(control, 'join-requested', replacing('J5', 'b'))
  apply(control, 'member-removed', { member: nodeId('b') })
  texts.push(decide('J5'))
  for (let at = 1; at < LIMITS.votersMax; at++) join(control, `v${at}`, true)
  texts.push(denial(control, asking('J6', 'z', null, true), 'operator'))
  join(control, 'c')
  fail(control, 'c')
  const successor = { ...asking('J7', 'd'), claim: claimOf('d', 'c'), replaces: true as const }
  apply(control, 'join-requested', successor)
  apply(control, 'join-approved', { request: 'J7', by: 'operator' })
  texts.push(control.tombstones.get(nodeId('c'))?.reason ?? '')
  t.same(texts, [
    'HIVE_NAME_TAKEN: "b" is held by b at b.example:7400',
    'HIVE_REPLACE_ALIVE: "b" is b at b.example:7400, and the cluster reaches it',
    'HIVE_MEMBER_KEPT: "b" is unreachable, and members.failed is "never"',
    'HIVE_REPLACE_VOTER: "b" is a voter, and its successor does not ask to be one',
    'HIVE_REPLACE_NOBODY: no member is called "b"',
    'HIVE_VOTER_LIMIT: the cluster wants 7 voters already, at most 7',
    'replaced by d'
  ])
})

t.test('the notes of cron ticks, and the problem of a lost target', async t => {
  const control = founded()
  join(control, 'b')
  apply(control, 'role-enabled', enabling('web', { holders: 0 }))
  const add = (id: string, over: object = {}, overlaps = true): void => {
    const task = {
      role: 'web',
      action: 'fill',
      input: {},
      members: [],
      any: false,
      queue: '',
      holds: false,
      triesMax: 1,
      ...over
    }
    apply(control, 'cron-added', {
      id,
      schedule: '* * * * *',
      zone: 'UTC',
      catchUp: 'all',
      overlaps,
      jitterMs: 0,
      task
    })
  }
  const tick = (id: string, scheduled: number, run = true): string => {
    const after = control.jobs.get(id)?.tickedAt ?? wallMs(0)
    apply(control, 'cron-ticked', { id, scheduled: wallMs(scheduled), after, missed: 0, run })
    return control.jobs.get(id)?.history.at(-1)?.note ?? ''
  }
  add('skips')
  add('waits', {}, false)
  add('tags', { selector: 'zone=ams' })
  add('stranger', { members: [nodeId('b')] })
  add('twice')
  tick('waits', 1_000)
  const texts = [tick('skips', 1_000, false), tick('waits', 2_000), tick('tags', 1_000), tick('twice', 1_000)]
  texts.push(tick('twice', 1_001))
  apply(control, 'member-removed', { member: nodeId('b') })
  texts.push(control.ledger.get('waits.1/b')?.problem ?? '', tick('stranger', 1_000))
  apply(control, 'role-enabled', enabling('web', { holders: 0, from: 1, actions: [] }))
  texts.push(tick('skips', 2_000))
  apply(control, 'role-enabled', enabling('web', { holders: 1, from: 2 }))
  texts.push(tick('skips', 3_000))
  apply(control, 'role-disabled', { role: 'web', from: 3 })
  texts.push(tick('skips', 4_000))
  t.same(texts, [
    'nobody was there for it',
    'waits.1 is not over yet',
    'no holder of web has the tags zone=ams',
    '',
    'HIVE_TASK_TAKEN: twice.1 is a task already',
    'it holds the role no more',
    'HIVE_TASK_TARGETS: b does not hold role web',
    'HIVE_TASK_ACTION: role web has no action "fill"; it has none',
    'HIVE_TASK_TARGETS: nobody holds role web',
    'HIVE_ROLE_UNKNOWN: no role "web" is enabled'
  ])
})

t.test('the first epoch', async t => {
  t.equal(founded().epochs[0]?.reason, 'the cluster was created')
})
