/** The state of the role's process: the fleet while this node holds the role, and the real clock and providers. */
import { type CloudName, openModule, openServers } from '@hivemind/clouds'
import { steadyNow } from '@hivemind/role'
import { notify } from './budgets/budget-watch.ts'
import { moduleOf } from './config.ts'
import { Fleet, type FleetEnvironment } from './fleet.ts'
import { local } from './local/local.ts'
import type { FleetStatus } from './problems.ts'
import type { FleetContext } from './view.ts'

const REAL: FleetEnvironment = {
  // A briefly wrong clock must not buy or delete machines, and the agent dates their join tokens by this time too.
  now: steadyNow,
  notify,
  async openProvider(name, context) {
    const module = moduleOf(context.config, name)
    if (module !== undefined) return await openModule(name, module, context)
    if (name !== 'local') return await openServers(name as CloudName, context)
    const settings = context.config.providers.local
    if (settings === undefined) throw new Error('the settings of the role have no provider "local"')
    return local(settings)
  }
}

export class FleetHolder {
  readonly environment: FleetEnvironment
  #fleet: Fleet | null = null
  #fence = 0

  constructor(environment = REAL) {
    this.environment = environment
  }

  async reconcile(context: FleetContext): Promise<void> {
    // A new holder knows no reports yet, and so decides nothing before each node has reported.
    if (this.#fleet === null || this.#fence !== context.fence)
      this.#fleet = await Fleet.start(this.environment, context)
    this.#fence = context.fence
    await this.#fleet.reconcile(context)
  }

  /** @returns null when only the log is known: this process answers in place of the holder, or is starting */
  find({ isHolder }: { readonly isHolder: boolean }): Fleet | null {
    return isHolder ? this.#fleet : null
  }

  /** @returns null while it is starting */
  status(context: FleetContext): FleetStatus | null {
    return this.#fleet?.status(context) ?? null
  }

  require(): Fleet {
    if (this.#fleet === null) throw new Error('the fleet is starting; try again in a moment')
    return this.#fleet
  }
}
