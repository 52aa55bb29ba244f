/**
 * The state is bounded: beyond a limit something is refused or dropped, the same on every replica.
 */
import { index, LIMITS, nodeId } from '@hivemind/base'
import t from 'tap'
import { type Control, exportState, importState, precheck, previousAnswer, recomputeHash } from '../src/index.ts'
import { VALUES_PER_ANSWER } from '../src/session-answers.ts'
import { apply, asking, claimOf, draftOf, founded, token } from './fixtures/entries.ts'

const event = (control: Control, session: string, sequence: number) =>
  apply(control, 'event-appended', { event: 'load', payload: 0 }, { session, sequence })

t.test('a full table of join requests drops decided ones, and refuses new ones when all are waiting', async t => {
  let control = founded()
  for (let at = 0; at < LIMITS.joinRequestsMax; at++) apply(control, 'join-requested', asking(`J${at}`, `m${at}`))
  t.equal(apply(control, 'join-requested', asking('K1', 'k1')).error?.code, 'HIVE_JOIN_LIMIT')
  t.equal(precheck(control, draftOf('join-requested', asking('K1', 'k1')))?.code, 'HIVE_JOIN_LIMIT')
  t.equal(apply(control, 'join-requested', asking('K2', 'm7')).error, null, 'a node may replace its own request')
  for (const request of ['J9', 'J3']) apply(control, 'join-denied', { request, code: 'HIVE_JOIN_DENIED', message: '' })
  const restarted = importState(exportState(control))
  if ('code' in restarted) throw new Error(restarted.message)
  control = restarted
  t.equal(apply(control, 'join-requested', asking('K3', 'k3')).error, null)
  t.notOk(control.requests.has('J9'), 'the one that was decided first is dropped')
  t.ok(control.requests.has('J3'))
  t.equal(control.requests.size, LIMITS.joinRequestsMax)
})

t.test('tokens beyond the limit are refused until a new epoch collects used ones', async t => {
  const control = founded()
  for (let at = 0; at < LIMITS.tokensMax; at++) apply(control, 'token-created', token(`t${at}`))
  t.equal(apply(control, 'token-created', token('more')).error?.code, 'HIVE_TOKEN_LIMIT')
  apply(control, 'token-revoked', { id: 't5' })
  apply(control, 'epoch-bumped', { from: control.epoch })
  t.equal(apply(control, 'token-created', token('more')).error, null)
})

t.test('the least recently used session is dropped first', async t => {
  const control = founded()
  for (let at = 0; at < LIMITS.sessionsMax; at++) event(control, `s${at}`, 1)
  event(control, 's0', 2)
  event(control, 'new', 1)
  t.equal(control.sessions.size, LIMITS.sessionsMax)
  t.same(control.hash, recomputeHash(control))
  t.equal(previousAnswer(control, 's1', 1), null)
  t.match(previousAnswer(control, 's0', 1), { index: 2 })
})

t.test('answers far back in the log expire, also after a restart', async t => {
  const control = founded()
  event(control, 'early', 1)
  event(control, 'early', 2)
  control.appliedIndex = index(LIMITS.answersReach - 1) // As if other entries had been applied.
  event(control, 'late', 1)
  t.match(previousAnswer(control, 'early', 1), { index: 2 }, 'not yet')
  control.appliedIndex = index(control.appliedIndex + LIMITS.answersReach / 2)
  for (let sequence = 2; sequence < LIMITS.answersReach / 100 + 2; sequence++) event(control, 'late', sequence)
  t.same(control.hash, recomputeHash(control))
  const restarted = importState(exportState(control))
  if ('code' in restarted) throw new Error(restarted.message)
  t.equal(control.sessions.get('early')?.answers.values.length, VALUES_PER_ANSWER, 'and are removed from memory')
  for (const state of [control, restarted]) {
    t.match(previousAnswer(state, 'late', LIMITS.answersReach / 100), { term: 1 })
    t.equal(state.answerCount, LIMITS.sessionAnswersMax + 1)
    t.equal(previousAnswer(state, 'early', 1), null)
    t.equal(event(state, 'early', 1).error?.code, 'HIVE_SESSION_FORGOTTEN')
    t.match(event(state, 'early', 2).repeats, { index: 3 }, 'the last answer stays')
    t.equal(event(state, 'early', 3).error, null)
  }
})

