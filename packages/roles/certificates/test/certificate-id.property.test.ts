/** The identifier of a certificate, compared with what openssl was told; damaged input never throws. */
import { execFileSync, spawnSync } from 'node:child_process'
import { X509Certificate } from 'node:crypto'
import * as fc from 'fast-check'
import t from 'tap'
import { certificateId } from '../src/acme/renewal-info.ts'

const skip = spawnSync('openssl', ['version']).status !== 0 && 'needs openssl'

function certificate(serial: string, authorityKey: string): Buffer {
  const pem = execFileSync(
    'openssl',
    [
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:prime256v1',
      '-nodes',
      '-keyout',
      '-',
      '-subj',
      '/CN=a.test',
      '-set_serial',
      serial,
      '-addext',
      `authorityKeyIdentifier=${authorityKey}`
    ],
    { stdio: 'pipe' }
  )
  return new X509Certificate(pem).raw
}

const KEY = 'DER:3016801469885B6B87464041E1B37B847BA0AE2CDE01C8D4'

t.test('the example of RFC 9773 4.1 keeps the zero that makes its serial positive', { skip }, async t => {
  t.equal(certificateId(certificate('0x87654321', KEY)), 'aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE')
  t.equal(certificateId(certificate('1', 'none')), null)
})

t.test('a damaged certificate has an identifier that fits into a URL, or none', { skip }, async t => {
  const der = certificate('0x1234', KEY)
  const changes = fc.array(fc.tuple(fc.nat(der.length - 1), fc.nat(255)), { maxLength: 4 })
  await t.resolves(
    fc.assert(
      fc.property(changes, fc.nat(der.length * 8), (changes, length) => {
        const bytes = Buffer.from(der)
        for (const [at, value] of changes) bytes[at] = value
        return /^[\w-]*\.[\w-]*$/.test(certificateId(bytes.subarray(0, length)) ?? '.')
      }),
      { seed: 1, numRuns: 2_000 }
    )
  )
})
