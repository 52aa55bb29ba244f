import { nodeId } from '@hivemind/base'
import { createIdentity, identityFromBytes, isNodeId, signBytes, verifySignature } from '@hivemind/net'
import { generateKeyPair, privateKeyToProtobuf } from '@libp2p/crypto/keys'
import t from 'tap'

t.test('an identity can be stored and loaded', async t => {
  const identity = await createIdentity()
  t.same(identityFromBytes(identity.privateKeyBytes), identity)
  t.ok(isNodeId(identity.id))
})

t.test('bytes that are not an Ed25519 key are rejected', async t => {
  const other = privateKeyToProtobuf(await generateKeyPair('secp256k1'))
  for (const bytes of [new Uint8Array(0), new Uint8Array(68), new Uint8Array([8, 1, 18, 2, 1, 2]), other]) {
    t.throws(() => identityFromBytes(bytes), { code: 'HIVE_NET_IDENTITY' })
  }
})

t.test('a signature is valid for its signer and its bytes only', async t => {
  const a = await createIdentity()
  const b = await createIdentity()
  const bytes = new TextEncoder().encode('epoch 7')
  const signature = signBytes(a, bytes)
  t.ok(verifySignature(a.id, bytes, signature))
  t.notOk(verifySignature(b.id, bytes, signature))
  t.notOk(verifySignature(a.id, new TextEncoder().encode('epoch 8'), signature))
  t.notOk(
    verifySignature(
      a.id,
      bytes,
      signature.map(byte => byte ^ 1)
    )
  )
})

t.test('malformed ids and signatures are invalid, and do not throw', async t => {
  const { id } = await createIdentity()
  const bytes = new Uint8Array([1])
  for (const text of ['', 'x', `${id}x`, id.toLowerCase(), 'Qm'.padEnd(46, '1'), '../../etc']) {
    t.notOk(verifySignature(nodeId(text), bytes, new Uint8Array(64)), text)
    t.notOk(isNodeId(text), text)
  }
  t.notOk(verifySignature(id, bytes, new Uint8Array(3)))
})
