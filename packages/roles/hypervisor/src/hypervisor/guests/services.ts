/** What guests need of their node besides a driver. */

import type { ReplicaFields } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { MoveFact } from '../../shared/facts.ts'
import type { Declared, Vm } from '../../shared/vm.ts'
import type { GuestLink, ImageFile, VolumeFile } from '../driver.ts'
import type { Storage } from '../os/storages.ts'
import type { Driver, Guest, GuestPlace } from '../own-driver.ts'
import type { DiskTarget } from '../transfer/protocol.ts'
import type { Source } from '../transfer/sources.ts'
import type { OtherNode } from '../view.ts'

/** The log as a node has it now. */
export interface Log {
  readonly cluster: string
  /** Changes with each recovery and restore. */
  readonly lineage: string
  /** Id of this node. */
  readonly self: string
  /** Whether the log has been refreshed since this process began. Until then, the node may have an old copy. */
  readonly hasCaughtUp: boolean
}

/** The log as the keeper needs it. */
export interface LogAccess {
  readonly now: () => Log
  /** The resource of a guest, followed by those of its image and networks. */
  readonly rowsOf: (vm: Vm) => readonly ResourceRow[]
  /** The resource that a restore has put in the place of one that is gone. */
  readonly successorOf: (id: string) => ResourceRow | undefined
  /** The admitted replicas of a service, on all nodes. */
  readonly liveReplicasOf: (service: Pick<ReplicaFields, 'application' | 'service'>) => readonly ReplicaFields[]
  /** Resolves when this node has all that was written before. */
  readonly refresh: () => Promise<void>
}

export interface Images {
  /**
   * Find an image on this node, or fetch it from another one, and say how far that is.
   *
   * @param wanted - its name, or its SHA-256 for disks that need it: the name may have another image by now
   */
  readonly get: (wanted: string, signal: AbortSignal, say: (progress: string) => void) => Promise<ImageFile>
}

export interface Networks {
  /** Make the devices of a guest, and connect them. Can be repeated. */
  readonly attach: (vm: Declared, device: Driver['device']) => Promise<readonly GuestLink[]>
  /** Tell the networks that the guest is on this node now. */
  readonly announce: (vm: Declared) => Promise<void>
  /** Remove the devices of a guest, which may be gone already. */
  readonly detach: (vm: Pick<Vm, 'id'>) => Promise<void>
}

export interface Transfer {
  /** @throws unless files can be fetched from that node */
  readonly probe: (source: Source, signal: AbortSignal) => Promise<void>
  /**
   * Fetch the disks of a guest that is stopped at another node, into an empty directory. Of one that runs there, only
   * the directories beside its disks are fetched.
   */
  readonly fetchDisks: (vm: Vm, host: string, port: number, target: DiskTarget, signal: AbortSignal) => Promise<void>
  /** A key that only the hypervisors of the cluster can derive. */
  readonly keyFor: (purpose: string) => Promise<Buffer>
}

/** The other node of a move. */
export interface MovePeer extends Source {
  readonly fact: MoveFact
}

/** What guests ask of the volumes of their node. */
export interface Volumes {
  /** @throws unless the volume is complete on this node, and stays there */
  readonly find: (name: string) => VolumeFile
  /**
   * Make the disk of a volume that is a copy, together with the others of its set.
   *
   * @returns when the originals were frozen
   */
  readonly copy: (place: GuestPlace, signal: AbortSignal) => Promise<number>
  /** For a volume: finish its promotion if it was a standby, and delete the snapshots that nobody needs. */
  readonly tend: (place: GuestPlace) => Promise<void>
  /** Whether `tend` has work on a volume even while neither the log nor its files change. */
  readonly needsTending: (id: string) => boolean
  /** Why the last transfer of a standby has failed; empty if it has not. */
  readonly standbyFailure: (id: string) => string
  /** Whether this node is ready for the volumes of a guest that moves here. */
  readonly arePrepared: (vm: Vm) => boolean
  /** Whether one of the guest's disks waits to grow or to be converted, for which it must be stopped. */
  readonly mustUnmount: (vm: Vm) => boolean
}

/** A path in a container, and where the files that were written there are on this node. */
export interface WrittenPath {
  readonly path: string
  readonly source: string
}

export interface FileKeeper {
  /** Copy the files of a stopped replica. Can be repeated. @throws when they do not fit */
  readonly add: (
    replica: Pick<ReplicaFields, 'application' | 'service'> & Pick<Vm, 'id' | 'name'>,
    written: readonly WrittenPath[],
    signal: AbortSignal
  ) => Promise<void>
}

export interface VolumeFinder {
  readonly volume: Volumes['find']
}

/** The services that outlast a run of the role. */
export interface BaseServices {
  readonly self: string
  readonly images: Images
  readonly networks: Networks
  readonly transfer: Transfer
  /** @throws when the driver is not there, or does not work */
  readonly driver: (name: string) => Driver
  /** @throws when the settings do not contain it */
  readonly storage: (name: string) => Storage
  /** The newest state of a guest in the log; null when it was removed. */
  readonly find: (id: string) => Vm | null
  readonly clusterLog: LogAccess
  /** Values of which one is replaced whenever the log or the settings change. */
  readonly orders: () => readonly unknown[]
  readonly sourceOf: (other: OtherNode) => Source | undefined
  readonly peerOf: (vm: Vm) => MovePeer | null
  /** Whether this node can be sure that no other node has been given the guest's disks. */
  readonly isCurrent: (vm: Vm) => boolean
  /** @throws unless a guest that names it is on this node */
  readonly secret: (name: string) => Promise<string>
  /** Tell the backup role of damage in the repository that this secret opens. */
  readonly reportDamage: (secret: string) => void
  /** What happens with a running guest that no resource describes. */
  readonly unknownGuests: () => 'adopt' | 'warn' | 'ignore'
  readonly shutdownMs: () => number
  readonly keepMs: () => number
  readonly log: (level: 'info' | 'warn' | 'error', message: string) => void
  /** The fact of a guest, or what it says about a move, has changed. */
  readonly changed: () => void
}

export interface NodeServices extends BaseServices {
  readonly volumes: Volumes
  readonly keptFiles: FileKeeper
  /** Fill the new volumes of a replica from its predecessor. @throws unless that is on this node, and has stopped */
  readonly fillFrom: (predecessor: string, successor: Guest) => Promise<void>
  /** False while the guest must wait. Ask only right before a start, because true uses up its turn. */
  readonly mayStart: (vm: Vm) => boolean
  /** The guest runs, so it may restart on its volumes without a quorum. */
  readonly noteRunning: (vm: Vm) => void
}
