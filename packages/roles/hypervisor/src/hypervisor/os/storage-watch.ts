/**
 * Finds out whether a storage responds, before this process uses it.
 *
 * When an NFS server is gone, every system call on its files blocks for ever, and one such call would stop the work on
 * all guests. So a thread probes each storage first. A storage that hangs can still stall the copying and cleanup of
 * images on its node.
 */
import { Worker } from 'node:worker_threads'

/** The role stands still for so long when a storage begins to hang, but only once. */
const ANSWER_MS = 2_000
/** An answer counts for the calls that follow at once. */
const FRESH_MS = 10
/** A thread starts within milliseconds, unless the node is overloaded. */
const START_MS = 10_000

const IDLE = 0
const BUSY = 1

/** Clients of NFS answer other calls from their cache, but not `statfs`. An error is an answer, too. */
const PROBE = `
  const { path, state } = process.getBuiltinModule('node:worker_threads').workerData
  for (;;) {
    Atomics.store(state, 0, ${IDLE})
    Atomics.notify(state, 0)
    while (Atomics.load(state, 0) === ${IDLE}) Atomics.wait(state, 0, ${IDLE})
    try { process.getBuiltinModule('node:fs').statfsSync(path) } catch {}
  }`

interface Probe {
  readonly state: Int32Array
  answeredMs: number
}

export class StorageWatch {
  readonly #probes = new Map<string, Probe>()

  /** @throws when the storage does not answer in time, or still has not answered the previous probe */
  expectAnswer(path: string): void {
    const probe = this.#probes.get(path) ?? this.#start(path)
    if (performance.now() - probe.answeredMs < FRESH_MS) return
    const { state } = probe
    if (Atomics.compareExchange(state, 0, IDLE, BUSY) === IDLE) {
      Atomics.notify(state, 0)
      awaitIdle(state, ANSWER_MS)
    }
    if (Atomics.load(state, 0) === BUSY) throw new Error(`${path} is not responding: is its server reachable?`)
    probe.answeredMs = performance.now()
  }

  #start(path: string): Probe {
    const probe = { state: new Int32Array(new SharedArrayBuffer(4)).fill(BUSY), answeredMs: -Infinity }
    new Worker(PROBE, { eval: true, execArgv: [], workerData: { path, state: probe.state } }).unref()
    this.#probes.set(path, probe)
    awaitIdle(probe.state, START_MS)
    return probe
  }
}

/** This waits in a loop, because the notification of the previous answer may arrive late. */
function awaitIdle(state: Int32Array, ms: number): void {
  const endMs = performance.now() + ms
  while (Atomics.wait(state, 0, BUSY, Math.max(0, endMs - performance.now())) === 'ok');
}
