/**
 * A thread that writes records, syncs them and writes their slots, for a log that is busy.
 *
 * The thread pool takes one system call at a time, so a commit there wakes six threads in turn, where this wakes two.
 * The event loop must not write itself: a frozen file system would block it. The thread needs about 10 MB, so it runs
 * only while commits are frequent. Without it the writer does the same steps in the pool.
 */
import { Worker } from 'node:worker_threads'
import type { Write } from './format/record-encoder.ts'

/** The thread starts with so many commits within a second, and ends after a minute without that. */
const BUSY_COMMITS = 20
const BUSY_MS = 1_000
const CALM_MS = 60_000
/** Larger commits go to the pool; beside their bytes, wake-ups cost little. */
const BYTES_MAX = 1024 * 1024
/** Records, and slots in two pieces where the ring wraps. */
const WRITES_MAX = 3

/** Places in the shared numbers. A position and a length for each write follow. */
const CELL = { asked: 0, answered: 1, fd: 2, count: 3, done: 4, errno: 5, writes: 6 } as const

/** For a failure without a number of its own, as Node reports it. */
const EIO = -5

interface Shared {
  readonly cells: Int32Array
  readonly bytes: Uint8Array
}

class CommitThread {
  #thread: (Shared & { readonly worker: Worker; isOnline: boolean }) | null = null
  #calm: NodeJS.Timeout | undefined
  #isInUse = false
  #commits = 0
  #countedSince = 0

  /** Whether it waits for a disk. `process.exit` would wait with it. */
  get isInUse(): boolean {
    return this.#isInUse
  }

  /** As `DiskFile.commit`. */
  commit(fd: number, writes: readonly Write[]): Promise<boolean> | null {
    this.#countCommit()
    const thread = this.#thread
    const fits = writes.length <= WRITES_MAX && writes.reduce((sum, { bytes }) => sum + bytes.length, 0) <= BYTES_MAX
    if (thread?.isOnline !== true || this.#isInUse || !fits) return null
    const { cells, bytes } = thread
    let offset = 0
    for (const [nth, write] of writes.entries()) {
      bytes.set(write.bytes, offset)
      offset += write.bytes.length
      cells[CELL.writes + 2 * nth] = write.at
      cells[CELL.writes + 2 * nth + 1] = write.bytes.length
    }
    cells[CELL.fd] = fd
    cells[CELL.count] = writes.length
    return this.#ask(thread.worker, cells)
  }

  async #ask(worker: Worker, cells: Int32Array): Promise<boolean> {
    this.#isInUse = true
    worker.ref() // Waiting alone does not keep the process alive.
    const before = Atomics.add(cells, CELL.asked, 1)
    Atomics.notify(cells, CELL.asked)
    // The notification for the previous commit may come late, and wake this one.
    while (Atomics.load(cells, CELL.answered) === before) await Atomics.waitAsync(cells, CELL.answered, before).value
    worker.unref()
    this.#isInUse = false
    if (cells[CELL.done] === 0) throw systemError(cells[CELL.errno] || EIO)
    return cells[CELL.done] === cells[CELL.count]
  }

  #countCommit(): void {
    const now = performance.now()
    if (now - this.#countedSince > BUSY_MS) [this.#countedSince, this.#commits] = [now, 0]
    if (++this.#commits !== BUSY_COMMITS) return
    clearTimeout(this.#calm)
    this.#calm = setTimeout(() => this.#stop(), CALM_MS).unref()
    if (this.#thread === null) this.#start()
  }

  /** A thread that cannot start never comes online, so the pool does its work. */
  #start(): void {
    const cells = new Int32Array(new SharedArrayBuffer(4 * (CELL.writes + 2 * WRITES_MAX)))
    const shared: Shared = { cells, bytes: new Uint8Array(new SharedArrayBuffer(BYTES_MAX)) }
    // As text, since an upgrade of the package may have replaced the files of a running agent.
    const program = `(${serve.toString()})(require('node:worker_threads').workerData, ${JSON.stringify(CELL)})`
    try {
      const worker = new Worker(program, { eval: true, workerData: shared, execArgv: [], env: {} })
      const thread = { ...shared, worker, isOnline: false }
      worker
        .on('error', () => {})
        .once('message', () => {
          thread.isOnline = true
        })
      worker.once('exit', () => this.#ended(worker, cells)).unref()
      this.#thread = thread
    } catch {} // The process may have no more threads.
  }

  /** The commit of a thread that died fails, since nobody knows what the disk has. */
  #ended(worker: Worker, cells: Int32Array): void {
    if (this.#thread?.worker === worker) this.#thread = null
    if (cells[CELL.answered] === cells[CELL.asked]) return
    cells[CELL.done] = 0
    cells[CELL.errno] = 0
    Atomics.add(cells, CELL.answered, 1)
    Atomics.notify(cells, CELL.answered)
  }

  /** End the thread; later, if it is at work. */
  #stop(): void {
    if (this.#isInUse) return void this.#calm?.refresh()
    void this.#thread?.worker.terminate()
    this.#thread = null
  }
}

/** One for the process, since an agent has one log. */
export const commitThread = new CommitThread()

function systemError(errno: number): Error {
  const { getSystemErrorMessage, getSystemErrorName } = process.getBuiltinModule('node:util')
  const code = getSystemErrorName(errno)
  return Object.assign(new Error(`${code}: ${getSystemErrorMessage(errno)}`), { code, errno })
}

/** The program of the thread. It may use nothing else of this file. */
function serve({ cells, bytes }: Shared, cell: typeof CELL): void {
  const { fdatasyncSync, writeSync } = process.getBuiltinModule('node:fs')
  process.getBuiltinModule('node:worker_threads').parentPort?.postMessage('online')
  for (;;) {
    const answered = Atomics.load(cells, cell.answered)
    while (Atomics.load(cells, cell.asked) === answered) Atomics.wait(cells, cell.asked, answered)
    const fd = cells[cell.fd] as number
    let done = 0
    try {
      for (let offset = 0; done < (cells[cell.count] as number); done++) {
        const at = cells[cell.writes + 2 * done] as number
        const length = cells[cell.writes + 2 * done + 1] as number
        for (let put = 0; put < length;) put += writeSync(fd, bytes, offset + put, length - put, at + put)
        if (done === 0) fdatasyncSync(fd)
        offset += length
      }
    } catch (error) {
      cells[cell.errno] = (error as NodeJS.ErrnoException).errno ?? 0
    }
    cells[cell.done] = done
    Atomics.add(cells, cell.answered, 1)
    Atomics.notify(cells, cell.answered)
  }
}
