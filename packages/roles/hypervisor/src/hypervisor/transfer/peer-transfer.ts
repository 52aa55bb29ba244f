/** Exchanges images and disks with other hypervisors, encrypted with a key that only they have. */

import { once } from 'node:events'
import type { Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { diskLabelOf, moveLabelOf } from '@hivemind/contracts'
import { fetchFromAny } from '@hivemind/system/transfer'
import PQueue from 'p-queue'
import type { Vm } from '../../shared/vm.ts'
import { fetchDisks } from './disks.ts'
import { FileClient, fetchFile } from './file-client.ts'
import { makeFileServer, type ServedFiles } from './file-server.ts'
import { type DiskTarget, deriveKey, diskUrlPath, imagePath } from './protocol.ts'
import type { Source } from './sources.ts'
import { STALL_MS } from './standby-protocol.ts'

export interface ImageRequest {
  readonly sha256: string
  /** For a layer: SHA-256 of images that have it. Nodes only say which images they have. */
  readonly partOf?: readonly string[]
  /** Where the image is written. An interrupted fetch is resumed from `PATH.part`. */
  readonly path: string
  readonly signal: AbortSignal
  /** Called with the number of bytes that have arrived, and the size. */
  readonly progress?: (doneBytes: number, bytes: number) => void
}

/** What `PeerTransfer` needs of the node. */
export interface PeerTransferOptions extends ServedFiles {
  readonly self: () => string
  /** The secret that all hypervisors have. */
  readonly secret: () => Promise<Buffer>
  /** Other nodes that have the image. */
  readonly imageSources: (sha256: string) => readonly Source[]
  /** Is called when the server's port has changed. */
  readonly changed: () => void
}

const SERVER_PURPOSE = 'files'
/** Further fetches wait, so that the running ones end sooner. */
const FETCHES_MAX = 4
const PROBE_MS = 10_000

export class PeerTransfer {
  readonly #node: PeerTransferOptions
  readonly #queue = new PQueue({ concurrency: FETCHES_MAX })
  #server: Server | null = null
  /** Where the server listens, or tries to. */
  #wanted = ''
  #inTunnel: { readonly address: string; readonly server: Server } | null = null
  #key: Buffer | null = null
  #problem = ''

  constructor(node: PeerTransferOptions) {
    this.#node = node
  }

  /** Where others fetch files; 0 while they cannot. */
  get port(): number {
    return (this.#server?.address() as AddressInfo | null)?.port ?? 0
  }

  /** Serve files at this address. Does nothing when that is so already. */
  async serve(address: string, port: number): Promise<void> {
    const wanted = `${address} ${port}`
    if (wanted === this.#wanted) return
    this.close()
    this.#wanted = wanted
    try {
      this.#key = await this.keyFor(SERVER_PURPOSE)
      const server = makeFileServer(this.#node, () => this.#key)
      await listen(server, address, port)
      if (this.#wanted !== wanted) return void server.close()
      this.#server = server
      this.#problem = ''
      this.#node.changed()
    } catch (error) {
      if (this.#wanted === wanted) this.#wanted = ''
      this.#warnOnce(error as Error)
    }
  }

  /** Also serve at this node's address in the tunnel, under the port that `serve` has got. Undefined ends that. */
  serveInTunnel(address: string | undefined): void {
    if (address === this.#inTunnel?.address) return
    closeServer(this.#inTunnel?.server)
    this.#inTunnel = null
    const bound = this.#server?.address() as AddressInfo | undefined
    if (address === undefined || bound === undefined || bound.address === '::') return
    const server = makeFileServer(this.#node, () => this.#key)
    this.#inTunnel = { address, server }
    server.listen({ port: bound.port, host: address }).on('error', error => {
      if (this.#inTunnel?.server === server) this.serveInTunnel(undefined) // The next call tries again.
      this.#warnOnce(error)
    })
  }

  /** Derive the key of the server again, because the secret may have changed. */
  async refreshKey(): Promise<void> {
    if (this.#server !== null) this.#key = await this.keyFor(SERVER_PURPOSE).catch(() => this.#key)
  }

  close(): void {
    this.#wanted = ''
    this.serveInTunnel(undefined)
    closeServer(this.#server)
    this.#server = null
  }

  /** @throws unless the source answers. Where packets vanish, a fetch with its retries takes a minute to find that */
  async probe(source: Source, signal: AbortSignal): Promise<void> {
    const { name, port, isBehindNat } = source
    if (port === 0) throw new Error(`${name} does not serve its disks yet`)
    const client = new FileClient(source, await this.keyFor(SERVER_PURPOSE), signal, PROBE_MS)
    try {
      await client.probe()
    } catch (error) {
      signal.throwIfAborted()
      const path = isBehindNat ? ', which is behind NAT, through the tunnel' : ` at TCP port ${port}`
      throw new Error(`cannot fetch from ${name}${path}: ${(error as Error).message}`, { cause: error })
    } finally {
      client.close()
    }
  }

  /**
   * Fetch an image from any hypervisor that has it. When this resolves, the file is on the disk and has that hash.
   *
   * @throws when no other node has it, or all of them fail
   */
  async fetchImage({ sha256, partOf = [sha256], path, signal, progress }: ImageRequest): Promise<void> {
    const sources = new Map(partOf.flatMap(image => this.#node.imageSources(image)).map(one => [one.name, one]))
    // The order is random, so that not all nodes ask the same one.
    const shuffled = [...sources.values()].sort(() => Math.random() - 0.5)
    const { direct = [], hidden = [] } = Object.groupBy(shuffled, one => (one.isBehindNat ? 'hidden' : 'direct'))
    await fetchFromAny([...direct, ...hidden], {
      fetchFrom: async source => {
        if (source.isBehindNat) await this.probe(source, signal)
        await this.#fetch(
          source,
          signal,
          async client => await fetchFile(client, imagePath(sha256), { path, sha256, progress })
        )
      },
      describeFailure({ name }, { message }) {
        signal.throwIfAborted()
        return `${name}: ${message}`
      },
      giveUp: failures => new Error(failures.join('; ') || 'no other node has it')
    })
  }

  async fetchDisks(vm: Vm, host: string, port: number, target: DiskTarget, signal: AbortSignal): Promise<void> {
    if (port === 0) throw new Error(`${host} does not serve its disks yet`)
    const { install } = diskLabelOf(vm)
    const source = diskUrlPath({ vm: vm.id, install, move: moveLabelOf(vm), node: this.#node.self() })
    await this.#fetch({ host, port }, signal, async client => await fetchDisks(client, source, target, signal))
  }

  /** A standby does not queue behind images and moves, because it would fall behind. Close the client afterwards. */
  async connectStandby(source: Source, signal: AbortSignal): Promise<FileClient> {
    if (source.isBehindNat) await this.probe(source, signal)
    return new FileClient(source, await this.keyFor(SERVER_PURPOSE), signal, STALL_MS)
  }

  async keyFor(purpose: string): Promise<Buffer> {
    return deriveKey(await this.#node.secret(), purpose)
  }

  async #fetch(
    from: Pick<Source, 'host' | 'port'>,
    signal: AbortSignal,
    run: (client: FileClient) => Promise<void>
  ): Promise<void> {
    await this.#queue.add(
      async () => {
        // The key is replaced when a node is removed, which is just when others fetch the images of its replicas.
        for (;;) {
          const key = await this.keyFor(SERVER_PURPOSE)
          const client = new FileClient(from, key, signal)
          try {
            return await run(client)
          } catch (error) {
            if (signal.aborted || key.equals(await this.keyFor(SERVER_PURPOSE).catch(() => key))) throw error
          } finally {
            client.close()
          }
        }
      },
      { signal }
    )
  }

  #warnOnce({ code, message }: NodeJS.ErrnoException): void {
    if (code === 'HIVE_SECRET_UNKNOWN') return // `placement` writes the secret in a moment.
    const problem = `cannot serve images and disks to other nodes: ${message}`
    if (problem !== this.#problem) this.#node.log('warn', problem)
    this.#problem = problem
  }
}

function closeServer(server: Server | null | undefined): void {
  server?.close()
  server?.closeAllConnections()
}

async function listen(server: Server, address: string, port: number): Promise<void> {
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
