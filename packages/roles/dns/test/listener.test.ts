/** The TCP side of a name server's listener. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import t from 'tap'
import { Listener, type ListenerOptions } from '../src/serving/listener.ts'

t.test('a client that has finished sending gets the answers that did not fit into the buffers', async t => {
  let accepted: Socket | undefined
  const onAccept = (message: unknown): void => {
    accepted = (message as { socket: Socket }).socket
  }
  subscribe('net.server.socket', onAccept)
  t.teardown(() => void unsubscribe('net.server.socket', onAccept))

  let sent = 0
  const answered = Promise.withResolvers<void>()
  function* respond(): Generator<Buffer> {
    for (; accepted?.writableLength === 0; sent += 1_002) yield Buffer.alloc(1_000)
    accepted?.once('end', answered.resolve)
  }
  const options = { host: '127.0.0.1', port: 0, config: { workers: 0 }, respond, onError: t.error }
  const listener = await Listener.open(options as unknown as ListenerOptions)
  t.teardown(() => listener.close())

  const client = connect(listener.port, '127.0.0.1').end(Buffer.from([0, 1, 0]))
  await once(client, 'connect')
  await answered.promise
  await new Promise(setImmediate)
  t.equal(Buffer.concat(await client.toArray()).length, sent)
})
