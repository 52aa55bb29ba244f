/** Headers of HTTP probes, with real servers. Runs openssl. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer, validateHeaderName, validateHeaderValue } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { AddressInfo, Server } from 'node:net'
import { setDefaultCACertificates } from 'node:tls'
import * as fc from 'fast-check'
import t, { type Test } from 'tap'
import { parseProbeHeaders, runProbe } from '../src/index.ts'

async function listen(t: Test, server: Server, scheme: string) {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  const url = `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}/`
  return async (...headers: readonly string[]) => await runProbe({ type: 'http', url, headers }, { timeoutMs: 60_000 })
}

t.test('a probe sends its headers whole, and names the one that an application may lack', async t => {
  const probe = await listen(
    t,
    createServer(({ headers }, answer) => {
      if (headers.host !== 'shop.test') answer.writeHead(400).end()
      else answer.writeHead(headers.accept === 'a/b, c/d; q=1' ? 200 : 301, { location: 'https://shop.test/' }).end()
    }),
    'http'
  )
  t.match(await probe(), { ok: false, reason: /^HTTP 400; it may not accept "Host: 127\.0\.0\.1:\d+"$/ })
  t.match(await probe('HOST: shop.test'), { ok: false, reason: /^HTTP 301; .*"X-Forwarded-Proto: https"$/ })
  t.equal((await probe()).needsHeader, true)
  t.same(await probe('Host:shop.test', 'Accept: a/b, c/d; q=1 '), { ok: true, reason: 'HTTP 200' })
})

const NAMED = '-subj /CN=shop.test -addext subjectAltName=DNS:shop.test'
const { stdout: pem, status } = spawnSync(
  'openssl',
  `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - ${NAMED}`.split(' '),
  { encoding: 'utf8' }
)

t.test(
  'with HTTPS, Host is the name that the certificate must have',
  { skip: status !== 0 && 'needs openssl' },
  async t => {
    setDefaultCACertificates([pem.slice(pem.indexOf('-----BEGIN CERTIFICATE'))])
    const probe = await listen(
      t,
      createSecureServer({ key: pem, cert: pem }, (_, answer) => answer.end()),
      'https'
    )
    t.ok((await probe('Host: shop.test:8443')).ok)
    t.match(await probe('Host: other.test'), { ok: false, reason: /does not match certificate/ })
    t.notOk((await probe()).ok)
  }
)

t.test('a header that cannot be sent as it is typed is refused', async t => {
  for (const lines of [
    ['Host'],
    ['Host:'],
    [': a'],
    ['A b: c'],
    ['A: b\r\nC: d'],
    ['A: ü'],
    ['Connection: x'],
    ['A: 1', 'a: 2']
  ])
    t.throws(() => parseProbeHeaders(lines), SyntaxError, JSON.stringify(lines))
  const text = fc.string({ unit: fc.constantFrom(...'aZ-:, \t\r\n\0ü"'), maxLength: 4 })
  await fc.assert(
    fc.property(text, text, (name, value) => {
      try {
        for (const [one, sent] of Object.entries(parseProbeHeaders([`${name}:${value}`]))) {
          validateHeaderName(one)
          validateHeaderValue(one, sent)
        }
      } catch (error) {
        if (!(error instanceof SyntaxError)) throw error
      }
    }),
    { seed: 1, numRuns: 2_000 }
  )
})
