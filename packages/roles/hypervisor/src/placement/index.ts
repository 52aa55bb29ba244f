/**
 * The role `placement`: one node decides which hypervisor has which guest, runs the commands of users, and writes `vm`
 * resources, except that the deployer creates and removes its replicas. See docs/how-to/vms.md.
 */

import { POWER_SECRETS } from '@hivemind/clouds'
import {
  BACKUP_RECORD,
  BACKUP_REPOSITORY,
  type DeclaredImpact,
  MACHINE,
  RELEASE_KINDS,
  RELEASE_SNAPSHOT,
  REPLICA_SECRET_FIELD
} from '@hivemind/contracts'
import { defineRole, steadyNow } from '@hivemind/role'
import { GUESTS, HYPERVISORS } from '../shared/facts.ts'
import { FENCE, FENCE_KIND, fenceSchema } from '../shared/fence.ts'
import { IMAGE, IMAGE_KIND, imageSchema } from '../shared/image.ts'
import {
  NETWORK,
  NETWORK_KIND,
  NODE_ADDRESS,
  NODE_ADDRESS_KIND,
  networkSchema,
  nodeAddressSchema
} from '../shared/network.ts'
import { VM, VM_KIND, vmSchema } from '../shared/vm.ts'
import { warningOf } from '../warning-types.ts'
import { actions } from './actions.ts'
import { directWriteProblem } from './checks/direct-writes.ts'
import { ADMIN_FIELDS } from './commands/definition-options.ts'
import { definitionAsks, definitionCommands } from './commands/definitions.ts'
import { archiveAsks } from './commands/disks/archives.ts'
import { keptAsks, keptCommands } from './commands/disks/kept-disks.ts'
import { promotionAsks } from './commands/disks/promotions.ts'
import { restoreAsks, restoreCommands } from './commands/disks/restores.ts'
import { snapshotAsks, snapshotCommands } from './commands/disks/snapshots.ts'
import { volumeAsks, volumeCommands } from './commands/disks/volumes.ts'
import { fenceAsks, fenceCommands, hypervisorAsks, hypervisorCommands } from './commands/hypervisors.ts'
import { imageAsks, imageCommands } from './commands/images.ts'
import { networkAsks, networkCommands } from './commands/networks.ts'
import { orderAsks, orderCommands } from './commands/orders.ts'
import { consoleAsks, consoleCommands, programAsks, programCommands } from './commands/programs.ts'
import { queryAsks, queryCommands } from './commands/queries.ts'
import { checkConfig, config } from './config.ts'
import { readListed } from './kept/discard-advice.ts'
import { drainLosses, keptFilesLosses, nodeLosses } from './losses/nodes.ts'
import { resourceLosses } from './losses/resources.ts'
import { placementMetrics } from './metrics.ts'
import { Placement } from './placement.ts'
import { placementProblems } from './problems.ts'
import { ACCESS_KINDS, transferKeyProblems } from './security-warnings.ts'
import { standbyAges } from './standbys/status.ts'
import { trackPlacement } from './view.ts'

/** The kinds that this role writes. The reference manual is generated from the descriptions of their fields. */
export const kinds = [VM, NETWORK, NODE_ADDRESS, IMAGE, FENCE]
const KINDS = kinds.map(({ name }) => name)

const placement = new Placement()

export const role = defineRole({
  name: 'placement',
  version: '1.0.0',
  about: 'Decides which node runs which virtual machine or container.',
  holders: 'one',
  stallMs: 300_000,
  // Lists keep working without a quorum. This is safe, because the log refuses the writes of an earlier holder.
  degraded: 'continue',
  endsChildren: true,
  watches: {
    members: true,
    resources: [
      ...KINDS,
      MACHINE.name,
      BACKUP_RECORD.name,
      BACKUP_REPOSITORY.name,
      RELEASE_SNAPSHOT.name,
      ...ACCESS_KINDS,
      ...Object.values(RELEASE_KINDS)
    ],
    feeds: [GUESTS, HYPERVISORS]
  },
  proposes: { resources: KINDS },
  secrets: [...POWER_SECRETS],
  protects: {
    reserved: ['network', 'network-address'],
    privileged: ['vm', 'fence'],
    data: ['vm.installed'],
    managed: [
      'vm.replica',
      REPLICA_SECRET_FIELD,
      'vm.copy',
      'vm.replaces',
      'vm.follows',
      'network.isolated',
      'network.sealed'
    ],
    admin: [
      'fence.verified',
      'vm.command',
      'vm.environment',
      'vm.userData',
      'image.sha256',
      'image.format',
      'image.parameters',
      'vm.imported',
      'vm.restored',
      'vm.replaced',
      ...ADMIN_FIELDS.map(name => `vm.${name}`)
    ]
  },
  kinds: {
    [VM_KIND]: vmSchema,
    [NETWORK_KIND]: networkSchema,
    [NODE_ADDRESS_KIND]: nodeAddressSchema,
    [IMAGE_KIND]: imageSchema,
    [FENCE_KIND]: fenceSchema
  },
  config,
  checkConfig,
  track: trackPlacement,
  checkResource: (row, view, _config, write) => directWriteProblem(row, view, write),
  losses(change, view): readonly DeclaredImpact[] {
    if (change.type === 'resource') return resourceLosses(change, view)
    if (change.type !== 'node') return []
    if (change.drains) return drainLosses(change.id, view)
    return [
      ...warningOf('guest-stops', nodeLosses(change, view)),
      ...(change.tags === null ? keptFilesLosses(change.id, view) : [])
    ]
  },
  reconcile: async (view, context) => await placement.reconcile(view, context),
  metrics: ({ view }) => placementMetrics(view, standbyAges(view, steadyNow())),
  problems: async context => [
    ...placementProblems(context.view, steadyNow(), await readListed(context)),
    ...placement.fencing.problems(context),
    ...transferKeyProblems(placement.transferSecret.failure),
    ...placement.drainPauses.problems(context.view, steadyNow())
  ],
  every: { fences: { ms: 10_000, run: async context => await placement.fencing.check(context) } },
  sleep: placement.sleep,
  actions,
  asks: {
    ...programAsks,
    ...hypervisorAsks,
    ...keptAsks,
    ...definitionAsks,
    ...queryAsks,
    ...orderAsks,
    ...fenceAsks,
    ...networkAsks,
    ...imageAsks,
    ...consoleAsks,
    ...snapshotAsks,
    ...volumeAsks,
    ...archiveAsks,
    ...restoreAsks,
    ...promotionAsks
  },
  commands: {
    ...programCommands,
    ...hypervisorCommands,
    ...definitionCommands,
    ...queryCommands,
    ...orderCommands,
    ...fenceCommands,
    ...networkCommands,
    ...imageCommands,
    ...consoleCommands,
    ...snapshotCommands,
    ...keptCommands,
    ...volumeCommands,
    ...restoreCommands
  }
})

/** For the catalogue: the resources that go unserved while no node holds this role. */
export const monitoring = {
  serves: [
    { kind: 'hivemind-app', noun: 'application', list: 'app list' },
    { kind: 'vm', where: { wanted: 'running' }, noun: 'guest', list: 'vm list', upkeep: 'places or moves' }
  ]
}

export { problemTypes } from './problem-types/index.ts'
