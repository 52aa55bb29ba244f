/**
 * Goal: a follower gets the same stream inside and outside the loop that serves the end of the log.
 * Method: the real server over a fake node. Each stream listens to the node, and so does the loop while it has members.
 */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { get as getSecure } from 'node:https'
import { connect as dial } from 'node:net'
import type { Readable } from 'node:stream'
import { setTimeout as pause, setImmediate as turn } from 'node:timers/promises'
import { errorOf, newAccessToken } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import t from 'tap'
import type { FakeNode } from '../fixtures/fake-node.ts'
import { startServer } from '../fixtures/server.ts'

const PATH = '/v1/log/follow'
const numbers = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, at) => from + at)

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await pause(2)
}

class Reader {
  readonly stream: Readable
  /** Resolves to whether the stream was complete. */
  readonly ended: Promise<boolean>
  text = ''

  constructor(stream: Readable) {
    this.stream = stream
      .setEncoding('utf8')
      .on('data', text => {
        this.text += text
      })
      .on('error', () => {})
    this.ended = new Promise(resolve => stream.once('close', () => resolve(stream.readableEnded)))
  }

  /** The whole events so far. */
  get events(): Array<{ id: string | undefined; type: string | undefined; item: Record<string, unknown> }> {
    return [...this.text.matchAll(/^(?:id: (.*)\n)?event: (.*)\ndata: (.*)\n\n/gm)].map(([, id, type, json = '']) => ({
      id,
      type,
      item: JSON.parse(json)
    }))
  }

  get entries(): unknown[] {
    return this.events.filter(({ type }) => type === 'entry').map(({ item }) => item['index'])
  }

  async reach(index: number): Promise<void> {
    await until(() => this.entries.includes(index))
  }
}

async function follow(socketPath: string, query = ''): Promise<Reader> {
  const [response] = (await once(get({ socketPath, path: PATH + query, agent: false }), 'response')) as [
    IncomingMessage
  ]
  return new Reader(response)
}

/** Append an event, and give the loop time to send it by itself. */
async function append(node: FakeNode, type: string, payload: unknown = 0): Promise<void> {
  node.event(type, payload)
  await turn()
  await turn()
}

/** Hold back the reads of the log. @returns a function that lets them continue */
async function appendDuringRead(node: FakeNode): Promise<() => void> {
  const begun = Promise.withResolvers<void>()
  const released = Promise.withResolvers<void>()
  const readLog = node.readLog.bind(node)
  node.readLog = async (...given) => {
    begun.resolve()
    await released.promise
    return await readLog(...given)
  }
  node.event('tick', 0)
  await begun.promise
  return released.resolve
}

t.test('live followers of every form get the entries that a later reader gets', async t => {
  const { node, socketPath } = await startServer(t)
  const forms = ['', '', '&positions=true', '&type=a', '&type=b,c', '&type=a&positions=true']
  const live = await Promise.all(forms.map(form => follow(socketPath, `?from=3${form}`)))
  for (let round = 0; round < 20; round++) {
    for (const type of ['a', 'b', 'other']) await append(node, type, 'ü'.repeat(round))
    if (round === 5) await append(node, 'a', 'x'.repeat(200_000))
    if (round === 10) for (let count = 0; count < 600; count++) node.event(count % 2 === 0 ? 'a' : 'c', count)
  }
  const entriesOf = ({ events }: Reader) => events.filter(({ type }) => type === 'entry')
  for (const [at, form] of forms.entries()) {
    const last = node.end - (form.includes('type=a') ? 2 : form.includes('type=b') ? 1 : 0)
    const early = live[at]!
    const late = await follow(socketPath, `?from=3${form}`)
    await Promise.all([early.reach(last), late.reach(last)])
    t.strictSame(entriesOf(early), entriesOf(late), `form "${form}"`)
  }
  t.strictSame(live[0]?.entries, numbers(3, node.end))
})

t.test('a follower that does not read delays no other, and misses nothing', async t => {
  const { node, socketPath } = await startServer(t)
  const slow = await follow(socketPath)
  const fast = await follow(socketPath)
  slow.stream.pause()
  while (node.end < 200) await append(node, 'tick', 'x'.repeat(10_000))
  await fast.reach(200)
  t.strictSame(fast.entries, numbers(3, 200))
  slow.stream.resume()
  while (node.end < 300) await append(node, 'tick', 'x'.repeat(10_000))
  await slow.reach(300)
  t.strictSame(slow.entries, numbers(3, 300))
})

t.test('a follower leaves the loop when its connection is full, and joins again when it has caught up', async t => {
  const { node, socketPath } = await startServer(t)
  const reader = await follow(socketPath)
  for (let round = 0; round < 3; round++) {
    await until(() => node.followers === 2)
    reader.stream.pause()
    for (let count = 0; count < 100; count++) await append(node, 'tick', 'x'.repeat(20_000))
    t.equal(node.followers, 1, 'the loop does not queue entries for it')
    reader.stream.resume()
    await reader.reach(node.end)
  }
  t.strictSame(reader.entries, numbers(3, node.end))
})

