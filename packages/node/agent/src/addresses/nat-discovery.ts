/**
 * Finds the members behind NAT, and tells all nodes. A member is behind NAT if its connection to the leader comes from
 * an address that it neither has nor advertises, and the leader cannot dial it.
 *
 * The leader keeps the table, and asks the members to fetch it when it has changed. A feed would make every cluster
 * exchange digests, while this sends nothing as long as the table is empty. Each node stores its copy, so that a new
 * leader continues from it, and roles see no change when their agent restarts.
 */
import { readFileSync } from 'node:fs'
import { HivemindError, type NodeId } from '@hivemind/base'
import { addressesOf, clusterStatus, type Input, type Kernel } from '@hivemind/kernel'
import { type Net, type PeerStatus, splitAddress } from '@hivemind/net'
import type { PeerCalls } from '../calls/peer-calls.ts'
import type { Input as CallInput, CallName, Handlers, Output } from '../calls/table.ts'
import type { Logger } from '../os/logging.ts'
import type { DataDirectory } from '../storage/data-directory.ts'
import { decodeNatTable, encodeNatTable, hiddenNodes, mayBeTranslated, type NatTable, NO_NAT } from './nat-table.ts'
import { ownAddresses } from './node-addresses.ts'

const FILE = 'nat.json'
/** Long enough for the leader to dial the caller back. */
const CALL_MS = 4_000
/** A member behind NAT is checked again, since one lost packet or a closed firewall may have put it there. */
const RECHECK_MS = 60_000
const EMPTY = encodeNatTable(NO_NAT)

interface NatDiscoveryOptions {
  readonly kernel: Kernel
  readonly runtime: { feed(input: Input): void }
  readonly calls: Pick<PeerCalls, 'ask'>
  readonly log: Pick<Logger, 'info'>
  readonly net: Pick<Net, 'peers' | 'findAddressError' | 'setBehindNat'>
  readonly directory: Pick<DataDirectory, 'file' | 'writeFile'>
}

/** The latest check of a member, and the addresses for which it holds. */
interface Check {
  readonly addresses: string
  readonly atMs: number
  readonly done: Promise<void>
}

export class NatDiscovery {
  readonly #options: NatDiscoveryOptions
  readonly #checks = new Map<NodeId, Check>()
  /** On the leader: the text that each member has fetched. */
  readonly #fetchedBy = new Map<NodeId, string>()
  #table = NO_NAT
  #text = EMPTY
  /** The table that the kernel was given last. */
  #ofKernel = NO_NAT
  /** The leader whose table this node has. */
  #source: NodeId | null = null
  #fetching: Promise<unknown> = Promise.resolve()
  /** Null while a node that joins has not asked. */
  #firstFetch: Promise<unknown> | null
  #isStopped = false

  constructor(options: NatDiscoveryOptions) {
    this.#options = options
    const { kernel, directory } = options
    this.#firstFetch = kernel.phase === 'joining' ? null : Promise.resolve()
    this.#use(readTable(directory.file(FILE)))
  }

  readonly handlers: Handlers<'has-address' | 'nat-table' | 'nat-changed'> = {
    'has-address': address => ownAddresses().includes(address),
    'nat-table': async (_, from) => await this.#tableFor(from),
    'nat-changed': async (_, from) => await this.#fetch(from)
  }

  get table(): NatTable {
    return this.#table
  }

  /** Wait until a node that has just joined knows whether it is behind NAT. Only the first question takes time. */
  async whenChecked(): Promise<void> {
    const { kernel } = this.#options
    const { leader } = clusterStatus(kernel)
    if (kernel.phase === 'member' && leader !== null) this.#firstFetch ??= this.#fetch(leader.id)
    await this.#firstFetch
  }

