/** The role `hypervisor`: runs virtual machines and containers on this node. See docs/how-to/vms.md. */

import {
  APPARMOR,
  BACKUP_JOB,
  BACKUP_JOBS,
  BACKUP_ROLE,
  DAMAGE_SIGHTINGS,
  DEPLOYER,
  type DeclaredImpact,
  EXACT_COPIES,
  GUEST_NETWORKS,
  IMAGE_ARCHITECTURES,
  KEPT_WRITES,
  LONG_ARGUMENTS,
  MEASURED_MEMORY,
  PRESENT_MEMORY,
  PROTECTED_VOLUMES,
  RELEASE_SNAPSHOT,
  RELEASE_SNAPSHOT_SUPPORT,
  RELEASE_SNAPSHOTS,
  RUNTIME_OPTIONS,
  SALVAGE,
  SHARED_DISKS,
  TRANSIENT_MEMORY
} from '@hivemind/contracts'
import { defineRole, SERVICES } from '@hivemind/role'
import { FILE_MOVES } from '../previous.ts'
import { GUESTS, HYPERVISORS, MOVES } from '../shared/facts.ts'
import { FENCE_KIND } from '../shared/fence.ts'
import { IMAGE_KIND } from '../shared/image.ts'
import { NETWORK_KIND, NODE_ADDRESS_KIND } from '../shared/network.ts'
import { TRANSFER_SECRET } from '../shared/transfer-secret.ts'
import { VM_KIND } from '../shared/vm.ts'
import { warningOf } from '../warning-types.ts'
import { archiveAsks, exportAction } from './commands/archives.ts'
import { consoleAsks } from './commands/console.ts'
import { copyAsk } from './commands/copy.ts'
import { discardAsk, snapshotAsks } from './commands/disks.ts'
import { attachAsks, execAsks } from './commands/exec.ts'
import { forwardAsk } from './commands/forward.ts'
import { imageAsks, imageCommands, uploadPartAsk } from './commands/images.ts'
import { interruptionsOf } from './commands/interruptions.ts'
import { logAsks, usageAsk } from './commands/monitoring.ts'
import { confirmAsk, volumeCommands } from './commands/volumes.ts'
import { config } from './config.ts'
import { abandonedGuests } from './controllers/abandoned-guests.ts'
import { CONFINE_MS } from './controllers/confinement.ts'
import { WATCH_MS } from './controllers/network-watch.ts'
import { SYSTEM_PACKAGES } from './drivers/drivers.ts'
import { MEASURE_MS } from './guests/usage-meter.ts'
import { Hypervisor } from './hypervisor.ts'
import { REGISTRY_SECRET } from './images/registry/credentials.ts'
import { Uploads } from './images/sources/client-files.ts'
import { PRUNE_MS } from './logs/node-logs.ts'
import { ADJUST_MS } from './memory/shared-memory.ts'
import { WIREGUARD_PORT } from './networks/tunnel/peers.ts'
import { trackView } from './view.ts'

const hypervisor = new Hypervisor()
const uploads = new Uploads()

