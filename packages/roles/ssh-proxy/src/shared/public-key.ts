/**
 * Reads public keys as people paste them: lines of a `.pub` file or of authorized_keys, without a type, in quotes,
 * broken by a mail program, or as RFC 4716 has them. The encoding is that of RFC 4253 6.6, RFC 5656 3.1 and OpenSSH's
 * PROTOCOL.u2f.
 *
 * Pure.
 */
import { createHash } from 'node:crypto'
import { hostBitsFlaw } from '@hivemind/contracts'
import { invalidOrigin } from './address-ranges.ts'

export interface PublicKey {
  readonly type: string
  /** The key in base64, as in authorized_keys. */
  readonly blob: string
  readonly comment: string
  /** As `ssh-keygen -l` shows it. */
  readonly fingerprint: string
  /** The addresses from which it may be used, as the option `from=` has them; absent for all. */
  readonly from?: string
}

const RSA_BITS_MIN = 2_048
const COMMENT_MAX = 128

type FieldCheck = (fields: readonly Buffer[]) => string | null

/** For each key type: its number of fields, including the type itself, and a check that returns a problem or null. */
const TYPES: Readonly<Record<string, readonly [fields: number, problem: FieldCheck]>> = {
  'ssh-ed25519': [2, ([, point]) => (point?.length === 32 ? null : 'it has an invalid length')],
  'ssh-rsa': [
    3,
    ([, exponent, modulus]) => {
      // sshd would ignore the padding, so this would be a second spelling of somebody's key.
      if ([exponent, modulus].some(isPadded)) return 'its numbers are padded with zeros'
      const bits = BigInt(`0x0${modulus?.toString('hex') ?? ''}`).toString(2).length
      return bits >= RSA_BITS_MIN ? null : `it has ${bits} bits, expected at least ${RSA_BITS_MIN}`
    }
  ],
  'ecdsa-sha2-nistp256': [3, fields => curveProblem(fields, 'nistp256', 65)],
  'ecdsa-sha2-nistp384': [3, fields => curveProblem(fields, 'nistp384', 97)],
  'ecdsa-sha2-nistp521': [3, fields => curveProblem(fields, 'nistp521', 133)],
  'sk-ssh-ed25519@openssh.com': [3, ([, point]) => (point?.length === 32 ? null : 'it has an invalid length')],
  'sk-ecdsa-sha2-nistp256@openssh.com': [4, fields => curveProblem(fields, 'nistp256', 65)]
}

/** An `mpint` has a leading zero only before a byte with the high bit set (RFC 4251 5). */
const isPadded = (number: Buffer | undefined): boolean => number?.[0] === 0 && (number[1] ?? 0) < 0x80

const curveProblem = ([, curve, point]: readonly Buffer[], name: string, length: number): string | null =>
  curve?.toString('latin1') === name && point?.length === length && point[0] === 4 ? null : 'its point is invalid'

/** What people paste instead of a public key. */
const OTHERS: ReadonlyArray<readonly [RegExp, string]> = [
  [
    /PRIVATE KEY-----|PuTTY-User-Key-File/,
    'this is a private key, which must stay secret: replace it, and use the public key from the .pub file'
  ],
  [
    /BEGIN SSH2 PUBLIC KEY/,
    'this RFC 4716 key is incomplete; copy all its lines, or convert it: ssh-keygen -i -f FILE'
  ],
  [/BEGIN (RSA )?PUBLIC KEY/, 'this is a key in PEM format; convert it: ssh-keygen -i -m PKCS8 -f FILE'],
  [/(^|\s)ssh-dss\s/, 'OpenSSH no longer accepts DSA keys; generate a new key: ssh-keygen -t ed25519'],
  [/-cert-v01@openssh\.com/, 'this is a certificate, expected the public key alone']
]

const RFC_4716 = /-{4} BEGIN SSH2 PUBLIC KEY -{4}((?:(?!-{4} )[\s\S])*)-{4} END SSH2 PUBLIC KEY -{4}/g

/** Write each key of RFC 4716 on one line. Empty lines replace the others, so that the numbers of lines stay. */
export const withoutRfc4716 = (text: string): string =>
  text.replace(RFC_4716, (block, inner: string) => {
    const lines = inner
      .replace(/\\(?:\r\n?|\n)/g, '')
      .split(/[\r\n]+/)
      .map(line => line.trim())
    const comment =
      lines.map(line => /^Comment:\s*"?(.*?)"?$/i.exec(line)?.[1]).find(found => found !== undefined) ?? ''
    const blob = lines
      .filter(line => !line.includes(':'))
      .join('')
      .replaceAll(' ', '')
    return `${blob} ${comment}${'\n'.repeat(block.split(/\r\n?|\n/).length - 1)}`
  })

/** A key as the line that is stored in the log. */
export const lineOf = ({ from, type, blob, comment }: PublicKey): string =>
  `${from === undefined ? '' : `from="${from}"`} ${type} ${blob} ${comment}`.trim()

/**
 * Read all keys in a text. Empty lines and comments are skipped.
 *
 * @throws {Error} why it contains none, or which one is invalid
 */
