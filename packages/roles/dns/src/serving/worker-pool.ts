/**
 * Starts, updates and stops the worker threads of the name server.
 *
 * If a worker exits unexpectedly, the process exits too, and the agent restarts it. Otherwise the worker's socket would
 * stay open without anybody reading it.
 */
import { randomInt } from 'node:crypto'
import { Worker } from 'node:worker_threads'
import type { Config } from '../config.ts'
import { type CounterArray, createCounters } from '../queries/counters.ts'
import { createRateCounts } from '../queries/response-rate-limit.ts'
import type { StatusTable } from '../queries/status-records.ts'
import type { Key } from '../tsig.ts'
import type { NameKey } from '../wire/name.ts'
import type { ZoneHistory } from '../zone/history.ts'
import { SIGNAL, type WorkerOptions, type WorkerReport, type WorkerRequest, wholeZones } from './worker-messages.ts'

export interface WorkerPoolOptions {
  readonly host: string
  readonly port: number
  readonly config: Config
  readonly key: Key | null
  /** The zones and the status with which workers start. */
  readonly zones: ReadonlyMap<NameKey, ZoneHistory>
  readonly status: StatusTable
  /** Called when answering one packet throws; the others are still answered. */
  readonly onError: (error: unknown) => void
}

const PROGRAM = new URL(import.meta.url.endsWith('.ts') ? './worker.ts' : './worker.js', import.meta.url)
/** Heap limit of a worker, in MiB. 100,000 static records need about 60. */
const HEAP_MB = 256
/** Of it, the part for new objects. */
const YOUNG_MB = 16
/** How long to wait for workers to close their sockets. They usually need a millisecond. */
const CLOSING_MS = 500

interface PoolWorker {
  readonly thread: Worker
  readonly signals: Int32Array
  readonly counts: CounterArray
}

export class WorkerPool {
  readonly #workers: readonly PoolWorker[]
  #closed = false
  /**
   * Node would terminate the workers when the process exits, and terminating a thread that polls a socket through koffi
   * can crash or hang the process. So the workers close their sockets first; if one does not, kill the process.
   */
  readonly #onExit = (): void => {
    if (!this.#closeSockets()) process.kill(process.pid, 'SIGKILL')
  }

  private constructor(all: readonly PoolWorker[]) {
    this.#workers = all
  }

  /**
   * @returns the workers, or why batches are not available on this computer
   * @throws {Error} when the address is in use or not available
   */
  static async open(options: WorkerPoolOptions): Promise<WorkerPool | string> {
    const { host, port, config, key } = options
    const shared = { host, port, config, key, limits: createRateCounts(), seed: randomInt(2 ** 31) }
    const workers = new WorkerPool(
      Array.from({ length: config.workers }, () => {
        const one = { signals: new Int32Array(new SharedArrayBuffer(8)), counts: createCounters() }
        const workerData: WorkerOptions = { ...shared, ...one, sharesAddress: config.workers > 1 }
        const resourceLimits = { maxOldGenerationSizeMb: HEAP_MB, maxYoungGenerationSizeMb: YOUNG_MB }
        return { ...one, thread: new Worker(PROGRAM, { workerData, resourceLimits, name: 'dns datagrams' }) }
      })
    )
    process.on('exit', workers.#onExit)
    const zones = [...options.zones.values()].map(({ zone }) => zone)
    for (const request of wholeZones(zones, options.status)) workers.send(request)
    workers.send({ type: 'open' })
    const reports = await Promise.all(workers.#workers.map(({ thread }) => firstReport(thread)))
    const first = reports.find(({ type }) => type !== 'open')
    for (const one of workers.#workers) workers.#watch(one.thread, options.onError)
    if (first === undefined) return workers
    workers.close()
    if (first.type === 'unsupported') return first.reason
    throw 'error' in first ? first.error : new Error('a worker did not start')
  }

  get counts(): readonly CounterArray[] {
    return this.#workers.map(({ counts }) => counts)
  }

  #watch(thread: Worker, onError: (error: unknown) => void): void {
    thread.on('message', (report: WorkerReport) => {
      if (report.type === 'failed') onError(report.error)
    })
    // There is no 'error' listener, so an error of a worker ends this process.
    thread.on('exit', code => {
      if (!this.#closed) throw new Error(`a worker of the name server exited unexpectedly with code ${code}`)
    })
  }

  send(request: WorkerRequest): void {
    for (const { thread, signals } of this.#workers) {
      thread.postMessage(request)
      Atomics.add(signals, SIGNAL.requests, 1)
    }
  }

  /** Stop all workers. Their sockets are closed when this returns, so that the address can be used again. */
  close(): void {
    if (this.#closed) return
    this.#closed = true
    process.off('exit', this.#onExit)
    this.#closeSockets()
  }

  /** @returns whether all workers closed their sockets in time */
  #closeSockets(): boolean {
    this.send({ type: 'close' })
    return this.#workers.every(({ signals }) => Atomics.wait(signals, SIGNAL.closed, 0, CLOSING_MS) !== 'timed-out')
  }
}

/** The first message of a worker, or the reason why it sent none. */
function firstReport(thread: Worker): Promise<WorkerReport> {
  return new Promise(resolve => {
    const end = (report: WorkerReport): void => {
      thread.off('message', end).off('error', onError).off('exit', onExit)
      resolve(report)
    }
    const unsupported = (reason: string): void => end({ type: 'unsupported', reason })
    const onError = (error: Error): void => unsupported(`a worker cannot start: ${error.message}`)
    const onExit = (code: number): void => unsupported(`a worker exited with code ${code}`)
    thread.on('message', end).on('error', onError).on('exit', onExit)
  })
}
