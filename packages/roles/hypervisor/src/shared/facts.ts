/**
 * The facts that hypervisors publish on their feeds, for `placement` and for each other. Pure.
 *
 * The log has the desired state of a guest, and these facts have its observed state. They repeat the counters of the
 * `vm` resource (`install`, `run`, `move`), so that a reader can tell which order a report is about.
 */
import {
  copiedAt,
  GUEST_TOPICS,
  memoryReport,
  problemCode,
  receivedFact,
  replicaListeners,
  unreadableFact
} from '@hivemind/contracts'
import * as z from 'zod'
import { nodePorts } from './exposure.ts'
import { keptFact } from './kept.ts'
import { programFacts, usageFact } from './run-options.ts'

/** Topic with a fact for each guest that a node has, by `factName`. */
export const GUESTS = GUEST_TOPICS.guests

/** Name of the facts about a guest. Names of facts are in lower case, and ids are not. */
export const factName = (vm: string): string => vm.toLowerCase()

export const guestFact = z.object({
  /** The state of the guest on this node. With `unknown`, the node cannot find out, and `problem` says why. */
  state: z.enum([
    'stopped',
    'installing',
    'starting',
    'running',
    'restarting',
    'stopping',
    'migrating',
    'wiping',
    'unknown'
  ]),
  /** Number of the installation whose disks are complete on the node; 0 for none. */
  install: z.int().default(0),
  /** Number of the move that brought the disks here. Only the disks of the last completed move are valid. */
  origin: z.int().default(0),
  /** Number of the start that the guest runs for. */
  run: z.int().default(0),
  /** Number of the start after which the guest shut itself down; 0 for none. */
  ended: z.int().default(0),
  /**
   * For a replica: the number of the start that the node knows to be cancelled. Until the node reports this, the state
   * `stopped` does not prove that the replica will not start.
   */
  calledOff: z.int().optional(),
  /**
   * The transfer that this node has completed, such as `live-3` or `files-3` for the third move. The guest gets its new
   * node when both nodes report the same value.
   */
  exchanged: z.string().default(''),
  /** Number of the move that this node has given up. */
  refused: z.int().default(0),
  /** Whether the definition has changed since the guest was started. */
  changed: z.boolean().default(false),
  /** Why the guest is not in its desired state; empty if it is. */
  problem: z.string().default(''),
  problemCode,
  /** For a volume: how full it is. */
  usedPercent: z.int().optional(),
  /** The real size of a volume, or of a disk that grows. */
  sizeMiB: z.int().min(0).optional(),
  /** For a replica: its shared disk, and whether that is empty enough for more. Only a running replica can tell. */
  sharedDisk: z.object({ id: z.string(), isOpen: z.boolean() }).optional(),
  /** For a volume: whether it has btrfs, and so takes `protectedFileMiB`. It keeps that when `backup` is removed. */
  isProtected: z.boolean().optional(),
  copiedAt,
  /** For a volume that was restored with `--salvage`: what it lacks. */
  unreadable: unreadableFact.optional(),
  /** For a standby with a complete copy: the last transfer that it has received. */
  received: receivedFact.optional(),
  ...programFacts.shape,
  /** For a replica, in all its time on the node: restarts for any reason, and processes killed for memory. */
  allRestarts: z.int().optional(),
  memoryKills: z.int().optional(),
  listeners: replicaListeners.optional(),
  usage: usageFact.optional(),
  memory: memoryReport.optional(),
  /** When the guest entered this state, in milliseconds since 1970. */
  since: z.int().default(0),
  /** The lineage of the log that this fact refers to. After a recovery, the same counters mean other orders. */
  lineage: z.string().optional(),
  /** The node has saved the mark of `vm undefine`, so the disks may expire once the resource is gone. */
  mayExpire: z.boolean().optional(),
  /** Set if the log does not describe the disks on this node. The node then ignores all orders for the guest. */
  kept: keptFact.optional(),
  /** A guest that runs here and that no resource describes, and how it was started. */
  unknown: z
    .object({
      id: z.string(),
      name: z.string(),
      definition: z.record(z.string(), z.unknown()),
      /** Whether `placement` makes a resource for it. */
      adopt: z.boolean()
    })
    .optional()
})
export type GuestFact = z.output<typeof guestFact>

/** Topic with the facts `node` (what a node offers to guests), `routes` (`nodeRoutes`), `tunnels` (`nodeTunnels`). */
export const HYPERVISORS = GUEST_TOPICS.hypervisors

