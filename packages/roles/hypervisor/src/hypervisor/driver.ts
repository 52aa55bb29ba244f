/**
 * The interface of drivers. Each one runs a kind of guest, such as virtual machines with QEMU.
 *
 * Every function can be interrupted at any moment, also by the end of this process, and is then called again: it finds
 * out what is done and does the rest. Guests must not depend on this process, and must go on when it ends.
 *
 * `V` is what a driver sees of a guest's resource. A team's driver sees all of it; see `own-driver.ts` for ours.
 */

import type { Socket } from 'node:net'
import type { Duplex, Readable, Writable } from 'node:stream'
import type { ProblemCode } from '@hivemind/contracts'
import type { Endpoint } from '@hivemind/system'
import type { GuestFact } from '../shared/facts.ts'
import type { ProgramFacts } from '../shared/run-options.ts'
import type { PublishedVm } from '../shared/vm.ts'

/** A network interface of a guest, for which the node is prepared. */
export interface GuestLink {
  readonly network: string
  readonly mac: string
  readonly address: string
  /** Length of the network prefix. */
  readonly prefix: number
  /** Empty for none. */
  readonly gateway: string
  readonly nameServers: readonly string[]
  /** The domain under which the name servers know guests. systemd-resolved never sends them a name without a dot. */
  readonly searchDomain?: string
  /** The tap device, or the end of the veth pair that the guest gets. The other end is connected to the network. */
  readonly device: string
  readonly mtu: number
}

/** An image on the disk of this node. It must not be changed. */
export interface ImageFile {
  readonly sha256: string
  /** `qcow2` and `raw` are disks, `rootfs` is an archive of files, `kernel` a directory with `kernel` and `initrd`. */
  readonly format: 'qcow2' | 'raw' | 'rootfs' | 'kernel'
  readonly path: string
  /** Kernel parameters. */
  readonly parameters: string
  /** The layers of a `rootfs` that was pulled or uploaded, the lowest first. `path` is then a list of the layers. */
  readonly layers?: readonly ImageLayer[]
  /** With `layers`: the JSON of its OCI configuration. */
  readonly config?: unknown
}

export interface ImageLayer {
  /** A tar archive. */
  readonly path: string
  /** Where the driver `container` unpacks the layer. It is deleted with the last image that has the layer. */
  readonly unpacked: string
}

/** A file of this node with the file system of a volume. */
export interface VolumeFile {
  readonly file: string
  /** The volume's directory on this node, in which mount points are made. */
  readonly directory: string
  readonly sizeMiB: number
  readonly grows?: boolean | undefined
  /** What the user can do if its data is lost. */
  readonly advice?: string
  /** Whether it is only for replicas, and for guests to which an admin has given it. */
  readonly isAdminOnly?: boolean
}

export interface Guest<V = PublishedVm> {
  readonly vm: V
  /** The directory for the disks. It exists, is empty before `provision`, and may be shared with other nodes. */
  readonly disks: string
  /** An existing directory for sockets, logs and all else that belongs to a run on this node. */
  readonly directory: string
  readonly image: ImageFile | null
  /** The image with the project files of a replica. */
  readonly filesImage?: ImageFile
  /** The value of a replica's secret, which only `define` gets. It must not reach a disk or a message. */
  readonly secret?: string
  readonly links: readonly GuestLink[]
  /** @throws unless that volume is on this node now, and stays there */
  readonly volume?: (name: string) => VolumeFile
  readonly signal: AbortSignal
  readonly log: (level: 'info' | 'warn' | 'error', message: string) => void
}

/** A guest with its directories, which are known before its image and networks are prepared. */
export type GuestPlace<V = PublishedVm> = Pick<Guest<V>, 'vm' | 'disks' | 'directory'>

/** What a driver finds out about the process and the disk of a guest. */
export interface Process {
  /**
   * Three states belong to live migrations. An `incoming` process receives a guest that still runs elsewhere. A
   * `sending` one was interrupted while it sent the guest, which is paused. A `held` guest is completely sent or
   * received, and paused until the log says on which node it continues.
   */
  readonly process: 'none' | 'running' | 'incoming' | 'sending' | 'held'
  /** Number of the start that the process is for. */
  readonly run: number
  /** Number of the start after which the guest shut itself down. */
  readonly ended: number
  /** Number of the move that the process is part of, if it does not run. */
  readonly move: number
  /** For a volume: how full it is. */
  readonly usedPercent?: number
  /** The real size of a volume, or of a disk that grows. */
  readonly sizeMiB?: number
  /** For a replica: the disk that it shares with others. */
  readonly sharedDisk?: GuestFact['sharedDisk']
  /** For a volume: whether it has btrfs. */
  readonly isProtected?: boolean
  /** The last transfer of a standby that has a complete copy. */
  readonly received?: GuestFact['received']
  /** What is wrong with the guest, such as a full disk or a failing health check. */
  readonly problem?: string
  readonly problemCode?: ProblemCode
  readonly program?: ProgramFacts
}

