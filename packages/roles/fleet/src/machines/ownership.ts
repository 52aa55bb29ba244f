/** Whether the role may act on its machines: the cluster may be a copy, or the token that of another project. Pure. */
import { FIRST_LINEAGE } from '@hivemind/contracts'
import type { Config } from '../config.ts'
import { type MachineRow, wasCreated } from '../pool.ts'
import type { FleetView } from '../view.ts'
import type { Listing } from './provider-access.ts'

/**
 * Whether an admin must confirm that this cluster is no copy, which would replace and delete the machines of its
 * original. A machine that answers as a node of this cluster proves the same, since a restore excludes all old nodes.
 */
export function needsConfirmation(view: FleetView, config: Pick<Config, 'lineage'>): boolean {
  const { lineage, confirmedLineage, poolNames, machines, nodes } = view
  if ([FIRST_LINEAGE, confirmedLineage, String(config.lineage)].includes(lineage)) return false
  const answering = new Set(nodes.filter(({ reachable }) => reachable).map(({ name }) => name))
  return poolNames.length + machines.length > 0 && !machines.some(({ name }) => answering.has(name))
}

/**
 * The machines whose absence from a listing proves nothing, because it was made with another token than theirs. A new
 * token opens the same project as an old one if it lists any machine of that one.
 */
export function hiddenMachines(machines: readonly MachineRow[], { account, instances }: Listing): ReadonlySet<string> {
  const listed = new Set(instances.map(({ machine }) => machine))
  const visible = new Set([account, ...machines.filter(({ name }) => listed.has(name)).map(one => one.account)])
  return new Set(
    machines
      .filter(one => wasCreated(one) && one.account !== undefined && !visible.has(one.account))
      .map(({ name }) => name)
  )
}
