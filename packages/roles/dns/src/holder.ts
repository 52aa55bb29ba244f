/** Keeps the name server of this node running while the node holds the role. */
import type { Context, Metric, Problem } from '@hivemind/role'
import type { Config } from './config.ts'
import type { Directory } from './directory.ts'
import { queryMetrics } from './metrics.ts'
import { NameServer } from './name-server.ts'
import { serverProblems } from './problems.ts'

export class ServerHolder {
  #server: NameServer | null = null
  #reason = 'it is starting; try again in a moment'

  get isServing (): boolean { return this.#server !== null }

  problems (): readonly Problem[] {
    if (this.#server === null) return []
    const { config: { zone }, directory, updateStatus: update } = this.#server
    return serverProblems({ zone, leftOut: directory.problems, update })
  }

  metrics (): readonly Metric[] { return this.#server === null ? [] : queryMetrics(this.#server.counters) }

  /** @throws while it does not run */
  get server (): NameServer {
    if (this.#server === null) throw new Error(`the name server of this node does not run: ${this.#reason}`)
    return this.#server
  }

  async reconcile (directory: Directory, context: Context<Config>): Promise<void> {
    const { config, signal } = context
    if (this.#server !== null) return this.#server.update()
    const opened = await NameServer.open(config, directory, context).catch((error: Error) => {
      this.#reason = error.message
      throw error
    })
    if (signal.aborted) return opened.close()
    this.#server = opened
    signal.addEventListener('abort', () => {
      opened.close()
      this.#server = null
    }, { once: true })
  }
}
