/** A costly append is parsed event by event and proposed in parts, with the same results as a cheap one. */
import { request } from 'node:http'
import { API_LIMITS, errorOf } from '@hivemind/api/internal'
import { LIMITS } from '@hivemind/base'
import t, { type Test } from 'tap'
import { until } from '../../../../../../test/rig/until.ts'
import { LOAD_LIMITS } from '../../../src/http/gate/gate.ts'
import { raw, startServer, type TestServer } from '../fixtures/server.ts'

/** Each is heavier than half of the window. */
const rows = (id: number) => Array.from({ length: 4_000 }, () => ({ id }))
const eventsOf = (...payloads: unknown[]) => payloads.map(payload => ({ type: 'x', payload }))
const tooWide = Object.fromEntries(Array.from({ length: LIMITS.eventKeysMax + 1 }, (_, at) => [`k${at}`, 1]))

const post = async (server: TestServer, body: string) =>
  JSON.parse((await raw(server, 'POST', '/v1/log', { body })).text)
const written = ({ node }: TestServer) =>
  node.rows.slice(2).map(({ envelope }) => [envelope?.sequence, Object(envelope?.body).payload])

t.test('the parts keep their order and their sequence numbers, and a repetition appends nothing', async t => {
  const server = await startServer(t)
  const body = JSON.stringify({ events: eventsOf(rows(1), tooWide, rows(3), 4), session: 'one', sequence: 11 }, null, 1)
  for (const _attempt of [1, 2]) {
    const { items } = await post(server, body)
    t.strictSame(
      items.map(({ index, problem }: never) => index ?? Object(problem).code),
      [3, 'HIVE_EVENT_TOO_COMPLEX', 4, 5]
    )
  }
  t.strictSame(written(server), [
    [11, rows(1)],
    [13, rows(3)],
    [14, 4]
  ])
})

t.test('a partly refused batch has the status 422, and a client still gets all results', async t => {
  const server = await startServer(t)
  const events = eventsOf(1, tooWide, 3)
  const { status, text } = await raw(server, 'POST', '/v1/log', { body: JSON.stringify({ events }) })
  const typesOf = (items: ReadonlyArray<{ type: string }>): string => items.map(({ type }) => type).join()
  t.strictSame([status, typesOf(JSON.parse(text).items)], [422, 'appended,refused,appended'])
  t.equal(typesOf((await server.client.call('log-append', { body: { events } })).items), 'appended,refused,appended')
})

t.test('an event under a sequence number that another one has used does not get the status 200', async t => {
  const server = await startServer(t)
  const statusOf = async (payload: string): Promise<number> => {
    const body = JSON.stringify({ events: eventsOf(payload), session: 'one', sequence: 1 })
    return (await raw(server, 'POST', '/v1/log', { body })).status
  }
  t.strictSame([await statusOf('ada'), await statusOf('bob'), await statusOf('ada')], [200, 409, 200])
})

t.test('a single event that is too complex fails the request', async t => {
  const answer = await post(await startServer(t), JSON.stringify({ events: eventsOf(tooWide) }))
  t.match(answer, { status: 413, code: 'HIVE_EVENT_TOO_COMPLEX', changed: 'no', detail: /more than 10000 keys/ })
})

t.test('a request fails if a later part does, and does not say that nothing was changed', async t => {
  const server = await startServer(t)
  let proposals = 0
  server.node.before = async ({ type }) => {
    if (type === 'propose' && ++proposals === 2) server.node.error = errorOf('HIVE_LOW_SPACE', 'the disk is full')
  }
  const answer = await post(server, JSON.stringify({ events: eventsOf(rows(1), rows(2), rows(3)) }))
  t.match(answer, { code: 'HIVE_LOW_SPACE', changed: 'unknown' })
  t.ok(written(server).length > 0)
})

t.test('a flaw anywhere in a costly request refuses all of it', async t => {
  const server = await startServer(t)
  const costly = JSON.stringify({ type: 'x', payload: Array(20_000).fill(0) })
  const flaws: Array<[string, RegExp]> = [
    [`{"events":[${costly},{"type":"x","payload":{"a":1,"a":2}}]}`, /events\[1\]\.payload: a is there twice/],
    [`{"events":[${costly},{"type":"x","payload":1,"payload":2}]}`, /payload is there twice/],
    [`{"events":[${costly},{"type":"x","payload":1e400}]}`, /cannot keep exactly/],
    [`{"events":[${costly},{"type":"x","payload":{"__proto__":1}}]}`, /__proto__/],
    [`{"events":[${costly},{"type":"x","payload":{"constructor":{"prototype":1}}}]}`, /constructor\.prototype/],
    [`{"events":[${costly},{"type":"x","payload":"${'x'.repeat(LIMITS.eventBytesMax)}"}]}`, /maximum is 1048576/],
    [`{"events":[${costly},{"type":"x","payload":1,"more":1}]}`, /events\.1.*more/],
    [`{"events":[${costly},]}`, /events\[1\]: expected a JSON value/],
    [`{"events":[${costly}],"events":[]}`, /events is there twice/],
    [`{"events":[${costly}]} x`, /expected the end/],
    [`{"events":[${costly}${',{"type":"x","payload":1}'.repeat(API_LIMITS.batchEventsMax + 9)}]}`, /512/],
    [`{"reason":${costly},"events":[]}`, /too much JSON outside/]
  ]
  for (const [body, detail] of flaws) t.match(await post(server, body), { changed: 'no', detail })
  t.strictSame(written(server), [])
})

/** A server whose node answers no write, and whose share has room for one such body and its values, but not for two. */
async function startStuck(t: Test) {
  const server = await startServer(t, { limits: { ...LOAD_LIMITS, bodyBytes: 1_000_000 } })
  const { promise, resolve: proceed } = Promise.withResolvers<void>()
  server.node.before = () => promise
  const body = JSON.stringify({ events: eventsOf(Array(9_000).fill({})) })
  return { server, body, proceed, isWaiting: () => until('the append', () => server.node.asked.length > 0) }
}

t.test('the values of a body count against the share, also after its client has left', async t => {
  const { server, body, proceed, isWaiting } = await startStuck(t)
  const headers = { 'content-type': 'application/json' }
  const leaving = request({
    socketPath: server.socketPath,
    method: 'POST',
    path: '/v1/log',
    headers: { ...headers, 'content-length': body.length }
  })
  leaving.on('error', () => {}).end(body)
  await isWaiting()
  leaving.destroy()
  await until('its end', () => server.lines.some(({ fields }) => fields['route'] === 'log-append'))
  const second = post(server, body)
  await until(
    'the second',
    () => server.node.asked.length > 1 || server.lines.some(({ fields }) => fields['status'] === 429)
  )
  proceed()
  t.match(await second, { code: 'HIVE_BUSY' })
  await until('a free share', async () => (await post(server, body)).items)
})
