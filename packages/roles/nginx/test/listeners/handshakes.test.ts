/** What handshakes with the real nginx say about imported certificates. */
import { execFileSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import t from 'tap'
import { config } from '../../src/config.ts'
import { Handshakes } from '../../src/program/handshakes.ts'
import { CertificateSender, createDefaultCertificate } from '../../src/secrets/https.ts'
import { Nginx, route, skip } from '../nginx.ts'

const CURVE = '-newkey ec -pkeyopt ec_paramgen_curve:prime256v1'

/** @returns the certificate; its key is in `NAME.key` */
function issue(name: string, options: string): string {
  const words = `req -x509 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.crt ${options}`
  execFileSync('openssl', words.split(' '), { stdio: 'pipe' })
  return readFileSync(`${name}.crt`, 'utf8')
}
const signedBy = (ca: string): string => `${CURVE} -CA ${ca}.crt -CAkey ${ca}.key`

for (const proxyProtocol of [false, true]) {
  t.test(`handshakes find bad certificates ${proxyProtocol ? 'with' : 'without'} PROXY protocol`, { skip }, async t => {
    const nginx = new Nginx({ proxyProtocol })
    t.teardown(async () => await nginx.stop())
    process.chdir(nginx.directory)
    createDefaultCertificate()
    const { port } = await nginx.serve('holds the port on another address')
    const tls = { listen: [`127.0.0.2:${port}`], port: 443 }
    await nginx.start([route('*', '/', 'service:api')], '', tls)
    const sender = new CertificateSender()
    const handshakes = new Handshakes()
    let version = 0

    async function problemsWith(name: string, chain: string): Promise<string> {
      const certificate = {
        name: 'shop',
        names: ['*.x.test'],
        secret: 'key',
        imported: true,
        version: ++version,
        account: '',
        issuedAt: '2020-01-01',
        expiresAt: '2100-01-01',
        fingerprint: new X509Certificate(chain).fingerprint256.replaceAll(':', '').toLowerCase()
      }
      await sender.send({
        view: { certificates: [certificate] } as never,
        config: config.parse({}),
        again: () => {},
        secret: async () => readFileSync(`${name}.key`, 'utf8') + chain
      })
      for (let round = 0; round < 2; round++) await handshakes.check(sender.expected, { tls, proxyProtocol })
      return handshakes.problems.map(({ type, cause }) => `${type}: ${cause}`).join()
    }

    const root = issue('root', CURVE)
    const middle = issue('middle', signedBy('root'))
    const leaf = issue('leaf', signedBy('middle'))
    t.match(await problemsWith('leaf', leaf), /^certificate-rejected: .* its chain is missing$/)
    t.equal(await problemsWith('leaf', leaf + middle), '', 'the same certificate is imported with its chain')
    t.equal(await problemsWith('root', root), '', 'a self-signed certificate needs no chain')
    t.equal(await problemsWith('middle', middle + root), '', 'a private root may sign directly')
    const client = issue('client', `${signedBy('middle')} -addext extendedKeyUsage=clientAuth`)
    t.match(await problemsWith('client', client + middle), /not meant for servers$/)
    t.match(await problemsWith('weak', issue('weak', '-newkey rsa:512')), /^handshake-fails: /)
  })
}
