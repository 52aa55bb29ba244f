/**
 * No bytes on any protocol crash a node, cause an unhandled rejection, or stay in its memory.
 *
 * Method: a plain libp2p node sends random bytes, valid frames and modified frames on every protocol, once as a
 * stranger and once as an admitted peer.
 */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { draw, LIMITS, prng } from '@hivemind/base'
import type { Connection, Stream } from '@libp2p/interface'
import t from 'tap'
import { header, PROTOCOLS, type RawNode, rawNode } from './fixtures/raw-node.ts'
import { codeOf, testNetwork } from './fixtures/test-network.ts'

/** Each message of a stranger needs a new stream. Set FUZZ_BLOBS=10000 for a longer run. */
const MESSAGES = Number(process.env['FUZZ_BLOBS'] ?? 2_000)
const random = { prng: prng(20_260_101) }

const unhandled: unknown[] = []
process.on('unhandledRejection', error => unhandled.push(error))
process.on('uncaughtException', error => unhandled.push(error))

const garbage = (size: number): Uint8Array => new Uint8Array(size).map(() => draw(random, 256))

function randomMessage(): Uint8Array {
  const body = garbage(1 + draw(random, draw(random, 20) === 0 ? 20_000 : 200))
  const framed = Buffer.concat([header(body.byteLength), body])
  switch (draw(random, 5)) {
    case 0:
      return body
    case 1:
      return framed
    case 2:
      return framed.subarray(0, 1 + draw(random, framed.byteLength - 1))
    case 3:
      return Buffer.concat([header(draw(random, 2 ** 31 - 1)), body])
    default:
      framed[draw(random, framed.byteLength)] = draw(random, 256)
      return framed
  }
}

/** Send messages on one protocol, and open the stream and connection again when the node closes them. */
async function sendMessages(raw: RawNode, address: string, protocol: string, count: number): Promise<void> {
  let connection: Connection | undefined
  let stream: Stream | undefined
  for (let sent = 0; sent < count; sent++) {
    if (connection?.status !== 'open') connection = await raw.dial(address).catch(() => undefined)
    if (stream?.status !== 'open') {
      stream = await connection?.newStream(protocol, { negotiateFully: false }).catch(() => undefined)
    }
    try {
      stream?.send(randomMessage())
    } catch {
      stream = undefined // The node has reset it.
    }
    if (sent % 20 === 0) await new Promise(setImmediate)
    if (draw(random, 50) === 0) stream?.abort(new Error('the sender resets the stream'))
  }
  connection?.abort(new Error('done'))
}

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

/** Memory in use after a garbage collection. Objects that a timer of libp2p holds are free after a turn. */
async function heapMiB(): Promise<number> {
  await new Promise(setImmediate)
  collectGarbage()
  const { heapUsed, external } = process.memoryUsage()
  return (heapUsed + external) / 1024 / 1024
}

for (const admitted of [false, true]) {
  const who = admitted ? 'an admitted peer' : 'a stranger'
  t.test(`a node survives ${MESSAGES} invalid messages of ${who}`, async t => {
    const network = testNetwork(t)
    const node = await network.start()
    const [address = ''] = node.net.addresses()
    node.onJoin = async frame => frame
    const raw = await rawNode(t)
    if (admitted) node.net.setPeers([{ id: raw.id, addresses: [], admitted: true, keepConnected: false }])

    const share = Math.ceil(MESSAGES / PROTOCOLS.length)
    await Promise.all(PROTOCOLS.map(async protocol => await sendMessages(raw, address, protocol, share / 10)))
    const before = await heapMiB()
    await Promise.all(PROTOCOLS.map(async protocol => await sendMessages(raw, address, protocol, share)))
    node.received.length = 0
    node.joinRequests.length = 0
    const growth = (await heapMiB()) - before
    t.ok(growth < 32, `${growth.toFixed(1)} MiB more than after a tenth of it`)

    const other = await network.start()
    const request = other.net.requestJoin(address, new Uint8Array([1]), 5_000)
    t.equal(await codeOf(request), 'resolved', 'it still answers join requests')
    const counters = admitted ? node.net.peers()[0]?.counters : node.net.strangers()
    t.ok((counters?.framesRefused ?? 0) > 0, `${counters?.framesRefused} frames refused`)
    if (!admitted) t.ok((counters?.streamsRefused ?? 0) > 0, `${counters?.streamsRefused} streams refused`)
    t.ok(node.received.every(({ frame }) => frame.byteLength >= 1 && frame.byteLength <= LIMITS.frameBytesMax))
    t.same(unhandled, [])
  })
}
