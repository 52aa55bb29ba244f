/**
 * Goal: an acknowledged append is in the log once, and any other one at most once, whatever happens to the connection;
 * every call ends as done, refused or unknown. Method: a proxy cuts connections before, during and after requests and
 * answers, as one seed decides; or the agent refuses. SEED=n repeats another run.
 */

import { type Client, connect } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { draw, type ErrorDetails, HivemindError, index, prng, type RandomSource } from '@hivemind/base'
import t from 'tap'
import { breakingProxy } from '../fixtures/breaking-proxy.ts'
import type { FakeNode } from '../fixtures/fake-node.ts'
import { newSocketPath, startServer } from '../fixtures/server.ts'

const chance: RandomSource = { prng: prng(Number(process.env['SEED'] ?? 11)) }
const sometimes = (): 'pass' | 'cut' | 'part' =>
  (['cut', 'part', 'pass', 'pass', 'pass', 'pass'] as const)[draw(chance, 6)]!

/** Payloads of the events of one type in the log, in order. */
const payloads = (node: FakeNode, type: string): unknown[] =>
  node.rows.flatMap(({ envelope }) => {
    const body = envelope?.body as { event?: string; payload?: unknown } | undefined
    return body?.event === type ? [body.payload] : []
  })

const errorWith = (code: ErrorDetails['code'], over: Partial<ErrorDetails> = {}): ErrorDetails => ({
  code,
  message: 'for the test',
  hint: '',
  exit: 7,
  status: 503,
  changed: 'no',
  retry: 'yes',
  ...over
})

t.test('a first append whose answer is lost is retried, and is in the log once', async t => {
  const { node, socketPath } = await startServer(t)
  let answers = 0
  const proxy = await breakingProxy(
    socketPath,
    () => 'pass',
    () => (answers++ === 0 ? 'cut' : 'pass')
  )
  const client = connect({ addr: `unix://${proxy.socketPath}` })
  t.teardown(async () => {
    client.close()
    await proxy.close()
  })
  t.match(await client.log.append({ type: 'first', payload: 1 }), { index: 3 })
  t.same(payloads(node, 'first'), [1])
})

t.test('two thousand appends over a connection that keeps breaking are each in the log once', async t => {
  const { node, socketPath } = await startServer(t)
  const proxy = await breakingProxy(socketPath, sometimes, sometimes)
  const client = connect({ addr: `unix://${proxy.socketPath}`, deadlineMs: 30_000 })
  t.teardown(async () => {
    client.close()
    await proxy.close()
  })
  const misplaced: number[] = []
  let acknowledged = 0
  const writer = async (name: number): Promise<void> => {
    for (let at = 0; at < 40; at++) {
      const { index, txid } = await client.log.append({ type: 'count', payload: name * 40 + at })
      if (node.rows[index - 1]?.envelope?.txid !== txid) misplaced.push(index)
      acknowledged++
    }
  }
  // A client waits for an agent only after it has reached it once.
  while (
    await client.status().then(
      () => false,
      () => true
    )
  );
  await Promise.all(Array.from({ length: 50 }, (_, name) => writer(name)))
  t.equal(acknowledged, 2_000)
  t.same(misplaced, [], 'each entry is where its answer says')
  t.same(
    payloads(node, 'count').toSorted((a, b) => Number(a) - Number(b)),
    Array.from({ length: 2_000 }, (_, at) => at)
  )
})

/** Events of each request that reached the node. */
const batches = (node: FakeNode): unknown[][] =>
  node.asked.map(request =>
    request.type === 'propose' ? request.drafts.map(({ body }) => (body as { payload: unknown }).payload) : []
  )

t.test('concurrent appends share requests, each in the order of its calls', async t => {
  const { node, client } = await startServer(t)
  const results = await Promise.all(
    Array.from({ length: 1_000 }, (_, at) => client.log.append({ type: 'many', payload: at }))
  )
  t.same(
    batches(node)
      .map(({ length }) => length)
      .toSorted(),
    [488, 512]
  )
  for (const batch of batches(node))
    t.same(
      batch,
      batch.toSorted((a, b) => Number(a) - Number(b))
    )
  t.same(
    results.map(({ index }) => payloads(node, 'many')[index - 3]),
    Array.from({ length: 1_000 }, (_, at) => at)
  )
})

