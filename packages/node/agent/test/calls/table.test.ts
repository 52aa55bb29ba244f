/**
 * Goal: every call between agents checks its caller, its input and the size of its answer. Method: each call of the
 * table is sent through the real dispatcher to a handler that only notes that it was reached. Who may send what is
 * written here a second time, so that a change of a rule must be made twice.
 */
import { Readable } from 'node:stream'
import { HivemindError, index, LIMITS, type NodeId, nodeId } from '@hivemind/base'
import { start } from '@hivemind/control'
import t from 'tap'
import type { AuditRecord } from '../../src/audit/audit-log.ts'
import { readAnswer } from '../../src/calls/dispatcher.ts'
import type { PeerCalls } from '../../src/calls/peer-calls.ts'
import {
  CALLS,
  type Call,
  type CallName,
  callNamed,
  type Handlers,
  type Input,
  isForwardable
} from '../../src/calls/table.ts'
import { errorOf } from '../../src/errors.ts'
import { dispatcherOf, NO_AUDIT } from '../fixtures/calls.ts'

const SELF = nodeId('self')
const VOTER = nodeId('voter')
const MEMBER = nodeId('member')
const SHUT_OUT = nodeId('out')
const never = new AbortController().signal
const SERVED = 'served'
const DENIED = 'HIVE_WRITE_DENIED'
const FORBIDDEN = 'HIVE_API_FORBIDDEN'
const BAD_REQUEST = 'HIVE_API_BAD_REQUEST'
const BAD_ASK = 'HIVE_ROLE_ASK'
const BAD_CODE = 'HIVE_ROLE_CODE'

const role = 'shop'
const sha256 = 'a'.repeat(64)
const ASK = { role, ask: 'sell', deadlineMs: 1_000 }
const WRAPPED = { node: MEMBER, name: 'roll-call', input: null }
const SECRET = { role, name: 'shop.key', index: 1 }

/** The smallest valid input; what a plain member gets; the error for a malformed input, unless the call has none. */
const EXPECTED: { readonly [Name in CallName]: readonly [Input<Name>, member: unknown, malformed?: string] } = {
  forward: [WRAPPED, SERVED, BAD_REQUEST],
  forwarded: [WRAPPED, 'HIVE_NET_REFUSED', BAD_REQUEST],
  'roll-call': [null, SERVED],
  'last-words': ['the disk failed', SERVED, BAD_REQUEST],
  'has-address': ['192.0.2.1', null, BAD_REQUEST],
  'nat-changed': [null, false],
  'nat-table': [null, SERVED],
  'https-port': [null, SERVED],
  'log-status': [null, SERVED],
  'token-authority': [{ name: 'deploy', hash: sha256 }, SERVED, BAD_REQUEST],
  api: [{ route: 'task-add', token: 'secret', deadlineMs: 1_000 }, SERVED, BAD_REQUEST],
  'log-history': [{ type: 'place', lineage: 0, index: index(1) }, SERVED, BAD_REQUEST],
  time: ['steady', SERVED, BAD_REQUEST],
  usage: [6, SERVED, BAD_REQUEST],
  metrics: [null, SERVED],
  problems: [null, SERVED, BAD_REQUEST],
  'problem-history': [0, SERVED, BAD_REQUEST],
  registrations: [null, SERVED],
  'service-instances': [null, SERVED],
  'debug-show': [null, SERVED],
  'debug-report': [null, SERVED],
  'debug-set': [{ change: { trace: true, forMs: 1_000 }, actor: 'person:ann' }, DENIED, BAD_REQUEST],
  'role-ask': [ASK, SERVED, BAD_ASK],
  'role-ask-with-terms': [ASK, SERVED, BAD_ASK],
  'role-ask-with-scope': [ASK, SERVED, BAD_ASK],
  'role-commands': [{ role }, SERVED, BAD_ASK],
  'role-facts': [{ role, topic: 'stock' }, SERVED, BAD_ASK],
  'role-status': [{ role }, SERVED, BAD_ASK],
  'role-backlogs': [{ role, holders: 1, consumers: [] }, SERVED, BAD_ASK],
  'role-messages': [{ role, count: 1, sinceMs: 0 }, null, BAD_ASK],
  'role-restart': [{ role, author: 'person:ann' }, DENIED, BAD_ASK],
  'node-progress': [null, SERVED],
  'role-code-read': [{ sha256, from: 0 }, SERVED, BAD_CODE],
  'role-code-keep': [{ sha256, bytes: 1 }, SERVED, BAD_CODE],
  'secret-set': [{ name: 'key', value: 'eA==', roles: null, reason: '' }, DENIED, BAD_REQUEST],
  'secret-rotate': [{ reason: '' }, DENIED, BAD_REQUEST],
  'secret-found': [{}, DENIED, BAD_REQUEST],
  'secret-unlock': [{ recoveryKey: 'hmr_x' }, DENIED, BAD_REQUEST],
  'secret-readable': [{}, SERVED, BAD_REQUEST],
  'secret-read': [SECRET, SERVED, BAD_REQUEST],
  'secret-write': [{ ...SECRET, fence: 1, value: null, readers: [] }, SERVED, BAD_REQUEST],
  'secret-keys': [{ ids: [] }, 'HIVE_SECRET_DENIED', BAD_REQUEST],
  'secret-keys-take': [{ keys: [] }, SERVED, BAD_REQUEST]
}
const NAMES = Object.keys(CALLS) as CallName[]

