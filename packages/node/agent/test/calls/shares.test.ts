/** One token leaves a part of each limit of an agent to the others, and all of them leave a reserve to admins. */
import { IncomingMessage } from 'node:http'
import { Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import { type Claimant, LIMITS, nodeId } from '@hivemind/base'
import { encodeCallFrame } from '@hivemind/wire'
import t from 'tap'
import { PeerCalls } from '../../src/calls/peer-calls.ts'
import type { Caller } from '../../src/http/auth/authentication.ts'
import { checkDraft } from '../../src/http/auth/authorisation.ts'
import { Gate, type GateOptions } from '../../src/http/gate/gate.ts'
import { StreamedAnswer } from '../../src/roles/process/pending-calls.ts'
import { roleCallHandlers } from '../../src/roles/reach/handlers.ts'
import { FakeNode } from '../http/fixtures/fake-node.ts'

const BUSY = { code: 'HIVE_BUSY' }
const CI = { name: '', token: '', actor: 'token:ci', permission: 'operator', isAdmin: false } as const
const OTTO = { name: '', token: '', actor: 'person:otto', permission: 'operator', isAdmin: false } as const
const ANN = { name: '', token: '', actor: 'person:ann', permission: 'admin', isAdmin: true } as const
type Who = Claimant & { readonly permission: string }

/** How many each caller gets, one caller after the other. */
async function sharesOf<Caller>(callers: readonly Caller[], take: (caller: Caller) => unknown): Promise<number[]> {
  const counts: number[] = []
  for (const caller of callers) {
    let count = 0
    try {
      for (; count < 1_000; count++) await take(caller)
    } catch (error) {
      if (Object(error).code !== BUSY.code) throw error
    }
    counts.push(count)
  }
  return counts
}

const newGate = () =>
  new Gate({
    limits: { calls: 8, bodyBytes: 80, streams: 8 },
    stopping: new AbortController().signal,
    listenerOf: () => ({ transport: 'tcp' })
  } as unknown as GateOptions)
const admitCall = (gate: Gate, caller: Caller, bytes: number) => gate.admitCall({ caller, route: 'log-append', bytes })

t.test('a token has half of the connections, calls, bytes and streams of an agent', async t => {
  const gate = newGate()
  const other = newGate()
  const callers = [CI, OTTO, ANN]
  const connect = (caller: Caller) => gate.admitConnection(caller, new IncomingMessage(new Socket()))
  t.strictSame(await sharesOf(callers, caller => admitCall(gate, caller, 0)), [4, 3, 1])
  t.strictSame(await sharesOf(callers, caller => admitCall(other, caller, 20)), [2, 1, 1])
  t.strictSame(await sharesOf(callers, caller => gate.openStream(caller)), [4, 3, 1])
  t.strictSame(await sharesOf(callers, caller => gate.openUpgraded(caller)), [512, 384, 128])
  t.strictSame(await sharesOf(callers, connect), [896, 672, 224])
})

t.test('a call that has ended or was refused does not count', async t => {
  const gate = newGate()
  const admission = admitCall(gate, CI, 40)
  t.throws(() => admitCall(gate, CI, 1), BUSY)
  admission.end()
  admission.end()
  t.ok(gate.isIdle)
  t.doesNotThrow(() => gate.holdInput(CI, 40))
})

t.test('a call counts while its input is in use, although its client has left', async t => {
  const gate = newGate()
  const admission = admitCall(gate, CI, 40)
  await admission.during(async () => {
    admission.end()
    t.throws(() => gate.holdInput(CI, 1), BUSY)
  })
  t.ok(gate.isIdle)
  await t.rejects(
    admission.during(async () => {}),
    { code: 'HIVE_CANCELLED' }
  )
})

t.test('a token of any name has 24 streams of a role, and those that it has left do not count', async t => {
  const { 'role-ask': ask } = roleCallHandlers({
    self: 'a',
    control: () => ({ voters: ['a'], members: new Map() }),
    roles: async () => ({ ask: async () => new StreamedAnswer(1, false) })
  } as never)
  for (const actor of ['token:ci', 'token:tcp', 'token:ci']) {
    const left = new AbortController()
    const open = async ({ actor: author, permission }: Who): Promise<unknown> => {
      const request = { role: 'shop', ask: 'logs', deadlineMs: 1_000, author, asker: { permission } }
      return await ask(request as never, 'a' as never, AbortSignal.any([left.signal])).next()
    }
    t.strictSame(await sharesOf([{ ...CI, actor }, OTTO, ANN], open), [24, 4, 4], actor)
    left.abort()
  }
})

t.test('a token has a share of the calls and tunnels to another agent, and gets it back', async t => {
  const calls = new PeerCalls()
  const to = nodeId('12D3KooWb')
  const left = new AbortController()
  const tunnel = new PassThrough().setMaxListeners(0)
  const net = {
    async *call() {
      yield encodeCallFrame({ type: 'value', value: true })
    },
    tunnel: async () => tunnel
  }
  calls.connect(() => net as never)({} as never)
  const call = async (caller: Who, signal = AbortSignal.any([left.signal])): Promise<unknown> =>
    await calls.stream(to, 'roll-call', null, signal, caller).next()
  const connect = async (caller: Who): Promise<unknown> => await calls.tunnel(caller, to, 'ticket', left.signal)
  t.strictSame(await sharesOf<Who>([CI, OTTO], call), [12, 2])
  await t.resolves(call(ANN))
  t.strictSame(await sharesOf([CI, OTTO, ANN], connect), [20, 5, 3])
  tunnel.emit('close')
  await t.resolves(connect(CI))
  const waiting = call(CI, new AbortController().signal)
  left.abort()
  await t.resolves(waiting)
})

t.test('only an admin gets the last part of the registry', async t => {
  const body = { id: 'Rnew', kind: 'shelf', name: 'a', definition: {}, tags: {}, parent: '', keys: [] }
  const create = (caller: Who, definitionBytes: number): void =>
    checkDraft(caller as never, { ...new FakeNode().control(), definitionBytes }, {
      type: 'resource-created',
      body
    } as never)
  const most = (LIMITS.definitionBytesSumMax * 15) / 16
  t.doesNotThrow(() => create(OTTO, most - 2))
  t.throws(() => create(OTTO, most), { code: 'HIVE_RESOURCE_LIMIT', message: /kept for admins/ })
  t.doesNotThrow(() => create(ANN, most))
})
