/** What the real nginx does with routes that encrypt to their instances, and with hosts that have certificates. */
import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import { createServer } from 'node:https'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { join } from 'node:path'
import { connect } from 'node:tls'
import t from 'tap'
import { config } from '../../src/config.ts'
import { FILES } from '../../src/files.ts'
import { measureInstance } from '../../src/instances/test-request.ts'
import { httpsLines, tlsHttpPart } from '../../src/nginx/config-text.ts'
import { instanceAt } from '../../src/routes/instance.ts'
import { CertificateSender, createDefaultCertificate } from '../../src/secrets/https.ts'
import { type Certificate, chooseCertificates } from '../../src/selection/certificates.ts'
import { Nginx, route, skip } from '../nginx.ts'

const nginx = new Nginx()
const server = createServer(({ headers }, answer) => answer.end(`${headers.host} ${headers['x-forwarded-proto']}`))
t.teardown(async () => {
  server.close().closeAllConnections()
  await nginx.stop()
})

t.test('instances get encrypted requests, and their certificate is checked by name', { skip }, async t => {
  const key = join(nginx.directory, 'x.key')
  const cert = join(nginx.directory, 'x.crt')
  const words = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=api.test', '-keyout', key, '-out', cert]
  execFileSync('openssl', words, { stdio: 'ignore' })
  server.setSecureContext({ key: readFileSync(key), cert: readFileSync(cert) })
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  await nginx.start([
    route('any.test', '/', 'service:api', { tls: 'unchecked' }),
    route('named.test', '/', 'service:api', { tls: 'api.test' })
  ])
  const instance = instanceAt('127.0.0.1', (server.address() as AddressInfo).port, 'a')
  await nginx.putInstances({ 'service:api': [instance] })
  t.match(await nginx.ask('any.test', '/'), { status: 200, text: 'any.test http' })
  t.equal((await nginx.ask('named.test', '/')).status, 502, 'no CA has signed it')
  const tested = (tls: string) => route('any.test', '/', 'service:api', { tls, test: 'GET /' })
  t.ok((await measureInstance(instance, tested('unchecked'))) > 0, 'its test is encrypted, too')
  await t.rejects(measureInstance(instance, tested('api.test')), /self-signed/)
  t.throws(() => route('x.test', '/', 'http://127.0.0.1:1', { tls: 'unchecked' }), { message: /write https:\/\// })
  t.throws(() => route('x.test', '/', 'service:api', { tls: 'a;b' }), { message: /expected a name/ })
})

t.test('clients are redirected to HTTPS, and ACME challenges are answered without it', { skip }, async t => {
  const expiresAt = '2045-01-01' // Some private CAs give certificates for 15 years.
  const certificate: Certificate = {
    name: 'x.test',
    names: ['x.test'],
    fingerprint: 'f',
    secret: 's',
    expiresAt,
    account: 'thumbprint',
    imported: true,
    issuer: '',
    issuedAt: ''
  }
  const keys = new Map([['s', { fingerprint: 'f', pem: 'PEM' }]])
  const body = JSON.stringify(chooseCertificates([certificate], keys, Date.now()))
  for (const listen of [['unix:tls.sock'], []]) {
    const nginx = new Nginx()
    t.teardown(async () => await nginx.stop())
    process.chdir(nginx.directory)
    createDefaultCertificate()
    await nginx.start([route('x.test', '/', 'service:api')], '', { listen, port: 443 })
    const { status } = await nginx.ask('', '/certificates', { socket: FILES.control, method: 'PUT', body })
    t.equal(status, 200)
    t.match(
      await nginx.ask('x.test', '/a?b=c'),
      listen.length === 0
        ? { status: 503 }
        : {
            status: 308,
            headers: { location: 'https://x.test/a?b=c' }
          }
    )
    t.match(await nginx.ask('x.test', '/.well-known/acme-challenge/token'), { status: 200, text: 'token.thumbprint' })
    t.equal((await nginx.ask('not a host', '/')).status, 400)
    await nginx.stop()
    t.notMatch(nginx.output, /uninitialized/)
  }
})

/** What the role has to send one certificate for a name. */
function contextWith(name: string, settings: object = {}): Parameters<CertificateSender['send']>[0] {
  const words = ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-keyout', '-']
  const pem = execFileSync('openssl', [...words, '-subj', `/CN=${name}`], { encoding: 'utf8', stdio: 'pipe' })
  const fingerprint = new X509Certificate(pem).fingerprint256.replaceAll(':', '').toLowerCase()
  const certificates = [{ name, names: [name], fingerprint, secret: 's', expiresAt: '2037-01-01', account: '' }]
  return { view: { certificates } as never, config: config.parse(settings), secret: async () => pem, again: () => {} }
}

t.test('clients without SNI and names without a certificate get the default one', { skip }, async t => {
  const nginx = new Nginx()
  t.teardown(async () => await nginx.stop())
  process.chdir(nginx.directory)
  createDefaultCertificate()
  await nginx.start([route('*', '/', 'service:api')], '', { listen: ['unix:tls.sock'], port: 443 })
  const served = async (servername = ''): Promise<unknown> => {
    const socket = connect({ path: join(nginx.directory, 'tls.sock'), servername, rejectUnauthorized: false })
    await once(socket, 'secureConnect')
    const { subject } = socket.getPeerCertificate()
    socket.destroy()
    return subject.CN
  }
  const sender = new CertificateSender()
  await sender.send(contextWith('*.x.test', { defaultCertificate: 'www.x.test' }))
  t.same([await served(), await served('other.test'), sender.problem], ['*.x.test', '*.x.test', ''])
  const statuses = [(await nginx.ask('www.x.test', '/')).status, (await nginx.ask('other.test', '/')).status]
  t.same(statuses, [308, 503], 'only a host with its own certificate is sent to HTTPS')
  await sender.send(contextWith('y.test', { defaultCertificate: 'www.x.test' }))
  t.same([await served(), await served('y.test')], ['no certificate for this name', 'y.test'])
  t.match(sender.problem, /no certificate for www\.x\.test, which is set as "defaultCertificate"/)
})

t.test('a request that a trusted proxy has got by HTTPS is not redirected', { skip }, async t => {
  const address = `127.48.${(process.pid >> 8) & 255}.${process.pid & 255}` // No other test takes its ports.
  const probe = createTcpServer().listen(0, address)
  await once(probe, 'listening')
  const { port } = probe.address() as AddressInfo
  await once(probe.close(), 'close')
  const nginx = new Nginx({ listen: [`${address}:${port}`], trustedProxies: ['127.46.0.1'] })
  t.teardown(async () => await nginx.stop())
  process.chdir(nginx.directory)
  createDefaultCertificate()
  await nginx.start([route('x.test', '/', 'service:api')], '', { listen: ['unix:tls.sock'], port: 8_443 })
  await nginx.putInstances({ 'service:api': [await nginx.serve('api')] })
  await new CertificateSender().send(contextWith('x.test'))
  const status = async (localAddress: string, scheme: string): Promise<string> => {
    const headers = { host: 'x.test', 'x-forwarded-proto': scheme }
    const [answer] = await once(get({ host: address, port, localAddress, headers, agent: false }), 'response')
    return `${(answer as IncomingMessage).resume().statusCode} ${answer.headers.location ?? ''}`
  }
  t.equal(await status('127.46.0.1', 'https'), '200 ')
  t.equal(await status('127.46.0.1', 'http'), '308 https://x.test/', 'to the port of the proxy')
  t.equal(await status('127.46.0.2', 'https'), '308 https://x.test:8443/', 'the word of others does not count')
})

t.test('of several certificates for a name, a valid imported one counts, then the one that lasts longest', async t => {
  const now = Date.parse('2030-01-01')
  const certificate = (fingerprint: string, expiresAt: string, imported = false): Certificate => ({
    name: fingerprint,
    names: ['x.test'],
    fingerprint,
    secret: fingerprint,
    expiresAt,
    account: '',
    imported,
    issuer: '',
    issuedAt: ''
  })
  const chosen = (...all: readonly Certificate[]): string | undefined => {
    const keys = new Map(all.map(({ secret, fingerprint }) => [secret, { fingerprint, pem: '' }]))
    return chooseCertificates(all, keys, now).names['x.test']?.[0]
  }
  const short = certificate('short', '2030-02-01')
  const long = certificate('long', '2030-03-01')
  t.equal(chosen(long, short), 'long')
  t.equal(chosen(certificate('own', '2030-01-20', true), long), 'own')
  t.equal(chosen(certificate('own', '2029-12-31', true), short), 'short')
})

t.test('a host redirects as a whole, or by route', async t => {
  const tls = { listen: ['127.0.0.1:443'], port: 443 }
  t.equal(tlsHttpPart(null), '')
  t.match(httpsLines([{ https: 'redirect' }], tls).server, /return 308/)
  const mixed = httpsLines([{ https: 'redirect' }, { https: 'on' }], tls)
  t.notMatch(mixed.server, /return 308/)
  const grpc = { https: 'redirect', protocol: 'grpc' } as const
  t.notMatch(httpsLines([grpc], tls).server + mixed.redirect(grpc), /return 308/, 'gRPC is never redirected')
  t.match([mixed.redirect({ https: 'redirect' }), mixed.redirect({ https: 'on' })], [/return 308/, ''])
})
