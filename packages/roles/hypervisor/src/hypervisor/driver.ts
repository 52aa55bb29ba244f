/**
 * The interface of drivers. Each one runs a kind of guest, such as virtual machines with QEMU.
 *
 * Every function can be interrupted at any moment, also by the end of this process, and is then called again: it finds
 * out what is done and does the rest. Guests must not depend on this process, and must go on when it ends.
 */
import type { Duplex, Readable, Writable } from 'node:stream'
import type { ProgramFacts } from '../shared/run-options.ts'
import type { Vm } from '../shared/vm.ts'
import { type GuestFact } from '../shared/facts.ts'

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
  /** Where they have the names of guests. systemd-resolved sends them no name without a dot. */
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
  /** Of a `rootfs` that was pulled or uploaded, the lowest one first. `path` is then no archive, but a list of them. */
  readonly layers?: readonly ImageLayer[]
  /** With `layers`: the JSON of its OCI configuration. */
  readonly config?: unknown
}

export interface ImageLayer {
  /** A tar archive. */
  readonly path: string
  /** Where the driver `container` unpacks it. That is deleted with the last image that has it. */
  readonly unpacked: string
}

/** A file of this node with the file system of a volume. */
export interface VolumeFile {
  readonly file: string
  /** Of the volume on this node, for its mount points. */
  readonly directory: string
  readonly sizeMiB: number
  readonly grows?: boolean | undefined
}

export interface Guest {
  readonly vm: Vm
  /** For its disks: exists, and is empty before `provision`. It may be shared with other nodes. */
  readonly disks: string
  /** For sockets, logs and what else belongs to a run on this node: exists. */
  readonly directory: string
  readonly image: ImageFile | null
  /** Of a replica: the files of its project. */
  readonly filesImage?: ImageFile
  /** Of a replica, for `define`: the value of its secret. It must not reach a disk or a message. */
  readonly secret?: string
  readonly links: readonly GuestLink[]
  /** @throws unless that volume is on this node now, and stays there */
  readonly volume?: (name: string) => VolumeFile
  readonly signal: AbortSignal
  readonly log: (level: 'info' | 'warn' | 'error', message: string) => void
}

/** What is known before anything of the guest was prepared. */
export type GuestPlace = Pick<Guest, 'vm' | 'disks' | 'directory'>

/** What a driver finds out about the process and the disk of a guest. */
export interface Process {
  /**
   * `incoming`: it receives a guest that still runs elsewhere. `sending`: it was interrupted while it sent one, which
   * is paused. `held`: completely sent or received, and stopped until the log says where it goes on.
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
  /** For a volume: whether it has btrfs. */
  readonly isProtected?: boolean
  /** For a standby that has a complete copy. */
  readonly received?: GuestFact['received']
  /** Why a guest that runs does not go on. */
  readonly problem?: string
  readonly program?: ProgramFacts
}

/** `cpuSeconds` since it has started. */
export interface Usage { readonly cpuSeconds: number, readonly memoryBytes: number }

/** How a guest that runs is moved. */
export interface Peer {
  /** Address of the other node. */
  readonly host: string
  /** As its driver has published them. */
  readonly ports: Readonly<Record<string, number>>
  /** Both nodes have it, and nobody else: for the encryption of this move. */
  readonly key: Buffer
}

/** A live migration has failed in a way that another attempt would repeat. The guest runs where it was. */
export class MoveRefusedError extends Error {}

/** The disks of a guest are copied or replaced now. */
export class DisksBusyError extends Error {}

/** The guest needs another one, which does not run yet. */
export class WaitingError extends Error {}

export type Machine = Readonly<Record<string, number>>

export interface LiveMigration {
  /**
   * Receive a guest: make its disks, listen, and return the TCP ports. The guest is `incoming`, and `held` when it is
   * complete. It never goes on by itself.
   */
  readonly receive: (guest: Guest, key: Buffer, machine?: Machine) => Promise<Readonly<Record<string, number>>>
  /** What `receive` must know of a guest that runs, besides its definition. */
  readonly machineOf?: (place: GuestPlace) => Machine
  /**
   * Send a running guest. Resolves when it is complete at the other node, and `held` here; if it throws, it runs. If
   * that was interrupted, it goes on or begins again. A guest that was `held` once never runs again by itself.
   */
  readonly send: (guest: Guest, to: Peer, say?: (progress: string) => void) => Promise<void>
}