t.test('live followers that stall on large entries are closed beyond 32 MiB', async t => {
  const { node, socketPath } = await startServer(t)
  const readers = await Promise.all(numbers(1, 40).map(number => follow(socketPath, `?type=t${number}`)))
  for (const { stream } of readers) stream.pause()
  for (const number of numbers(1, 40)) await append(node, `t${number}`, 'x'.repeat(1_000_000))
  await until(() => node.followers <= 33)
  readers[0]?.stream.resume()
  t.equal(await readers[0]?.ended, false)
})

t.test('followers that come and go during a read do not disturb the others', async t => {
  const { node, socketPath } = await startServer(t)
  const leaving = await follow(socketPath)
  const staying = await follow(socketPath)
  const release = await appendDuringRead(node)
  leaving.stream.destroy()
  await until(() => node.followers === 2)
  const coming = await follow(socketPath)
  node.event('tick', 0)
  release()
  await append(node, 'tick')
  await Promise.all([staying.reach(5), coming.reach(5)])
  t.strictSame(
    [staying.entries, coming.entries],
    [
      [3, 4, 5],
      [4, 5]
    ]
  )
  for (const { stream } of [staying, coming]) stream.destroy()
  await until(() => node.followers === 0)
})

t.test('a follower that becomes idle during a read gets its entry once', async t => {
  const { node, socketPath } = await startServer(t)
  const reader = await follow(socketPath)
  const release = await appendDuringRead(node)
  await until(() => reader.text.includes(': alive\n\n'))
  release()
  await append(node, 'tick')
  await reader.reach(4)
  t.strictSame(reader.entries, [3, 4])
})

t.test('a change of the status is sent before the next entry', async t => {
  const { node, socketPath } = await startServer(t)
  const reader = await follow(socketPath)
  for (const degraded of [false, true, false]) {
    node.change({ degraded })
    node.event('tick', 0)
    await reader.reach(node.end)
  }
  // A stale node repeats its status as the heartbeat.
  const shown = reader.events.slice(1).map(({ item }) => item['index'] ?? item['stale'])
  t.strictSame(
    shown.filter((one, at) => one !== true || shown.indexOf(true) === at),
    [3, true, 4, false, 5]
  )
})

t.test('a filtered follower is told its progress while the log is busy, and when it rests', async t => {
  const { node, socketPath } = await startServer(t)
  const reader = await follow(socketPath, '?type=wanted')
  const reports = () => reader.events.filter(({ type }) => type === 'progress').map(({ id }) => Number(id))
  while (reports().length < 2) {
    node.event('other', 0)
    await pause(5)
  }
  node.event('other', 0)
  await until(() => reports().at(-1) === node.end)
  t.strictSame([reports()[0], reader.entries], [3, []])
})

t.test('a failed read ends the stream', async t => {
  const { node, socketPath } = await startServer(t)
  const reader = await follow(socketPath)
  node.readLog = async () => {
    throw new HivemindError(errorOf('HIVE_LOG_COMPACTED', 'not kept'))
  }
  node.event('tick', 0)
  t.equal(await reader.ended, false)
})

t.test('a stopping server ends live streams properly, and HTTP/1.0 gets no chunks', async t => {
  const { node, server, socketPath } = await startServer(t)
  const socket = dial(socketPath)
  socket.write(`GET ${PATH} HTTP/1.0\r\n\r\n`)
  const old = new Reader(socket)
  const current = await follow(socketPath)
  await until(() => old.text.includes('event: start'))
  while (node.end < 5) await append(node, 'tick')
  await Promise.all([old.reach(5), current.reach(5)])
  await server.stop(600_000)
  t.strictSame([await old.ended, await current.ended, node.followers], [true, true, 0])
  const withoutHeartbeats = (text: string): string => text.replaceAll(': alive\n\n', '')
  t.equal(withoutHeartbeats(old.text.slice(old.text.indexOf('\r\n\r\n') + 4)), withoutHeartbeats(current.text))
})

t.test('a live follower over HTTPS gets entries until its token is revoked', async t => {
  const { node, client } = await startServer(t)
  const {
    item: { certificate: ca, listen }
  } = await client.call(
    'https-set',
    {
      body: { on: true, listen: '127.0.0.1:0' }
    },
    { deadlineMs: 60_000 }
  )
  const { text, hash } = newAccessToken('ann-1')
  const { resources } = node.control()
  const definition = { hash, permission: 'viewer', owner: '', expiresAt: 8e15 }
  resources.set('R4', { ...resources.get('R4')!, definition })
  const where = { host: '127.0.0.1', port: Number(listen.split(':')[1]), ca, servername: 'hivemind', agent: false }
  const sent = getSecure({ ...where, path: `${PATH}?from=3`, headers: { authorization: `Bearer ${text}` } })
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  t.equal(response.statusCode, 200)
  const reader = new Reader(response)
  while (node.end < 50) await append(node, 'tick', 'x'.repeat(node.end * 1_000))
  await reader.reach(50)
  t.strictSame(reader.entries, numbers(3, 50))
  resources.delete('R4')
  t.equal(await reader.ended, false)
  await until(() => node.followers === 0)
})
