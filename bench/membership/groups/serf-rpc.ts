/**
 * A minimal client for serf's RPC, so that the bench does not measure the start of serf's command line.
 *
 * Requests and answers are MessagePack maps with short strings and small numbers. Source:
 * https://github.com/hashicorp/serf/blob/master/docs/agent/rpc.html.markdown
 */
import { connect, type Socket } from 'node:net'

type Value = string | number | boolean
interface Header {
  readonly Seq: number
  readonly Error: string
}

export class SerfRpc {
  readonly #socket: Socket
  readonly #waiting = new Map<number, (header: Header) => void>()
  #unread: Buffer = Buffer.alloc(0)
  #sequence = 0

  private constructor(socket: Socket) {
    this.#socket = socket
    socket.on('data', (chunk: Buffer) => this.#read(chunk))
    socket.on('error', error => this.#end(String(error)))
    socket.on('close', () => this.#end('the connection closed'))
  }

  /** @throws {Error} when no serf agent listens there */
  static async connect(port: number): Promise<SerfRpc> {
    const socket = connect({ host: '127.0.0.1', port, noDelay: true })
    await new Promise<void>((resolve, reject) => {
      socket.once('connect', resolve).once('error', reject)
    })
    const rpc = new SerfRpc(socket)
    await rpc.call('handshake', { Version: 1 })
    return rpc
  }

  /** Call a command and wait for its answer. @throws {Error} when serf answers with an error */
  async call(command: string, body?: Readonly<Record<string, Value>>): Promise<void> {
    const Seq = this.#sequence++
    const answered = new Promise<Header>(resolve => {
      this.#waiting.set(Seq, resolve)
    })
    const header = encodeMap({ Command: command, Seq })
    this.#socket.write(body === undefined ? header : Buffer.concat([header, encodeMap(body)]))
    const answer = await answered
    if (answer.Error !== '') throw new Error(`serf answered ${command}: ${answer.Error}`)
  }

  close(): void {
    this.#socket.destroy()
  }

  /** Answers to the commands of the bench have a header only. */
  #read(chunk: Buffer): void {
    this.#unread = Buffer.concat([this.#unread, chunk])
    for (let found = decodeHeader(this.#unread); found !== null; found = decodeHeader(this.#unread)) {
      this.#unread = this.#unread.subarray(found.bytes)
      this.#waiting.get(found.header.Seq)?.(found.header)
      this.#waiting.delete(found.header.Seq)
    }
  }

  #end(why: string): void {
    for (const [Seq, resolve] of this.#waiting) resolve({ Seq, Error: why })
    this.#waiting.clear()
  }
}

/** Encode a map with at most fifteen fields. */
function encodeMap(fields: Readonly<Record<string, Value>>): Buffer {
  const pairs = Object.entries(fields).flatMap(([key, value]) => [encodeValue(key), encodeValue(value)])
  return Buffer.concat([Buffer.of(0x80 | Object.keys(fields).length), ...pairs])
}

function encodeValue(value: Value): Buffer {
  if (typeof value === 'boolean') return Buffer.of(value ? 0xc3 : 0xc2)
  if (typeof value === 'number') return Buffer.of(0xcd, value >> 8, value & 0xff)
  const text = Buffer.from(value)
  return Buffer.concat([Buffer.of(0xda, text.length >> 8, text.length & 0xff), text])
}

/** Decode the first header; null while it is incomplete. */
function decodeHeader(bytes: Buffer): { readonly header: Header; readonly bytes: number } | null {
  const reading = { bytes, at: 1 }
  if (bytes.length === 0) return null
  const fields = new Map<Value, Value>()
  for (let left = (bytes[0] ?? 0) & 0x0f; left > 0; left--) {
    const key = decodeValue(reading)
    const value = decodeValue(reading)
    if (key === null || value === null) return null
    fields.set(key, value)
  }
  return { header: { Seq: Number(fields.get('Seq')), Error: String(fields.get('Error')) }, bytes: reading.at }
}

/** Decode the value at `at` and advance; null when it is incomplete. */
function decodeValue(reading: { readonly bytes: Buffer; at: number }): Value | null {
  const { bytes, at } = reading
  const kind = bytes[at]
  if (kind === undefined) return null
  if (kind < 0x80) return takeBytes(reading, 1, () => kind)
  if (kind >= 0xa0 && kind < 0xc0) return takeBytes(reading, 1 + (kind & 0x1f), one => one.toString('utf8', 1))
  if (kind === 0xcc) return takeBytes(reading, 2, one => one.readUInt8(1))
  if (kind === 0xcd) return takeBytes(reading, 3, one => one.readUInt16BE(1))
  if (kind === 0xce) return takeBytes(reading, 5, one => one.readUInt32BE(1))
  if (kind === 0xcf) return takeBytes(reading, 9, one => Number(one.readBigUInt64BE(1)))
  if (kind === 0xda && bytes.length >= at + 3)
    return takeBytes(reading, 3 + bytes.readUInt16BE(at + 1), one => one.toString('utf8', 3))
  if (kind === 0xda) return null
  throw new Error(`serf sent a value of type ${kind}, expected a string or a number`)
}

function takeBytes(
  reading: { readonly bytes: Buffer; at: number },
  length: number,
  read: (one: Buffer) => Value
): Value | null {
  if (reading.bytes.length < reading.at + length) return null
  const value = read(reading.bytes.subarray(reading.at, reading.at + length))
  reading.at += length
  return value
}
