/** The certificate of the HTTPS port: one that the agent makes for itself and keeps, or files that an admin names. */
import { createPrivateKey, webcrypto, X509Certificate } from 'node:crypto'
import { existsSync, statSync } from 'node:fs'
import { pinFor } from '@hivemind/api/endpoint'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, ipFamily } from '@hivemind/base'
import { readAtMost } from '@hivemind/system'

export interface KeyPair {
  /** PEM, perhaps with the certificates of authorities after it. */
  readonly certificate: string
  readonly key: string
}

export interface CertificateFiles {
  readonly certificateFile: string
  readonly keyFile: string
}

/** The data directory, which holds the self-signed certificate and its key. */
interface Directory {
  file(name: string): string
  writeFile(name: string, content: string): void
}

const FILES = { certificate: 'https-certificate.pem', key: 'https-key.pem' } as const
/** Clients pin the certificate, so it should not expire before an admin replaces it. */
const VALID_MS = 20 * 365 * 86_400_000
/** The name in every certificate that an agent makes, for clients that must check one, such as Prometheus. */
const COMMON_NAME = 'hivemind'
const PEM_BYTES_MAX = 2 ** 20

/** @throws {HivemindError} HIVE_API_CERTIFICATE naming the file and what is wrong with it */
export async function readKeyPair(directory: Directory, files: CertificateFiles | null): Promise<KeyPair> {
  if (files !== null) return readFiles(files)
  const own = { certificateFile: directory.file(FILES.certificate), keyFile: directory.file(FILES.key) }
  if (!existsSync(own.certificateFile) || !existsSync(own.keyFile)) {
    const made = await makeKeyPair()
    directory.writeFile(FILES.key, made.key)
    directory.writeFile(FILES.certificate, made.certificate)
  }
  return readFiles(own)
}

const readFiles = (files: CertificateFiles): KeyPair =>
  checked({ certificate: readPem(files.certificateFile), key: readPem(files.keyFile) }, files)

function readPem(path: string): string {
  try {
    if (!statSync(path).isFile()) throw new Error('it is not a file') // A pipe would block the agent.
    return readAtMost(path, PEM_BYTES_MAX).toString()
  } catch (cause) {
    throw certificateError(`${path} cannot be read: ${(cause as Error).message}`, cause)
  }
}

function checked(pair: KeyPair, { certificateFile, keyFile }: CertificateFiles): KeyPair {
  let certificate: X509Certificate
  try {
    certificate = new X509Certificate(pair.certificate)
  } catch (cause) {
    throw certificateError(`${certificateFile} contains no PEM certificate`, cause)
  }
  try {
    if (certificate.checkPrivateKey(createPrivateKey(pair.key))) return pair
  } catch (cause) {
    throw certificateError(`${keyFile} contains no PEM private key that can be used without a password`, cause)
  }
  throw certificateError(`the key in ${keyFile} does not belong to the certificate in ${certificateFile}`)
}

async function makeKeyPair(): Promise<KeyPair> {
  await import('reflect-metadata') // The library needs it.
  const { X509CertificateGenerator, ExtendedKeyUsage, ExtendedKeyUsageExtension, SubjectAlternativeNameExtension } =
    await import('@peculiar/x509')
  const keys = await webcrypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, ['sign', 'verify'])
  const now = Date.now()
  const made = await X509CertificateGenerator.createSelfSigned({
    name: `CN=${COMMON_NAME}`,
    keys,
    signingAlgorithm: { name: 'ECDSA', hash: 'SHA-256' },
    notBefore: new Date(now - 86_400_000), // For clients whose clock is behind.
    notAfter: new Date(now + VALID_MS),
    extensions: [
      new SubjectAlternativeNameExtension([{ type: 'dns', value: COMMON_NAME }]),
      new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth])
    ]
  })
  const key = Buffer.from(await webcrypto.subtle.exportKey('pkcs8', keys.privateKey))
  return {
    certificate: `${made.toString('pem')}\n`,
    key: String(createPrivateKey({ key, format: 'der', type: 'pkcs8' }).export({ format: 'pem', type: 'pkcs8' }))
  }
}

/** The public part of a PEM file. An admin may keep the private key in the same file. */
export const certificatesIn = (pem: string): string =>
  pem.match(/-----BEGIN [A-Z0-9 ]*CERTIFICATE-----[^-]+-----END [A-Z0-9 ]*CERTIFICATE-----\r?\n?/g)?.join('') ?? ''

/** SHA-256 of a certificate that no authority signed, which clients pin; empty for any other. */
export function pinOf({ certificate }: Pick<KeyPair, 'certificate'>): string {
  const read = new X509Certificate(certificate)
  return read.checkIssued(read) ? pinFor(read) : ''
}

/** The host for a URL that passes certificate validation: `host` if the certificate covers it, else its first name. */
export function certifiedHost(certificate: string, host: string): string {
  const read = new X509Certificate(certificate)
  if ((ipFamily(host) === 0 ? read.checkHost(host) : read.checkIP(host)) !== undefined) return host
  return /\bDNS:([a-z0-9][a-z0-9.-]*)/i.exec(read.subjectAltName ?? '')?.[1] ?? host
}

const certificateError = (message: string, cause?: unknown): HivemindError =>
  new HivemindError(errorOf('HIVE_API_CERTIFICATE', message), { cause })