/** `cpuSeconds` counts from the start of the guest. */
export interface Usage {
  readonly cpuSeconds: number
  readonly memoryBytes: number
}

/** The target of a live migration. */
export interface Peer {
  /** Address of the other node. */
  readonly host: string
  /** The ports that `receive` has returned on that node. */
  readonly ports: Readonly<Record<string, number>>
  /** The key with which the two nodes encrypt this move. */
  readonly key: Buffer
}

/** A live migration has failed in a way that another attempt would repeat. The guest runs where it was. */
export class MoveRefusedError extends Error {}

/** The disks of a guest are copied or replaced now. */
export class DisksBusyError extends Error {}

/** The guest needs another one, which does not run yet. */
export class WaitingError extends Error {}

/** A failure on whose kind a remedy or another node depends. */
export class CodedError extends Error {
  readonly problemCode: ProblemCode

  constructor(problemCode: ProblemCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.problemCode = problemCode
  }
}

export const problemCodeOf = (error: unknown): ProblemCode =>
  error instanceof CodedError ? error.problemCode : error instanceof Error ? problemCodeOf(error.cause) : 'other'

export type Machine = Readonly<Record<string, number>>

export interface LiveMigration<V = PublishedVm> {
  /**
   * Receive a guest: make its disks, listen, and return the TCP ports. The guest is `incoming`, and `held` when it is
   * complete. It never resumes by itself.
   */
  readonly receive: (guest: Guest<V>, key: Buffer, machine?: Machine) => Promise<Readonly<Record<string, number>>>
  /** What `receive` must know of a guest that runs, besides its definition. */
  readonly machineOf?: (place: GuestPlace<V>) => Machine
  /**
   * Send a running guest. Resolves when the guest is complete at the other node, and `held` here. If this throws, the
   * guest keeps running here. A call after an interruption continues the migration, or begins it again. A guest that
   * was `held` once never resumes by itself.
   */
  readonly send: (guest: Guest<V>, to: Peer, say?: (progress: string) => void) => Promise<void>
}

