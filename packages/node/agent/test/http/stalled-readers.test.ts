/** Clients that read nothing hold a limited amount of memory. Uses the real server over a fake node. */
import { once } from 'node:events'
import { connect as dial, type Socket } from 'node:net'
import { setTimeout as pause } from 'node:timers/promises'
import t from 'tap'
import { StalledReaders } from '../../src/http/streams/stalled-readers.ts'
import { raw, startServer } from './fixtures/server.ts'

const MIB = 1024 * 1024
const LARGE = 'x'.repeat(1_000_000)

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await pause(10)
}

/** Send a request, and read nothing beyond the buffers of the socket. */
async function stall(socketPath: string, request: string): Promise<Socket> {
  const socket = dial(socketPath).on('error', () => {})
  socket.write(request)
  await once(socket, 'readable')
  return socket
}

const get = (path: string): string => `GET ${path} HTTP/1.1\r\nhost: agent\r\n\r\n`

/** @returns whether the server closed the connection before it had sent this text */
async function isCutBefore(socket: Socket, wanted: string): Promise<boolean> {
  let tail = ''
  for await (const chunk of socket) {
    tail = tail.slice(-wanted.length) + String(chunk)
    if (tail.includes(wanted)) return false
  }
  return true
}

t.test('the reader that has stalled longest is closed, and a shared page counts once', async t => {
  const stalled = new StalledReaders()
  const closed: string[] = []
  const shared = Buffer.alloc(20 * MIB)
  const begin = (name: string, bytes: Uint8Array) => {
    const slices = stalled.slices(bytes, () => closed.push(name))
    slices.next()
    return slices
  }
  const moving = begin('moving', shared)
  begin('stalled', Buffer.alloc(10 * MIB))
  begin('sharing', shared)
  moving.next()
  begin('new', Buffer.alloc(10 * MIB))
  t.strictSame(closed, [], 'a reader gets a moment to take its data')
  await until(() => closed.length > 0)
  t.strictSame(closed, ['stalled'])
})

t.test('stalled followers are closed beyond 32 MiB, and one that resumes misses nothing', async t => {
  const { node, client, socketPath } = await startServer(t)
  for (let count = 0; count < 50; count++) node.event('large', LARGE)
  const reader = client.log.follow({ from: 47 })
  const seen = [(await reader.next()).value.index]
  const sockets: Socket[] = []
  for (let from = 3; from < 43; from++) sockets.push(await stall(socketPath, get(`/v1/log/follow?from=${from}`)))
  await until(() => node.followers <= 33)
  t.equal(await isCutBefore(sockets[0]!, 'id: 5\n'), true)
  t.equal(await isCutBefore(sockets.at(-1)!, 'id: 44\n'), false)
  while (seen.length < 6) seen.push((await reader.next()).value.index)
  t.strictSame(seen, [47, 48, 49, 50, 51, 52])
  await reader.return?.()
  for (const socket of sockets) socket.destroy()
})

t.test('unread pages of the log count too, over HTTP and over NDJSON RPC', async t => {
  const { node, socketPath } = await startServer(t)
  for (let count = 0; count < 8; count++) node.event('large', LARGE)
  const upgrade = 'GET /v1/calls HTTP/1.1\r\nhost: agent\r\nconnection: upgrade\r\nupgrade: hivemind-calls\r\n\r\n'
  const http = await stall(socketPath, get('/v1/log?consistency=stale'))
  const calls = Array.from({ length: 6 }, (_, id) => `{"id":${id},"call":"log-read","query":{"consistency":"stale"}}\n`)
  const rpc = await stall(socketPath, upgrade + calls.join(''))
  const follower = await stall(socketPath, get('/v1/log/follow?from=3'))
  const last = await stall(socketPath, upgrade + calls.join(''))
  await until(() => node.followers === 0) // It has stalled later than the first two.
  t.equal(await isCutBefore(http, '"page":'), true)
  t.equal(await isCutBefore(rpc, '"id":5,'), true)
  for (const socket of [follower, last]) socket.destroy()
})

t.test('a page of the log ends after 8 MiB, also with a filter, and arrives whole', async t => {
  const { node, socketPath } = await startServer(t)
  for (let count = 0; count < 30; count++) node.event('large', LARGE)
  const { text, headers } = await raw({ socketPath }, 'GET', '/v1/log?type=large')
  const { items, page } = JSON.parse(text)
  t.strictSame([items.length, page.next, headers['content-length']], [9, 12, String(text.length)])
  t.match(headers['content-type'], /^application\/json/)
})

t.test('a follower without a start gets an ID to resume from before its first entry', async t => {
  const { socketPath } = await startServer(t)
  const socket = await stall(socketPath, get('/v1/log/follow'))
  let text = ''
  for await (const chunk of socket) {
    text += String(chunk)
    if (text.includes('event: start')) break
  }
  t.match(text, /^id: 2\nevent: start\ndata: \{"next":3\}$/m)
})
