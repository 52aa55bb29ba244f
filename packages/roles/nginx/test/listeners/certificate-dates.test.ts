/** Which certificate the real nginx shows as time passes, while nothing else changes. */
import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { connect } from 'node:tls'
import t, { type Test } from 'tap'
import { config } from '../../src/config.ts'
import { CertificateSender, createDefaultCertificate } from '../../src/secrets/https.ts'
import type { Certificate } from '../../src/selection/certificates.ts'
import { Nginx, route, skip } from '../nginx.ts'

const nginx = new Nginx()
t.teardown(async () => await nginx.stop())
if (!skip) {
  process.chdir(nginx.directory)
  createDefaultCertificate()
  await nginx.start([route('*', '/', 'service:api')], '', { listen: ['unix:tls.sock'], port: 443 })
}

const REQUEST = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout - -subj'.split(' ')
const HOST = 'www.x.test'
const pems = new Map<string, string>()

function certificate(name: string, issuedAt: string, expiresAt: string, more: Partial<Certificate> = {}): Certificate {
  const pem = execFileSync('openssl', [...REQUEST, `/CN=${name}`], { encoding: 'utf8', stdio: 'pipe' })
  pems.set(name, pem)
  return {
    name,
    names: [HOST],
    secret: name,
    issuer: 'R11',
    issuedAt,
    expiresAt,
    account: '',
    imported: name === 'imported',
    fingerprint: new X509Certificate(pem).fingerprint256.replaceAll(':', '').toLowerCase(),
    ...more
  }
}

async function served(): Promise<string> {
  const socket = connect({ path: join(nginx.directory, 'tls.sock'), servername: HOST, rejectUnauthorized: false })
  await once(socket, 'secureConnect')
  const { subject } = socket.getPeerCertificate()
  socket.destroy()
  return String(subject.CN)
}

/** The days from 2030 on at which clients get another certificate, if the role runs only when it has asked for that. */
async function changes(t: Test, ...certificates: readonly Certificate[]): Promise<readonly string[]> {
  const sender = new CertificateSender()
  const found: string[] = []
  let now = Date.parse('2030-01-01')
  const clock = t.capture(Date, 'now', () => now)
  while (now !== Infinity) {
    const alarms: number[] = []
    await sender.send({
      view: { certificates } as never,
      config: config.parse({}),
      secret: async name => pems.get(name) ?? '',
      again: at => {
        alarms.push(Number(at))
      }
    })
    const name = await served()
    if (!found.at(-1)?.endsWith(name)) found.push(`${new Date(now).toISOString().slice(5, 10)} ${name}`)
    now = Math.min(...alarms)
  }
  clock.restore()
  return found
}

const imported = (): Certificate => certificate('imported', '2029-02-01', '2030-02-01')

t.test('the successor of an imported certificate takes over two weeks before the end', { skip }, async t => {
  const ordered = certificate('ordered', '2029-12-20', '2030-03-20')
  t.same(await changes(t, imported(), ordered), ['01-01 imported', '01-18 ordered'])
})

t.test('a wildcard takes over from a certificate for the exact name', { skip }, async t => {
  const wildcard = certificate('wildcard', '2029-12-20', '2030-03-20', { names: ['*.x.test'] })
  t.same(await changes(t, imported(), wildcard), ['01-01 imported', '01-18 wildcard'])
})

t.test('a certificate of a staging CA replaces only an invalid one', { skip }, async t => {
  const trial = certificate('trial', '2029-12-20', '2030-03-20', { issuer: '(STAGING) Counterfeit Cashew R10' })
  t.same(await changes(t, imported(), trial), ['01-01 imported', '02-01 trial'])
})

t.test('an imported certificate waits until it is valid', { skip }, async t => {
  const all = [certificate('imported', '2030-01-10', '2031-01-10'), certificate('ordered', '2029-12-20', '2030-03-20')]
  t.same(await changes(t, ...all), ['01-01 ordered', '01-10 imported'])
})
