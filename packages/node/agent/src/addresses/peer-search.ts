/**
 * Looks for the cluster while no leader is known: all voters may have moved, and the log only has their old addresses.
 *
 * It tries the addresses in `start.peers` of agent.json: those that the node joined through, which may be host names,
 * and those that an operator has added with `agent start --peer`, also while the agent runs. The operator vouches for
 * the latter (`start.vouched`), until the node has caught up with a leader.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { decodeText, HivemindError, type NodeId, parseJson } from '@hivemind/base'
import { clusterStatus, type Input, isCaughtUp, type Kernel } from '@hivemind/kernel'
import type { Net } from '@hivemind/net'
import type { Logger } from '../os/logging.ts'
import { readSettings } from '../settings.ts'
import type { DataDirectory } from '../storage/data-directory.ts'

interface PeerSearchOptions {
  readonly kernel: Kernel
  readonly net: Pick<Net, 'self' | 'connect' | 'peers'>
  readonly runtime: { readonly feed: (input: Input) => void }
  readonly directory: Pick<DataDirectory, 'path' | 'writeFile'>
  readonly log: Pick<Logger, 'info' | 'warn'>
}

export class PeerSearch {
  readonly #options: PeerSearchOptions
  /** The node that answered at each address. */
  readonly #found = new Map<string, NodeId>()
  #isBusy = false

  constructor(options: PeerSearchOptions) {
    this.#options = options
  }

  /** Try all addresses once, unless there is a leader or the last try still runs. */
  async run(): Promise<void> {
    const { kernel, directory, log } = this.#options
    if (isCaughtUp(kernel)) return this.#endVouching()
    if (this.#isBusy || kernel.phase !== 'member' || clusterStatus(kernel).leader !== null) return
    this.#isBusy = true
    try {
      const { peers = [], vouched = [] } = readSettings(directory.path).start
      await Promise.all(peers.map(address => this.#try(address, vouched.includes(address))))
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
      log.warn({ code: error.code }, error.message)
    } finally {
      this.#isBusy = false
    }
  }

  #endVouching(): void {
    const { directory } = this.#options
    try {
      const settings = parseJson(decodeText(readFileSync(join(directory.path, 'agent.json')))) as { start: object }
      if (!('vouched' in settings.start)) return
      delete settings.start.vouched
      directory.writeFile('agent.json', `${JSON.stringify(settings, null, 2)}\n`)
    } catch {
      // An operator is editing the file, or the disk is full. The next run tries again.
    }
  }

  async #try(address: string, isVouched: boolean): Promise<void> {
    const { net, runtime, log } = this.#options
    const before = this.#found.get(address)
    const isConnected = net.peers().some(({ id, connected }) => connected && id === before)
    const peer = isConnected ? before : await net.connect(address).catch(() => null) // It is tried again.
    if (peer === undefined && isVouched) runtime.feed({ type: 'vouched-stranger', address })
    if (peer === undefined || peer === null) return void this.#found.delete(address)
    if (isVouched) runtime.feed({ type: 'vouched', peer })
    if (isConnected) return
    this.#found.set(address, peer)
    log.info({ peer, address }, 'found a peer at a remembered address')
  }
}
