/**
 * Goal: a producer's token appends events of its own types, and can otherwise do no more than an anonymous caller.
 * Method: it tries every route at the voter `a` and at the plain member `b`, with and without a quorum.
 */
import { once } from 'node:events'
import { mkdtempSync, readFileSync } from 'node:fs'
import type { ClientRequest, IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { type Client, connect, type RouteName } from '@hivemind/api'
import { CALLS_PATH, CALLS_PROTOCOL, PATHS, READ_ONLY_HEADER, TUNNEL_PATH } from '@hivemind/api/internal'
import t, { type Test } from 'tap'
import { ARGS } from '../../packages/node/agent/test/http/fixtures/route-args.ts'
import { type AnyArgs, requestFor } from '../../packages/sdk/api/src/client/call.ts'
import { codeOf } from '../rig/clients/calls.ts'
import { Recorder } from '../rig/fixtures/roles/recorder.ts'
import { expectOk, run, until } from '../rig/index.ts'
import { type NodeName, startWithCallers } from './callers.ts'

type Headers = Readonly<Record<string, string>>

const NODES = ['a', 'b'] as const
const ROUTES = Object.keys(PATHS) as RouteName[]
const READ_ONLY = { [READ_ONLY_HEADER]: 'true' }
/** The port limits the connections of one stranger. */
const PARALLEL_CALLS = 8

const { site, tokens, ports, as } = await startWithCallers(t)

const admin = as('root on a')
const bearer = (token: string): Headers => ({ authorization: `Bearer ${token}` })
const event = (type: string, name = 'ada') => ({ type, payload: { name } })

async function awaitLogOnB(): Promise<void> {
  const { meta } = await admin.call('role-list')
  await until('the log on b', async () => (await as('root on b').call('role-list')).meta.index >= meta.index)
}

async function createProducer(name: string, types: string): Promise<string> {
  const token = (await site.a.run('access-token create', name, '--events', types)).trim()
  await awaitLogOnB()
  return token
}

function clientOf(node: NodeName, token: string): Client {
  const client = connect({ ...ports[node], token })
  t.teardown(() => client.close())
  return client
}

async function eventsOf(type: string): Promise<string[]> {
  const { items } = await admin.call('log-read', { query: { type } })
  return items.map(({ actor, payload }) => `${Object(payload).name} by ${actor}`)
}

function open(node: NodeName, method: string, path: string, headers: Headers): ClientRequest {
  const { addr, certificate: ca } = ports[node]
  return request(addr + path, { method, headers, ca, checkServerIdentity: () => undefined, agent: false })
}

/** The status, and the code of an error. */
async function outcomeOf(sent: ClientRequest): Promise<string> {
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  const { statusCode, headers } = response
  const isProblem = headers['content-type']?.startsWith('application/problem+json') === true
  const code = isProblem ? ` ${JSON.parse(await text(response)).code}` : ''
  response.destroy()
  return `${statusCode}${code}`
}

async function sendRoute(node: NodeName, route: RouteName, headers: Headers): Promise<string> {
  const { method, path, body } = requestFor(route, ARGS[route] ?? {})
  const media = body === undefined ? {} : { 'content-type': 'application/json' }
  return await outcomeOf(open(node, method, path, { ...headers, ...media }).end(body))
}

const UNAUTHENTICATED = '401 HIVE_API_UNAUTHENTICATED'
const FORBIDDEN = '403 HIVE_API_FORBIDDEN'

/** The routes whose outcome for the producer differs from that without a token. A 403 for a 401 is no difference. */
async function gainsAt(node: NodeName, headers: Headers): Promise<Record<string, string>> {
  const gains: Record<string, string> = {}
  const left = ROUTES.values()
  const tryRoutes = async (): Promise<void> => {
    for (const route of left) {
      const anonymous = await sendRoute(node, route, headers)
      const producer = await sendRoute(node, route, { ...headers, ...bearer(web) })
      if (producer !== anonymous && (anonymous !== UNAUTHENTICATED || producer !== FORBIDDEN)) gains[route] = producer
    }
  }
  await Promise.all(Array.from({ length: PARALLEL_CALLS }, tryRoutes))
  return gains
}

/** `a.b/c` is the type in the arguments of `log-append`. A role declares `wanted` and `billed` afterwards. */
const TYPES = 'a.b/c,signed-up,wanted,billed'
let web = ''

t.test('an admin creates the token in a new cluster, also through a node that does not vote', async t => {
  const create = (permission: string) =>
    site.b.try('access-token create web --events', TYPES, {
      env: { HIVEMIND_TOKEN: tokens.get(permission) ?? '' }
    })
  t.match(await create('operator'), { code: 4, stderr: /HIVE_API_FORBIDDEN/ })
  web = expectOk(await create('admin')).stdout.trim()
  t.match(await site.a.run('access-token list'), /web +producer of a\.b\/c,signed-up,wanted,billed /)
  await awaitLogOnB()
})

t.test('a token with wrong types or other rights is refused', async t => {
  for (const [options, stderr] of [
    ['--events node:joined', /"node:joined" is a type that only the cluster appends/],
    ['--events customer.*', /"customer\.\*" is no event type/],
    ['--events x --permission viewer', /remove --permission viewer/],
    ['--events x --person admin', /a producer token has its own permissions/],
    ['--permission producer', /a producer needs --events/]
  ] as const)
    t.match(await site.a.try('access-token create wrong', ...options.split(' ')), { code: 2, stderr })
})

t.test('the token gains only appends over an anonymous caller, and nothing with the read-only header', async t => {
  for (const node of NODES) {
    t.strictSame(await gainsAt(node, {}), { 'log-append': '200' }, `at ${node}`)
    t.strictSame(await gainsAt(node, READ_ONLY), {}, `read-only at ${node}`)
  }
})

t.test('the token gains only appends on a connection for many calls, and opens no tunnel', async t => {
  const upgrade = (protocol: string): Headers => ({ ...bearer(web), connection: 'Upgrade', upgrade: protocol })
  const [, socket] = await once(open('a', 'GET', CALLS_PATH, upgrade(CALLS_PROTOCOL)).end(), 'upgrade')
  t.teardown(() => socket.destroy())
  const lines = createInterface({ input: socket })[Symbol.asyncIterator]()
  const served: RouteName[] = []
  for (const call of ROUTES) {
    socket.write(`${JSON.stringify({ id: 1, call, ...(ARGS[call] as AnyArgs) })}\n`)
    const code = JSON.parse(String((await lines.next()).value)).problem?.code
    const isRefused = ['HIVE_API_FORBIDDEN', 'HIVE_API_UNAUTHENTICATED', 'HIVE_API_NO_ROUTE'].includes(code)
    if (!isRefused && (await sendRoute('a', call, {})) === UNAUTHENTICATED) served.push(call)
  }
  t.strictSame(served, ['log-append'])
  t.equal(await outcomeOf(open('a', 'GET', TUNNEL_PATH, upgrade('websocket')).end()), FORBIDDEN)
})

t.test('the token gains no more in a call that another member passes on', async t => {
  await t.rejects(
    connect({ dataDirectory: site.b.dataDir, token: web }).call('epoch-bump', ARGS['epoch-bump'] as never),
    {
      message: /^token:web has the producer permission/
    }
  )
})

t.test('a batch with a foreign type changes nothing', async t => {
  const body = { events: [event('signed-up'), event('disabled')] }
  for (const node of NODES)
    await t.rejects(clientOf(node, web).call('log-append', { body }), { message: /may not append disabled$/ })
  t.strictSame([await eventsOf('signed-up'), await eventsOf('disabled')], [[], []])
})

t.test('a repeated request is appended once, and its session is not that of any other caller', async t => {
  const append = (client: Client, name: string) =>
    client.call('log-append', { body: { events: [event('signed-up', name)], session: 'form-1', sequence: 1 } })
  const first = await append(clientOf('a', web), 'ada')
  const again = await append(clientOf('b', web), 'ada')
  t.strictSame(again.items, first.items)
  t.match(first.meta, { leader: null, index: 0 }, 'the answer has nothing about the cluster')
  const tried = await clientOf('a', web).call('log-append', {
    body: { events: [event('signed-up', 'x')], dryRun: true }
  })
  t.match(tried.items, [{ index: 0 }], 'nor has that of a dry run')
  await append(as('operator at a'), 'bob')
  await append(clientOf('a', await createProducer('shop', 'signed-up')), 'cyd')
  t.strictSame(await eventsOf('signed-up'), ['ada by token:web@a', 'bob by person:operator@a', 'cyd by token:shop@a'])
})

t.test('the token appends a type that is declared later for admins, but none for roles', async t => {
  const users = new Recorder(site, 'users', { events: '[WANTED]', definition: 'events: [WANTED, BILLED]' })
  await site.a.run('role enable', users.source)
  await awaitLogOnB()
  for (const node of NODES) {
    const { log } = clientOf(node, web)
    await log.append(event('wanted', node))
    await t.rejects(log.append(event('billed')), { code: 'HIVE_EVENT_FORBIDDEN', message: /only by a role/ })
  }
  t.equal(await users.through('b'), 'wanted a, wanted b')
  t.match(await site.a.try('access-token create till --events billed'), {
    code: 4,
    stderr: /billed may be appended only by a role/
  })
})

t.test('log append works with a context and on the socket, without a warning or an audit record', async t => {
  const env = { HOME: mkdtempSync(site.path('home-')) }
  const typed = async (words: readonly string[], input = '') => expectOk(await run(words, undefined, { env, input }))
  const [, link = ''] = /^link +(\S+)/m.exec(await site.a.run('agent https')) ?? []
  await typed(['context', 'add', 'prod', link])
  await typed(['auth', 'login', '--context', 'prod'], await createProducer('script', 'wanted'))
  const words = ['log', 'append', '--type', 'wanted']
  t.equal((await typed([...words, '{"name":"context"}', '--context', 'prod'])).stderr, '')
  const onSocket = await site.b.try(words, '{"name":"socket"}', { env: { HIVEMIND_TOKEN: web } })
  t.equal(expectOk(onSocket).stderr, '')
  t.strictSame((await eventsOf('wanted')).slice(-2), ['context by token:script@a', 'socket by token:web@a'])
  const audit = readFileSync(join(site.a.dataDir, 'audit.log'), 'utf8')
  t.match(audit, /call-refused.*token:web/)
  t.notMatch(audit, /token:script/)
})

t.test('a revoked token appends nothing', async t => {
  const { log } = clientOf('a', await createProducer('old', 'signed-up'))
  await log.append(event('signed-up'))
  await site.a.run('access-token revoke old')
  t.equal(await codeOf(log.append(event('signed-up'))), 'HIVE_API_UNAUTHENTICATED')
})

async function gainsNothingWithoutQuorum(t: Test): Promise<void> {
  await site.a.kill()
  await until('the loss of the quorum', async () => {
    const { meta } = await as('root on b').call('role-list')
    return meta.degraded && meta.leader === null
  })
  t.strictSame(await gainsAt('b', {}), { 'log-append': '503 HIVE_DEGRADED' })
  t.strictSame(await gainsAt('b', READ_ONLY), {})
  const withoutNames = { code: 'HIVE_DEGRADED', message: /^the cluster cannot confirm the append now$/ }
  await t.rejects(clientOf('b', web).log.append(event('signed-up')), withoutNames)
}

t.test('without a quorum the token gains nothing at a plain member', gainsNothingWithoutQuorum)

t.test('without a quorum the token gains nothing at a voter', async t => {
  await site.a.start()
  await until('the quorum', async () => !(await as('root on b').call('role-list')).meta.degraded)
  await admin.call('control-plane-add', { params: { name: 'b' } })
  await until('the vote of b', async () => (await as('root on b').call('access-show')).item.votes)
  await gainsNothingWithoutQuorum(t)
})
