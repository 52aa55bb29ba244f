/** Streamed answers: they run as fast as they are read, and end with their caller or their role. */
import t, { type Test } from 'tap'
import { z } from 'zod'
import { harness } from '../../src/harness.ts'
import { type Context, defineAsk, defineRole, type Role } from '../../src/index.ts'
import { END_STREAM, type FromAgent, type FromRole, NEXT_VALUES, type StreamPage } from '../../src/protocol.ts'
import { AskServer } from '../../src/runner/ask-server.ts'
import { Runner } from '../../src/runner/runner.ts'

type Values = (context: Context<unknown>) => AsyncGenerator<unknown>
const streaming = (values: Values): Role =>
  defineRole({
    name: 'counter',
    version: '1.0.0',
    holders: 'one',
    config: z.object({}),
    select: () => 0,
    reconcile() {},
    asks: {
      count: defineAsk(z.object({}), (_input, context) => values(context)),
      reset: defineAsk(z.object({}), () => null, { needs: 'admin', ownNode: true }),
      wipe: defineAsk(z.object({}), () => null, { needs: 'root' })
    }
  })

/** The role's side of the connection to its agent. */
function serve(t: Test, values: Values) {
  const runner = new Runner(streaming(values), {
    self: { id: '12D3KooWa', name: 'a' },
    cluster: { id: 'c1', name: 'lab' },
    config: {},
    lease: { leftMs: () => Infinity, waitFor: async () => {} },
    emit() {},
    publish() {},
    observe() {},
    propose: async () => ({ index: 1, term: 1, epoch: 1 }),
    request: async () => null
  })
  runner.update({ index: 1, fence: 1, degraded: false })
  t.teardown(() => runner.stop())
  const server = new AskServer(runner)
  let id = 0
  const send = async (ask: string, input: unknown = {}): Promise<FromRole & { type: 'answered' }> =>
    await server.answer({ type: 'ask', id: ++id, ask, input, readsOnly: false } as FromAgent & { type: 'ask' })
  const next = async (stream: number): Promise<StreamPage> => {
    const { value, refusal } = await send(NEXT_VALUES, stream)
    if (refusal !== null) throw new Error(`${refusal.code}: ${refusal.message}`)
    return value as StreamPage
  }
  const open = async (): Promise<number> => {
    t.match(await send('count'), { streams: true, refusal: null })
    return id
  }
  return { runner, server, send, next, open }
}

t.test('a refusal tells the agent whether only root may send the ask', async t => {
  const { server } = serve(t, async function* () {})
  for (const [ask, needsRoot] of [
    ['wipe', true],
    ['reset', undefined]
  ] as const) {
    const message = { type: 'ask', id: 1, ask, input: {}, readsOnly: false, asker: { permission: 'operator' } }
    const { refusal } = await server.answer(message as FromAgent & { type: 'ask' })
    t.strictSame([refusal?.code, refusal?.needsRoot], ['HIVE_ROLE_FORBIDDEN', needsRoot], ask)
  }
})

t.test('the harness returns the generator of a streamed answer', async t => {
  const cluster = harness(
    streaming(async function* () {
      yield* [1, 2]
    })
  ).grant()
  const values: unknown[] = []
  for await (const value of (await cluster.ask('count')) as AsyncIterable<unknown>) values.push(value)
  t.same(values, [1, 2])
  await cluster.stop()
})

t.test('values come in pages, and a generator stands still while nobody reads', async t => {
  let made = 0
  const { next, open } = serve(t, async function* () {
    while (made < 1_000) yield { at: made++ }
  })
  const stream = await open()
  const first = await next(stream)
  t.same(first.values.slice(0, 2), [{ at: 0 }, { at: 1 }])
  await new Promise(resolve => setImmediate(resolve))
  t.equal(made, first.values.length)
  let count = first.values.length
  for (let page = first; !page.done; count += page.values.length) page = await next(stream)
  t.equal(count, 1_000)
  await t.rejects(next(stream), { message: /HIVE_ROLE_ASK: .* has ended/ })
})

t.test('values before an error arrive, and the error has the line of the code', async t => {
  const { next, open } = serve(t, async function* () {
    yield 1
    yield (undefined as unknown as { readonly x: number }).x
  })
  const stream = await open()
  t.same(await next(stream), { values: [1], done: false })
  await t.rejects(next(stream), { message: /HIVE_ROLE_DECLINED: Cannot read .*ask-streams\.test\.ts:\d+\)/ })
})

for (const [who, end] of Object.entries({
  caller: async ({ send }: ReturnType<typeof serve>, stream: number) => {
    await send(END_STREAM, stream)
  },
  role: async ({ runner }: ReturnType<typeof serve>) => {
    await runner.revoke('moved')
  }
})) {
  t.test(`a generator is aborted when its ${who} ends`, async t => {
    const aborted = Promise.withResolvers<unknown>()
    const served = serve(t, async function* ({ signal }) {
      yield 'begun'
      await new Promise(resolve => signal.addEventListener('abort', resolve))
      aborted.resolve(signal.aborted)
    })
    const stream = await served.open()
    t.same(await served.next(stream), { values: ['begun'], done: false })
    await end(served, stream)
    t.equal(await aborted.promise, true)
    await t.rejects(served.next(stream), { message: /HIVE_ROLE_(ASK|REVOKED)/ })
  })
}
