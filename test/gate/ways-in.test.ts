/**
 * Goal: every way into an agent keeps every promise of the gate. A new way or promise needs its cells in the table.
 * Method: the voter `a` has a small disk, an HTTPS port and a team's role. The plain node `b` delegates to it.
 * Needs root.
 */
import { createServer } from 'node:net'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { finished } from 'node:stream/promises'
import { type Client, connect, type NewEvent } from '@hivemind/api'
import { API_LIMITS, READ_ONLY_HEADER } from '@hivemind/api/internal'
import { LIMITS } from '@hivemind/base'
import { socketOf } from '@hivemind/system/tunnel'
import t, { type Test } from 'tap'
import { codeOf } from '../rig/clients/calls.ts'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { startSite, until } from '../rig/index.ts'
import { beginUpgrade, Connection, openPort, upgraded } from './connections.ts'

const skip = imagesUnavailable('ext4')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const MIB = 1024 * 1024
const TICKET = `ticket-${process.pid}`
const ROLE = `
import { setTimeout as delay } from 'node:timers/promises'
import { defineAsk, defineEvent, defineRole } from '@hivemind/role'
import { z } from 'zod'
const ORDERED = defineEvent('ordered', { value: z.looseObject({}) }, { needs: 'operator' })
const codeOf = work => work.then(() => 'ok', error => error.code)
const mapOf = keys => Object.fromEntries(Array.from({ length: keys }, (_, at) => ['k' + at, 1]))
const operator = { needs: 'operator' }
export const role = defineRole({
  name: 'shop', version: '1.0.0', holders: 'one', events: [ORDERED], proposes: { resources: ['note'] },
  asks: {
    tunnel: defineAsk(z.object({}), () => ({ ticket: '${TICKET}' }), operator),
    ticks: defineAsk(z.object({}), async function* (_, { signal }) {
      for (;;) yield await delay(200, 'tick', { signal })
    }, operator),
    append: defineAsk(z.object({ keys: z.int() }), ({ keys }, context) =>
      codeOf(context.append(ORDERED, { value: mapOf(keys) })), operator),
    create: defineAsk(z.object({ kind: z.string() }), ({ kind }, context) =>
      codeOf(context.resources.create(kind, 'mine')), operator)
  }
})`

const site = await startSite({ t, timeout: '60s', nodes: { a: { diskMiB: 400 }, b: { voter: false } } })
await site.a.run('role enable', site.write('shop.ts', ROLE))
let port = await openPort(site.a)
const socket = { socketPath: join(site.a.dataDir, 'agent.sock') }
const endOfTunnels = createServer(one => one.on('error', () => {}).resume()).listen(socketOf(TICKET))
t.teardown(() => endOfTunnels.close())
const endings: Array<() => unknown> = []
t.afterEach(() => Promise.all(endings.splice(0).map(end => end())))

function closing<Opened extends { close(): unknown }>(opened: Opened): Opened {
  endings.push(() => opened.close())
  return opened
}

const atPort = (token: string): Client => closing(connect({ ...port, token }))
const throughB = (token: string): Client => closing(connect({ dataDirectory: site.b.dataDir, token }))

async function createToken(name: string): Promise<string> {
  const token = (await site.a.run(`access-token create ${name} --permission operator`)).trim()
  await site.b.run('resource list')
  return token
}

const mapOf = (keys: number) => Object.fromEntries(Array.from({ length: keys }, (_, at) => [`k${at}`, 1]))
/** Only a voter can check who may append this type, so `b` delegates it. */
const order = (keys = 1): NewEvent => ({ type: 'ordered', payload: { value: mapOf(keys) } })
const outcomesOf = (items: ReadonlyArray<{ type: string; problem?: { code: string } }>): string =>
  items.map(({ problem }) => problem?.code ?? 'ok').join(' ')

/** Appends events. @returns the code of the whole request, or that of each event */
type Append = (token: string, events: NewEvent[]) => Promise<string>

const appendWith =
  (clientOf: (token: string) => Client): Append =>
  async (token, events) =>
    await clientOf(token)
      .call('log-append', { body: { events } })
      .then(
        ({ items }) => outcomesOf(items),
        ({ code }) => code
      )

const overSocket = appendWith(token => closing(connect({ dataDirectory: site.a.dataDir, token })))
const overHttps = appendWith(atPort)
const delegated = appendWith(throughB)
const overUpgraded: Append = async (token, events) => {
  const connection = closing(await upgraded(port, token))
  await connection.write(`${JSON.stringify({ id: 1, call: 'log-append', body: { events } })}\n`)
  const { answer, problem } = JSON.parse(await connection.line())
  return problem?.code ?? outcomesOf(answer.items)
}