t.test('appends that arrive while another one is in progress share a request', async t => {
  const { node, client } = await startServer(t)
  const more: Promise<unknown>[] = []
  node.before = async () => {
    // On a busy machine the batch may be sent before all 200 calls are made.
    for (let at = 1; node.asked.length === 1 && at <= 200; at++) {
      more.push(client.log.append({ type: 'more', payload: at }))
      await new Promise(resolve => setImmediate(resolve))
    }
  }
  await client.log.append({ type: 'first', payload: 0 })
  await Promise.all(more)
  t.ok(batches(node).length <= 20, `${more.length} appends in ${batches(node).length} requests`)
  t.same(
    batches(node).flat(),
    Array.from({ length: more.length + 1 }, (_, at) => at)
  )
})

t.test('an append does not wait for an earlier unanswered one', async t => {
  const { node, client } = await startServer(t)
  const held = Promise.withResolvers<void>()
  node.before = async () => {
    if (node.asked.length === 1) await held.promise
  }
  const stuck = client.log.append({ type: 'stuck', payload: 0 })
  await client.status() // The first append was sent.
  t.match(await client.log.append({ type: 'free', payload: 1 }), { index: Number })
  held.resolve()
  await stuck
})

t.test('appends do not run further ahead of an unanswered one than the session remembers answers', async t => {
  const { node, client } = await startServer(t)
  const window = 2_048
  const held = Promise.withResolvers<void>()
  const began = Promise.withResolvers<void>()
  node.before = async request => {
    if (request.type !== 'propose' || node.asked.length > 1) return
    began.resolve()
    await held.promise
  }
  const oldest = client.log.append({ type: 'oldest', payload: 0 })
  await began.promise
  const rest = Array.from({ length: 2 * window }, (_, at) => client.log.append({ type: 'newer', payload: at }))
  await Promise.all(rest.slice(0, window))
  for (let turns = 0; turns < 20; turns++) await client.status() // Appends beyond the window would be sent now.
  const sequences = (): number[] =>
    node.asked.flatMap(request => (request.type === 'propose' ? request.drafts.map(({ sequence }) => sequence) : []))
  t.equal(Math.max(...sequences()) - Math.min(...sequences()), window)
  held.resolve()
  await Promise.all([oldest, ...rest])
  t.equal(new Set(sequences()).size, 2 * window + 1)
})

t.test('a batch holds at most a mebibyte of events', async t => {
  const { node, client } = await startServer(t)
  const large = 'x'.repeat(400 * 1024)
  await Promise.all(Array.from({ length: 5 }, () => client.log.append({ type: 'large', payload: large })))
  t.same(
    batches(node)
      .map(({ length }) => length)
      .toSorted(),
    [1, 2, 2]
  )
})

t.test('a temporary error is retried with the same session and sequence', async t => {
  const { node, client } = await startServer(t)
  node.error = errorWith('HIVE_NOT_LEADER')
  let tries = 0
  node.before = async () => {
    if (++tries === 3) node.error = null
  }
  await client.log.append({ type: 'patient', payload: 1 })
  const drafts = node.asked.flatMap(request => (request.type === 'propose' ? request.drafts : []))
  t.equal(drafts.length, 3)
  t.equal(new Set(drafts.map(({ session, sequence, txid }) => `${session}/${sequence}/${txid}`)).size, 1)
})

t.test('without a quorum an append fails at once, or waits if requested', async t => {
  const { node, client } = await startServer(t)
  node.error = errorWith('HIVE_DEGRADED')
  await t.rejects(client.log.append({ type: 'x', payload: 1 }), {
    code: 'HIVE_DEGRADED',
    details: { changed: 'no', exit: 7 }
  })
  t.equal(node.asked.length, 1)
  node.before = async () => {
    if (node.asked.length === 4) node.error = null
  }
  t.match(await client.log.append({ type: 'x', payload: 1 }, { whileDegraded: 'wait' }), { index: 3 })
})