export const hypervisorFact = z.object({
  cpus: z.int().min(0),
  /** Its kind of processor, as images name it. */
  architecture: z.string().max(16).optional(),
  /** The memory for guests: that of the node, minus what the node reserves for itself. */
  memoryMiB: z.int().min(0),
  /** That reserve. */
  reservedMiB: z.int().min(0).optional(),
  /** Free space by storage, and the floor that growth leaves of it. */
  storages: z.record(
    z.string(),
    z.object({
      freeMiB: z.int().min(0),
      floorMiB: z.int().min(0).optional(),
      shared: z.boolean().default(false)
    })
  ),
  /** The drivers that work on the node. */
  drivers: z.array(z.string()),
  /** Optional capabilities, which depend on the node's release, hardware and installed programs. */
  features: z.array(z.string()).optional(),
  /** Why a driver, a feature or a storage does not work, by its name. `storageProblemKey` gives that of a storage. */
  problems: z.record(z.string(), z.string()).default({}),
  /** How long it keeps the disks of removed guests. */
  keepRemovedDays: z.number().default(0),
  /** Which ports guests can publish there. */
  ports: nodePorts.optional(),
  /** Number of guests whose disks it keeps beside those in the log. */
  keptDisks: z.int().min(0).optional(),
  /** What it keeps of the files of removed replicas, by the names of their losses. Absent up to release 0.1.8. */
  keptFiles: z.array(z.string()).readonly().optional(),
  /** Whether the node has a replica that should run. A shrinking pool waits until such a replica is replaced. */
  runsReplicas: z.boolean().optional(),
  /** Whether it has been drained within the last day, and so has had its maintenance. */
  wasDrained: z.boolean().optional(),
  /** Whether it has the setting `unknownGuests=adopt`. */
  adopts: z.boolean().optional(),
  /** The version of the node's runc, and its known container escapes as CVEs. */
  runc: z.object({ version: z.string().max(64), escapes: z.array(z.string().max(32)).max(16) }).optional(),
  /** The receipts (`receiptOf`) of the last images that the node has received. */
  receipts: z.array(z.string()).optional(),
  /** SHA-256 of the images that it has. */
  images: z.array(z.string()).default([])
})
export type HypervisorFact = z.output<typeof hypervisorFact>

/** Whether a node offers a feature. A node that has not reported yet offers none. */
export const hasFeature = (offer: HypervisorFact | null, feature: string): boolean =>
  offer?.features?.includes(feature) === true

/** Stands for the version of a runc that does not tell it. */
export const UNKNOWN_RUNC = 'unknown'

/** The key of a storage in `problems`. It cannot clash with the name of a driver, which has no space. */
export const storageProblemKey = (storage: string): string => `storage ${storage}`

/** Topic on which two hypervisors agree on a move, by `factName`. */
export const MOVES = 'guest-moves'

export const moveFact = z.object({
  /** Number of the move. */
  move: z.int(),
  /** The lineage of the log that has ordered the move. */
  lineage: z.string().optional(),
  /** From the source node: whether the guest still runs, or has stopped so that its files can be fetched. */
  source: z.enum(['running', 'files']).optional(),
  /**
   * From the source node of a running guest: the number of its start, the definition that it was started with (the log
   * may have a newer one), and the SHA-256 of the image that its disks need.
   */
  started: z
    .object({
      run: z.int(),
      definition: z.record(z.string(), z.unknown()),
      image: z.string().optional(),
      /** What the driver on the target node needs to know. */
      machine: z.record(z.string(), z.int()).optional()
    })
    .optional(),
  /** From the source node: the space that the disks take, and the SHA-256 of the image that they need. */
  needs: z.object({ bytes: z.int(), image: z.string().optional() }).optional(),
  /** From the target node: whether it has that space, that image, and the guest's networks. */
  prepared: z.boolean().optional(),
  /** From the target node: the TCP ports at which its driver receives the guest; empty while it gets ready. */
  ports: z.record(z.string(), z.int()).optional(),
  /** From the target node: it has received everything. */
  complete: z.boolean().optional(),
  /**
   * Only for the copy of a volume, which uses the move number 0: whether its node is ready to freeze the original
   * volumes, has frozen them, or has given up.
   */
  copying: z.enum(['ready', 'frozen', 'failed']).optional()
})
export type MoveFact = z.output<typeof moveFact>
