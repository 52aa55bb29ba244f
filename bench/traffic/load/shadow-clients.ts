/**
 * A thread of the bench `shadows` with an application and its clients, so that the work of the shadow delays neither.
 * It sends the port of the application, and answers each number of seconds with what the clients have seen in them.
 */
import { once } from 'node:events'
import { Agent, createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { parentPort, workerData } from 'node:worker_threads'
import { shop } from './shadow-releases.ts'

export interface ClientRound {
  readonly times: readonly number[]
  readonly writes: number
  readonly received: number
}

const PER_SECOND = 100
const WRITE_EVERY = 10
const ANSWER_MS = 5
const { socketPath, host } = workerData as { readonly socketPath: string; readonly host: string }
const agent = new Agent({ keepAlive: true })
const answer = shop([
  reply => {
    reply.delayMs = ANSWER_MS
  }
])
let received = 0
const server = createServer((asked, reply) => {
  if (asked.method === 'POST') received++
  answer(asked, reply)
}).listen(0, '127.0.0.1')
await once(server, 'listening')
parentPort?.postMessage((server.address() as AddressInfo).port)

async function timeOf(count: number): Promise<number> {
  const startMs = performance.now()
  const method = count % WRITE_EVERY === 0 ? 'POST' : 'GET'
  const [reply] = await once(
    request({ socketPath, agent, method, path: `/items/${count}`, headers: { host } }).end(),
    'response'
  )
  await once(reply.resume(), 'end')
  return performance.now() - startMs
}

async function sendFor(seconds: number): Promise<ClientRound> {
  const [times, startMs, before]: [Array<Promise<number>>, number, number] = [[], performance.now(), received]
  while (times.length < seconds * PER_SECOND) {
    await delay(Math.max(0, startMs + (times.length * 1_000) / PER_SECOND - performance.now()))
    times.push(timeOf(times.length))
  }
  return { times: await Promise.all(times), writes: Math.ceil(times.length / WRITE_EVERY), received: received - before }
}

parentPort?.on('message', (seconds: number) => void sendFor(seconds).then(round => parentPort?.postMessage(round)))
