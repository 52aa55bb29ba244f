/** Goal: whoever receives a join request, or reads the log, can let no other node join with it. */
import { decodeJoinToken, proofHash, tokenProof } from '@hivemind/api/internal'
import { clusterId, nodeId, wallMs } from '@hivemind/base'
import type { JoinRequestMessage } from '@hivemind/kernel'
import { decodeJoin } from '@hivemind/wire'
import t from 'tap'
import { newJoinToken } from '../../src/membership/new-join-token.ts'
import { joinFrame, signRequest, verifyRequest, withoutSecret } from '../../src/membership/token-signature.ts'

const [NEW, PEER, OTHER] = ['12D3KooWnew', '12D3KooWpeer', '12D3KooWother'].map(nodeId) as [never, never, never]
const RIGHTS = { role: '', uses: 1, voter: true, expiresAt: wallMs(1) }

/** A new token, and the request of a node that has it. */
function tokenFor() {
  const { fact, text } = newJoinToken(RIGHTS)
  const { id, secret } = decodeJoinToken(text({ cluster: { id: clusterId('c1') }, voters: [PEER] }))
  const claim = { id: NEW, name: 'n', addresses: ['127.0.0.1:1'], version: '0.1.1' }
  const message: JoinRequestMessage = {
    type: 'join',
    cluster: clusterId('c1'),
    claim,
    voter: true,
    token: { id, secretHash: tokenProof(secret) }
  }
  return { fact, message, proof: tokenProof(secret) }
}

/** What a peer receives. */
function received(message: JoinRequestMessage, peer = PEER): JoinRequestMessage {
  const frame = joinFrame(message, NEW)
  return decodeJoin(typeof frame === 'function' ? frame(peer) : frame) as JoinRequestMessage
}

t.test('a request proves the token to one peer, for one node, without showing it', async t => {
  const { fact, message, proof } = tokenFor()
  const request = received(message)
  t.equal(request.token?.secretHash, fact.secretHash, 'the log has the public key')
  t.notMatch(JSON.stringify(request), proof)
  t.ok(verifyRequest(request, NEW, PEER))
  t.notOk(verifyRequest(request, OTHER, PEER), 'another node sends it')
  t.notOk(verifyRequest(request, NEW, OTHER), 'a stranger passes it on')
  t.notOk(verifyRequest({ ...request, voter: false }, NEW, PEER), 'the peer changes it')
  t.notOk(verifyRequest({ ...request, token: { id: fact.id, secretHash: fact.secretHash } }, NEW, PEER))
})

t.test('if a node shows its proof, the peer signs in its place', async t => {
  const { fact, message, proof } = tokenFor()
  const request = withoutSecret(message, NEW, PEER) as JoinRequestMessage
  t.ok(verifyRequest(request, NEW, PEER))
  t.equal(request.token?.secretHash, fact.secretHash)
  t.notMatch(JSON.stringify(request), proof)
  t.same(withoutSecret(signRequest(message, NEW, PEER), NEW, PEER), signRequest(message, NEW, PEER))
})

t.test('a token that release 0.1.0 has stored is shown to the peer, which passes on only its hash', async t => {
  const { message, proof } = tokenFor()
  const request = received({ ...message, token: { id: 't0123456789', secretHash: proof } })
  t.equal(request.token?.secretHash, proof)
  t.equal((withoutSecret(request, NEW, PEER) as JoinRequestMessage).token?.secretHash, proofHash(proof))
})