  /** Call it every few seconds. */
  async run(): Promise<void> {
    const { kernel } = this.#options
    if (this.#table.size > 0) this.#updateNet() // The voters may have changed.
    await this.whenChecked()
    const leader = clusterStatus(kernel).leader?.id ?? null
    if (leader !== this.#source) this.#source = null
    if (leader === kernel.self) return await this.#lead()
    this.#checks.clear()
    this.#fetchedBy.clear()
    // A new leader with an empty table announces nothing.
    const isInDoubt = this.#source === null && this.#table.size > 0
    if (isInDoubt && leader !== null && kernel.open.has(leader)) await this.#fetch(leader)
  }

  stop(): void {
    this.#isStopped = true
  }

  async #lead(): Promise<void> {
    const {
      kernel: { self, control, listen },
      net,
      runtime
    } = this.#options
    for (const known of [this.#checks, this.#fetchedBy])
      for (const id of known.keys()) if (!control.members.has(id)) known.delete(id)
    for (const id of this.#table.keys()) if (!control.members.has(id)) this.#record(id, undefined)
    // Nobody checks the leader. If it advertises its router by now, its port has been forwarded.
    if (!mayBeTranslated(this.#table.get(self) ?? '', listen)) this.#record(self, undefined)
    if (this.#ofKernel !== this.#table) runtime.feed({ type: 'behind-nat', members: [...this.#table.keys()] })
    this.#ofKernel = this.#table
    const peers = net.peers().filter(({ id, connected }) => connected && control.members.has(id))
    await Promise.all(peers.map(peer => this.#check(peer)))
    const outdated = peers.filter(({ id }) => (this.#fetchedBy.get(id) ?? EMPTY) !== this.#text)
    await Promise.all(
      outdated.map(async ({ id }) => {
        if ((await this.#ask(id, 'nat-changed', null)) !== true) this.#fetchedBy.set(id, 'unknown')
      })
    )
  }

  /** @returns null unless this node leads */
  async #tableFor(member: NodeId): Promise<string | null> {
    const { kernel, net } = this.#options
    if (kernel.leadsFrom === 0) return null
    const peer = this.#checks.has(member) ? undefined : net.peers().find(({ id }) => id === member)
    await (peer === undefined ? this.#checks.get(member)?.done : this.#check(peer))
    this.#fetchedBy.set(member, this.#text)
    return this.#text
  }

  /** Check a member if that is due. A leader that is behind NAT itself cannot tell how others see its neighbours. */
  #check({ id, remoteAddress }: PeerStatus): Promise<void> | undefined {
    const { kernel } = this.#options
    const member = kernel.control.members.get(id)
    const isNeighbour = this.#table.has(id) && this.#table.get(id) === this.#table.get(kernel.self)
    if (member === undefined || remoteAddress === undefined || isNeighbour) return undefined
    const advertised = addressesOf(kernel, member)
    const addresses = `${remoteAddress} ${advertised}`
    const atMs = performance.now()
    const last = this.#checks.get(id)
    if (last?.addresses === addresses && (!this.#table.has(id) || atMs - last.atMs < RECHECK_MS)) return last.done
    // A member with a new connection may have restarted without its copy.
    if (last !== undefined && last.addresses !== addresses && this.#table.size > 0) this.#fetchedBy.set(id, 'unknown')
    const observed = splitAddress(remoteAddress).host
    const done: Promise<void> = this.#isBehindNat(id, observed, advertised).then(isBehindNat => {
      if (this.#checks.get(id)?.done !== done) return
      if (isBehindNat === null) this.#checks.delete(id)
      else this.#record(id, isBehindNat ? observed : undefined)
    })
    this.#checks.set(id, { addresses, atMs, done })
    return done
  }

  /**
   * The member is asked last: its answer shows that the dial has not failed because it is down.
   *
   * @returns null if it does not answer
   */
  async #isBehindNat(id: NodeId, observed: string, advertised: readonly string[]): Promise<boolean | null> {
    try {
      if (!mayBeTranslated(observed, advertised)) return false
      if ((await this.#options.net.findAddressError(id, advertised)) === undefined) return false
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
      return null
    }
    const hasAddress = await this.#ask(id, 'has-address', observed)
    return typeof hasAddress === 'boolean' ? !hasAddress : null
  }

  #record(id: NodeId, router: string | undefined): void {
    if (this.#table.get(id) === router) return
    const { kernel, log } = this.#options
    const table = new Map(this.#table)
    if (router === undefined) table.delete(id)
    else table.set(id, router)
    const fields = { peer: id, name: kernel.control.members.get(id)?.name, router }
    log.info(fields, router === undefined ? 'peer is no longer behind NAT' : 'peer is behind NAT')
    this.#store(table)
  }

  /** One at a time, so that no older answer replaces a newer one. @returns whether the leader has sent its table */
  #fetch(leader: NodeId): Promise<boolean> {
    const fetched = this.#fetching.then(async () => {
      if (!this.#options.kernel.control.members.has(leader)) return false
      const text = await this.#ask(leader, 'nat-table', null)
      if (text === null) return false
      this.#source = leader
      if (text !== this.#text) this.#store(decodeNatTable(text))
      return true
    })
    this.#fetching = fetched
    return fetched
  }

  /** @returns null without an answer; a later run asks again */
  async #ask<Name extends CallName>(to: NodeId, name: Name, input: CallInput<Name>): Promise<Output<Name> | null> {
    return await this.#options.calls.ask(to, name, input, AbortSignal.timeout(CALL_MS)).catch(() => null)
  }

  #store(table: NatTable): void {
    if (this.#isStopped) return
    this.#use(table)
    try {
      this.#options.directory.writeFile(FILE, `${this.#text}\n`)
    } catch {
      /* The disk is full. After a restart the node fetches the table again. */
    }
  }

  #use(table: NatTable): void {
    this.#table = table
    this.#text = encodeNatTable(table)
    this.#updateNet()
  }

  #updateNet(): void {
    const {
      kernel: { self, control },
      net
    } = this.#options
    net.setBehindNat(hiddenNodes(this.#table, self, control.voters))
  }
}

function readTable(path: string): NatTable {
  try {
    return decodeNatTable(readFileSync(path, 'utf8'))
  } catch {
    return NO_NAT
  } // Most clusters have no such file.
}