async function askShop(token: string, ask: string, input: Record<string, string | number>): Promise<unknown> {
  return (await atPort(token).call('role-ask', { params: { name: 'shop', ask }, body: { input } })).item.answer
}

/** Opens something that lasts. @returns whether it is still open */
type Open = (token: string) => Promise<() => boolean>

const idleConnection: Open = async token => {
  const connection = closing(new Connection(port).begin('GET /v1/status', token))
  t.equal(await connection.status(), 200)
  return () => connection.isOpen
}
const upgradedConnection: Open = async token => {
  const connection = closing(await upgraded(port, token))
  await connection.write('{"id":1,"call":"log-append","body":')
  return () => connection.isOpen
}
const stream: Open = async token => {
  const connection = closing(new Connection(port).begin('GET /v1/log/follow', token))
  t.equal(await connection.status(), 200)
  return () => connection.isOpen
}
const tunnel: Open = async token => {
  const { connection } = await atPort(token).openTunnel({ role: 'shop', ask: 'tunnel' })
  connection.on('error', () => {}).resume()
  // A tunnel also ends when it is silent.
  const heartbeat = setInterval(() => connection.write('.'), 1_000)
  connection.once('close', () => clearInterval(heartbeat))
  return () => !connection.readableEnded && !connection.destroyed
}
const delegatedStream: Open = async token => {
  const reply = await throughB(token).askRole({ role: 'shop', ask: 'ticks' })
  if (reply.type !== 'stream') throw new Error('the role has not streamed')
  await reply.rows.next()
  let isOpen = true
  void codeOf(finished(Readable.from(reply.rows).resume())).then(() => (isOpen = false))
  return () => isOpen
}

/** Tries one promise with the token of an operator. A text says why the promise does not apply. */
type Cell<Outcome> = string | readonly [attempt: (token: string) => Promise<Outcome>, expected?: Outcome]
type Way = 'socket' | 'https' | 'upgraded' | 'stream' | 'tunnel' | 'delegated' | 'role'
type Row<Outcome = unknown> = Readonly<Record<Way, Cell<Outcome>>>

const ROOT = 'the mode of the socket admits its caller, who has the rights of the agent and depends on no token or port'
const READS = 'a stream is a read without a body'
const NO_TOKEN = 'a role writes under its grant, and has neither a token nor a port'
const UNAUTHENTICATED = 'HIVE_API_UNAUTHENTICATED'
const FULL_BODY = API_LIMITS.bodyBytesMax

/** The token is revoked. No body is sent, so the answer cannot depend on it. */
const IDENTITY: Row = {
  socket: [() => closing(new Connection(socket).beginAppend('', FULL_BODY, { [READ_ONLY_HEADER]: 1 })).status(), 403],
  https: [token => closing(new Connection(port).beginAppend(token, FULL_BODY)).status(), 401],
  upgraded: [token => closing(beginUpgrade(port, token)).status(), 401],
  stream: [token => closing(new Connection(port).begin('GET /v1/log/follow', token)).status(), 401],
  tunnel: [token => codeOf(tunnel(token)), UNAUTHENTICATED],
  delegated: [token => delegated(token, [order()]), UNAUTHENTICATED],
  role: [async () => await askShop(operator, 'create', { kind: 'undeclared' }), 'HIVE_ROLE_UNDECLARED']
}

/** Unfinished requests take all of the token's share. */
const SHARE: Row = {
  socket: [token => overSocket(token, [order()]), 'ok'],
  https: [token => overHttps(token, [order()]), 'HIVE_BUSY'],
  upgraded: [token => overUpgraded(token, [order()]), 'HIVE_BUSY'],
  stream: READS,
  tunnel: [token => codeOf(tunnel(token)), 'HIVE_BUSY'],
  delegated: [token => delegated(token, [order()]), 'HIVE_BUSY'],
  role: 'a role is ended if one message exceeds its limit, and has one connection (agent/test/roles/process)'
}

const MIXED = [order(), order(LIMITS.eventKeysMax), order()]
const ONE_REFUSED = 'ok HIVE_EVENT_TOO_COMPLEX ok'
const STRUCTURE: Row = {
  socket: [token => overSocket(token, MIXED), ONE_REFUSED],
  https: [token => overHttps(token, MIXED), ONE_REFUSED],
  upgraded: [token => overUpgraded(token, MIXED), ONE_REFUSED],
  stream: READS,
  tunnel: 'a tunnel carries bytes to a role, and appends nothing',
  delegated: [token => delegated(token, MIXED), ONE_REFUSED],
  role: [token => askShop(token, 'append', { keys: LIMITS.eventKeysMax }), 'HIVE_EVENT_TOO_COMPLEX']
}

