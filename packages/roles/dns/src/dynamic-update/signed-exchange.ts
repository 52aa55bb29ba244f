/** Sends one signed message to a server over TCP, and verifies its signed answer. Source: RFC 7766, RFC 8945 5.3. */
import { connect } from 'node:net'
import { parseHostPort } from '@hivemind/role'
import { type Key, ResponseVerifier, Signer } from '../tsig.ts'
import { RCODE, rcodeText } from '../wire/constants.ts'
import { type Response, readResponse } from '../wire/response-reader.ts'

export interface Peer {
  readonly server: string
  readonly key: Key
}

const IDLE_TIMEOUT_MS = 5_000
/** Limit for a zone transfer, which is held in memory. */
const ANSWER_BYTES_MAX = 64 * 1024 * 1024

/**
 * @param isLastMessage - gets each message of the answer, and returns whether it was the last one
 * @throws {Error} when there is no connection or no answer in time, or the answer is malformed or not signed
 */
export async function exchange(
  { server, key }: Peer,
  packet: Buffer,
  signal: AbortSignal,
  isLastMessage: (answer: Response) => boolean
): Promise<void> {
  const { host, port } = parseHostPort(server)
  const signer = new Signer(key, null)
  const signed = signer.sign(packet, nowSeconds())
  const verifier = new ResponseVerifier(key, signer.mac as Buffer)
  const socket = connect({ host, port, signal })
  socket.setTimeout(IDLE_TIMEOUT_MS, () => socket.destroy(new Error(`${server} does not answer`)))
  socket.write(Buffer.concat([Buffer.from([signed.length >> 8, signed.length & 0xff]), signed]))
  let rest = Buffer.alloc(0)
  let total = 0
  try {
    for await (const chunk of socket as AsyncIterable<Buffer>) {
      total += chunk.length
      if (total > ANSWER_BYTES_MAX) throw new Error(`${server} sent more than ${ANSWER_BYTES_MAX} bytes`)
      rest = Buffer.concat([rest, chunk])
      while (rest.length >= 2 && rest.length >= 2 + rest.readUInt16BE(0)) {
        const message = rest.subarray(2, 2 + rest.readUInt16BE(0))
        rest = rest.subarray(2 + message.length)
        if (isLast(message)) return
      }
    }
  } finally {
    socket.destroy()
  }
  throw new Error(`${server} closed the connection before its answer was complete`)

  function isLast(message: Buffer): boolean {
    const answer = readResponse(message)
    if (answer === null || answer.id !== packet.readUInt16BE(0)) throw new Error(`${server} sent a malformed answer`)
    const { rcode, tsig } = answer
    // A server that does not know the key cannot sign its error.
    if (tsig === null && rcode !== RCODE.noError) throw new Error(`${server} refused the request: ${rcodeText(rcode)}`)
    const problem = verifier.verify(message, tsig, nowSeconds())
    if (problem !== null) throw new Error(`${server}: ${problem} (${rcodeText(rcode)})`)
    if (!isLastMessage(answer)) return false
    if (answer.tsig === null) throw new Error(`${server} did not sign the last message of its answer`)
    return true
  }
}

const nowSeconds = (): number => Math.floor(Date.now() / 1_000)