/** A voter whose handlers all answer with the same function. */
function agent(answer: () => unknown = () => SERVED, voters = [SELF, VOTER]) {
  const control = { ...start(), voters }
  for (const id of [SELF, VOTER, MEMBER, SHUT_OUT])
    control.members.set(id, { id, name: id, ...(id === SHUT_OUT && { shutOutEpoch: 2 }) } as never)
  control.settings.set('members.write', { id: 'members.write', value: 'own' } as never)
  const handlers = Object.fromEntries(
    NAMES.map(name => [
      name,
      callNamed(name).framing === 'stream'
        ? async function* () {
            yield answer()
          }
        : answer
    ])
  )
  const records: AuditRecord[] = []
  const audit = {
    ...NO_AUDIT,
    record: (record: AuditRecord) => {
      records.push(record)
    }
  }
  const dispatcher = dispatcherOf({ self: SELF, control }, handlers, audit)
  const send = async (name: CallName, from: NodeId, input: unknown = EXPECTED[name][0]): Promise<unknown> =>
    await dispatcher
      .answer(name, input, from, never)
      .next()
      .then(
        ({ value }) => value,
        error => error.code
      )
  return { dispatcher, send, records }
}

for (const name of NAMES) {
  t.test(`${name} checks its caller, its input and the size of its answer`, async t => {
    const { send } = agent()
    const [input, forMember, malformed = SERVED] = EXPECTED[name]
    t.strictSame([await send(name, SELF), await send(name, VOTER)], [SERVED, SERVED])
    t.equal(await send(name, MEMBER), forMember)
    const forOthers = forMember === SERVED ? FORBIDDEN : forMember
    t.equal(await send(name, SHUT_OUT), name === 'last-words' || forOthers, 'a node that is shut out is refused')
    t.equal(await send(name, VOTER, [true]), malformed)
    if (typeof input === 'object' && input !== null) {
      t.equal(await send(name, VOTER, { ...input, addedLater: 1 }), SERVED, 'an unknown field is accepted')
      for (const field of Object.keys(input).filter(one => one !== 'input'))
        t.equal(await send(name, VOTER, { ...input, [field]: true }), malformed, `${field} is checked`)
    }

    const { sizeMax = LIMITS.frameBytesMax } = callNamed(name)
    // The network limits each frame of an endless stream, and its caller keeps none.
    if (sizeMax === Infinity) return t.match(name, /^(forward|api$|role-ask)/)
    async function* oversized() {
      yield 'x'.repeat(sizeMax + 1)
    }
    return await t.rejects(readAnswer(name, oversized()).next(), { code: 'HIVE_NET_REFUSED', message: /more than/ })
  })
}

t.test('the frames of an answer count together, and its shape is checked', async t => {
  async function* endless() {
    for (;;) yield 'x'.repeat(65_536)
  }
  await t.rejects(readAnswer('metrics', endless()).next(), { message: /more than/, details: { changed: 'unknown' } })
  for (const name of ['time', 'debug-show', 'problems', 'secret-read'] as const)
    await t.rejects(
      readAnswer(
        name,
        (async function* () {
          yield 'soon'
        })()
      ).next(),
      /is invalid/,
      name
    )
})

