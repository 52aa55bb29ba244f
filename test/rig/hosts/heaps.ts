/** Asks agents and their roles what their heaps retain, through the sockets of `heap-probe.js`. */
import { chmodSync, copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { pathToFileURL } from 'node:url'
import type { Cleanup } from '../cleanup.ts'

export interface Heap {
  /** The objects that are left after a collection. */
  readonly retainedBytes: number
  /** The buffers outside of the heap that are left after a collection. */
  readonly bufferBytes: number
  /** The memory that V8 holds for the heap, with its free space. */
  readonly residentBytes: number
}

const PROBE = 'probe.mjs'

export class Heaps {
  readonly #directory = mkdtempSync(join(tmpdir(), 'hm-heaps-'))

  constructor(cleanup: Cleanup) {
    cleanup.add(() => rmSync(this.#directory, { recursive: true, force: true }))
    copyFileSync(new URL('./heap-probe.js', import.meta.url), join(this.#directory, PROBE))
    chmodSync(this.#directory, 0o1777) // Some roles have accounts of their own.
  }

  /** The agents that `start` starts get the probe. */
  async probing<Result>(start: () => Promise<Result>): Promise<Result> {
    const before = process.env['NODE_OPTIONS'] ?? ''
    process.env['NODE_OPTIONS'] = `${before} --expose-gc --import=${pathToFileURL(join(this.#directory, PROBE))}`
    try {
      return await start()
    } finally {
      process.env['NODE_OPTIONS'] = before
    }
  }

  /** @returns undefined for a process without the probe */
  async of(pid: number): Promise<Heap | undefined> {
    try {
      return (await json(connect(join(this.#directory, String(pid))))) as Heap
    } catch {
      return undefined
    }
  }
}
