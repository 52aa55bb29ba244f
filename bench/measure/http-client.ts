/**
 * A minimal HTTP/1.1 client: one request at a time over one connection. Like `grpc.ts`, it exists because node:http
 * would take more CPU time than the server that is measured. Source: RFC 9112.
 */
import { connect, type NetConnectOpts, type Socket } from 'node:net'

/** The bytes of a POST request with JSON. */
export function postRequest(path: string, body: unknown): Buffer {
  const json = JSON.stringify(body)
  return Buffer.from(
    `POST ${path} HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\n` +
      `content-length: ${Buffer.byteLength(json)}\r\n\r\n${json}`
  )
}

/** @param body - null unless the status was 200 */
type OnAnswer = (body: string | null) => void

export class HttpClient {
  readonly #socket: Socket
  #received = ''
  #onAnswer: OnAnswer | null = null

  constructor(address: NetConnectOpts) {
    this.#socket = connect(address).setNoDelay().setEncoding('latin1')
    this.#socket.on('data', (text: string) => this.#read(text))
    this.#socket.on('close', () => this.#answer(null))
    this.#socket.on('error', () => {}) // 'close' follows.
  }

  send(request: Buffer, onAnswer: OnAnswer): void {
    this.#onAnswer = onAnswer
    this.#socket.write(request)
  }

  close(): void {
    this.#socket.destroy()
  }

  /** Both products state the length of a small answer. One without it counts as a failure. */
  #read(text: string): void {
    this.#received += text
    const bodyAt = this.#received.indexOf('\r\n\r\n') + 4
    if (bodyAt < 4) return
    const length = Number(/^content-length: (\d+)/im.exec(this.#received)?.[1])
    if (this.#received.length < bodyAt + length) return
    this.#answer(this.#received.startsWith('HTTP/1.1 200') && length > 0 ? this.#received.slice(bodyAt) : null)
  }

  #answer(body: string | null): void {
    const onAnswer = this.#onAnswer
    this.#onAnswer = null
    this.#received = ''
    onAnswer?.(body)
  }
}
