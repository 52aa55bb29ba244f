/**
 * Goal: a certificate that the CA has issued is stored, unless another one was imported meanwhile.
 * Method: the role continues an open order at a minimal CA, which lets the test act before the download.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { harness } from '@hivemind/role/harness'
import t, { type Test } from 'tap'
import { NEW, orderSecret } from '../src/certificate.ts'
import { role } from '../src/index.ts'

const skip = spawnSync('openssl', ['version']).status !== 0 && 'needs openssl'

function selfSigned(altName: string) {
  const words = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=test -addext'
  const file = execFileSync('openssl', [...words.split(' '), `subjectAltName=${altName}`], {
    encoding: 'utf8',
    stdio: 'pipe'
  })
  const [key = '', cert = ''] = file.split(/(?=-----BEGIN CERTIFICATE)/)
  return { file, key, cert }
}

/** Its one order is valid. @param download - gives the chain */
async function startAuthority(t: Test, download: () => Promise<string>) {
  const { key, cert } = selfSigned('IP:127.0.0.1')
  const server = createServer({ key, cert }, async ({ url, headers }, response) => {
    const base = `https://${headers.host}`
    const answers: Readonly<Record<string, object>> = {
      '/directory': { newNonce: `${base}/nonce`, newAccount: `${base}/account` },
      '/order': { status: 'valid', certificate: `${base}/chain` }
    }
    response.writeHead(url === '/account' ? 201 : 200, { 'replay-nonce': 'nonce', location: `${base}/account` })
    response.end(url === '/chain' ? await download() : JSON.stringify(answers[url ?? ''] ?? {}))
  })
  t.teardown(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const base = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
  return { directory: `${base}/directory`, url: `${base}/order`, caFile: join(t.testdir({ 'ca.pem': cert }), 'ca.pem') }
}

/** @returns the reasons of the role's writes */
async function finishOrder(t: Test, name: string, isImported: boolean): Promise<unknown[]> {
  const { key, cert } = selfSigned(`DNS:${name}`)
  const { directory, url, caFile } = await startAuthority(t, async () => {
    if (isImported) await cluster.ask('certificate-import', { file: selfSigned(`DNS:${name}`).file })
    return cert
  })
  const cluster = harness(role, {
    config: { agreed: true, directory, caFile },
    secrets: { [orderSecret(name)]: JSON.stringify({ url, directory, names: [name], key }) }
  })
  t.teardown(async () => await cluster.stop())
  const definition = { ...NEW, names: [name], ordering: true }
  const resources = [{ id: 'R1', kind: 'certificate', name, definition, tags: {}, parent: '', keys: [], version: 1 }]
  cluster.apply({ resources }).grant()
  const hasFailed = (): boolean => cluster.said.some(one => one.type === 'log' && one.level === 'warn')
  while (cluster.secrets.includes(orderSecret(name)) && !hasFailed()) await new Promise(setImmediate)
  return cluster.written.map(({ reason }) => reason?.split(',')[0])
}

t.test('an issued certificate is stored', { skip }, async t => {
  t.strictSame(await finishOrder(t, 'blog.test', false), ['test has issued it'])
})

t.test('an issued certificate does not replace one that was imported during its order', { skip }, async t => {
  t.strictSame(await finishOrder(t, 'shop.test', true), ['it was imported'])
})
