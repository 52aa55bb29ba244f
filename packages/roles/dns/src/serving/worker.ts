/**
 * Program of a worker thread, which has its own socket, zones and response cache. It gets the zones when it starts, and
 * each change of them.
 *
 * Before each batch it checks a counter in shared memory for new messages from the main thread. So every query that
 * arrives after a change is answered with the new zones.
 */
import { type MessagePort, parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads'
import { isAnyAddress, nodeAddressTest, rangesOf } from '../addresses.ts'
import { Responder } from '../queries/responder.ts'
import { StatusTable, statusRecord } from '../queries/status-records.ts'
import { keyOf, type Name, type NameKey, parseName } from '../wire/name.ts'
import { Zone } from '../zone/zone.ts'
import { DatagramServer, selfTest } from './datagram-server.ts'
import { type Libc, loadLibc } from './libc.ts'
import {
  SIGNAL,
  type WorkerOptions,
  type WorkerReport,
  type WorkerRequest,
  type ZoneUpdate
} from './worker-messages.ts'

class DatagramWorker {
  readonly #options: WorkerOptions
  readonly #libc: Libc
  readonly #port: MessagePort
  readonly #responder: Responder
  readonly #zones = new Map<NameKey, Zone>()
  readonly #status = new StatusTable()
  #requestsSeen = 0
  #errors = 0
  #server: DatagramServer | null = null

  constructor(options: WorkerOptions, libc: Libc, port: MessagePort) {
    this.#options = options
    this.#libc = libc
    this.#port = port
    const { config, key, counts, limits, seed } = options
    const main = parseName(config.zone) as Name
    this.#responder = new Responder(
      {
        responsesPerSecond: config.responsesPerSecond,
        clients: config.clients && rangesOf(config.clients),
        isNode: nodeAddressTest(config.clients, this.#status),
        transfers: { allow: config.transfer.allow, key },
        lookUpStatus: (zone, name) => statusRecord(zone, name, main, this.#status, Date.now()),
        counts,
        limits,
        seed
      },
      this.#zones
    )
    port.on('message', (request: WorkerRequest) => this.#handle(request))
  }

  #open(): WorkerReport {
    const { host, port, sharesAddress } = this.#options
    try {
      this.#server = new DatagramServer({
        libc: this.#libc,
        socket: this.#libc.open(host, port, sharesAddress),
        anyAddress: isAnyAddress(host),
        beforeAnswers: () => this.#readRequests(),
        answer: (...query) => this.#responder.datagram(...query),
        clients: this.#responder.clients,
        onError: error => this.#reportError(error),
        onSocketError: error => {
          setImmediate(() => {
            throw error
          })
        } // Uncaught, so that it ends the process.
      })
      return { type: 'open' }
    } catch (error) {
      this.#close()
      return { type: 'listen-failed', error: asError(error) }
    }
  }

  /** Report only the first error, so that a repeated packet cannot flood the log. */
  #reportError(error: unknown): void {
    if (this.#errors++ === 0) report({ type: 'failed', error: asError(error) })
  }

  /** Handle all messages that were already sent, before the event loop would deliver them. */
  #readRequests(): void {
    const requests = Atomics.load(this.#options.signals, SIGNAL.requests)
    if (requests === this.#requestsSeen) return
    this.#requestsSeen = requests
    for (let found = receiveMessageOnPort(this.#port); found !== undefined; found = receiveMessageOnPort(this.#port))
      this.#handle(found.message as WorkerRequest)
  }

  #handle(request: WorkerRequest): void {
    switch (request.type) {
      case 'change':
        if (request.zones.length > 0 || request.status.stepsAside !== this.#status.stepsAside)
          this.#responder.clearCache()
        this.#status.apply(request.status)
        for (const zone of request.zones) this.#update(zone)
        return
      case 'open':
        return report(this.#open())
      case 'close':
        return this.#close()
    }
  }

  #update({ soa, ...changes }: ZoneUpdate): void {
    const key = keyOf(soa.name)
    const zone = this.#zones.getOrInsertComputed(key, () => new Zone(soa))
    zone.apply(changes, soa)
  }

  #close(): void {
    this.#server?.close()
    this.#port.close()
    // In the next turn of the event loop koffi has ended its poll. Before that, the end of the process would crash it.
    setImmediate(() => setImmediate(signalClosed))
  }
}

const options = workerData as WorkerOptions

/** Tell the main thread that the socket is closed. */
function signalClosed(): void {
  Atomics.store(options.signals, SIGNAL.closed, 1)
  Atomics.notify(options.signals, SIGNAL.closed)
}

const asError = (error: unknown): Error => (error instanceof Error ? error : new Error(String(error)))
const report = (message: WorkerReport): void => parentPort?.postMessage(message)

/** @returns why batches do not work on this computer; null when the worker has started, and waits for its zones */
async function start(port: MessagePort): Promise<string | null> {
  const libc = await loadLibc()
  if (typeof libc === 'string') return libc
  const problem = selfTest(libc)
  if (problem === null) new DatagramWorker(options, libc, port)
  return problem
}

if (parentPort !== null) {
  const reason = await start(parentPort)
  if (reason !== null) {
    signalClosed()
    report({ type: 'unsupported', reason })
  }
}
