/** What the two ends of a stream for a standby learn about its end. */
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { PassThrough, type Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { FileClient } from '../../../src/hypervisor/transfer/file-client.ts'
import { makeFileServer } from '../../../src/hypervisor/transfer/file-server.ts'
import { deriveKey } from '../../../src/hypervisor/transfer/protocol.ts'
import { requestPath } from '../../../src/hypervisor/transfer/standby-protocol.ts'

const [HOST, KEY] = ['127.0.0.1', deriveKey(Buffer.from('secret'), 'files')]

/** A stream whose first bytes are on their way. `sent` is what the sender learns. */
async function begin (t: Test): Promise<{ content: PassThrough, received: Readable, sent: Promise<void> }> {
  const [content, { promise: sent, resolve }] = [new PassThrough(), Promise.withResolvers<void>()]
  const server = makeFileServer({
    imageFile: () => null, disksOf: () => null, log: () => {},
    async answerStandby (_, send, closed) {
      resolve(send(content, closed))
      await sent
    }
  }, () => KEY)
  await once(server.listen(0, HOST), 'listening')
  const client = new FileClient(
    { host: HOST, port: (server.address() as AddressInfo).port },
    KEY,
    new AbortController().signal
  )
  t.teardown(() => {
    client.close()
    server.close()
  })
  content.write('changes')
  const path = requestPath({ step: 'send', ticket: '', transfer: randomUUID(), standbys: [{ id: 'copy' }] })
  return { content, received: await client.stream(path), sent }
}

t.test('a stream that has arrived is no failure for its sender', async t => {
  const { content, received, sent } = await begin(t)
  content.end()
  t.equal(await text(received), 'changes')
  await t.resolves(sent)
})

t.test('the receiver of a stream that breaks off says so', async t => {
  const { content, received } = await begin(t)
  content.destroy(new Error('its snapshot was given up'))
  await t.rejects(text(received), { code: 'ECONNRESET', message: /before all had arrived/ })
})
