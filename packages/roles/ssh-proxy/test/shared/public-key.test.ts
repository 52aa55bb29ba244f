/** Public keys, as people paste them, and what they paste instead. The keys come from ssh-keygen. */
import * as fc from 'fast-check'
import t from 'tap'
import { parsePublicKeys } from '../../src/shared/public-key.ts'
import { ADA, ECDSA, FIDO, RSA } from '../keys.ts'

const [type = '', blob = ''] = ADA.split(' ')
const rsaHex = Buffer.from(RSA.split(' ')[1] ?? '', 'base64').toString('hex')
const paddedRsa = Buffer.from(rsaHex.replace('00000003010001', '0000000400010001'), 'hex').toString('base64')
/** The beginning of a key from OpenSSH 10.5. */
const [newType, newBlob] = [
  'ssh-mldsa44-ed25519@openssh.com',
  'AAAAH3NzaC1tbGRzYTQ0LWVkMjU1MTlAb3BlbnNzaC5jb20AAAVAf4Te'
]
const UNSUPPORTED = /^keys of type "ssh-mldsa44-ed25519@openssh.com" are not supported; expected ssh-ed25519, /

t.test('a key is read in every form that people paste', t => {
  const [key] = parsePublicKeys(ADA)
  t.same(key, { type, blob, comment: 'ada@laptop', fingerprint: 'SHA256:jHq31hTA1ZVu5ebTpIVBVF6YC4yXeuiAN1Tx2oxeaII' })
  const forms = [
    `${ADA}\n`,
    `\ufeff  ${ADA}\r\n`,
    `"${ADA}"`,
    `# ada\n\n${ADA}`,
    `${type}\n${blob} ada@laptop`,
    `${type} ${blob.slice(0, 30)}\n${blob.slice(30)} ada@laptop`,
    `${type}\t${blob}  ada@laptop`,
    `${blob} ada@laptop`
  ]
  for (const text of forms) t.same(parsePublicKeys(text), [key], text)
  t.same(
    parsePublicKeys([ADA, ECDSA, RSA, FIDO].join('\n')).map(one => one.type),
    ['ssh-ed25519', 'ecdsa-sha2-nistp256', 'ssh-rsa', 'sk-ssh-ed25519@openssh.com']
  )
  t.end()
})

t.test('text that is not a public key is refused with the reason', t => {
  const cases: ReadonlyArray<readonly [string, RegExp]> = [
    ['', /there is no public key/],
    ['-----BEGIN OPENSSH PRIVATE KEY-----\nb3Bl', /private key, which must stay secret/],
    ['---- BEGIN SSH2 PUBLIC KEY ----\nAAAA', /ssh-keygen -i -f/],
    ['ssh-dss AAAAB3NzaC1kc3M= old', /no longer accepts DSA keys/],
    [ADA.slice(0, 50), /incomplete/],
    [`from="10.0.0.0/8",restrict ${ADA}`, /begins with options/],
    [`restrict ${blob}`, /begins with options/],
    [`${newType} ${newBlob} ada`, UNSUPPORTED],
    [`from="10.0.0.0/8" ${newType} ${newBlob}`, UNSUPPORTED],
    [`${newType}\n${newBlob}`, UNSUPPORTED],
    [newBlob, UNSUPPORTED],
    [`ssh-ed2551 ${blob}`, /is labelled as ssh-ed2551, but contains ssh-ed25519/],
    [`from="*.example.org" ${ADA}`, /do not look up client host names/],
    [`ssh-rsa ${blob}`, /is labelled as ssh-rsa, but contains ssh-ed25519/],
    [`${type} ${blob}AAAA`, /followed by other text/],
    [`ssh-rsa ${paddedRsa}`, /padded with zeros/],
    ['ada', /"ada" is not a public key/]
  ]
  for (const [text, reason] of cases) t.throws(() => parsePublicKeys(text), { message: reason }, text)
  t.end()
})

t.test('any damage to a key gives a reason or another valid key, and no text is too strange', async t => {
  const damaged = fc
    .tuple(fc.constantFrom(ADA, ECDSA, RSA, FIDO), fc.nat(800), fc.string({ maxLength: 3 }))
    .map(([key, at, text]) => key.slice(0, at) + text + key.slice(at + text.length))
  await fc.assert(
    fc.property(
      fc.oneof(
        damaged,
        fc.string(),
        fc.string().map(text => `AAAA${text}`)
      ),
      text => {
        try {
          for (const key of parsePublicKeys(text)) {
            const { type, blob, comment } = key
            t.same(parsePublicKeys(`${type} ${blob} ${comment}`), [{ ...key, comment: comment.trim() }])
          }
        } catch (error) {
          if (error instanceof Error && error.constructor === Error && error.message.length > 10) return
          throw error
        }
      }
    ),
    { seed: 34, numRuns: 500 }
  )
})
