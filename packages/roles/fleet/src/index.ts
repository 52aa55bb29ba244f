/**
 * The role `fleet`: provisioning and scaling. It creates machines at a provider when free connections run low, and
 * deletes them when nobody needs them. See docs/how-to/machine-pools.md.
 */
import {
  BOOT_REPORTS,
  CONNECTIONS,
  type DeclaredImpact,
  KEPT_DISKS,
  logSchemas,
  PACKAGE,
  ROUTE,
  SERVED_PACKAGE,
  WAITS
} from '@hivemind/contracts'
import { defineRole } from '@hivemind/role'
import { announceAsks, announceCommands } from './commands/announce.ts'
import { fleetAsks, fleetCommands } from './commands/fleet.ts'
import { fleetLosses } from './commands/losses.ts'
import { poolAsks, poolCommands, refreshAsks, refreshCommands } from './commands/pool.ts'
import { loadAsks, loadCommands, scaleAsks, scaleCommands } from './commands/scale.ts'
import { checkConfig, config, SECRETS } from './config.ts'
import { FleetHolder } from './holder.ts'
import { needsConfirmation } from './machines/ownership.ts'
import { fleetMetrics } from './metrics.ts'
import { DECISION_EVENT } from './policy/decision-log.ts'
import { ADMIN_FIELDS, MACHINES, POOLS, poolRowProblem, providerProblem, renameProblem } from './pool.ts'
import { fleetProblems, fleetUnconfirmed } from './problems.ts'
import { RETIRES_NODES } from './stored.ts'
import { LOAD_KIND, SPENDING_KIND, selectView } from './view.ts'

const asksOf = (holder: FleetHolder) => ({
  ...fleetAsks(holder),
  ...poolAsks(holder),
  ...scaleAsks(holder),
  ...loadAsks(holder),
  ...announceAsks(holder),
  ...refreshAsks
})
const commands = {
  ...fleetCommands,
  ...poolCommands,
  ...scaleCommands,
  ...loadCommands,
  ...announceCommands,
  ...refreshCommands
}

/** With this capability, the log records that all nodes understand a teardown, so that retiring a node includes one. */
const TEARS_DOWN = 'fleet.teardown/1'

/** The role for a given holder. Tests pass a holder with a simulated clock and providers. */
export const fleetRole = (holder: FleetHolder) =>
  defineRole({
    name: 'fleet',
    version: '1.0.0',
    about: 'Provisioning and scaling: creates machines at a provider, and deletes them when nobody needs them.',
    holders: 'one',
    degraded: 'stop', // No machine may be created that the log does not contain.
    performs: [RETIRES_NODES, TEARS_DOWN],
    stallMs: 600_000,
    watches: {
      members: true,
      resources: [POOLS.name, MACHINES.name, SPENDING_KIND, PACKAGE.name, LOAD_KIND, ROUTE.name],
      feeds: [CONNECTIONS.name, WAITS.name, SERVED_PACKAGE.name, KEPT_DISKS.name, BOOT_REPORTS.name]
    },
    proposes: {
      resources: [MACHINES.name, POOLS.name, SPENDING_KIND, LOAD_KIND],
      events: [DECISION_EVENT, 'token-created', 'member-removed']
    },
    secrets: SECRETS,
    protects: {
      reserved: ['spending', LOAD_KIND],
      privileged: ['machine', 'pool'],
      admin: ADMIN_FIELDS.map(field => `pool.${field}`)
    },
    kinds: logSchemas(POOLS, MACHINES),
    config,
    checkConfig,
    select: selectView,
    losses: (change, view, config): readonly DeclaredImpact[] => fleetLosses(change, view, config),
    checkResource: (row, { pools, machines }, config) =>
      row.kind === POOLS.name
        ? (renameProblem(row, pools, machines) ?? providerProblem(row, config) ?? poolRowProblem(row, pools))
        : null,
    reconcile: async (_view, context) => await holder.reconcile(context),
    problems(context) {
      if (needsConfirmation(context.view, context.config)) return [fleetUnconfirmed(context.view)]
      const status = holder.status(context)
      return status === null ? [] : [...fleetProblems(status), ...holder.require().obstacles(context.view)]
    },
    metrics(context) {
      const status = holder.status(context)
      return status === null ? [] : fleetMetrics(status, context.view)
    },
    asks: asksOf(holder),
    commands,
    samples: [{ state: {} }]
  })

export const role = fleetRole(new FleetHolder())

/** For the catalogue: machines go on costing money, and pools do not scale, while no node holds this role. */
export const monitoring = {
  serves: [
    { kind: 'machine', noun: 'rented machine', list: 'fleet list', upkeep: 'manages' },
    { kind: 'pool', noun: 'pool', list: 'pool list', upkeep: 'scales' }
  ]
}

export { problemTypes } from './problem-types.ts'
