/** A subscriber that only counts events, without decoding them, so that a thousand of them need little CPU time. */
import { connect } from 'node:net'
import { PATHS } from '@hivemind/api/internal'
import { parseHostPort } from '@hivemind/base'
import { Grpc } from '../../measure/grpc.ts'
import { field, type MemberAddress } from '../../measure/operations.ts'

/** Event type or key of the bench, which is in every event once. */
export const EVENT_NAMES = { hivemind: 'bench.fanout', etcd: 'bench/fanout' } as const
const HEAD_END = '\r\n\r\n'
const LINE_FEED = 0x0a

export interface Subscription {
  /** Resolves when all later events will arrive. */
  readonly open: Promise<void>
  close(): void
}

/** @param onEvents - gets the number of new events */
export function subscribe({ product, address }: MemberAddress, onEvents: (count: number) => void): Subscription {
  const { promise: open, resolve, reject } = Promise.withResolvers<void>()
  const count = eventCounter(Buffer.from(EVENT_NAMES[product]))
  const onData = (bytes: Buffer): void => {
    resolve() // Both products send something as soon as the subscription is open.
    const events = count(bytes)
    if (events > 0) onEvents(events)
  }
  const close = product === 'hivemind' ? followLog(address, onData, reject) : watchKey(address, onData)
  return { open, close }
}

/** Like etcd's client here, it reads a plain socket and only removes the framing. It also asks for one name only. */
function followLog(socketPath: string, onData: (bytes: Buffer) => void, onError: (error: Error) => void): () => void {
  const socket = connect(socketPath).on('error', onError)
  socket.write(`GET ${PATHS['log-follow'].path}?type=${EVENT_NAMES.hivemind} HTTP/1.1\r\nhost: agent\r\n\r\n`)
  let head = Buffer.alloc(0)
  socket.on('data', function readHead(bytes: Buffer) {
    head = Buffer.concat([head, bytes])
    const end = head.indexOf(HEAD_END)
    if (end === -1) return
    const status = head.toString('latin1', 0, head.indexOf('\r'))
    if (!status.startsWith('HTTP/1.1 200')) return onError(new Error(`a subscription was refused with ${status}`))
    const readBody = chunkReader(onData)
    socket.off('data', readHead).on('data', readBody)
    readBody(head.subarray(end + HEAD_END.length))
  })
  return () => socket.destroy()
}

/** @returns a function that takes the next bytes of a chunked body (RFC 9112 7.1), and passes their content on */
function chunkReader(onContent: (bytes: Buffer) => void): (bytes: Buffer) => void {
  let line = ''
  let left = 0
  return bytes => {
    for (let at = 0; at < bytes.length;) {
      if (left > 0) {
        const content = bytes.subarray(at, at + left)
        at += content.length
        left -= content.length
        onContent(content)
      } else if (bytes[at] === LINE_FEED) {
        left = Number.parseInt(line, 16) || 0 // The line after a chunk's content is empty.
        line = ''
        at++
      } else {
        line += String.fromCharCode(bytes[at++] ?? 0)
      }
    }
  }
}

function watchKey(address: string, onData: (bytes: Buffer) => void): () => void {
  const { host, port } = parseHostPort(address)
  const grpc = new Grpc(host, port)
  // WatchRequest with a WatchCreateRequest, whose key is field 1.
  grpc.listen('/etcdserverpb.Watch/Watch', field(1, field(1, Buffer.from(EVENT_NAMES.etcd))), onData)
  return () => grpc.close()
}

/** @returns a function that counts a name in the next chunk of a stream, even if the name spans two chunks */
function eventCounter(name: Buffer): (chunk: Buffer) => number {
  let rest = Buffer.alloc(0)
  return chunk => {
    const bytes = rest.length === 0 ? chunk : Buffer.concat([rest, chunk])
    let count = 0
    let end = 0
    for (let at = bytes.indexOf(name); at !== -1; at = bytes.indexOf(name, end)) {
      count++
      end = at + name.length
    }
    rest = Buffer.from(bytes.subarray(Math.max(end, bytes.length - name.length + 1)))
    return count
  }
}
