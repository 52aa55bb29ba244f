/**
 * The storages of this node, which are the directories for disks: their free space, and whether they respond.
 *
 * When an NFS server is gone, every system call on its files blocks for ever, and one such call would stop the work on
 * all guests. So `StorageWatch` lets a thread probe each storage first. A storage that hangs can still stall the
 * copying and cleanup of images on its node.
 */
import { statfsSync } from 'node:fs'
import { formatSize } from '@hivemind/system'
import type { HypervisorFact } from '../../shared/facts.ts'
import { MIB } from './files.ts'
import { Worker } from 'node:worker_threads'

export interface Storage { readonly path: string, readonly isShared: boolean }

/** The disks of guests grow as they write, so a full storage stops all of them. */
export const NEARLY_FULL_PERCENT = 95
/** The space that a lasting copy of disks must leave for that growth. */
const SPARE_BYTES = 512 * MIB

/** @throws when a copy does not fit into the storage that has this directory */
export function checkRoomForCopy (directory: string, storage: string, bytes: number, isKept: boolean): void {
  const { bavail, bsize } = statfsSync(directory)
  const [free, spare] = [bavail * bsize, isKept ? SPARE_BYTES : 0]
  if (bytes + spare <= free) return
  throw new Error(`the copy of its disks takes ${formatSize(bytes)}, and the storage ${storage} has ${formatSize(free)} ` +
    `free${isKept ? `, of which ${formatSize(spare)} stay for its guests` : ''}; remove snapshots, or make space`)
}

/** @returns the storages that can be used, why the others cannot, and which are nearly full */
export function measureStorages (
  names: readonly string[], open: (name: string) => Storage
): Pick<HypervisorFact, 'storages'> & { readonly failures: ReadonlyMap<string, string>, readonly full: string[] } {
  const storages: HypervisorFact['storages'] = {}
  const failures = new Map<string, string>()
  const full: string[] = []
  for (const name of names) {
    try {
      const { path, isShared } = open(name)
      const { bavail, bfree, blocks, bsize } = statfsSync(path)
      // As df(1) counts it.
      if (100 * (blocks - bfree) / (blocks - bfree + bavail) >= NEARLY_FULL_PERCENT) full.push(name)
      // The value is rounded, so that the fact does not change with every written block.
      storages[name] = { freeMiB: Math.floor((bavail * bsize) / MIB / 256) * 256, shared: isShared }
    } catch (error) { failures.set(name, (error as Error).message) }
  }
  return { storages, failures, full }
}

/** The role stands still for so long when a storage begins to hang, but only once. */
const ANSWER_MS = 2_000
/** An answer counts for the calls that follow at once. */
const FRESH_MS = 10
/** A thread starts within milliseconds, unless the node is overloaded. */
const START_MS = 10_000

const [IDLE, BUSY] = [0, 1]

/** Clients of NFS answer other calls from their cache, but not `statfs`. An error is an answer, too. */
const PROBE = `
  const { path, state } = process.getBuiltinModule('node:worker_threads').workerData
  for (;;) {
    Atomics.store(state, 0, ${IDLE})
    Atomics.notify(state, 0)
    while (Atomics.load(state, 0) === ${IDLE}) Atomics.wait(state, 0, ${IDLE})
    try { process.getBuiltinModule('node:fs').statfsSync(path) } catch {}
  }`

interface Probe { readonly state: Int32Array, answeredMs: number }

export class StorageWatch {
  readonly #probes = new Map<string, Probe>()

  /** @throws when the storage does not answer in time, or still has not answered the previous probe */
  expectAnswer (path: string): void {
    const probe = this.#probes.get(path) ?? this.#start(path)
    if (performance.now() - probe.answeredMs < FRESH_MS) return
    const { state } = probe
    if (Atomics.compareExchange(state, 0, IDLE, BUSY) === IDLE) {
      Atomics.notify(state, 0)
      awaitIdle(state, ANSWER_MS)
    }
    if (Atomics.load(state, 0) === BUSY) throw new Error(`${path} does not answer: is its server reachable?`)
    probe.answeredMs = performance.now()
  }

  #start (path: string): Probe {
    const probe = { state: new Int32Array(new SharedArrayBuffer(4)).fill(BUSY), answeredMs: -Infinity }
    new Worker(PROBE, { eval: true, execArgv: [], workerData: { path, state: probe.state } }).unref()
    this.#probes.set(path, probe)
    awaitIdle(probe.state, START_MS)
    return probe
  }
}

/** This waits in a loop, because the notification of the previous answer may arrive late. */
function awaitIdle (state: Int32Array, ms: number): void {
  const endMs = performance.now() + ms
  while (Atomics.wait(state, 0, BUSY, Math.max(0, endMs - performance.now())) === 'ok');
}
