/**
 * Fails the nth sync of a voter and then cuts its power: no acknowledgement may depend on that sync.
 *
 * Uses a mount, and agents under strace, as root. Bug class D2: after a failed fsync the kernel marks the lost pages as
 * clean, so that a second sync succeeds without writing them. Here the pages stay dirty, and the power cut drops them.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import type { Client } from '@hivemind/api'
import { appendNumbers, type Ledger, newLedger } from '../../rig/clients/writers.ts'
import { Image } from '../../rig/hosts/disk-image.ts'
import { type Cleanup, Site, unavailable } from '../../rig/index.ts'
import { clusterErrors } from './power-cut.ts'

const MEGABYTES = 64
/** If the sync has not come after this many events, it will not. */
const APPENDS = 110
const IN_FLIGHT = 2

/** The time and the file of an injected failure. strace adds "(deleted)" after a file that has lost its name. */
const INJECTED = /^\d+ +([\d.]+) \w+\(\d+<([^>]*)>.*INJECTED/m

export type SyncCall = 'fdatasync' | 'fsync'

/** @returns why syncs cannot fail here; false if they can */
export const tracingUnavailable = (): string | false => unavailable('strace')

export interface SyncFailureResult {
  readonly acknowledged: number
  /** The file whose sync failed; null if that sync never came. */
  readonly failed: string | null
  /** Exit code of the agent; null if it kept running. */
  readonly code: number | null
  /** Time from the failed sync to the exit. */
  readonly exitMs: number
  /** Violations, one sentence each. */
  readonly wrong: readonly string[]
}

/** One disk for many clusters, one after the other. */
export class SyncFailures {
  readonly #image: Image
  #site: Site | null = null

  constructor(cleanup: Cleanup) {
    this.#image = new Image(cleanup, 'ext4', MEGABYTES)
    cleanup.add(() => this.#site?.cleanup.run())
  }

  /** Found a cluster with a single voter and append events; its nth sync fails. */
  async fail(call: SyncCall, nth: number): Promise<SyncFailureResult> {
    const dataDir = join(this.#image.path, `${call}-${nth}`)
    const site = new Site({ each: () => ({ dataDir }) })
    this.#site = site
    try {
      return await this.#fail(site, dataDir, call, nth)
    } finally {
      await site.stop()
      rmSync(dataDir, { recursive: true, force: true })
    }
  }

  async #fail(site: Site, dataDir: string, call: SyncCall, nth: number): Promise<SyncFailureResult> {
    mkdirSync(dataDir, { mode: 0o700 })
    const agent = await site.add('a')
    const start = { type: 'init', cluster: 'test' }
    writeFileSync(join(dataDir, 'agent.json'), JSON.stringify({ name: 'a', listen: [agent.address], start }))
    this.#image.sync()
    const trace = site.path('trace')
    const { ended } = site.a.launch({ prefix: failing(call, nth, trace) })
    const ledger = newLedger()
    const appending = new AbortController()
    const appends = appendAll(agent.client, ledger, appending.signal)
    const code = await Promise.race([ended.finally(() => appending.abort()), appends.then(() => null)])
    const endedMs = Date.now()
    // Otherwise pending appends would be retried, and accepted by the restarted agent while its log is read.
    await appends
    const traced = readFileSync(trace, 'utf8')
    const [, failedAt = '0', failed = null] = INJECTED.exec(traced) ?? []
    const acknowledged = ledger.acknowledged.size
    const wrong = exitErrors(failed, code, readFileSync(join(dataDir, 'agent.log'), 'utf8'), traced)
    this.#image.cutPower()
    if (code === null) await site.a.kill()
    else agent.pid = 0
    this.#image.restore()
    await site.a.start()
    const exitMs = endedMs - Number(failedAt) * 1_000
    return { acknowledged, failed, code, exitMs, wrong: [...wrong, ...(await clusterErrors([agent], ledger))] }
  }
}

/** Command prefix that fails the nth call. All disk operations run on one thread, whose calls strace counts. */
const failing = (call: SyncCall, nth: number, trace: string): readonly string[] => [
  'env',
  'UV_THREADPOOL_SIZE=1',
  'strace',
  '-f',
  '-D',
  '-qq',
  '-y',
  '-ttt',
  // Only whole lines are printed then. Otherwise an event of another thread can separate a call from its result.
  '--failed-only',
  '--seccomp-bpf',
  '-o',
  trace,
  '-e',
  `trace=${call}`,
  '-e',
  `inject=${call}:error=EIO:when=${nth}`
]

/** The agent must never continue after a failed sync of its log; other files can be written again. */
function exitErrors(failed: string | null, code: number | null, log: string, trace: string): readonly string[] {
  if (failed === null)
    return code === null ? [] : [`the agent exited with ${code}, and no sync failed: ${log.slice(-1_000)}${trace}`]
  if (code === null) return failed.includes('/wal') ? ['the agent continued after a failed sync of its log'] : []
  const word = /^ {2}code: HIVE_(AGENT_DISK|WAL_FAILED|DB_\w+)$/m.test(log)
  const ends = code === 1 ? [] : [`exit code ${code}, expected 1`]
  return word ? ends : [...ends, `the last message does not name the disk: ${log.slice(-400)}`]
}

/** Append events until the agent is gone or has them all. */
async function appendAll(client: Client, ledger: Ledger, gone: AbortSignal): Promise<void> {
  const answers = (): Promise<boolean> =>
    client.status({ deadlineMs: 500 }).then(
      () => true,
      () => false
    )
  while (!gone.aborted && !(await answers())) await pause(50)
  for (let first = 0; first < APPENDS && !gone.aborted; first += IN_FLIGHT)
    await appendNumbers([client], ledger, { first, count: IN_FLIGHT, inFlight: IN_FLIGHT, deadlineMs: 1_000 })
}
