/**
 * Our certificates and those of `@libp2p/tls` are accepted by each other, and modified ones are rejected.
 */
import { createPrivateKey, generateKeyPairSync, sign, X509Certificate } from 'node:crypto'
import { generateKeyPair } from '@libp2p/crypto/keys'
import type { Ed25519PrivateKey } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { generateCertificate, verifyPeerCertificate } from '@libp2p/tls/utils'
import {
  type BaseBlock,
  BitString,
  Constructed,
  Boolean as Flag,
  fromBER,
  GeneralizedTime,
  ObjectIdentifier,
  OctetString,
  Sequence
} from 'asn1js'
import t from 'tap'
import { createCertificate, verifyCertificate } from '../../src/transport/certificate.ts'

const owner = await generateKeyPair('Ed25519')
const other = await generateKeyPair('Ed25519')
const rawOf = (pem: string): Buffer => new X509Certificate(pem).raw
const idOf = (key: Ed25519PrivateKey): string => peerIdFromPrivateKey(key).toString()

const sequence = (...value: BaseBlock[]): Sequence => new Sequence({ value })
const inside = (block: BaseBlock | undefined): BaseBlock[] => (block as Constructed).valueBlock.value
const blockOf = (bytes: Uint8Array): BaseBlock => fromBER(bytes).result
const bytesOf = (block: BaseBlock): Uint8Array => new Uint8Array(block.toBER())

/** The fields of a certificate's body, and its key. */
async function parts() {
  const { cert, key } = await createCertificate(owner)
  const [body] = inside(blockOf(rawOf(cert)))
  return { fields: inside(body), key: createPrivateKey(key) }
}

/** A certificate of these fields, correctly signed. */
function signed(fields: BaseBlock[], key: Parameters<typeof sign>[2]): Uint8Array {
  const body = sequence(...fields)
  const signature = new BitString({ valueHex: sign('sha256', bytesOf(body), key) })
  return bytesOf(sequence(body, fields[2] ?? body, signature))
}

/** The id that a certificate proves, or the name of the error. */
const verify = async (raw: Uint8Array): Promise<string> =>
  await verifyCertificate(raw).then(
    id => id.toString(),
    (error: Error) => error.name
  )

t.test('libp2p accepts our certificates', async t => {
  for (let round = 0; round < 20; round++) {
    const { cert } = await createCertificate(owner)
    t.equal((await verifyPeerCertificate(rawOf(cert))).toString(), idOf(owner))
  }
})

t.test('we accept certificates of libp2p', async t => {
  for (let round = 0; round < 5; round++)
    t.equal(await verify(rawOf((await generateCertificate(owner)).cert)), idOf(owner))
})

t.test('a certificate is accepted although the clock was wrong when it was made', async t => {
  const present = Date.now()
  let now = present
  t.intercept(Date, 'now', { value: () => now })
  for (const year of [1970, 2099, 9000]) {
    now = Date.UTC(year, 1)
    const raw = rawOf((await createCertificate(owner)).cert)
    now = present
    t.equal(await verify(raw), idOf(owner), `${year}`)
    t.equal((await verifyPeerCertificate(raw)).toString(), idOf(owner), `${year}, by libp2p`)
  }
})

t.test('an identity key of another type is accepted', async t => {
  const key = await generateKeyPair('secp256k1')
  t.equal(await verify(rawOf((await createCertificate(key)).cert)), peerIdFromPrivateKey(key).toString())
})

t.test('an unexpected peer is rejected', async t => {
  const raw = rawOf((await createCertificate(owner)).cert)
  t.equal((await verifyCertificate(raw, peerIdFromPrivateKey(owner))).toString(), idOf(owner))
  await t.rejects(verifyCertificate(raw, peerIdFromPrivateKey(other)), { name: 'UnexpectedPeerError' })
})

t.test('a certificate with a changed bit is rejected', async t => {
  const raw = rawOf((await createCertificate(owner)).cert)
  for (let at = 0; at < raw.byteLength; at++) {
    const changed = Buffer.from(raw)
    changed[at] = (changed[at] ?? 0) ^ (1 << (at % 8))
    if ((await verify(changed)) !== 'InvalidCryptoExchangeError') t.fail(`byte ${at} can be changed`)
  }
  t.equal(await verify(raw.subarray(0, -1)), 'InvalidCryptoExchangeError', 'a part of one')
  t.equal(await verify(Buffer.concat([raw, raw])), 'InvalidCryptoExchangeError', 'two certificates')
})

t.test('a signature of another key is rejected', async t => {
  const { fields } = await parts()
  const other = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const copied = fields.with(6, blockOf(other.publicKey.export({ type: 'spki', format: 'der' })))
  t.equal(await verify(signed(copied, other.privateKey)), 'InvalidCryptoExchangeError')
})

t.test('a correctly signed certificate with missing or additional extensions is rejected', async t => {
  const { fields, key } = await parts()
  t.equal(await verify(signed(fields, key)), idOf(owner), 'the unchanged fields are accepted')
  const [extension = sequence()] = inside(inside(fields[7])[0])
  const unknown = (critical: boolean): BaseBlock =>
    sequence(
      new ObjectIdentifier({ value: '1.2.3' }),
      new Flag({ value: critical }),
      new OctetString({ valueHex: Uint8Array.of(5, 0) })
    )
  const withExtensions = (...all: BaseBlock[]): Uint8Array =>
    signed(
      fields.with(
        7,
        new Constructed({
          idBlock: { tagClass: 3, tagNumber: 3 },
          value: [sequence(...all)]
        })
      ),
      key
    )
  t.equal(await verify(withExtensions(unknown(false), extension)), idOf(owner), 'an unknown extension')
  t.equal(await verify(withExtensions(unknown(true), extension)), 'InvalidCryptoExchangeError', 'a critical one')
  t.equal(await verify(withExtensions(extension, extension)), 'InvalidCryptoExchangeError', 'two identity extensions')
  t.equal(await verify(withExtensions(unknown(false))), 'InvalidCryptoExchangeError', 'no identity extension')
  t.equal(await verify(signed(fields.slice(0, 7), key)), 'InvalidCryptoExchangeError', 'no extensions')
})

t.test('a certificate outside of its validity is rejected', async t => {
  const { fields, key } = await parts()
  const time = (year: string): BaseBlock => new GeneralizedTime({ valueDate: new Date(`${year}-01-01T00:00:00Z`) })
  const valid = (from: string, until: string): Uint8Array =>
    signed(fields.with(4, sequence(time(from), time(until))), key)
  t.equal(await verify(valid('2000', '2999')), idOf(owner))
  t.equal(await verify(valid('2000', '2001')), 'InvalidCryptoExchangeError')
  t.equal(await verify(valid('2998', '2999')), 'InvalidCryptoExchangeError')
})