export interface Driver {
  /** What connects its guests to a network. */
  readonly device: 'tap' | 'veth'
  /** Why this node cannot run such guests, and what to do; null when it can. */
  readonly problem: () => Promise<string | null>
  /** What its guests can ask for on this node. */
  readonly features?: () => Promise<readonly string[]>
  /** Make the disks of a new installation. They count as complete when this resolves. */
  readonly provision: (guest: Guest) => Promise<void>
  /** Delete the disks, so that nothing can be read from them. */
  readonly deprovision: (place: GuestPlace) => Promise<void>
  /**
   * SHA-256 of the image that these disks need, whatever the definition says by now; null for none. Absent if they
   * never need one.
   */
  readonly imageOf?: (place: Pick<GuestPlace, 'disks'>) => string | null
  /**
   * The file among its disks that may have a file system which this node mounts, and a place for that during a
   * move. It arrives as files.
   */
  readonly fileSystem?: { readonly name: string, readonly pointOf: (place: GuestPlace) => string }
  /** Look at disks that have arrived from another node. @throws when they could lead to other files of this one */
  readonly checkDisks?: (place: GuestPlace) => void
  /** Do what would delay its start here, while it still runs on another node. It has no disks here yet. */
  readonly prepare?: (guest: Guest) => Promise<void>
  /** Write what the guest is started with. */
  readonly define: (guest: Guest) => Promise<void>
  /** Remove it. */
  readonly undefine: (place: GuestPlace) => Promise<void>
  /** Resolves when it runs. */
  readonly start: (guest: Guest) => Promise<void>
  /** End it without asking. Resolves when it has ended. */
  readonly stop: (place: GuestPlace) => Promise<void>
  /** Ask it to shut down, without waiting for that. */
  readonly shutdown: (place: GuestPlace) => Promise<void>
  /** Let a held guest go on. */
  readonly resume: (place: GuestPlace) => Promise<void>
  readonly status: (place: GuestPlace) => Promise<Process>
  /** Time after which `status` should be called again, if that is sooner than usual. */
  readonly nextLookMs?: (place: Pick<GuestPlace, 'directory'>) => number | undefined
  /** Whether something else than its own process uses the disks, as a container does with a volume. */
  readonly isInUse?: (place: GuestPlace) => boolean
  /** Its console: what is written to it is typed. It ends with the guest, and closing it changes nothing. */
  readonly console: (place: GuestPlace) => Promise<GuestConsole>
  /** Where its output is, also while it does not run. The driver limits their size. */
  readonly output?: (place: Pick<GuestPlace, 'directory'>) => OutputFiles
  /** Run a program in a guest that runs. */
  readonly execute?: (place: GuestPlace, request: ProgramRequest) => Program
  /** Run the program of a guest that waits for its client. */
  readonly attach?: (place: GuestPlace, terminal: TerminalSize | undefined) => Program
  /** What it uses of the node; null when it does not run. */
  readonly usage?: (place: Pick<GuestPlace, 'vm' | 'directory'>) => Usage | null
  /** Absent if guests must be stopped to be moved. */
  readonly migration?: LiveMigration
  readonly snapshots?: Snapshots
}

export interface Snapshot { readonly name: string, readonly createdAt: string, readonly bytes: number }

/**
 * Copies of all disks at one moment. They are in directories in `disks`, so they move with the guest. A guest has one
 * change of them at a time.
 */
export interface Snapshots {
  /** Also while it runs. */
  readonly create: (place: GuestPlace, name: string) => Promise<void>
  /** Only while it is stopped. */
  readonly restore: (place: GuestPlace, name: string) => Promise<void>
  readonly remove: (place: GuestPlace, name: string) => Promise<void>
  readonly list: (place: GuestPlace) => Promise<readonly Snapshot[]>
}

export interface TerminalSize { readonly rows: number, readonly columns: number }

export interface GuestConsole extends Duplex {
  readonly resize?: (size: TerminalSize) => Promise<void>
  /** Of the shell with which it has ended. */
  readonly exitCode?: number | undefined
}

export interface OutputFiles {
  /** The oldest first; any may be missing. The last one grows, and may be replaced or emptied. */
  readonly paths: readonly string[]
  /** Reads a line of them, if they have a format; null skips it. Texts have a character for each byte. */
  readonly decode?: (line: string) => OutputPiece | null
  /** A text file with what its health check printed when it was last unhealthy. */
  readonly failedCheck?: string
}

/** A line that a guest has printed, or a part of one. */
export interface OutputPiece { readonly time?: string, readonly text: string, readonly isComplete: boolean }

export interface ProgramRequest {
  /** By default that of the guest. */
  readonly command?: readonly string[]
  readonly user?: { readonly uid: number, readonly gid: number } | undefined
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

/** A guest that is on this node. */
export interface SnapshotGuest {
  readonly place: GuestPlace
  readonly startedWith: Readonly<Record<string, unknown>>
  readonly snapshots: Snapshots
  /** Ids of the guests of the node whose snapshots are being changed. They do not begin to move meanwhile. */
  readonly changing: Set<string>
  /** Its files have changed. */
  readonly wake: () => void
}
