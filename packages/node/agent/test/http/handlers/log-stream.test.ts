/**
 * Goal: a follower of the log gets every entry once and in order, whatever happens to the connection or the agent.
 * Method: entries are appended while streams are read and cut, and while the server restarts.
 */
import { connect as dial } from 'node:net'
import { connect, type FollowProgress } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import t from 'tap'
import { FakeNode, joiningView } from '../fixtures/fake-node.ts'
import { newSocketPath, raw, startServer } from '../fixtures/server.ts'

const numbers = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, at) => from + at)

t.test('a follower gets the existing entries, then the new ones', async t => {
  const { client, node } = await startServer(t)
  const rows = client.log.follow({ from: 1 })
  const seen = [(await rows.next()).value.index, (await rows.next()).value.index]
  const third = rows.next()
  node.event('tick', 1)
  seen.push((await third).value.index)
  t.same(seen, [1, 2, 3])
  await rows.return?.()
})

t.test('without an index a follower gets only new entries', async t => {
  const { client, node } = await startServer(t)
  const next = client.log.follow().next()
  while (node.followers < 1) await new Promise(setImmediate)
  node.event('tick', 1)
  t.equal((await next).value.index, 3)
})

t.test('a stream resumes after Last-Event-ID, which is an index', async t => {
  const { node, socketPath } = await startServer(t)
  for (let at = 3; at <= 9; at++) node.event('tick', at)
  const socket = dial(socketPath)
  socket.write('GET /v1/log/follow?from=1 HTTP/1.1\r\nhost: agent\r\nlast-event-id: 7\r\n\r\n')
  let text = ''
  for await (const chunk of socket) {
    text += String(chunk)
    if (/^id: 9$/m.test(text)) break
  }
  t.same(
    [...text.matchAll(/^id: (\d+)$/gm)].map(found => found[1]),
    ['8', '9']
  )
  t.match(text, /^event: start\ndata: \{"next":8\}$/m)
})

t.test('a follower that is far behind catches up over one connection', async t => {
  const { node, socketPath } = await startServer(t)
  while (node.end < 700) node.event('tick', node.end)
  const socket = dial(socketPath)
  socket.write('GET /v1/log/follow?from=1 HTTP/1.1\r\nhost: agent\r\n\r\n')
  let text = ''
  for await (const chunk of socket) {
    text += String(chunk)
    if (/^id: 700$/m.test(text)) break
  }
  t.same(
    [...text.matchAll(/^id: (\d+)$/gm)].map(found => Number(found[1])),
    numbers(1, 700)
  )
})

t.test('a follower continues after agent restarts without missing or repeating an entry', async t => {
  const node = new FakeNode()
  const socketPath = newSocketPath()
  const client = connect({ addr: `unix://${socketPath}` })
  t.teardown(() => client.close())
  const seen: number[] = []
  let server = (await startServer(t, { node, socketPath })).server
  const following = (async () => {
    for await (const row of client.log.follow({ from: 1 })) {
      seen.push(row.index)
      if (row.index === 62) return
    }
  })()
  for (let run = 0; run < 3; run++) {
    const goal = node.end + 20
    while (node.end < goal) {
      node.event('tick', node.end)
      await new Promise(setImmediate)
      if (node.end === goal - 5) await server.stop(0) // Five entries are appended while no server runs.
    }
    server = (await startServer(t, { node, socketPath })).server
  }
  await following
  t.same(seen, numbers(1, 62))
})

t.test('a follower ends when its signal is aborted, and the server closes the stream', async t => {
  const { client, node } = await startServer(t)
  const stop = new AbortController()
  const seen: number[] = []
  for await (const row of client.log.follow({ from: 1, signal: stop.signal })) {
    seen.push(row.index)
    if (row.index === 2) stop.abort()
  }
  t.same(seen, [1, 2])
  while (node.followers > 0) await new Promise(setImmediate)
  t.equal(node.followers, 0)
})

t.test('a filtered follower gets its types with their outcomes, and continues from its progress', async t => {
  const { client, node } = await startServer(t)
  node.event('a', 3)
  node.event('other', 4)
  node.event('b', 5, errorOf('HIVE_API_FORBIDDEN', 'fenced'))
  node.event('other', 6)
  const progress = Promise.withResolvers<FollowProgress>()
  const stop = new AbortController()
  void progress.promise.then(() => stop.abort())
  const rows = client.log.follow({ from: 1, types: ['a', 'b'], onProgress: progress.resolve, signal: stop.signal })
  const seen: unknown[] = []
  for await (const row of rows) seen.push([row.index, row.outcome])
  t.strictSame(seen, [
    [3, undefined],
    [5, 'refused']
  ])
  t.equal((await client.log.follow({ from: 1 }).next()).value.index, 1, 'other followers get other pages')
  node.event('a', 7)
  t.equal((await client.log.follow({ after: (await progress.promise).position }).next()).value.index, 7)
  t.equal((await client.log.show(5)).outcome, 'refused')
})

t.test('an index beyond the end is refused if it was received, or the cluster was restored', async t => {
  const { client, node, socketPath } = await startServer(t)
  const resumed = await raw({ socketPath }, 'GET', '/v1/log/follow', { headers: { 'last-event-id': '3' } })
  t.equal(JSON.parse(resumed.text).code, 'HIVE_LOG_HISTORY_LOST')
  const future = client.log.follow({ from: 4 }).next()
  while (node.followers < 1) await new Promise(setImmediate)
  for (const at of [3, 4]) node.event('tick', at)
  t.equal((await future).value.index, 4)
  node.change({ lineage: 1 })
  await t.rejects(client.log.follow({ from: 6 }).next(), { code: 'HIVE_LOG_HISTORY_LOST' })
})

t.test('a stream from a future index tells the position before it as soon as that exists', async t => {
  const { node, client } = await startServer(t)
  const from = node.end + 3
  const positions: string[] = []
  const first = client.log
    .follow({
      from,
      onProgress: ({ position }) => {
        positions.push(position)
      }
    })
    .next()
  while (node.followers < 1) await new Promise(setImmediate)
  while (node.end < from) node.event('tick', 0)
  t.equal((await first).value.index, from)
  const before = await client.log.follow({ from: from - 1 }).next()
  t.strictSame(positions, [before.value.position])
})

t.test('a follower with bad options, or with a function that throws, fails', async t => {
  const { client } = await startServer(t)
  for (const options of [{ after: '2' }, { after: '0-000000000000', from: 1 }, { types: [] }, { types: ['a b'] }])
    await t.rejects(client.log.follow(options).next(), { code: 'HIVE_API_BAD_REQUEST' })
  const onProgress = (): never => {
    throw new Error('no space')
  }
  await t.rejects(client.log.follow({ from: 1, types: ['a'], onProgress }).next(), /no space/)
})

t.test('following a missing agent fails at once', async t => {
  const client = connect({ addr: `unix://${newSocketPath()}` })
  t.teardown(() => client.close())
  await t.rejects(client.log.follow().next(), { code: 'HIVE_AGENT_UNREACHABLE' })
})

t.test('the progress of a join is followed until the node is ready', async t => {
  const { client, node } = await startServer(t)
  node.change({ phase: 'joining', joining: joiningView('reach') })
  const steps: string[] = []
  for await (const { step } of client.joining()) {
    steps.push(step)
    if (step === 'reach') node.change({ joining: joiningView('approval') })
    if (step === 'approval') node.change({ joining: joiningView('catch-up') })
    if (step === 'catch-up') node.change({ phase: 'member', joining: null })
  }
  t.same(steps, ['reach', 'approval', 'catch-up', 'ready'])
})
