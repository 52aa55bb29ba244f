/**
 * What the two ends of a stream for a standby learn about its end, that strangers cannot keep it from starting, and
 * that the source of an image cannot fill the disk of its receiver.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, connect } from 'node:net'
import { join } from 'node:path'
import { PassThrough, type Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import { FileClient, fetchFile } from '../../../src/hypervisor/transfer/file-client.ts'
import { makeFileServer } from '../../../src/hypervisor/transfer/file-server.ts'
import { deriveKey, imagePath } from '../../../src/hypervisor/transfer/protocol.ts'
import { requestPath } from '../../../src/hypervisor/transfer/standby-protocol.ts'

const HOST = '127.0.0.1'
const KEY = deriveKey(Buffer.from('secret'), 'files')

/** A stream whose first bytes are on their way. `sent` is what the sender learns. */
async function begin(
  t: Test,
  idleConnections = 0
): Promise<{ content: PassThrough; received: Readable; sent: Promise<void> }> {
  const content = new PassThrough()
  const { promise: sent, resolve } = Promise.withResolvers<void>()
  const server = makeFileServer(
    {
      imageFile: () => null,
      disksOf: () => null,
      log: () => {},
      async answerStandby(_, send, closed) {
        resolve(send(content, closed))
        await sent
      }
    },
    () => KEY
  )
  await once(server.listen(0, HOST), 'listening')
  const to = { host: HOST, port: (server.address() as AddressInfo).port }
  const idle = Array.from({ length: idleConnections }, () => connect({ ...to, localAddress: '127.0.0.2' }))
  await Promise.all(idle.map(socket => once(socket, 'connect')))
  const client = new FileClient(to, KEY, new AbortController().signal)
  t.teardown(() => {
    for (const socket of idle) socket.destroy()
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
  await t.rejects(text(received), { code: 'ECONNRESET', message: /before all data was received/ })
})

t.test('idle connections from another address do not keep a node out', async t => {
  const { content, received } = await begin(t, 400)
  content.end()
  t.equal(await text(received), 'changes')
})

const skip = spawnSync('unshare', ['--mount', 'true']).status !== 0 && 'needs root'

t.test('an image that is larger than announced does not fill the disk', { skip }, async t => {
  const directory = t.testdir({ disk: {} })
  const large = join(directory, 'large')
  const disk = join(directory, 'disk')
  writeFileSync(large, Buffer.alloc(100 * 1024 * 1024, 'x'))
  const server = makeFileServer({ imageFile: () => large, disksOf: () => null, log: () => {} }, () => KEY)
  await once(server.listen(0, HOST), 'listening')
  const client = new FileClient({ host: HOST, port: (server.address() as AddressInfo).port }, KEY, AbortSignal.any([]))
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=90m', 'tmpfs', disk])
  try {
    const sha256 = 'a'.repeat(64)
    await t.rejects(fetchFile(client, imagePath(sha256), { path: join(disk, 'image'), sha256 }), /less than 1 GiB free/)
  } finally {
    execFileSync('umount', [disk])
    client.close()
    server.close()
  }
})