export interface Driver<V = PublishedVm> {
  /** What connects its guests to a network. */
  readonly device: 'tap' | 'veth'
  /** Why this node cannot run such guests, and what to do; null when it can. */
  readonly problem: () => Promise<string | null>
  /** What its guests can ask for on this node. */
  readonly features?: () => Promise<readonly string[]>
  /** Make the disks of a new installation. They count as complete when this resolves. */
  readonly provision: (guest: Guest<V>) => Promise<void>
  /** Delete the disks, so that nothing can be read from them. */
  readonly deprovision: (place: GuestPlace<V>) => Promise<void>
  /**
   * SHA-256 of the image that these disks need, whatever the definition says by now; null for none. Absent if they
   * never need one.
   */
  readonly imageOf?: (place: Pick<GuestPlace<V>, 'disks'>) => string | null
  /**
   * The file among the disks that may contain a file system which this node mounts, and its mount point during a move.
   * A move sends the files in it, and never the file system itself.
   */
  readonly fileSystem?: { readonly name: string; readonly pointOf: (place: GuestPlace<V>) => string }
  /** Look at disks that have arrived from another node. @throws when they could lead to other files of this one */
  readonly checkDisks?: (place: GuestPlace<V>) => void
  /** Do slow preparations on the target of a move, while the guest still runs elsewhere and has no disks here. */
  readonly prepare?: (guest: Guest<V>) => Promise<void>
  /** Write what the guest is started with. */
  readonly define: (guest: Guest<V>) => Promise<void>
  /** Remove what `define` has written. */
  readonly undefine: (place: GuestPlace<V>) => Promise<void>
  /** Resolves when the guest runs. */
  readonly start: (guest: Guest<V>) => Promise<void>
  /** End the guest by force. Resolves when it has ended. */
  readonly stop: (place: GuestPlace<V>) => Promise<void>
  /** Ask the guest to shut down, without waiting for that. */
  readonly shutdown: (place: GuestPlace<V>) => Promise<void>
  /** Let a `held` guest continue. */
  readonly resume: (place: GuestPlace<V>) => Promise<void>
  readonly status: (place: GuestPlace<V>) => Promise<Process>
  /** Time after which `status` should be called again, if that is sooner than usual. */
  readonly nextLookMs?: (place: Pick<GuestPlace<V>, 'directory'>) => number | undefined
  /** Whether something else than its own process uses the disks, as a container does with a volume. */
  readonly isInUse?: (place: GuestPlace<V>) => boolean
  /** Open the console, which takes writes as typed input. It ends with the guest; closing it leaves the guest alone. */
  readonly console: (place: GuestPlace<V>) => Promise<GuestConsole>
  /** The files with the guest's output, also while it is stopped. The driver limits their size. */
  readonly output?: (place: Pick<GuestPlace<V>, 'directory'>) => OutputFiles
  /** Run a program in a guest that runs. */
  readonly execute?: (place: GuestPlace<V>, request: ProgramRequest) => Program
  /** Run the program of a guest that waits for its client. */
  readonly attach?: (place: GuestPlace<V>, request: ProgramRequest) => Program
  /** Connect to a TCP port of the guest itself. */
  readonly dial?: (place: GuestPlace<V>, port: number, signal: AbortSignal) => Promise<Socket>
  /** The CPU time and memory that the guest uses; null when it does not run. */
  readonly usage?: (place: Pick<GuestPlace<V>, 'vm' | 'directory'>) => Usage | null
  /** Where the guest listens for TCP. */
  readonly listeners?: (place: Pick<GuestPlace<V>, 'directory'>) => readonly Endpoint[]
  /** Absent if guests must be stopped to be moved. */
  readonly migration?: LiveMigration<V>
  readonly snapshots?: Snapshots<V>
}

export interface Snapshot {
  readonly name: string
  readonly createdAt: string
  readonly bytes: number
}

/**
 * Copies of all disks at one moment. They are in directories in `disks`, so they move with the guest. Only one snapshot
 * of a guest is changed at a time.
 */
export interface Snapshots<V = PublishedVm> {
  /** This also works while the guest runs. */
  readonly create: (place: GuestPlace<V>, name: string) => Promise<void>
  /** This works only while the guest is stopped. */
  readonly restore: (place: GuestPlace<V>, name: string) => Promise<void>
  readonly remove: (place: GuestPlace<V>, name: string) => Promise<void>
  readonly list: (place: GuestPlace<V>) => Promise<readonly Snapshot[]>
}

export interface TerminalSize {
  readonly rows: number
  readonly columns: number
}

export interface GuestConsole extends Duplex {
  readonly resize?: (size: TerminalSize) => Promise<void>
  /** The exit code of the shell with which the console has ended. */
  readonly exitCode?: number | undefined
}

export interface OutputFiles {
  /** The oldest first; any may be missing. The last one grows, and may be replaced or emptied. */
  readonly paths: readonly string[]
  /**
   * Parses a line of these files, if they have a format; null skips the line. Texts are Latin-1, a character a byte.
   */
  readonly decode?: (line: string) => OutputPiece | null
  /** A text file with what its health check printed when it was last unhealthy. */
  readonly failedCheck?: string
}

/** A line that a guest has printed, or a part of one. */
export interface OutputPiece {
  readonly time?: string
  readonly text: string
  readonly isComplete: boolean
}

export interface ProgramRequest {
  /** By default, the guest's own command runs. */
  readonly command?: readonly string[]
  readonly user?: { readonly uid: number; readonly gid: number } | undefined
  /** Variables as NAME=VALUE, which replace those of the guest. */
  readonly env?: readonly string[] | undefined
  /** With a terminal, all output is in `stdout`. */
  readonly terminal?: TerminalSize | undefined
}

export interface Program {
  readonly stdin: Writable
  readonly stdout: Readable
  readonly stderr: Readable
  /** Its exit code, once its output is read. Never rejects. */
  readonly exit: Promise<number>
  readonly resize: (size: TerminalSize) => Promise<void>
  /** End it, if it still runs. */
  readonly kill: () => void
}

export type ReportProgress = (progress: string) => void
