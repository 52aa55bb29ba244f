/** The HTTPS port: callers without a valid token learn nothing, and cannot keep others out. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { request } from 'node:https'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { errorOf, newAccessToken } from '@hivemind/api/internal'
import { HivemindError, type NodeId, nodeId } from '@hivemind/base'
import { AnonymousConnections } from '@hivemind/system'
import t from 'tap'
import { delegate } from '../../src/http/call/delegation.ts'
import { isWithin, networksOf } from '../../src/http/listeners/https-settings.ts'
import { raw, startServer } from './fixtures/server.ts'

t.test('an unknown token and a wrong one get the same answer after the same time', async t => {
  const { client } = await startServer(t)
  const {
    item: { certificate: ca, listen }
  } = await client.call(
    'https-set',
    {
      body: { on: true, listen: '127.0.0.1:0' }
    },
    { deadlineMs: 60_000 }
  ) // The first call loads the application.
  const port = Number(listen.split(':')[1])
  const ask = async (token: string) => {
    const began = performance.now()
    const headers = { authorization: `Bearer ${token}`, 'x-request-id': 'same' }
    const where = { host: '127.0.0.1', port, ca, servername: 'hivemind' }
    const sent = request({ ...where, path: '/v1/status', headers, agent: false })
    sent.end()
    const [response] = await once(sent, 'response')
    const text = (await response.toArray()).join('')
    return { text, status: response.statusCode, connection: response.headers.connection, ms: performance.now() - began }
  }
  const unknown = await ask(newAccessToken('nobody').text)
  const malformed = await ask('x')
  t.match(unknown, { status: 401, connection: 'close' })
  t.equal(malformed.text, unknown.text)
  t.ok(Math.min(unknown.ms, malformed.ms) >= 49, 'the check of a token takes a part of the time')
  t.equal((await client.call('https-set', { body: { on: false } })).item.on, false)
  await t.rejects(ask('x'), { code: 'ECONNREFUSED' })
})

t.test('the oldest connection without a token makes room, and one with a token stays', async t => {
  const anonymous = new AnonymousConnections({ connections: 2, ms: 60_000 })
  const accepted: Socket[] = []
  const listener = createServer(socket => {
    accepted.push(socket)
    anonymous.add(socket)
  }).listen(0, '127.0.0.1')
  await once(listener, 'listening')
  const { port } = listener.address() as { port: number }
  const open = async (localAddress = '127.0.0.1'): Promise<Socket> => {
    const socket = connect({ host: '127.0.0.1', port, localAddress })
    await Promise.all([once(socket, 'connect'), once(listener, 'connection')])
    return socket
  }
  const known = await open()
  const first = await open()
  t.teardown(() => {
    for (const socket of accepted) socket.destroy()
    listener.close()
  })
  if (accepted[0] !== undefined) anonymous.recognise(accepted[0])
  const ended = once(first, 'close')
  first.resume()
  for (const socket of [await open(), await open()]) t.equal(socket.destroyed, false)
  await ended
  t.equal(known.destroyed, false)
  await open('127.0.0.2')
  const other = accepted.at(-1)
  for (let count = 0; count < 3; count++) await open()
  t.equal(other?.destroyed, false, 'a host that connects all the time ends its own connections')
})

t.test('callers without a valid token take no share of the load limits', async t => {
  const {
    server: { tcpPort }
  } = await startServer(t, {
    tcpToken: 'secret-token',
    limits: { calls: 0, bodyBytes: 0, streams: 0 }
  })
  const ask = async (headers: Record<string, string>): Promise<number> =>
    (await raw({ port: tcpPort ?? 0 }, 'POST', '/v1/tasks', { body: '{}', headers })).status
  t.equal(await ask({}), 401)
  t.equal(await ask({ authorization: 'Bearer secret-token' }), 429)
})

t.test('the port moves to an address that includes the present one, and back when it cannot move', async t => {
  const { client } = await startServer(t)
  const open = async (listen: string): Promise<string> =>
    (await client.call('https-set', { body: { on: true, listen } }, { deadlineMs: 60_000 })).item.listen
  const [, port] = (await open('127.0.0.1:0')).split(':')
  t.equal(await open(`0.0.0.0:${port}`), `0.0.0.0:${port}`)
  await t.rejects(open(`192.0.2.1:${port}`), { code: 'HIVE_API_LISTEN' })
  const {
    item: { listen, certificate: ca }
  } = await client.call('https-show')
  t.equal(listen, `0.0.0.0:${port}`)
  const sent = request({ host: '127.0.0.1', port, ca, servername: 'hivemind', path: '/livez', agent: false })
  sent.end()
  const [response] = await once(sent, 'response')
  t.equal(response.resume().statusCode, 200)
})

t.test('a port that is turned off and on again has its address and its monitors again', async t => {
  const { client } = await startServer(t)
  const set = async (body: { on: boolean; listen?: string; monitors?: string[] }) =>
    (await client.call('https-set', { body }, { deadlineMs: 60_000 })).item
  const { listen } = await set({ on: true, listen: '127.0.0.1:0', monitors: ['127.0.0.0/8'] })
  for (const _time of [1, 2]) t.has(await set({ on: false }), { on: false, listen: '', turnedOff: true })
  const again = await set({ on: true })
  t.strictSame([again.listen, again.monitors, again.turnedOff], [listen, ['127.0.0.0/8'], undefined])
})

t.test('the address of a port with a certificate of an authority is a name in it', async t => {
  const { client } = await startServer(t)
  const directory = t.testdir({})
  const certificateFile = join(directory, 'hive.crt')
  const keyFile = join(directory, 'hive.key')
  const openssl = (...words: readonly string[]): Buffer =>
    execFileSync('openssl', words, { stdio: 'pipe', cwd: directory })
  const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes']
  openssl('req', '-x509', ...newKey, '-subj', '/CN=authority', '-keyout', 'ca.key', '-out', 'ca.crt')
  const name = ['-addext', 'subjectAltName=DNS:*.example.org,DNS:hive.example.org']
  openssl(
    'req',
    '-x509',
    '-CA',
    'ca.crt',
    '-CAkey',
    'ca.key',
    ...newKey,
    '-subj',
    '/CN=hive',
    ...name,
    '-keyout',
    keyFile,
    '-out',
    certificateFile
  )
  const {
    item: { url, listen, pin }
  } = await client.call('https-set', {
    body: { on: true, listen: '127.0.0.1:0', files: { certificateFile, keyFile } }
  })
  t.equal(pin, '')
  t.equal(url, `https://hive.example.org:${listen.split(':')[1]}`)
})

t.test('a voter that does not answer in time is no internal error', async t => {
  const calls = {
    tunnel: () => Promise.reject(new Error('a delegated call needs no tunnel')),
    ask: () => {
      throw new Error('a delegated call counts for its caller')
    },
    async *stream(_to: NodeId, _name: string, _input: unknown, signal: AbortSignal) {
      await once(signal, 'abort')
      yield signal.throwIfAborted() as never
    }
  }
  const voter = nodeId('12D3KooWvoter')
  const denied = new HivemindError(errorOf('HIVE_API_FORBIDDEN', 'denied'))
  const claimant = { actor: 'token:ci', isAdmin: false }
  const call = { route: 'task-add', token: '', deadlineMs: 1 } as const
  const running = setInterval(() => {}, 1_000) // As an agent does: the deadline keeps no process alive.
  t.teardown(() => clearInterval(running))
  await t.rejects(delegate({ calls, voters: () => [voter], leader: () => voter }, claimant, call, denied), {
    code: 'HIVE_TIMEOUT',
    details: { changed: 'unknown' }
  })
})

t.test('networks hold their addresses, also as IPv6 writes them', async t => {
  const list = networksOf(['10.0.8.0/21', '192.0.2.7', '2001:db8::/32'])
  for (const [address, expected] of [
    ['10.0.9.1', true],
    ['::ffff:10.0.9.1', true],
    ['10.0.16.1', false],
    ['192.0.2.7', true],
    ['192.0.2.8', false],
    ['2001:db8::5', true],
    ['2001:db9::5', false],
    [undefined, false]
  ] as const)
    t.equal(isWithin(list, address), expected, String(address))
  for (const wrong of ['10.0.0.0/33', 'example.org', '', '10.0.0.0/8/8'])
    t.throws(() => networksOf([wrong]), SyntaxError, wrong)
})
