/** Exchanges images and disks with other hypervisors, encrypted with a key that only they have. */

import { once } from 'node:events'
import type { Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import PQueue from 'p-queue'
import type { Vm } from '../../shared/vm.ts'
import type { DiskTarget, Transfer } from '../guests/services.ts'
import { STALL_MS, type StandbyRequest } from '../standbys/protocol.ts'
import { fetchDisks } from './fetch-disks.ts'
import { fetchFile } from './fetch-file.ts'
import { FileClient } from './file-client.ts'
import { makeFileServer } from './file-server.ts'
import { diskPath, imagePath } from './protocol.ts'
import { deriveKey } from './secure-channel.ts'
import { fetchFromAny } from '@hivemind/system/transfer'

/** A hypervisor that serves files. */
export interface Source { readonly name: string, readonly host: string, readonly port: number }

export interface ImageRequest {
  readonly sha256: string
  /** For a layer: SHA-256 of images that have it. Nodes only say which images they have. */
  readonly partOf?: readonly string[]
  /** Where it is written. What an interrupted fetch has left in `PATH.part` is used. */
  readonly path: string
  readonly signal: AbortSignal
  /** Called with the number of bytes that have arrived, and the size. */
  readonly progress?: (doneBytes: number, bytes: number) => void
}

/** What another node asks for. */
export interface DiskCopy {
  /** Id of the guest. */
  readonly vm: string
  readonly install: number
  readonly move: number
  /** The node that the guest moves to. */
  readonly node: string
}

export interface OfferedDisks {
  readonly directory: string
  /** Of the guest on this node, for mount points. */
  readonly guestDirectory: string
  /** Then the disks change, and only the directories beside them can be read. */
  readonly isRunning: boolean
  /** Name of the file that is also offered as the files in it. */
  readonly fileSystem?: string | undefined
}

/** Sends the answer to a request. The signal closes the connection, however slowly the other node reads. */
export type SendStream = (content: AsyncIterable<Buffer>, signal: AbortSignal) => Promise<void>

/** What it needs of the node. */
export interface TransferNeeds {
  readonly self: () => string
  /** The secret that all hypervisors have. */
  readonly secret: () => Promise<Buffer>
  /** The file with this hash, complete; null when the node does not have it. */
  readonly imageFile: (sha256: string) => string | null
  /** Other nodes that have the image. */
  readonly imageSources: (sha256: string) => readonly Source[]
  /** Null when the guest does not move to that node now. */
  readonly disksOf: (copy: DiskCopy) => OfferedDisks | null
  /** @throws unless the request comes from the node of those standbys */
  readonly answerStandby?: (request: StandbyRequest, send: SendStream, signal: AbortSignal) => Promise<void>
  readonly log: (level: 'info' | 'warn' | 'error', message: string) => void
  /** The port has changed. */
  readonly changed: () => void
}

const SERVER_PURPOSE = 'files'
/** Others wait, so that those which were begun end sooner. */
const FETCHES_MAX = 4

export class PeerTransfer implements Transfer {
  readonly #needs: TransferNeeds
  readonly #queue = new PQueue({ concurrency: FETCHES_MAX })
  #server: Server | null = null
  /** Where the server listens, or tries to. */
  #wanted = ''
  #key: Buffer | null = null
  #problem = ''

  constructor (needs: TransferNeeds) { this.#needs = needs }

  /** Where others fetch files; 0 while they cannot. */
  get port (): number { return (this.#server?.address() as AddressInfo | null)?.port ?? 0 }

  /** Serve files at this address. Does nothing when that is so already. */
  async serve (address: string, port: number): Promise<void> {
    const wanted = `${address} ${port}`
    if (wanted === this.#wanted) return
    this.close()
    this.#wanted = wanted
    try {
      this.#key = await this.keyFor(SERVER_PURPOSE)
      const server = makeFileServer(this.#needs, () => this.#key)
      await listen(server, address, port)
      if (this.#wanted !== wanted) return void server.close()
      this.#server = server
      this.#problem = ''
      this.#needs.changed()
    } catch (error) {
      if (this.#wanted === wanted) this.#wanted = ''
      this.#complain(error as Error)
    }
  }

  /** Somebody may have changed the secret. */
  async refreshKey (): Promise<void> { this.#key = await this.keyFor(SERVER_PURPOSE).catch(() => this.#key) }

  close (): void {
    this.#wanted = ''
    this.#server?.close()
    this.#server?.closeAllConnections()
    this.#server = null
  }

  /**
   * Fetch an image from any hypervisor that has it. When this resolves, the file is on the disk and has that hash.
   *
   * @throws when no other node has it, or all of them fail
   */
  async fetchImage ({ sha256, partOf = [sha256], path, signal, progress }: ImageRequest): Promise<void> {
    const sources = new Map(partOf.flatMap(image => this.#needs.imageSources(image)).map(one => [one.name, one]))
    // In any order, so that not all nodes ask the same one.
    await fetchFromAny([...sources.values()].sort(() => Math.random() - 0.5), {
      fetchFrom: async source => await this.#fetch(source, signal, async client =>
        await fetchFile(client, imagePath(sha256), { path, sha256, progress })),
      describeFailure ({ name }, { message }) {
        signal.throwIfAborted()
        return `${name}: ${message}`
      },
      giveUp: failures => new Error(failures.join('; ') || 'no other node has it')
    })
  }

  async fetchDisks (vm: Vm, host: string, port: number, target: DiskTarget, signal: AbortSignal): Promise<void> {
    if (port === 0) throw new Error(`${host} does not serve its disks yet`)
    const source = diskPath({ vm: vm.id, install: vm.install, move: vm.move, node: this.#needs.self() })
    await this.#fetch({ host, port }, signal, async client => await fetchDisks(client, source, target, signal))
  }

  /** A standby does not queue behind images and moves, because it would fall behind. Close the client afterwards. */
  async connectStandby (source: Source, signal: AbortSignal): Promise<FileClient> {
    return new FileClient(source, await this.keyFor(SERVER_PURPOSE), signal, STALL_MS)
  }

  async keyFor (purpose: string): Promise<Buffer> { return deriveKey(await this.#needs.secret(), purpose) }

  async #fetch (
    from: Pick<Source, 'host' | 'port'>, signal: AbortSignal, run: (client: FileClient) => Promise<void>
  ): Promise<void> {
    await this.#queue.add(async () => {
      const client = new FileClient(from, await this.keyFor(SERVER_PURPOSE), signal)
      try { await run(client) } finally { client.close() }
    }, { signal })
  }

  #complain ({ code, message }: NodeJS.ErrnoException): void {
    if (code === 'HIVE_SECRET_UNKNOWN') return // `placement` writes it in a moment.
    const problem = `cannot serve images and disks to other nodes: ${message}`
    if (problem !== this.#problem) this.#needs.log('warn', problem)
    this.#problem = problem
  }
}

async function listen (server: Server, address: string, port: number): Promise<void> {
  try {
    server.listen({ port, host: address })
    await once(server, 'listening')
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    // The address that others use may belong to a router in front of this node.
    if (code === 'EADDRNOTAVAIL') server.listen({ port })
    // All nodes of a cluster on one machine have the same address.
    else if (code === 'EADDRINUSE' && /^127\.|^::1$/.test(address)) server.listen({ port: 0, host: address })
    else throw error
    await once(server, 'listening')
  }
}