t.test('an error after a lost answer says that the outcome is unknown', async t => {
  const { node, socketPath } = await startServer(t)
  let answers = 0
  const proxy = await breakingProxy(
    socketPath,
    () => 'pass',
    () => {
      if (++answers !== 2) return 'pass'
      node.error = errorWith('HIVE_DEGRADED')
      return 'cut'
    }
  )
  const client = connect({ addr: `unix://${proxy.socketPath}` })
  t.teardown(async () => {
    client.close()
    await proxy.close()
  })
  await client.status()
  await t.rejects(client.log.append({ type: 'lost', payload: 1 }), {
    code: 'HIVE_DEGRADED',
    details: { changed: 'unknown' }
  })
  t.same(payloads(node, 'lost'), [1], 'it is in the log')
})

t.test('a write without a session is sent only once, even over a reused connection', async t => {
  const { node, socketPath } = await startServer(t)
  let answers = 0
  const proxy = await breakingProxy(
    socketPath,
    () => 'pass',
    () => (++answers === 2 ? 'cut' : 'pass')
  )
  const client = connect({ addr: `unix://${proxy.socketPath}` })
  t.teardown(async () => {
    client.close()
    await proxy.close()
  })
  await client.status()
  await t.rejects(client.call('epoch-bump', {}), { code: 'HIVE_UNKNOWN_OUTCOME', details: { changed: 'unknown' } })
  t.equal(node.asked.filter(({ type }) => type === 'propose').length, 1)
})

t.test('a write that exceeds its deadline has an unknown outcome', async t => {
  const { node, client } = await startServer(t)
  node.before = () => Promise.withResolvers<void>().promise
  await t.rejects(client.log.append({ type: 'x', payload: 1 }, { deadlineMs: 1 }), {
    code: 'HIVE_TIMEOUT',
    details: { changed: 'unknown' }
  })
  await t.rejects(
    client.status({ deadlineMs: 5_000 }).then(() => client.call('epoch-bump', {}, { deadlineMs: 1 })),
    { code: 'HIVE_TIMEOUT', details: { changed: 'unknown' } }
  )
  await t.rejects(client.log.read({ deadlineMs: 1 }), { code: 'HIVE_TIMEOUT', details: { changed: 'no' } })
})

t.test('a cancelled call says whether it may have changed anything', async t => {
  const { node, client } = await startServer(t)
  await t.rejects(client.log.append({ type: 'x', payload: 1 }, { signal: AbortSignal.abort() }), {
    code: 'HIVE_CANCELLED',
    details: { changed: 'no' }
  })
  const stop = new AbortController()
  node.before = async () => stop.abort()
  await t.rejects(client.log.append({ type: 'x', payload: 1 }, { signal: stop.signal }), {
    code: 'HIVE_CANCELLED',
    details: { changed: 'unknown' }
  })
})

t.test('an invalid event does not affect the others in its batch', async t => {
  const { node, client } = await startServer(t)
  const circle: unknown[] = []
  circle.push(circle)
  const results = await Promise.allSettled(
    [1, undefined, 2, circle, 10n, 3, Number.NaN].map(payload => client.log.append({ type: 'mixed', payload }))
  )
  t.same(
    results.map(({ status }) => status === 'fulfilled'),
    [true, false, true, false, false, true, false]
  )
  for (const result of results) {
    if (result.status === 'rejected') {
      t.match(result.reason, { code: 'HIVE_API_BAD_REQUEST', details: { changed: 'no' } })
    }
  }
  t.same(payloads(node, 'mixed'), [1, 2, 3])
})

