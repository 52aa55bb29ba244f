/** Watches nginx itself: whether it answers on its ports, and whether its workers crash or lack something. */
import type { Problem, ProcessControl, ProcessStatus } from '@hivemind/role'
import { quoteError, SelfCheck } from '@hivemind/system'
import { canonicalAddress } from '@hivemind/system/sockets'
import { askGeneration } from '../control/client.ts'
import type { Activity } from '../control/statistics.ts'
import type { Settings } from '../nginx/config-text.ts'
import { withoutRequests } from '../nginx/exits.ts'
import { acceptingWorkers } from '../nginx/workers.ts'
import { problem } from '../problem-types/index.ts'
import type { Exhaustion, Relief, WriteFailure } from '../problem-types/program.ts'
import { WorkerCrashes } from './crashes.ts'
import { probePorts } from './port-probes.ts'
import { findExhaustion, testWrites } from './shortages.ts'

/** Large uploads are rare, so one that has failed is compared with the free space for this long. */
const UPLOAD_MS = 300_000
/** After a failure, the workers are compared with their limits for this long. */
const SUSPECT_MS = 30_000

export class ProgramWatch {
  readonly #check = new SelfCheck()
  readonly #crashes = new WorkerCrashes()
  /** Why the last reconcile has failed, after a colon; empty if it has not. */
  #obstacle = ''
  #master: number | null = null
  #exhaustion: Exhaustion | null = null
  #suspectUntilMs = 0
  #write: WriteFailure | null = null
  #upload = { bytes: 0, untilMs: 0 }

  /** Why nginx does not answer on its ports; empty if it does. */
  get failure(): string {
    return this.#check.failure
  }

  get isCrashing(): boolean {
    return this.#crashes.found !== null
  }

  forgetCrashes(): void {
    this.#crashes.forget()
  }

  /** The agent shows a failed reconcile only as a warning, below the problem that nginx has not started. */
  async noteObstacle(reconcile: Promise<void>): Promise<void> {
    try {
      await reconcile
      this.#obstacle = ''
    } catch (error) {
      this.#obstacle = `: ${quoteError((error as Error).message)}`
      throw error
    }
  }

  /**
   * @param settings - those that nginx has loaded; null before that
   * @param floating - addresses that this node need not have
   * @param tend - looks after the processes before they are probed
   */
  async check(
    program: ProcessControl,
    settings: Settings | null,
    floating: readonly string[],
    tend: (status: ProcessStatus) => Promise<void>
  ): Promise<void> {
    await this.#check.run(async () => {
      const status = await program.status()
      this.#master = status.pid
      await tend(status)
      const failure =
        settings !== null
          ? await probePorts(settings, floating.map(canonicalAddress))
          : (await askGeneration()) === null
            ? `nginx has not started${this.#obstacle}`
            : ''
      const hasExited = status.state !== 'ONLINE' && status.lastExit !== ''
      return failure !== '' && hasExited ? `nginx does not run: ${withoutRequests(status.lastExit)}` : failure
    })
  }

  /** An idle balancer is left alone, and a worker near its limits is no problem while nothing fails. */
  async measure({ hasRequests, failedBytes }: Activity): Promise<void> {
    this.#crashes.update(this.#master, () => acceptingWorkers().length > 0)
    const nowMs = performance.now()
    if (this.failure !== '' || failedBytes !== null) this.#suspectUntilMs = nowMs + SUSPECT_MS
    this.#exhaustion = nowMs < this.#suspectUntilMs ? findExhaustion(acceptingWorkers()) : null
    if (nowMs > this.#upload.untilMs) this.#upload = { bytes: 0, untilMs: 0 }
    if (failedBytes !== null && failedBytes >= this.#upload.bytes)
      this.#upload = { bytes: failedBytes, untilMs: nowMs + UPLOAD_MS }
    if (this.failure !== '' || !(hasRequests || this.#write !== null)) return
    const found = await testWrites(this.#upload.bytes)
    if (found !== undefined) this.#write = found
  }

  /** @param place - `owner` is the account of the workers, unless it is that of the agent */
  problems(place: Relief & { readonly node: string; readonly owner: string | null }): readonly Problem[] {
    const crashes = this.#crashes.found
    const exhaustion = this.#exhaustion
    const write = this.#write
    const master = this.#master
    return [
      crashes && problem('workers-crash', 'role/nginx', { ...place, ...crashes }),
      exhaustion && master !== null ? problem('workers-full', 'role/nginx', { ...place, ...exhaustion, master }) : null,
      write && problem('cannot-write', 'role/nginx', { ...place, ...write })
    ].filter(one => one !== null)
  }
}
