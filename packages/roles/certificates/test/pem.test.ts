/** Certificates as people save them are read, and others are refused with what to do. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { readCertificateFile } from '../src/pem.ts'

const skip = spawnSync('openssl', ['version']).status !== 0 && 'needs openssl'
const directory = mkdtempSync(join(tmpdir(), 'hm-pem-'))
t.teardown(() => rmSync(directory, { recursive: true }))

const openssl = (...words: readonly string[]): string =>
  execFileSync('openssl', words, { cwd: directory, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] })
const file = (name: string): string => readFileSync(join(directory, name), 'utf8')

/** Make `NAME.crt` and `NAME.key`, signed by another one. */
function issue(name: string, issuer: string | null, extension: string): void {
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-keyout', `${name}.key`]
  openssl('req', '-new', ...key, '-subj', `/CN=${name}`, '-out', `${name}.csr`)
  writeFileSync(join(directory, 'extension'), extension)
  const signer =
    issuer === null
      ? ['-signkey', `${name}.key`]
      : ['-CA', `${issuer}.crt`, '-CAkey', `${issuer}.key`, '-CAcreateserial']
  const files = ['-in', `${name}.csr`, '-out', `${name}.crt`, '-extfile', 'extension']
  openssl('x509', '-req', '-days', '30', ...files, ...signer)
}

t.test('files of certificates', { skip }, async t => {
  const authority = 'basicConstraints=critical,CA:TRUE'
  issue('root', null, authority)
  issue('middle', 'root', authority)
  issue('shop', 'middle', 'subjectAltName=DNS:Shop.test,DNS:*.shop.test,IP:127.0.0.1')
  issue('other', 'middle', 'subjectAltName=DNS:other.test')
  issue('nameless', 'middle', 'basicConstraints=CA:FALSE')
  const key = file('shop.key')
  const [leaf, middle, root, other] = ['shop', 'middle', 'root', 'other'].map(name => file(`${name}.crt`)) as [
    string,
    string,
    string,
    string
  ]
  const now = Date.now()
  const expected = readCertificateFile(key + leaf + middle, now)

  await t.test('are read in any order, and with whatever is around', async t => {
    t.match(expected, { names: ['shop.test', '*.shop.test'], issuer: 'middle', warning: null })
    t.equal(expected.pem.match(/BEGIN CERTIFICATE/g)?.length, 2, 'without the root')
    const around = fc.constantFrom('', '\n', '\r\n\r\n', '\uFEFF', 'Bag Attributes\n    friendlyName: shop\n', '  \t')
    const edit = fc.constantFrom<(text: string) => string>(
      text => text,
      text => text.replaceAll('\n', '\r\n'),
      text => text.replaceAll('\n', '\n    '),
      text => text.trim()
    )
    const parts = fc.shuffledSubarray([key, leaf, middle, root, other], { minLength: 5 })
    await fc.assert(
      fc.property(parts, fc.array(around, { minLength: 5, maxLength: 5 }), edit, (parts, around, edit) => {
        const text = parts.map((part, at) => around[at] + edit(part)).join('')
        t.same(readCertificateFile(text, now), expected)
      }),
      { numRuns: 50, seed: 1 }
    )
  })

  await t.test('are refused with the reason', async t => {
    const refused = (text: string, reason: RegExp, at = now): void => {
      t.throws(() => readCertificateFile(text, at), { message: reason })
    }
    refused('', /openssl pkcs12/)
    refused(leaf, /no private key; add it with --key/)
    refused(key, /no PEM certificate/)
    refused(key + file('shop.csr'), /a certificate signing request/)
    refused(key + other, /the key does not match any of the certificates: DNS:other\.test/)
    refused(file('other.key') + key + leaf, /2 private keys/)
    refused(file('nameless.key') + file('nameless.crt'), /nameless has no DNS names/)
    refused(key + leaf, /expired on 20/, now + 31 * 86_400_000)
    refused(key + leaf.replace(/\n.{20}/, '\nAAAAAAAAAAAAAAAAAAAA'), /certificate 1 is damaged/)
    refused(openssl('pkey', '-in', 'shop.key', '-aes256', '-passout', 'pass:x') + leaf, /encrypted; decrypt it with/)
    refused(openssl('ec', '-in', 'shop.key', '-aes256', '-passout', 'pass:x') + leaf, /encrypted; decrypt it with/)
  })

  t.match(readCertificateFile(key + leaf, now).warning, /the certificate of middle is missing/)
})
