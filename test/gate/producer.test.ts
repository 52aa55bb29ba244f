/**
 * Goal: the token of a web form cannot take more than its share of a voter's memory, and ending it frees everything.
 * Method: it leaves input unfinished, or answers unread, on many connections. A probe tells what the agent retains.
 */
import { connect } from '@hivemind/api'
import { API_LIMITS } from '@hivemind/api/internal'
import t from 'tap'
import { codeOf } from '../rig/clients/calls.ts'
import { Heaps } from '../rig/hosts/heaps.ts'
import { Site, until } from '../rig/index.ts'
import { Connection, openPort, upgraded } from './connections.ts'

const MIB = 1024 * 1024
const SHARE_MIB = API_LIMITS.bodyBytesPendingMax / 2 / MIB
const CONNECTIONS = 200
/** The buffers of TLS, and the code that the agent compiles meanwhile. */
const OTHER_MIB = 12
const EVENT = { type: 'signed-up', payload: 1 }

const site = new Site({ t })
const heaps = new Heaps(site.cleanup)
await heaps.probing(() => site.init())
let port = await openPort(site.a)
const opened: Connection[] = []
t.afterEach(() => Promise.all(opened.splice(0).map(connection => connection.close())))

const createToken = async (name: string): Promise<string> =>
  (await site.a.run(`access-token create ${name} --events signed-up`)).trim()

/** V8 frees buffers only after a collection, so the first probe still counts those that are garbage. */
async function retainedMiB(): Promise<number> {
  await heaps.of(site.a.pid)
  const { retainedBytes, bufferBytes } = await until('the probe', () => heaps.of(site.a.pid))
  return Math.round((retainedBytes + bufferBytes) / MIB)
}

async function openMany(count: number, open: () => Promise<Connection>): Promise<void> {
  while (opened.length < count) opened.push(await open())
}

/** A client that has switched to NDJSON RPC. */
async function busyClient(token: string) {
  const client = connect({ ...port, token })
  t.teardown(() => client.close())
  for (let count = 0; count < 5 * API_LIMITS.callsBeforeLines; count++) await client.log.append(EVENT)
  return client
}

const allClosed = () => until('the end of all connections', () => opened.every(({ isOpen }) => !isOpen), 20_000)

t.test('unfinished lines take one share, which the revocation frees', async t => {
  const token = await createToken('lines')
  const client = await busyClient(token)
  const unfinished = Buffer.from(`{"id":1,"call":"log-append","body":"${'x'.repeat(4_000_000)}`)
  await openMany(CONNECTIONS, () => upgraded(port, token))
  const before = await retainedMiB()
  await Promise.all(opened.map(connection => connection.write(unfinished)))
  const grown = (await retainedMiB()) - before
  t.ok(grown <= SHARE_MIB + OTHER_MIB, `the agent has grown by ${grown} MiB`)
  t.match(JSON.parse(await Promise.any(opened.map(one => one.line()))), { id: 1, problem: { code: 'HIVE_BUSY' } })

  await site.a.run('access-token revoke lines')
  await allClosed()
  await t.rejects(client.log.append(EVENT), { code: 'HIVE_API_UNAUTHENTICATED', details: { changed: 'no' } })
  const left = (await retainedMiB()) - before
  t.ok(left <= OTHER_MIB, `${left} MiB are left`)
})

t.test('a body in tiny chunks takes no more than its bytes', async t => {
  const token = await createToken('chunks')
  const before = await retainedMiB()
  const headers = { 'content-type': 'application/json', 'transfer-encoding': 'chunked' }
  const connection = new Connection(port).begin('POST /v1/log', token, headers)
  opened.push(connection)
  await connection.write('1\r\n \r\n'.repeat(2_000_000))
  const grown = (await retainedMiB()) - before
  t.ok(grown <= 4 + OTHER_MIB, `the agent has grown by ${grown} MiB`)
})

t.test('a client that sends ever more requests without reading the answers is cut off', async t => {
  const token = await createToken('pipelines')
  const body = JSON.stringify({ events: [EVENT] })
  const connection = new Connection(port)
  opened.push(connection)
  connection.socket.pause().cork()
  for (let count = 0; count < 20_000; count++) connection.beginAppend(token, body.length).socket.write(body)
  connection.socket.uncork()
  connection.socket.resume()
  await allClosed()
  t.equal(await codeOf((await busyClient(token)).log.append(EVENT)), 'ok')
})

t.test('a program cannot append through a port that was turned off, and is told so', async t => {
  const token = await createToken('program')
  const client = await busyClient(token)
  await openMany(10, () => upgraded(port, token))
  await site.a.run('agent https off')
  const appended = client.call('log-append', { body: { events: [EVENT] } })
  t.match(
    await codeOf(appended),
    /^HIVE_(AGENT_UNREACHABLE|UNKNOWN_OUTCOME)$/,
    'the call may meet the closing connection'
  )
  await allClosed()
  const late = client.log.append(EVENT, { deadlineMs: 2_000 })
  await t.rejects(late, { code: 'HIVE_AGENT_UNREACHABLE', details: { changed: 'no' } })
  port = await openPort(site.a)
})
