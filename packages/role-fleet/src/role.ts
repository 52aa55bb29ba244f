/** Defines the role, on top of real providers or those of a test. */

import { CONNECTIONS, logSchemas, PACKAGE, SERVED_PACKAGE, WAITS } from '@hivemind/contracts'
import { defineRole, type ResourceRow } from '@hivemind/role'
import { commands, queriesOf } from './commands/fleet.ts'
import { scaleCommands, scaleQueries } from './commands/scale.ts'
import { config, SECRETS } from './config.ts'
import { Fleet, type FleetNeeds } from './fleet.ts'
import { MACHINES, POOLS, type PoolRow, poolProblem } from './pool.ts'
import { DECISION_EVENT } from './scaling/decision-log.ts'
import { SPENDING_KIND, selectView } from './view.ts'

const WATCHED = [POOLS.name, MACHINES.name, SPENDING_KIND, PACKAGE.name]

export function fleetRole (needs: FleetNeeds) {
  let fleet: Fleet | null = null
  let fence = 0
  const requireFleet = (): Fleet => {
    if (fleet === null) throw new Error('the fleet is starting; try again in a moment')
    return fleet
  }
  return defineRole({
    name: 'fleet',
    version: '1.0.0',
    about: 'Provisioning and scaling: creates machines at a provider, and deletes them when nobody needs them.',
    holders: 'one',
    degraded: 'stop', // No machine may be created that the log does not contain.
    watches: { members: true, resources: WATCHED, feeds: [CONNECTIONS.name, WAITS.name, SERVED_PACKAGE.name] },
    proposes: {
      resources: [MACHINES.name, POOLS.name, SPENDING_KIND], events: [DECISION_EVENT, 'token-created', 'member-removed']
    },
    secrets: SECRETS,
    kinds: logSchemas(POOLS, MACHINES),
    config,
    select: selectView,
    checkResource: (row, { pools }) => row.kind === POOLS.name ? poolRowProblem(row, pools) : null,
    async reconcile (_view, context) {
      // A new holder knows no reports yet, and so decides nothing before each node has reported.
      if (fleet === null || fence !== context.fence) fleet = await Fleet.start(needs, context)
      fence = context.fence
      await fleet.reconcile(context)
    },
    asks: { ...queriesOf(requireFleet, needs), ...scaleQueries(requireFleet, needs.now) },
    commands: { ...commands, ...scaleCommands },
    samples: [{ state: {} }]
  })
}

function poolRowProblem (
  { name, definition }: Pick<ResourceRow, 'name' | 'definition'>, pools: readonly PoolRow[]
): string | null {
  if (!/^[a-z][a-z0-9-]{0,39}$/.test(name))
    return `pool "${name}": expected at most 40 lower-case letters, digits and dashes`
  const { data } = POOLS.schema.safeParse(definition)
  if (data === undefined) return null
  const other = data.service === '' ? undefined
    : pools.find(other => other.name !== name && other.service === data.service)
  return other === undefined ? poolProblem(data) : `pool ${other.name} is for service ${data.service} already`
}
