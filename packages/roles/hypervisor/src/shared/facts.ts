/** What hypervisors tell `placement` and each other, without the log. Pure. */
import { copiedAt, GUEST_TOPICS, receivedFact } from '@hivemind/contracts'
import * as z from 'zod'
import { nodePorts } from './exposure.ts'
import { keptFact } from './kept.ts'
import { programFacts, usageFact } from './run-options.ts'

/** Topic with a fact for each guest that a node has, by `factName`. */
export const GUESTS = GUEST_TOPICS.guests

/** Name of the facts about a guest. Names of facts are in lower case, and ids are not. */
export const factName = (vm: string): string => vm.toLowerCase()

export const guestFact = z.object({
  /** What the node does, or has. `unknown`: it cannot find out, and `problem` says why. */
  state: z.enum([
    'stopped', 'installing', 'starting', 'running', 'restarting', 'stopping', 'migrating', 'wiping', 'unknown'
  ]),
  /** Number of the installation whose disks are complete on the node; 0 for none. */
  install: z.int().default(0),
  /** Number of the move that brought them: only those of the last move that happened are valid. */
  origin: z.int().default(0),
  /** Number of the start that the guest runs for. */
  run: z.int().default(0),
  /** Number of the start after which the guest shut itself down; 0 for none. */
  ended: z.int().default(0),
  /** For a replica: number of the start that the node knows to be called off. An earlier `stopped` says nothing. */
  calledOff: z.int().optional(),
  /**
   * What of a move is complete here: `live-3` or `files-3` for the third move. The guest moves when both nodes agree.
   */
  exchanged: z.string().default(''),
  /** Number of the move that this node has given up. */
  refused: z.int().default(0),
  /** Whether the definition has changed since the guest was started. */
  changed: z.boolean().default(false),
  /** Why it is not as it was ordered; empty if it is. */
  problem: z.string().default(''),
  /** For a volume: how full it is. */
  usedPercent: z.int().optional(),
  /** The real size of a volume, or of a disk that grows. Absent up to release 0.1.2. */
  sizeMiB: z.int().min(0).optional(),
  /** For a volume: whether it has btrfs, and so takes `protectedFileMiB`. It keeps that when `backup` is removed. */
  isProtected: z.boolean().optional(),
  copiedAt,
  /** For a standby that has a complete copy. */
  received: receivedFact.optional(),
  ...programFacts.shape,
  /** For a replica, in all its time on the node: restarts for any reason, and processes killed for memory. */
  allRestarts: z.int().optional(),
  memoryKills: z.int().optional(),
  usage: usageFact.optional(),
  /** Since when it has the state, in milliseconds since 1970. */
  since: z.int().default(0),
  /** Of the log whose orders this is about: after a recovery, the same numbers mean something else. */
  lineage: z.string().optional(),
  /** The node has saved that the guest is being undefined. */
  mayExpire: z.boolean().optional(),
  /** The log does not describe its disks here, so the node follows no order for it. */
  kept: keptFact.optional(),
  /** A guest that runs here and that no resource describes, and how it was started. */
  unknown: z.object({
    id: z.string(), name: z.string(), definition: z.record(z.string(), z.unknown()),
    /** Whether `placement` makes a resource for it. */
    adopt: z.boolean()
  }).optional()
})
export type GuestFact = z.output<typeof guestFact>

/** Topic with the fact `node`: what a node offers to guests. */
export const HYPERVISORS = GUEST_TOPICS.hypervisors

export const hypervisorFact = z.object({
  cpus: z.int().min(0),
  /** Of the node, without what it keeps for itself. */
  memoryMiB: z.int().min(0),
  /** Free space by storage. */
  storages: z.record(z.string(), z.object({ freeMiB: z.int().min(0), shared: z.boolean().default(false) })),
  /** Drivers that work there. */
  drivers: z.array(z.string()),
  /** What guests can ask for there, besides what every release has. */
  features: z.array(z.string()).optional(),
  /** Why the others do not work, by driver; and storages, by `storageProblem`. */
  problems: z.record(z.string(), z.string()).default({}),
  /** How long it keeps the disks of removed guests. */
  keepRemovedDays: z.number().default(0),
  /** Which ports guests can publish there. */
  ports: nodePorts.optional(),
  /** Number of guests whose disks it keeps beside those in the log. Absent in release 0.1.1. */
  keptDisks: z.int().min(0).optional(),
  /** Whether it has a replica that should run, for whose successor a shrinking pool waits. */
  runsReplicas: z.boolean().optional(),
  /** Whether it has the setting `unknownGuests=adopt`. Absent up to release 0.1.2. */
  adopts: z.boolean().optional(),
  /** What runs its containers, and the CVEs that are known for it. Absent before release 0.1.3. */
  runc: z.object({ version: z.string().max(64), escapes: z.array(z.string().max(32)).max(16) }).optional(),
  /** The `receiptOf` the last images that it has received. Absent up to release 0.1.2. */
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

/** Name of what is wrong with a storage: no driver has a space in its name. */
export const storageProblem = (storage: string): string => `storage ${storage}`

/** Topic on which two hypervisors agree on a move, by `factName`. */
export const MOVES = 'guest-moves'

export const moveFact = z.object({
  /** Number of the move. */
  move: z.int(),
  /** Of the log that has ordered it. */
  lineage: z.string().optional(),
  /** From the node that has the guest: whether it still runs, or the files can be fetched. */
  source: z.enum(['running', 'files']).optional(),
  /**
   * From the node where it runs: what it was started with, which may have changed since, for which start, and the
   * SHA-256 of the image that its disks need.
   */
  started: z.object({
    run: z.int(), definition: z.record(z.string(), z.unknown()), image: z.string().optional(),
    /** What its driver needs to know on the next node. */
    machine: z.record(z.string(), z.int()).optional()
  }).optional(),
  /** From the node that has the guest: the space that its disks take, and the SHA-256 of the image that they need. */
  needs: z.object({ bytes: z.int(), image: z.string().optional() }).optional(),
  /** From the next node: whether it has that, and the networks. */
  prepared: z.boolean().optional(),
  /** From the next node: TCP ports at which its driver receives the guest; empty while it gets ready. */
  ports: z.record(z.string(), z.int()).optional(),
  /** From the next node: it has everything. */
  complete: z.boolean().optional(),
  /** Of the copy of a volume, which has the move 0: its node can freeze the originals, has done so, or has given up. */
  copying: z.enum(['ready', 'frozen', 'failed']).optional()
})
export type MoveFact = z.output<typeof moveFact>
