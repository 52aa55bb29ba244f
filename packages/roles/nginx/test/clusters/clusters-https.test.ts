/** Requests between two clusters, each a real nginx: the check of certificates, and trusted proxies. */
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { FILES } from '../../src/files.ts'
import { clustersOf } from '../../src/routes/clusters.ts'
import { ADDRESS, CLIENT, KEY, TestCluster, until, unusedPort } from '../cluster.ts'
import { route, skip } from '../nginx.ts'

t.test('another cluster gets requests only if it has a certificate for its name', { skip }, async t => {
  const directory = mkdtempSync(join(tmpdir(), 'hm-ca-'))
  const key = join(directory, 'key')
  const certificate = join(directory, 'certificate')
  execFileSync(
    'openssl',
    [
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:prime256v1',
      '-nodes',
      '-subj',
      '/CN=us.test',
      '-keyout',
      key,
      '-out',
      certificate
    ],
    { stdio: 'ignore' }
  )
  const eu = new TestCluster('eu', await unusedPort(), { trustedProxies: ['127.52.0.9'] }, certificate)
  // It also trusts the balancer of the other as a proxy, so nginx has replaced the address before it sees the mark.
  const us = new TestCluster('us', await unusedPort(), { trustedProxies: ['127.0.0.1', ADDRESS] })
  t.teardown(async () => {
    for (const one of [eu, us]) await one.stop()
    rmSync(directory, { recursive: true })
  })
  copyFileSync(key, join(us.nginx.directory, FILES.defaultKey))
  copyFileSync(certificate, join(us.nginx.directory, FILES.defaultCertificate))
  const port = await unusedPort()
  const routes = (shop: string, other: string) => [
    route('shop.test', '/', 'service:shop', { clusters: [shop], hsts: '1d' }),
    route('other.test', '/', 'service:shop', { clusters: [other] })
  ]
  await us.start(routes('receive-only', 'receive-only'), { listen: [`${ADDRESS}:${port}`], port })
  await us.serve('shop')
  await eu.start(routes(`https://us.test:${port}`, `https://asia.test:${port}`))
  await eu.sees('shop.test', 'ready')
  const seen = async (asked = {}) => JSON.parse((await eu.ask('shop.test', '/', asked)).text).headers
  t.has(await seen(), { host: 'shop.test', 'x-forwarded-for': CLIENT, 'x-forwarded-proto': 'http' })
  const behindProxy = { from: '127.52.0.9', headers: { 'x-forwarded-for': '192.0.2.7', 'x-forwarded-proto': 'https' } }
  t.has(await seen(behindProxy), { 'x-forwarded-for': '192.0.2.7', 'x-forwarded-proto': 'https' })
  t.equal((await eu.ask('shop.test', '/', behindProxy)).headers['strict-transport-security'], 'max-age=86400')

  t.match(await eu.sees('other.test', 'unusable'), [{ failure: /asia\.test.* is not cert's CN/ }])
  t.equal(await eu.answerer('other.test'), '503')
  // As if the certificate had changed since the last probe.
  const [cluster] = clustersOf({ clusters: [`https://asia.test:${port}`] })
  const peer = { id: 'x', cluster: cluster?.id, address: ADDRESS, port, wayMs: 1, ms: 1 }
  const body = JSON.stringify({ cluster: 'eu', keys: [KEY], peers: { 'other.test-': [peer] } })
  await eu.nginx.ask('', '/clusters', { socket: FILES.control, method: 'PUT', body })
  await until(async () => (await eu.answerer('other.test')) === '502')
  await until(() => eu.nginx.output.includes('does not match "asia.test"'))
})