t.test('long answers travel in the chunks that earlier releases read', async t => {
  const framesOf = async (name: string, answer: unknown): Promise<string[]> =>
    await Readable.from(agent(() => answer).dispatcher.frames(name, null, VOTER, never)).toArray()
  t.strictSame(
    (await framesOf('metrics', 'x'.repeat(65_537))).map(({ length }) => length),
    [65_536, 1]
  )
  t.strictSame(
    (await framesOf('problems', Array(51).fill({}))).map(({ length }) => length),
    [50, 1]
  )
  t.strictSame(await framesOf('debug-show', { node: 'a' }), ['{"node":"a"}'])
  await t.rejects(framesOf('toString', null), { code: 'HIVE_NET_UNSUPPORTED' })
})

t.test('only a voter answers calls about secrets', async t => {
  t.equal(await agent(undefined, [VOTER]).send('secret-read', VOTER), 'HIVE_SECRET_NO_VOTER')
})

t.test('no call about secrets or code, and none with a token, passes through a voter', async t => {
  t.strictSame(
    NAMES.filter(name => isForwardable({ name, input: EXPECTED[name][0] })),
    [
      'roll-call',
      'token-authority', // It has only the name and the hash that every member has in its log.
      'usage',
      'metrics',
      'debug-show',
      'debug-report',
      'debug-set',
      'role-ask',
      'role-ask-with-terms',
      'role-ask-with-scope',
      'role-commands',
      'role-facts',
      'role-status',
      'role-backlogs',
      'role-messages',
      'role-restart',
      'node-progress'
    ]
  )
})

t.test('the audit log has the changes, the uses of secrets, and their refusals', async t => {
  const linesOf = async (from: NodeId, { send, records } = agent()): Promise<string[]> => {
    for (const name of NAMES) await send(name, from)
    return records.map(({ event, actor, from, object }) => `${event} ${actor}@${from} ${object}`)
  }
  t.strictSame(await linesOf(VOTER), [
    'debug-changed person:ann@voter trace on',
    'role-restarted person:ann@voter shop',
    'secret-used an admin@voter set key',
    'secret-used an admin@voter rotate all secrets',
    'secret-used an admin@voter unlock all secrets',
    'secret-used role:shop@voter read shop.key',
    'secret-used role:shop@voter write shop.key'
  ])
  t.strictSame((await linesOf(MEMBER)).slice(0, 3), [
    'call-refused person:ann@member debug-set',
    'role-refused person:ann@member shop restart',
    'secret-refused an admin@member set key'
  ])
  const locked = agent(() => {
    throw new HivemindError(errorOf('HIVE_SECRET_LOCKED', 'no key'))
  })
  t.strictSame(
    (await linesOf(VOTER, locked)).map(line => line.split(' ')[0]),
    Array(7).fill('secret-refused')
  )
})

t.test('a refused call adds only a short record to the audit log', async t => {
  const { send, records } = agent()
  const long = 'x'.repeat(100_000)
  const fields = { role: long, name: long, actor: long, author: long, reason: long }
  for (const name of NAMES) await send(name, SHUT_OUT, fields)
  t.equal(records.length, NAMES.filter(name => callNamed(name).audit !== undefined).length)
  t.strictSame(
    records.filter(record => JSON.stringify(record).length > 1_024).map(({ event }) => event),
    []
  )
})

/** Never called: `npm run check:types` fails if one of these mistakes compiles. */
export function mistakes(calls: PeerCalls, others: Omit<Handlers, 'role-restart'>): unknown {
  // @ts-expect-error The name is misspelt.
  void calls.ask(VOTER, 'role-restrat', { role, author: 'ann' }, never)
  // @ts-expect-error A field is misspelt.
  void calls.ask(VOTER, 'role-restart', { role, author: 'ann', raeson: '' }, never)
  // @ts-expect-error A field has the wrong type.
  void calls.ask(VOTER, 'role-restart', { role: 7, author: 'ann' }, never)
  // @ts-expect-error A call has no handler.
  calls.serve(others, NO_AUDIT)
  // @ts-expect-error A handler gives the wrong answer.
  calls.serve({ ...others, 'role-restart': () => 'done' }, NO_AUDIT)
  const { input, output } = CALLS['role-restart']
  // @ts-expect-error An entry does not say who may send it.
  return { input, output } satisfies Call
}
