/** The real nginx behind other proxies: which of them may name the client's address and scheme. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { Nginx, route, skip } from '../nginx.ts'

/** No other test takes ports of this address. */
const ADDRESS = `127.47.${(process.pid >> 8) & 255}.${process.pid & 255}`
const PROXY = '127.46.0.1'
const STRANGER = '127.46.0.2'

/** @returns a function that sends a request from an address, and returns the status and what the instance has seen */
async function start(t: Test, proxyProtocol: boolean) {
  const probe = createServer().listen(0, ADDRESS)
  await once(probe, 'listening')
  const { port } = probe.address() as AddressInfo
  await once(probe.close(), 'close')
  const nginx = new Nginx({ listen: [`${ADDRESS}:${port}`], trustedProxies: [PROXY, '10.0.0.0/8'], proxyProtocol })
  t.teardown(async () => await nginx.stop())
  await nginx.start([
    route('app.test', '/', 'service:app/v2', { hsts: '365d, preload; includesubdomains' }),
    route('office.test', '/', 'service:app', { allow: ['192.0.2.0/24', '2001:db8::1'] }),
    route('limited.test', '/', 'service:app', { rate: '1/h', rateBy: 'address' })
  ])
  await nginx.putInstances({
    'service:app': [
      await nginx.serve('app', ({ headers }, answer) =>
        answer.end(`${headers['x-forwarded-for']} ${headers['x-real-ip']} ${headers['x-forwarded-proto']}`)
      )
    ]
  })
  return async (localAddress: string, host: string, headers: readonly string[], first = ''): Promise<string> => {
    const socket = connect({ host: ADDRESS, port, localAddress })
    socket.write(`${first}${['GET / HTTP/1.0', `Host: ${host}`, ...headers].join('\r\n')}\r\n\r\n`)
    const [head = '', body = ''] = (await text(socket)).split('\r\n\r\n')
    const hsts = /^Strict-Transport-Security: (.*)/m.exec(head)?.[1]
    return head.includes(' 200 ') ? `${body}${hsts === undefined ? '' : `, ${hsts}`}` : head.slice(9, 12)
  }
}

const HSTS = 'max-age=31536000; includeSubDomains; preload'

t.test('a trusted proxy names the client and the scheme in headers, and nobody else does', { skip }, async t => {
  const ask = await start(t, false)
  const forwarded = ['X-Forwarded-For: 203.0.113.9, 192.0.2.1, 10.1.1.1', 'X-Forwarded-Proto: https']
  t.equal(await ask(PROXY, 'app.test', forwarded), `192.0.2.1 192.0.2.1 https, ${HSTS}`)
  t.equal(await ask(PROXY, 'app.test', []), `${PROXY} ${PROXY} http`)
  t.equal(await ask(STRANGER, 'app.test', forwarded), `${STRANGER} ${STRANGER} http`)
  t.match(await ask(PROXY, 'office.test', forwarded), /^192/)
  t.equal(await ask(STRANGER, 'office.test', forwarded), '403')
  const limited = async (client: string): Promise<string> =>
    (await ask(PROXY, 'limited.test', [`X-Forwarded-For: ${client}`])).slice(0, 3)
  t.same([await limited('192.0.2.1'), await limited('192.0.2.2'), await limited('192.0.2.1')], ['192', '192', '429'])
})

t.test('with the PROXY protocol, the header names no client', { skip }, async t => {
  const ask = await start(t, true)
  const line = 'PROXY TCP4 192.0.2.1 192.0.2.80 4000 80\r\n'
  const forged = ['X-Forwarded-For: 203.0.113.9']
  t.equal(await ask(PROXY, 'app.test', forged, line), '192.0.2.1 192.0.2.1 http')
  t.equal(await ask(STRANGER, 'app.test', forged, line), `${STRANGER} ${STRANGER} http`)
})