t.test('a missing agent is an error at once, and one that restarts is waited for', async t => {
  const unreachable = connect({ addr: `unix://${newSocketPath()}`, deadlineMs: 600_000 })
  t.teardown(() => unreachable.close())
  await t.rejects(unreachable.log.append({ type: 'x', payload: 1 }), {
    code: 'HIVE_AGENT_UNREACHABLE',
    details: { changed: 'no', exit: 3 }
  })
  await t.rejects(unreachable.status(), HivemindError)

  const { node, client, server, socketPath } = await startServer(t)
  await client.log.append({ type: 'before', payload: 1 })
  await server.stop(0)
  const waiting = client.log.append({ type: 'after', payload: 1 })
  await new Promise(setImmediate)
  await startServer(t, { node, socketPath })
  t.match(await waiting, { index: 4 })
})

t.test('an invalid address is refused by the client itself', async t => {
  t.throws(() => connect({ addr: 'agent.sock' }), { code: 'HIVE_API_ADDRESS' })
  t.throws(() => connect({ addr: 'ftp://127.0.0.1:1' }), { code: 'HIVE_API_ADDRESS' })
})

/** Take the next number in the session of the last entry, as anybody can who reads the log. @returns the session */
async function takeNextNumber(node: FakeNode, client: Client): Promise<string> {
  const { session = '', sequence = 0 } = node.rows.at(-1)?.envelope ?? {}
  await client.call('log-append', {
    body: { session, sequence: sequence + 1, events: [{ type: 'other', payload: 0 }] }
  })
  return session
}

t.test('an event whose outcome is unknown keeps its session, while new events get another one', async t => {
  const { node, client } = await startServer(t)
  await client.log.append({ type: 'own', payload: 1 })
  const session = await takeNextNumber(node, client)
  const request = node.request.bind(node)
  node.request = async (...given) => {
    node.request = request
    const answer = await request(...given)
    const lost = { type: 'refused', error: errorWith('HIVE_TIMEOUT', { changed: 'unknown' }) } as const
    return answer.type === 'proposed' ? { ...answer, results: answer.results.with(1, lost) } : answer
  }
  const reused = client.log.append({ type: 'own', payload: 2 })
  const unsure = client.log.append({ type: 'own', payload: 'unsure' })
  await t.rejects(reused, { code: 'HIVE_SESSION_REUSED' })
  await unsure
  await client.log.append({ type: 'own', payload: 3 })
  t.strictSame(payloads(node, 'own'), [1, 'unsure', 3])
  t.strictSame(
    node.rows.slice(-2).map(({ envelope }) => envelope?.session === session),
    [true, false]
  )
})

t.test('a new event is not taken for a compacted entry of somebody else', async t => {
  const { node, client } = await startServer(t)
  await client.log.append({ type: 'own', payload: 1 })
  await takeNextNumber(node, client)
  node.first = index(node.end + 1)
  await t.rejects(client.log.append({ type: 'own', payload: 2 }), {
    code: 'HIVE_SESSION_REUSED',
    details: { changed: 'unknown' }
  })
  await client.log.append({ type: 'own', payload: 3 })
  t.strictSame(payloads(node, 'own'), [1, 3])
})

t.test('a retry gets the first result although its entry was compacted', async t => {
  const { node, client } = await startServer(t)
  const request = node.request.bind(node)
  node.request = async (...given) => {
    await request(...given)
    node.first = index(node.end + 1)
    node.request = request
    return { type: 'refused', error: errorWith('HIVE_TIMEOUT', { changed: 'unknown' }) }
  }
  t.equal((await client.log.append({ type: 'own', payload: 1 })).index, 3)
  t.strictSame(payloads(node, 'own'), [1])
})

t.test('after an unknown outcome, only an append with a session is advised to be sent again', async t => {
  const { node, client } = await startServer(t)
  node.error = errorOf('HIVE_TIMEOUT', 'the leader has not answered')
  const events = [{ type: 'x', payload: 1 }]
  const append = (session: object) => client.call('log-append', { body: { events, ...session } })
  await t.rejects(append({}), {
    code: 'HIVE_TIMEOUT',
    details: { changed: 'unknown', retry: 'no', hint: /do not send them again/ }
  })
  await t.rejects(append({ session: 'one', sequence: 1 }), {
    code: 'HIVE_TIMEOUT',
    details: { changed: 'unknown', retry: 'yes' }
  })
})
