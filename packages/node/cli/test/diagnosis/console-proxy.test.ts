/** The proxy of `hivemind ui` passes on only what its own page sends, and with no more rights than were asked for. */
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { newAccessToken, newLogin, READ_ONLY_HEADER } from '@hivemind/api/internal'
import { ConsoleProxy } from '@hivemind/command/console'
import t, { type Test } from 'tap'
import { directory } from '../directory.ts'

type Headers = Readonly<Record<string, string>>
interface Seen {
  readonly line: string
  readonly headers: IncomingHttpHeaders
  readonly body: string
}

/** A proxy before a server that notes what arrives. Its status is in the query. */
async function start(t: Test, { writes = false, isOld = false } = {}) {
  const seen: Seen[] = []
  const agent = createServer(
    (asked, response) =>
      void text(asked).then(body => {
        const { method, url = '', headers } = asked
        seen.push({ line: `${method} ${url}`, headers, body })
        const echo = isOld || headers[READ_ONLY_HEADER] === undefined ? {} : { [READ_ONLY_HEADER]: 'true' }
        response
          .writeHead(Number(/status=(\d+)/.exec(url)?.[1] ?? 200), { ...echo, 'set-cookie': 'a=b' })
          .write('answer')
        if (url !== '/v1/changes') response.end()
      })
  )
  const socket = join(directory(t), 'agent.sock')
  await once(agent.listen(socket), 'listening')
  const nextLogins: string[] = []
  const onLink = (link: string): void => {
    nextLogins.push(new URL(link).hash.slice(1))
  }
  const addr = `unix://${socket}`
  const proxy = await ConsoleProxy.open({ addr, credentials: { token: 'own' }, writes, listen: 0, onLink })
  const stopAgent = (): void => {
    agent.close().closeAllConnections()
  }
  t.teardown(() => {
    proxy.close()
    stopAgent()
  })
  const { port, hash } = new URL(proxy.link)
  const send = async (line: string, headers: Headers = {}, body?: string): Promise<IncomingMessage> => {
    const [method, path] = line.split(' ')
    return (
      await once(request({ host: '127.0.0.1', port, method, path, headers, agent: false }).end(body), 'response')
    )[0]
  }
  const statusOf = async (...given: Parameters<typeof send>) => (await send(...given)).resume().statusCode
  const signIn = async (login = hash.slice(1), headers: Headers = {}) => {
    const token = newAccessToken('ui')
    const status = await statusOf('POST /v1/login', headers, JSON.stringify({ login, hash: token.hash }))
    return { status, session: { authorization: `Bearer ${token.text}` } }
  }
  return { seen, send, statusOf, signIn, stopAgent, port, nextLogins, login: hash.slice(1) }
}

t.test('without a session, only the files of the console are passed on, and without the token', async t => {
  const { seen, statusOf, signIn, login } = await start(t, { writes: true })
  const { status, session } = await signIn(newLogin('ui').text)
  t.equal(status, 401)
  for (const headers of [{}, session, { authorization: `Bearer ${login}` }, { cookie: `token=${login}` }])
    t.equal(await statusOf('GET /v1/status', headers), 401)
  for (const line of [
    'GET /ui/../v1/backup',
    'GET /ui/%2e%2e/v1/backup',
    'GET /ui/..',
    'GET //v1/status',
    'GET /metrics',
    'POST /ui/',
    'GET /v1/status?/ui/',
    'GET http://127.0.0.1/v1/status',
    'POST /v1/sign-on',
    'POST /v1/logout'
  ])
    t.equal(await statusOf(line), 401, line)
  for (const body of [
    '',
    '{',
    'null',
    JSON.stringify({ login, hash: '' }),
    JSON.stringify({ login }),
    ' '.repeat(2_000)
  ])
    t.equal(await statusOf('POST /v1/login', {}, body), 401)
  t.same(seen, [])
  for (const path of ['/', '/ui/', '/ui/console.js']) t.equal(await statusOf(`GET ${path}`), 200)
  t.same(
    seen.map(({ headers }) => [headers.authorization, headers[READ_ONLY_HEADER]]),
    Array(3).fill([undefined, 'true'])
  )
})