t.test('a snapshot of an older release, with answers as pairs, can be restored', async t => {
  const control = founded()
  event(control, 's', 1)
  const {
    sessions: [session],
    ...state
  } = exportState(control)
  const answers = [[1, previousAnswer(control, 's', 1)]]
  const restarted = importState({ ...state, sessions: [{ ...session, answers }] })
  if ('code' in restarted) throw new Error(restarted.message)
  t.same(exportState(restarted), exportState(control))
})

t.test('a member beyond the limit is denied', async t => {
  const control = founded()
  for (let at = 1; at < LIMITS.membersMax; at++) {
    apply(control, 'join-requested', asking(`J${at}`, `m${at}`))
    apply(control, 'join-approved', { request: `J${at}`, by: 'operator' })
    if (at % 500 === 0) apply(control, 'epoch-bumped', { from: control.epoch })
  }
  t.equal(control.members.size, LIMITS.membersMax)
  apply(control, 'join-requested', asking('last', 'last'))
  t.equal(apply(control, 'join-approved', { request: 'last', by: 'operator' }).error?.code, 'HIVE_MEMBER_LIMIT')
  t.match(control.requests.get('last'), { status: 'denied', message: 'the cluster has 10000 members, its most' })
})

t.test('the error for a taken name fits into an entry, however long the addresses are', async t => {
  const control = founded()
  const addresses = Array.from(
    { length: LIMITS.addressesMax },
    (_, at) => `${'x'.repeat(LIMITS.addressBytesMax - 6)}:740${at}`
  )
  apply(control, 'join-requested', { ...asking('J1', 'b'), claim: { ...claimOf('b', 'n'.repeat(63)), addresses } })
  apply(control, 'join-approved', { request: 'J1', by: 'operator' })
  const taken = { ...asking('J2', 'c'), claim: claimOf('c', 'n'.repeat(63)) }
  const message = precheck(control, draftOf('join-requested', taken))?.message ?? ''
  t.match(message, /and 5 more$/)
  const denial = { request: 'J2', code: 'HIVE_NAME_TAKEN', message }
  t.not(precheck(control, draftOf('join-denied', denial))?.code, 'HIVE_FACT_MALFORMED')
  t.equal(nodeId('b'), control.names.get('n'.repeat(63)))
})

t.test('unknown fields of a claim are not stored', async t => {
  const control = founded()
  const claim = { ...claimOf('b'), colour: 'x'.repeat(100_000) }
  apply(control, 'join-requested', { ...asking('J1', 'b'), claim })
  apply(control, 'join-approved', { request: 'J1', by: 'operator' })
  t.notOk('colour' in (control.members.get(nodeId('b')) ?? {}))
})

t.test('the definitions of all resources have a common limit, also after a restart', async t => {
  const control = founded()
  const made = (id: string, definition: Readonly<Record<string, unknown>>) =>
    apply(control, 'resource-created', { id, kind: 'vm', name: id, definition, tags: {}, parent: '', keys: [] })
  const changed = (id: string, from: number, definition: Readonly<Record<string, unknown>>) =>
    apply(control, 'resource-changed', { id, from, name: id, definition, tags: {}, parent: '', keys: [] })
  t.equal(made('r1', { text: 'x'.repeat(1_000) }).error, null)
  t.equal(made('r2', {}).error, null)
  const both = control.definitionBytes
  t.ok(both > 1_000)
  control.definitionBytes = LIMITS.definitionBytesSumMax - 500 // As if there were other resources.
  t.equal(made('r3', { text: 'x'.repeat(600) }).error?.code, 'HIVE_RESOURCE_LIMIT')
  t.equal(changed('r2', 1, { text: 'x'.repeat(600) }).error?.code, 'HIVE_RESOURCE_LIMIT')
  t.equal(changed('r1', 1, {}).error, null, 'a smaller definition is always allowed')
  t.equal(made('r3', { text: 'x'.repeat(600) }).error, null, 'and frees space')
  apply(control, 'resource-removed', { id: 'r3', from: 1 })
  const restarted = importState(exportState(control))
  if ('code' in restarted) throw new Error(restarted.message)
  t.equal(restarted.definitionBytes, JSON.stringify({}).length * 2)
})
