/** Keeps the name server of this node running while the node holds the role. */
import type { Context, Metric, Problem } from '@hivemind/role'
import { SelfCheck } from '@hivemind/system'
import { programsAt } from '@hivemind/system/sockets'
import type { Config } from './config.ts'
import { requireListenAddress } from './config-check.ts'
import type { Directory } from './directory.ts'
import { queryMetrics } from './monitoring/metrics.ts'
import { notAnsweringProblem, refusalProblems, secondaryProblems, serverProblems } from './monitoring/problems.ts'
import { NameServer } from './name-server.ts'
import { probePort } from './serving/port-probes.ts'

export class ServerHolder {
  #server: NameServer | null = null
  /** Why the server could not start; empty before the first attempt, and after a successful one. */
  #failure = ''
  readonly #check = new SelfCheck()
  /** Resolves when the last server has written its files. */
  #closed: Promise<void> = Promise.resolve()

  get isServing(): boolean {
    return this.#server !== null
  }
  get isReady(): boolean {
    return this.#server?.status.isLoading === false
  }

  problems(): readonly Problem[] {
    if (this.#server === null)
      return this.#failure === '' ? [] : [notAnsweringProblem(`the name server is not running: ${this.#failure}`)]
    const {
      config: { zone, clients },
      leftOut,
      secondaries,
      refusals,
      counters,
      updateStatus: update
    } = this.#server
    const { failure } = this.#check
    const silence = failure === '' ? [] : [notAnsweringProblem(failure)]
    return [
      ...silence,
      ...serverProblems({ zone, leftOut, update }),
      ...secondaryProblems(secondaries.stale),
      ...(refusals.arePrevailing(counters, performance.now()) ? refusalProblems(clients) : [])
    ]
  }

  async checkSecondaries(): Promise<void> {
    await this.#server?.checkSecondaries()
  }

  checkLag(): void {
    this.#server?.checkLag()
  }

  renewReports(): void {
    this.#server?.renewReports()
  }

  async probe({ self }: Pick<Context<Config>, 'self'>): Promise<void> {
    if (this.#server === null) return
    const { config, port } = this.#server
    await this.#check.run(async () => await probePort({ ...requireListenAddress(config, self.name), port }))
  }

  metrics(): readonly Metric[] {
    return this.#server === null ? [] : queryMetrics(this.#server.counters)
  }

  /** @throws while it does not run */
  get server(): NameServer {
    const reason = this.#failure || 'the name server is starting; try again in a moment'
    if (this.#server === null) throw new Error(`the name server of this node is not running: ${reason}`)
    return this.#server
  }

  async reconcile(directory: Directory, context: Context<Config>): Promise<void> {
    const { config, signal } = context
    if (this.#server?.directory === directory) return this.#server.update()
    await this.close()
    const opened = await NameServer.open(config, directory, context).catch((error: Error) => {
      const [owner] = error.message.includes('EADDRINUSE')
        ? programsAt(requireListenAddress(config, context.self.name).port, ['udp', 'tcp'])
        : []
      this.#failure = owner === undefined ? error.message : `${error.message}; ${owner} listens on that port`
      throw error
    })
    this.#failure = ''
    if (signal.aborted) return await opened.close()
    this.#server = opened
    signal.addEventListener('abort', () => void this.close(), { once: true })
  }

  async close(): Promise<void> {
    this.#closed = this.#server?.close() ?? this.#closed
    this.#server = null
    await this.#closed
  }
}
