/** Which calls use the proxy. `test/outside` has whole roles behind a real one. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import t, { type Test } from 'tap'
import { postJson, sendMail } from '../src/notices.ts'
import { proxyFor, proxyVariables, requestOutside } from '../src/outside/index.ts'
import { findProgram } from '../src/programs.ts'
import { restic } from '../src/restic.ts'

const PROXY = 'http://proxy.test:3128/'
const REFUSAL = 'HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n'
const { signal } = new AbortController()

t.test('NO_PROXY exempts names, domains, ports and networks, and loopback needs no entry', async t => {
  const table: ReadonlyArray<readonly [list: string, direct: readonly string[], proxied: readonly string[]]> = [
    ['', ['localhost', '127.8.0.1:5000', '[::1]', '[::ffff:127.0.0.1]', '169.254.7.7'], ['a.test', '10.0.0.1']],
    ['*', ['a.test', '10.0.0.1'], []],
    ['A.test', ['a.test', 'b.a.test:5000'], ['ba.test', 'a.test.test']],
    ['.a.test, *.b.test', ['x.a.test', 'x.b.test'], ['a.test', 'b.test']],
    ['a.test:443,[fd00::1]:5000', ['a.test', '[fd00::1]:5000'], ['a.test:5000', '[fd00::1]']],
    ['10.0.0.0/8,fd00::/8,192.0.2.1', ['10.2.3.4', '[fd12::1]', '192.0.2.1'], ['11.0.0.1', '192.0.2.10']],
    ['10.0.0.0/99,10.0.0.0/,0.1,,', [], ['10.0.0.1', 'a.test']]
  ]
  for (const [list, direct, proxied] of table) {
    const env = { HIVEMIND_PROXY: PROXY, NO_PROXY: list }
    t.strictSame(
      [...direct, ...proxied].filter(host => proxyFor(new URL(`https://${host}`), env)),
      proxied,
      list
    )
  }
})

t.test('only HIVEMIND_PROXY turns the proxy on, and an invalid one is refused without its password', async t => {
  const target = new URL('https://a.test')
  const others = { HTTPS_PROXY: PROXY, NODE_USE_ENV_PROXY: '1' }
  t.strictSame([proxyFor(target, others), proxyVariables(others)], [undefined, {}])
  t.equal(proxyFor(target, { HIVEMIND_PROXY: 'proxy.test:3128' }), PROXY)
  t.throws(() => proxyFor(target, { HIVEMIND_PROXY: 'socks5://ann:hunter2@b' }), { message: /^(?!.*hunter2).*invalid/ })
})

/** Set a proxy with one answer to everything. @returns the method and target of its first request */
async function useProxy(t: Test, answer: string): Promise<{ readonly asked: Promise<string> }> {
  const { promise: asked, resolve } = Promise.withResolvers<string>()
  const server = createServer(socket => {
    t.teardown(() => socket.destroy())
    socket
      .on('error', () => {})
      .once('data', head => {
        resolve(String(head).split(' ', 2).join(' '))
        socket.write(answer)
      })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  const { port } = server.address() as AddressInfo
  Object.assign(process.env, { HIVEMIND_PROXY: `127.0.0.1:${port}`, NO_PROXY: 'none' })
  return { asked }
}

t.test('a web hook names the refusal of the proxy, but neither its own key nor the password', async t => {
  const { asked } = await useProxy(t, REFUSAL)
  process.env['HIVEMIND_PROXY'] = `ann:hunter2@${process.env['HIVEMIND_PROXY']}`
  await t.rejects(postJson('https://hook.test/hunter2', {}, signal), { message: /^(?!.*hunter2).*403/ })
  t.equal(await asked, 'CONNECT hook.test:443')
})

t.test('plain HTTP needs no tunnel, which proxies allow only to a few ports', async t => {
  const { asked } = await useProxy(t, REFUSAL)
  await t.rejects(postJson('http://hook.test/key', {}, signal), /answered 403/)
  t.equal(await asked, 'POST http://hook.test/key')
})

t.test('mail goes through the proxy', async t => {
  const { asked } = await useProxy(t, REFUSAL)
  const mail = { from: 'a@a.test', to: ['b@a.test'], subject: 'a', text: 'b', id: 'c' }
  await t.rejects(sendMail('smtps://mail.test:465', mail), /403/)
  t.equal(await asked, 'CONNECT mail.test:465')
})

t.test('restic goes through the proxy', { skip: findProgram('restic') === undefined && 'needs restic' }, async t => {
  const { asked } = await useProxy(t, '')
  const stop = new AbortController()
  const keys = { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' }
  const running = restic({ repository: 's3:https://s3.test/bucket', password: 'c', keys }, ['snapshots'], stop)
  t.equal(await Promise.race([asked, running]), 'CONNECT s3.test:443')
  stop.abort()
  await t.rejects(running)
})

t.test('a request ends with its signal while the proxy is silent', async t => {
  const { asked } = await useProxy(t, '')
  const stop = new AbortController()
  const request = requestOutside(new URL('https://a.test'), { signal: stop.signal })
  await asked
  stop.abort(new Error('the deadline'))
  await t.rejects(request, /the deadline/)
})

t.test('the URL of a proxy is refused if its password would be read as a path', async t => {
  for (const sign of '/?#') {
    const env = { HIVEMIND_PROXY: `http://ann:12${sign}secret@proxy.invalid:3128` }
    t.throws(() => proxyFor(new URL('https://registry.invalid'), env), /^the URL of the proxy is invalid(?!.*secret)/)
  }
})

t.test('a password that is not percent-encoded is refused with the way to write it', async t => {
  const variablesFor = (sign: string) => proxyVariables({ HIVEMIND_PROXY: `http://ann:a${sign}secret@proxy.test` })
  for (const sign of ['%G', '%ff', '#']) t.throws(() => variablesFor(sign), /^(?!.*secret).*percent-encoded as %25/)
  t.match(variablesFor('%25'), { HTTPS_PROXY: 'a%25secret' })
})

t.test('a proxy that is dead or silent is named, and the code for retries stays', async t => {
  const message = /^(?!.*hunter2)(the web hook did not answer: )?through the proxy 127.0.0.1:\d+: (?!through)/
  const url = new URL('https://a.test')
  await useProxy(t, '')
  await t.rejects(requestOutside(url, { signal: AbortSignal.timeout(50) }), { message })
  const closed = createServer()
  await once(closed.listen(0, '127.0.0.1'), 'listening')
  process.env['HIVEMIND_PROXY'] = `ann:hunter2@127.0.0.1:${(closed.address() as AddressInfo).port}`
  await once(closed.close(), 'close')
  await t.rejects(requestOutside(url, {}), { message, code: 'ECONNREFUSED' })
  await t.rejects(postJson(url.href, {}, signal), { message })
  const mail = { from: 'a@a.test', to: ['b@a.test'], subject: 'a', text: 'b', id: 'c' }
  await t.rejects(sendMail('smtps://mail.test:465', mail), { message })
})