export function parsePublicKeys(given: string): readonly PublicKey[] {
  const text = withoutRfc4716(given)
  const other = OTHERS.find(([form]) => form.test(text))
  if (other !== undefined) throw new Error(other[1])
  const lines = text
    .replace(/^\uFEFF/, '')
    .split(/[\r\n]+/)
    .map(line =>
      line
        .trim()
        .replace(/^(["'])(.*)\1$/, '$2')
        .trim()
    )
    .filter(line => line !== '' && !line.startsWith('#'))
  const keys: PublicKey[] = []
  while (lines.length > 0) keys.push(takeKey(lines))
  if (keys.length === 0) throw new Error('there is no public key; expected a line such as "ssh-ed25519 AAAA... name"')
  return keys
}

/** What looks like the name of a type, also of one that is not supported. No option of authorized_keys does. */
const TYPE_NAME = /^(?:[a-z0-9]+-)*(?:ssh|ecdsa|rsa)-[\w.@-]{1,64}$/

function takeKey(lines: string[]): PublicKey {
  const { line, ...options } = takeOptions(lines.shift() ?? '')
  const words = line.split(/\s+/)
  if (words.length === 1 && TYPE_NAME.test(line) && lines[0] !== undefined) {
    lines[0] = `${line} ${lines[0]}`
    return { ...takeKey(lines), ...options }
  }
  const at = words.findIndex(word => word.startsWith('AAAA'))
  const shown = line.length > 40 ? `${line.slice(0, 40)}...` : line
  if (at === -1) throw new Error(`"${shown}" is not a public key; expected a line such as "ssh-ed25519 AAAA... name"`)
  const [type, ...more] = words.splice(0, at)
  if (more.length > 0 || (type !== undefined && !TYPE_NAME.test(type)))
    throw new Error(`"${shown}" begins with options other than from=; targets are set for groups of users`)
  const bytes = takeBlob(words, lines)
  const fields = fieldsOf(bytes)
  const found = fields[0]?.toString('latin1') ?? ''
  if (type !== undefined && type !== found) throw new Error(`the key is labelled as ${type}, but contains ${found}`)
  const problem = TYPES[found]?.[1](fields) ?? null
  if (problem !== null) throw new Error(`the key ${shown} cannot be used: ${problem}`)
  const comment = words
    .join(' ')
    .replace(/[^\x20-\x7e]/g, '?')
    .slice(0, COMMENT_MAX)
  return { type: found, blob: bytes.toString('base64'), comment, fingerprint: fingerprintOf(bytes), ...options }
}

/** `from=`, and options that forbid what a proxy never permits. Dropping any other would give the key more rights. */
const OPTION = /^(?:from="([^"]*)"|no-(?:pty|agent-forwarding|x11-forwarding|user-rc))(?:,|\s+)/i

function takeOptions(whole: string): { readonly line: string; readonly from?: string } {
  let line = whole
  const origins: string[] = []
  for (let found = OPTION.exec(line); found !== null; found = OPTION.exec(line)) {
    if (found[1] !== undefined) origins.push(found[1].replace(/\s+/g, ''))
    line = line.slice(found[0].length)
  }
  const [from] = origins
  if (from === undefined) return { line }
  if (origins.length > 1) throw new Error('the key has from= twice; expected one list, with commas')
  const invalid = invalidOrigin(from)
  if (invalid === undefined) return { line, from }
  const flaw = hostBitsFlaw([invalid.replace(/^!/, '')])
  if (flaw !== null) throw new Error(`from=: ${flaw}`)
  throw new Error(
    `from= has ${JSON.stringify(invalid.slice(0, 60))}; expected an address, a range such as 192.0.2.0/24, or ` +
      '192.0.2.*, since proxies do not look up client host names'
  )
}

/** Take words from the line, and from the following ones, until the key is complete. */
function takeBlob(words: string[], lines: string[]): Buffer {
  let text = ''
  while (true) {
    if (words.length === 0) words.push(...(lines.shift()?.split(/\s+/) ?? []))
    const word = words.shift()
    if (word === undefined || !/^[A-Za-z0-9+/]+={0,2}$/.test(word))
      throw new Error('the key is incomplete; copy the whole line')
    text += word
    const bytes = Buffer.from(text, 'base64')
    const fields = fieldsOf(bytes)
    const type = fields[0]?.toString('latin1')
    if (type === undefined) continue
    const count = Object.hasOwn(TYPES, type) ? TYPES[type]?.[0] : undefined
    if (count === undefined) {
      const found = JSON.stringify(type.slice(0, 40))
      throw new Error(`keys of type ${found} are not supported; expected ${Object.keys(TYPES).join(', ')}`)
    }
    if (fields.length < count) continue
    if (fields.length === count && lengthOf(fields) === bytes.length) return bytes
    throw new Error('the key is followed by other text; copy only its line')
  }
}

const lengthOf = (fields: readonly Buffer[]): number => fields.reduce((sum, { length }) => sum + 4 + length, 0)

/** Split a key into its length-prefixed fields. An incomplete last field is left out. */
function fieldsOf(bytes: Buffer): readonly Buffer[] {
  const fields: Buffer[] = []
  let at = 0
  while (at + 4 <= bytes.length) {
    const end = at + 4 + bytes.readUInt32BE(at)
    if (end > bytes.length) break
    fields.push(bytes.subarray(at + 4, end))
    at = end
  }
  return fields
}

const fingerprintOf = (bytes: Buffer): string =>
  `SHA256:${createHash('sha256').update(bytes).digest('base64').replace(/=+$/, '')}`

/** The keys of a stored line; none if it is invalid. */
export function readableKeys(line: string): readonly PublicKey[] {
  try {
    return parsePublicKeys(line)
  } catch {
    return []
  }
}

export const fingerprintsOf = (line: string): readonly string[] => readableKeys(line).map(key => key.fingerprint)
