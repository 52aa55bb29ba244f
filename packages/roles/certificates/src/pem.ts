/** Reads a certificate, its chain and its key from PEM text as people save it. Pure. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'

export interface CertificateFile {
  /** Key, certificate and chain in PEM, in this order. */
  readonly pem: string
  readonly names: readonly string[]
  readonly issuer: string
  readonly issuedAt: string
  readonly expiresAt: string
  readonly fingerprint: string
  /** What clients may not accept; null for nothing. */
  readonly warning: string | null
}

interface Block {
  readonly label: string
  readonly text: string
}

/** Text around the blocks is ignored, such as the attributes that OpenSSL writes, and so are line ends and indents. */
const blocksIn = (text: string): readonly Block[] =>
  [...text.matchAll(/-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \1-----/gs)].map(([, label = '', body = '']) => {
    const isEncrypted = /Proc-Type:.*ENCRYPTED/.test(body)
    const lines = body.replace(/\s+/g, '').match(/.{1,64}/g) ?? []
    const kind = isEncrypted ? 'ENCRYPTED PRIVATE KEY' : label
    return { label: kind, text: [`-----BEGIN ${label}-----`, ...lines, `-----END ${label}-----`, ''].join('\n') }
  })

/**
 * @param text - one or several files, in any order
 * @throws {Error} with what is wrong, and how to correct it
 */
export function readCertificateFile(text: string, now: number): CertificateFile {
  const blocks = blocksIn(text)
  const key = readKey(blocks)
  const found = blocks.filter(({ label }) => /^(X509 |TRUSTED )?CERTIFICATE$/.test(label)).map(readOne)
  if (found.length === 0) {
    const isRequest = blocks.some(({ label }) => label.endsWith('CERTIFICATE REQUEST'))
    throw new Error(
      isRequest ? 'this is a certificate signing request; import the certificate that the CA issued' : NO_CERTIFICATE
    )
  }
  const leaf = found.find(one => one.checkPrivateKey(key))
  if (leaf === undefined)
    throw new Error(`the key does not match any of the certificates: ${found.map(titleOf).join('; ')}`)
  const names = [...(leaf.subjectAltName ?? '').matchAll(/DNS:([^,\s]+)/g)].map(([, name = '']) => name.toLowerCase())
  if (names.length === 0) throw new Error(`the certificate of ${titleOf(leaf)} has no DNS names, so clients refuse it`)
  if (leaf.validToDate.getTime() <= now)
    throw new Error(`the certificate of ${titleOf(leaf)} expired on ${leaf.validToDate.toISOString()}`)
  const { chain, missing } = chainOf(leaf, found)
  return {
    pem: key.export({ type: 'pkcs8', format: 'pem' }) + chain.map(String).join(''),
    names,
    ...describe(leaf),
    warning: missing === null ? null : `the certificate of ${missing} is missing, so clients may not accept the chain`
  }
}

const NO_CERTIFICATE =
  'there is no PEM certificate ("-----BEGIN CERTIFICATE-----"); convert a .pfx or .p12 file with: openssl pkcs12 ' +
  '-in FILE -nodes -out shop.pem'

function readKey(blocks: readonly Block[]): KeyObject {
  const keys = blocks.filter(({ label }) => label.endsWith('PRIVATE KEY'))
  const [first] = keys
  if (first === undefined) {
    if (blocks.length === 0) throw new Error(NO_CERTIFICATE)
    throw new Error('there is no private key; add it with --key FILE')
  }
  if (keys.length > 1) throw new Error(`there are ${keys.length} private keys; expected only the certificate's key`)
  if (first.label === 'ENCRYPTED PRIVATE KEY')
    throw new Error('the private key is encrypted; decrypt it with: openssl pkey -in FILE -out shop.key')
  try {
    return createPrivateKey(first.text)
  } catch (error) {
    throw new Error(`the private key is damaged: ${(error as Error).message}`)
  }
}

function readOne({ text }: Block, at: number): X509Certificate {
  try {
    return new X509Certificate(text.replaceAll(/(X509|TRUSTED) CERTIFICATE/g, 'CERTIFICATE'))
  } catch (error) {
    throw new Error(`certificate ${at + 1} is damaged: ${(error as Error).message}`)
  }
}

const nameIn = (subject: string | undefined): string =>
  /^CN=(.*)$/m.exec(subject ?? '')?.[1] ?? /^O=(.*)$/m.exec(subject ?? '')?.[1] ?? 'unknown'
const titleOf = ({ subject, subjectAltName }: X509Certificate): string =>
  (subjectAltName ?? nameIn(subject)).slice(0, 100)

/**
 * The chain from a certificate up to its CA. The root is left out, because clients have their own. It stays only if it
 * has signed the certificate itself, which balancers could not otherwise tell from a missing chain.
 */
function chainOf(
  leaf: X509Certificate,
  found: readonly X509Certificate[]
): { readonly chain: readonly X509Certificate[]; readonly missing: string | null } {
  const chain = [leaf]
  for (;;) {
    const last = chain.at(-1) ?? leaf
    if (last.checkIssued(last)) return { chain: chain.length <= 2 ? chain : chain.slice(0, -1), missing: null }
    const next = found.find(one => !chain.includes(one) && last.checkIssued(one) && last.verify(one.publicKey))
    // A chain usually ends with a certificate that a root has signed.
    if (next === undefined) return { chain, missing: chain.length > 1 ? null : nameIn(last.issuer) }
    chain.push(next)
  }
}

/** What a certificate says about itself. */
function describe(leaf: X509Certificate): Pick<CertificateFile, 'issuer' | 'issuedAt' | 'expiresAt' | 'fingerprint'> {
  return {
    issuer: nameIn(leaf.issuer).slice(0, 256),
    issuedAt: leaf.validFromDate.toISOString(),
    expiresAt: leaf.validToDate.toISOString(),
    fingerprint: leaf.fingerprint256.replaceAll(':', '').toLowerCase()
  }
}