export const role = defineRole({
  name: 'hypervisor',
  version: '1.0.0',
  about: 'Runs virtual machines and containers. They go on when the agent or the role stops.',
  holders: 'every',
  degraded: 'continue',
  endsChildren: true,
  stallMs: 600_000,
  performs: [
    FILE_MOVES,
    RUNTIME_OPTIONS,
    PROTECTED_VOLUMES,
    RELEASE_SNAPSHOT_SUPPORT.takes,
    SALVAGE,
    IMAGE_ARCHITECTURES,
    APPARMOR,
    SHARED_DISKS,
    EXACT_COPIES,
    LONG_ARGUMENTS,
    MEASURED_MEMORY,
    PRESENT_MEMORY,
    TRANSIENT_MEMORY,
    KEPT_WRITES
  ],
  watches: {
    members: true,
    resources: [
      VM_KIND,
      NETWORK_KIND,
      NODE_ADDRESS_KIND,
      IMAGE_KIND,
      FENCE_KIND,
      BACKUP_JOB.name,
      RELEASE_SNAPSHOT.name
    ],
    feeds: [MOVES, GUEST_NETWORKS.name, SERVICES]
  },
  observes: [VM_KIND, BACKUP_JOB.name],
  publishes: {
    [GUESTS]: { kiB: 1_024 },
    [HYPERVISORS]: {},
    [MOVES]: { kiB: 1_024 },
    [GUEST_NETWORKS.name]: { kiB: 1_024 },
    [RELEASE_SNAPSHOTS]: { kiB: 256 },
    [DAMAGE_SIGHTINGS.name]: {},
    [SERVICES]: { kiB: 256 },
    [BACKUP_JOBS]: { kiB: 256 }
  },
  secrets: [TRANSFER_SECRET, REGISTRY_SECRET, `${DEPLOYER}.*`, `${BACKUP_ROLE}.*`],
  config,
  systemPackages: SYSTEM_PACKAGES,
  // The port of the VXLAN is left out, because it must be open only between the nodes.
  ports: ({ port }) => [
    { port, from: 'nodes', onDemand: true },
    { port: WIREGUARD_PORT, protocol: 'udp', from: 'nodes', onDemand: true }
  ],
  track: trackView,
  losses: (change, view, config): readonly DeclaredImpact[] => [
    ...warningOf('sessions-end', [...interruptionsOf(change, view, config)]),
    ...warningOf('guest-stops', abandonedGuests(change, view))
  ],
  reconcile: async (view, context) => await hypervisor.reconcile(view, context),
  async release(reason, context, { isNodeRemoved }) {
    if (reason === 'removed') await hypervisor.leave(context, isNodeRemoved)
  },
  releaseMs: 20_000,
  problems: context => hypervisor.problems(context),
  metrics: () => hypervisor.metrics(),
  asks: {
    discard: discardAsk(id => hypervisor.lookup.workerOf(id)),
    'volume-confirm': confirmAsk(hypervisor.confirmations),
    copy: copyAsk(id => hypervisor.lookup.findContainer(id)),
    ...consoleAsks(id => hypervisor.lookup.findRunning(id)),
    ...execAsks(id => hypervisor.lookup.findExecutor(id)),
    ...logAsks(hypervisor.logs, id => hypervisor.lookup.findOutput(id)),
    ...attachAsks((id, request) => hypervisor.lookup.attach(id, request)),
    forward: forwardAsk(async (...target) => await hypervisor.lookup.dial(...target)),
    ...snapshotAsks(id => hypervisor.lookup.findSnapshots(id)),
    ...archiveAsks(hypervisor.archives, uploads),
    ...imageAsks(hypervisor.images, uploads),
    'upload-part': uploadPartAsk(uploads),
    usage: usageAsk(() => hypervisor.lookup.listMeasured())
  },
  actions: { export: exportAction(hypervisor.archives) },
  commands: { ...imageCommands, ...volumeCommands },
  every: {
    usage: { ms: MEASURE_MS, run: async () => hypervisor.measure() },
    memory: { ms: ADJUST_MS, run: async () => await hypervisor.adjustMemory() },
    confinement: { ms: CONFINE_MS, run: async () => await hypervisor.confine() },
    networks: { ms: WATCH_MS, run: async () => await hypervisor.watchNetworks() },
    repairs: { ms: WATCH_MS, run: async () => await hypervisor.retryNetworks() },
    logs: { ms: PRUNE_MS, run: async () => await hypervisor.prune() },
    archives: { ms: 60_000, run: async () => await hypervisor.archives.tend() },
    drivers: { ms: 30_000, run: async context => await hypervisor.checkDrivers(context) },
    images: { ms: 60_000, run: async ({ signal }) => await hypervisor.images.tend(signal) }
  }
})

/** For the catalogue: the resources that cannot run while no node holds this role. */
export const monitoring = {
  serves: [
    { kind: 'hivemind-app', noun: 'application', list: 'app list' },
    { kind: 'vm', where: { wanted: 'running' }, noun: 'guest', list: 'vm list' }
  ]
}

export { problemTypes } from './problem-types/index.ts'
