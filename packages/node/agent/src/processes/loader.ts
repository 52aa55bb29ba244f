/** Loads the process supervisor with the first process of this node, so that other nodes do not spend memory on it. */
import { HivemindError } from '@hivemind/base'
import { childrenOf, PROCESS } from '@hivemind/control'
import { errorOf } from '../errors.ts'
import type { AgentContext } from '../runtime/runtime.ts'
import type { Processes } from './processes.ts'

const CATCH_UP_MS = 5_000

export class ProcessLoader {
  readonly #agent: AgentContext
  #loading: Promise<void> | null = null
  #processes: Processes | null = null
  #isStopped = false
  readonly #stopped = Promise.withResolvers<void>()

  constructor(agent: AgentContext) {
    this.#agent = agent
  }

  /** Run processes as the log requires, from now on. */
  start(): void {
    this.#agent.runtime.appliedIndex.onStateChanged(() => this.#reconcile())
    this.#reconcile()
  }

  /** Whether a managed process runs, or has not been looked for yet. */
  get mayRun(): boolean {
    return this.#processes?.runsAny ?? this.#isNeeded()
  }

  /** The last lines of a process's output. @throws {HivemindError} HIVE_PROCESS_ELSEWHERE */
  output(id: string, lines: number): readonly string[] {
    if (this.#processes !== null) return this.#processes.outputLines(id, lines)
    throw new HivemindError(errorOf('HIVE_PROCESS_ELSEWHERE', `process ${id} is not on this node`))
  }

  /** Stop supervising. Processes go on without the agent. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#stopped.resolve()
    await this.#loading
    this.#processes?.stop()
  }

  /** Stop all processes that this node started: it was removed from the cluster. */
  async endAll(): Promise<void> {
    await this.stop()
    const { leftoverHomes, stopLeftovers } = await import('./saved-state.ts')
    const { dataDirectory, log } = this.#agent
    if (leftoverHomes(dataDirectory).length > 0) await stopLeftovers(dataDirectory, log)
  }

  #reconcile(): void {
    if (this.#processes !== null) this.#processes.reconcile()
    else if (!this.#isStopped && this.#isNeeded()) this.#loading ??= this.#load()
  }

  /**
   * Wait for the newest state. After a start the applied state may be old, and would start processes that were stopped
   * since. Without a quorum the known state must do.
   */
  async #catchUp(): Promise<void> {
    await this.#agent.runtime.tryCatchUp(CATCH_UP_MS)
  }

  #isNeeded(): boolean {
    const { control, self } = this.#agent.kernel
    return childrenOf(control, self).some(({ kind }) => kind === PROCESS)
  }

  async #load(): Promise<void> {
    const { kernel, runtime, dataDirectory, log } = this.#agent
    const [{ Processes }] = await Promise.all([
      import('./processes.ts'),
      Promise.race([this.#catchUp(), this.#stopped.promise])
    ])
    if (this.#isStopped) return
    this.#processes = new Processes({
      self: kernel.self,
      dataDirectory,
      log,
      control: () => kernel.control,
      publish: facts => runtime.feed({ type: 'publish', facts })
    })
  }
}