const LASTING: Row<() => boolean> = {
  socket: ROOT,
  https: [idleConnection],
  upgraded: [upgradedConnection],
  stream: [stream],
  tunnel: [tunnel],
  delegated: [delegatedStream],
  role: NO_TOKEN
}

const LOW_SPACE = 'HIVE_LOW_SPACE'
const RESERVE: Row = {
  socket: [token => overSocket(token, [order()]), LOW_SPACE],
  https: [token => codeOf(atPort(token).call('resource-create', { body: { kind: 'note', name: 'x' } })), LOW_SPACE],
  upgraded: [token => overUpgraded(token, [order()]), LOW_SPACE],
  stream: READS,
  tunnel: 'a tunnel writes nothing, and must work so that somebody can free the space',
  delegated: [token => delegated(token, [order()]), LOW_SPACE],
  role: [token => askShop(token, 'create', { kind: 'note' }), LOW_SPACE]
}

const cellsOf = <Outcome>(row: Row<Outcome>) =>
  Object.entries(row).flatMap(([way, cell]) =>
    typeof cell === 'string' ? [] : [{ way, attempt: cell[0], expected: cell[1] }]
  )

async function check(t: Test, row: Row, token: string): Promise<void> {
  for (const { way, attempt, expected } of cellsOf(row)) t.equal(await attempt(token), expected, way)
}

/** Open one thing on each way with the token, and one with another token, and see which of them `end` closes. */
async function checkEnd(t: Test, row: Row<() => boolean>, token: string, end: () => Promise<unknown>) {
  const openAll = async (shown: string) =>
    await Promise.all(cellsOf(row).map(async ({ way, attempt }) => ({ way, isOpen: await attempt(shown) })))
  const [own, others] = [await openAll(token), await openAll(operator)]
  const openOf = (opened: typeof own): string[] => opened.filter(({ isOpen }) => isOpen()).map(({ way }) => way)
  t.strictSame(
    openOf(own),
    cellsOf(row).map(({ way }) => way)
  )
  await end()
  // An idle connection would end by itself after a minute, and an unfinished line after half of one.
  await until(`the end of ${openOf(own)}`, () => openOf(own).length === 0, 20_000)
  return openOf(others)
}

const operator = await createToken('operator')
const ALL_LASTING = cellsOf(LASTING).map(({ way }) => way)

t.test('the caller is known before any input is parsed', async t => {
  const token = await createToken('former')
  await site.a.run('access-token revoke former')
  await check(t, IDENTITY, token)
})

t.test('all ways take from one share of unfinished input, which other tokens do not notice', async t => {
  const token = await createToken('greedy')
  const count = API_LIMITS.bodyBytesPendingMax / 2 / FULL_BODY
  const unfinished = Array.from({ length: count }, () => closing(new Connection(port).beginAppend(token, FULL_BODY)))
  await until('a full share', async () => (await overHttps(token, [order()])) === 'HIVE_BUSY')
  await check(t, SHARE, token)
  t.equal(await overUpgraded(operator, [order()]), 'ok')
  for (const connection of unfinished) await connection.close()
  await until('a free share', async () => (await overUpgraded(token, [order()])) === 'ok')
})

t.test('an event with too many keys is refused, and the others of its request are not', async t => {
  await check(t, STRUCTURE, operator)
})

t.test('what is open ends when its token is revoked', async t => {
  const token = await createToken('revoked')
  t.strictSame(await checkEnd(t, LASTING, token, () => site.a.run('access-token revoke revoked')), ALL_LASTING)
})

t.test('what is open ends when its token expires', async t => {
  const token = await createToken('expiring')
  const { client } = site.a
  const params = { name: 'access-token/expiring' }
  const expireSoon = async (): Promise<void> => {
    const { definition } = (await client.call('resource-show', { params })).item
    await client.call('resource-change', {
      params,
      body: { definition: { ...definition, expiresAt: Date.now() + 500 } }
    })
  }
  t.strictSame(await checkEnd(t, LASTING, token, expireSoon), ALL_LASTING)
})

t.test('what is open ends when its port is turned off', async t => {
  const row = { ...LASTING, delegated: 'it has come over the port of the agents' }
  await checkEnd(t, row, operator, () => site.a.run('agent https off'))
  port = await openPort(site.a)
})

t.test("the disk's reserve is closed to all but admins", async t => {
  endings.push(site.a.disk.fill(60 * MIB))
  await until('the shortage', async () => (await overSocket('', [order()])) === LOW_SPACE)
  await check(t, RESERVE, operator)
  await site.a.run('resource create note admins')
  await site.a.run('access-token revoke greedy')
})