t.test('another host or origin is refused, even with the link or a session', async t => {
  const { seen, statusOf, signIn, port, nextLogins } = await start(t, { writes: true })
  const { session } = await signIn()
  for (const headers of [
    { host: `rebound.test:${port}` },
    { host: `127.0.0.1.rebound.test:${port}` },
    { origin: 'null' },
    { origin: 'http://127.0.0.1:1' },
    { 'sec-fetch-site': 'same-site' },
    { 'sec-fetch-site': 'cross-site' }
  ] as readonly Headers[]) {
    t.equal(await statusOf('GET /v1/status', { ...session, ...headers }), 403, JSON.stringify(headers))
    t.equal((await signIn(nextLogins[0], headers)).status, 403)
  }
  t.equal(await statusOf('GET /ui/', { host: 'rebound.test' }), 403)
  t.same(seen, [])
  const tunnel = { host: 'localhost:8000', origin: 'http://localhost:8000' }
  t.equal(await statusOf('GET /v1/status', { ...session, ...tunnel }), 200)
})

t.test('with --write a call arrives with the token of the command, and no cookie passes', async t => {
  const { seen, send, signIn } = await start(t, { writes: true })
  const { session } = await signIn()
  const answer = await send('POST /v1/members/b/drain', { ...session, cookie: 'other=program' }, '{"draining":true}')
  t.same([await text(answer), answer.headers['set-cookie']], ['answer', undefined])
  const [
    {
      headers: { authorization, cookie, [READ_ONLY_HEADER]: readOnly },
      body
    }
  ] = seen as [Seen]
  t.same([authorization, cookie, readOnly, body], ['Bearer own', undefined, undefined, '{"draining":true}'])
})

t.test('with --write a link works once, and its session outlives it', async t => {
  const { statusOf, signIn, nextLogins } = await start(t, { writes: true })
  const { session } = await signIn()
  t.equal((await signIn()).status, 401)
  t.equal(nextLogins.length, 1)
  t.equal((await signIn(nextLogins[0])).status, 200)
  t.equal(await statusOf('GET /v1/status', session), 200)
})

t.test('a call whose body has no length is refused, and does not arrive without it', async t => {
  const { seen, statusOf, signIn } = await start(t, { writes: true })
  const headers = { ...(await signIn()).session, 'transfer-encoding': 'chunked' }
  t.equal(await statusOf('POST /v1/join-tokens', headers, '{"uses":1}'), 400)
  t.same(seen, [])
})

t.test('a read-only proxy asks for the rights of a viewer, and shows nothing of an agent that ignores it', async t => {
  for (const isOld of [false, true]) {
    const { seen, statusOf, signIn } = await start(t, { isOld })
    const { session } = await signIn()
    t.equal(await statusOf('GET /v1/backup', { ...session, [READ_ONLY_HEADER]: 'false' }), isOld ? 404 : 200)
    for (const line of ['POST /v1/roles/a/asks/b', 'DELETE /v1/members/b']) t.equal(await statusOf(line, session), 403)
    t.same(
      seen.map(({ headers }) => headers[READ_ONLY_HEADER]),
      ['true']
    )
  }
})

t.test('signing out ends that session with its streams, and no other', async t => {
  const { seen, send, statusOf, signIn } = await start(t)
  const { session } = await signIn()
  const other = await signIn()
  const stream = t.rejects(text(await send('GET /v1/changes', session)), { code: 'ECONNRESET' })
  t.equal(await statusOf('POST /v1/logout', session), 200)
  await stream
  t.equal(await statusOf('GET /v1/status', session), 401)
  t.equal(await statusOf('GET /v1/status', other.session), 200)
  t.same(
    seen.map(({ line }) => line),
    ['GET /v1/changes', 'GET /v1/status'],
    'the token of the command stays'
  )
})

t.test('an error of the agent reaches the page, and does not end its session', async t => {
  const { send, signIn, stopAgent } = await start(t)
  const { session } = await signIn()
  const errorOf = async (path: string): Promise<unknown> => JSON.parse(await text(await send(`GET ${path}`, session)))
  t.match(await errorOf('/v1/status?status=401'), { status: 403, hint: /hivemind auth login/ })
  stopAgent()
  t.match(await errorOf('/v1/status'), { code: 'HIVE_AGENT_UNREACHABLE' })
})
