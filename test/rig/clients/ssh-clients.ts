/** Clients of an ssh proxy, and servers behind it. Starts ssh. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { until } from '../until.ts'

const OPTIONS = ['IdentitiesOnly=yes', 'StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null', 'BatchMode=yes']

export class Client {
  readonly child: ChildProcess
  readonly ended: Promise<number | null>
  output = ''
  errors = ''

  /**
   * @param words - arguments of ssh; its options come before ours, and so count
   * @param prefix - runs it on another host
   */
  constructor(words: readonly string[], prefix: readonly string[] = []) {
    const [program = '', ...rest] = [...prefix, 'ssh', '-F', 'none', ...words, ...OPTIONS.flatMap(one => ['-o', one])]
    this.child = spawn(program, rest)
    this.child.stdout?.on('data', text => {
      this.output += String(text)
    })
    this.child.stderr?.on('data', text => {
      this.errors += String(text)
    })
    this.child.stdin?.on('error', () => {})
    this.ended = new Promise(resolve => this.child.on('close', resolve))
  }

  /** Send a line, and wait until it comes back. */
  async echo(text: string): Promise<void> {
    this.child.stdin?.write(`${text}\n`)
    await until(
      `the echo of ${text.slice(0, 40)}`,
      async () => this.output.endsWith(`${text}\n`) || this.child.exitCode !== null
    )
    if (!this.output.endsWith(`${text}\n`)) throw new Error(`ssh has ended: ${this.errors}`)
  }
}

async function serve(host: string, greet: (socket: Socket) => void): Promise<number> {
  const server = createServer(socket => greet(socket.on('error', () => {}).unref()))
    .listen(0, host)
    .unref()
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

/** A server that greets, and returns what it gets. */
export async function serveEcho(
  host = '127.0.0.1'
): Promise<{ readonly port: number; readonly greeted: () => number }> {
  let count = 0
  const port = await serve(host, socket => {
    count++
    socket.write('hello\n')
    socket.pipe(socket)
  })
  return { port, greeted: () => count }
}

export interface Sink {
  readonly port: number
  readonly received: () => number
  readonly send: (client: Client, bytes: number) => Promise<void>
}

/** A server that counts what it gets. */
export async function serveSink(): Promise<Sink> {
  let received = 0
  const port = await serve('127.0.0.1', socket => {
    socket.on('data', chunk => {
      received += chunk.length
    })
  })
  return {
    port,
    received: () => received,
    async send({ child }, bytes) {
      const all = received + bytes
      child.stdin?.write(Buffer.alloc(bytes, 'x'))
      await until(`${bytes} bytes`, async () => received === all)
    }
  }
}
