/** The standbys on this node: when each group of them fetches its next copy, and when one becomes a volume. */
import { randomUUID } from 'node:crypto'
import { hasDisks, linkOf, STANDBY_SECONDS_MIN } from '@hivemind/contracts'
import { backoffMs } from '@hivemind/system'
import { isStandby, type Standby, type Vm } from '../../shared/vm.ts'
import type { Guests } from '../guests/guests.ts'
import type { NodeServices } from '../guests/services.ts'
import { withFileLock, withFileLocks } from '../os/file-lock.ts'
import { Waker } from '../os/waker.ts'
import type { DiskPlace } from '../own-driver.ts'
import type { PeerTransfer } from '../transfer/peer-transfer.ts'
import type { Source } from '../transfer/sources.ts'
import { requestPath, ticketHash } from '../transfer/standby-protocol.ts'
import type { OtherNode } from '../view.ts'
import { volumeFile } from '../volumes/driver.ts'
import { type Journal, readStandby } from '../volumes/standby-record.ts'
import { promote } from './standby-file.ts'
import { isFaultOfFile, Transfer } from './transfer.ts'

const RETRY_MS = { first: 250, most: 30_000 } as const

export interface ReceiverOptions extends Pick<NodeServices, 'self' | 'find' | 'isCurrent' | 'log' | 'changed'> {
  readonly journal: Journal
  readonly guests: Pick<Guests, 'get'>
  readonly others: () => readonly OtherNode[]
  readonly sourceOf: NodeServices['sourceOf']
  readonly transfer: Pick<PeerTransfer, 'connectStandby'>
}

interface Group {
  /** Sorted by id, so that all groups lock their files in the same order. */
  standbys: readonly Standby[]
  readonly end: AbortController
  readonly waker: Waker
  failure: string
  needsNewFiles: boolean
}

/** The complete groups, by the ids of their standbys. A group lacks a member from the start of a promotion. */
function completeGroups(standbys: readonly Standby[]): ReadonlyMap<string, readonly Standby[]> {
  const groups = [...Map.groupBy(standbys, one => linkOf(one).group.join(' ')).values()]
    .filter(members => members[0] && linkOf(members[0]).group.every(id => members.some(one => linkOf(one).id === id)))
    .map(members => members.toSorted((one, other) => (one.id < other.id ? -1 : 1)))
  return new Map(groups.map(members => [members.map(({ id }) => id).join(' '), members]))
}

const handoversOf = ({ standbys }: Group): string => standbys.map(one => linkOf(one).handover).join(' ')
const intervalMsOf = ({ standbys }: Group): number =>
  1_000 * Math.min(...standbys.map(({ standbySeconds = STANDBY_SECONDS_MIN }) => standbySeconds))

export class Receiver {
  readonly #node: ReceiverOptions
  readonly #signal: AbortSignal
  readonly #groups = new Map<string, Group>()
  readonly #work = new Set<Promise<void>>()
  /** The secret with which this node proves its identity to each sender, by the sender's id. */
  readonly #tickets = new Map<string, string>()

  constructor(node: ReceiverOptions, signal: AbortSignal) {
    this.#node = node
    this.#signal = signal
  }

  get ticketHashes(): readonly string[] {
    return [...this.#tickets].map(([node, ticket]) => ticketHash(ticket, node))
  }

  /** @param vms - the guests that the log puts on this node */
  update(vms: readonly Vm[]): void {
    const wanted = completeGroups(vms.filter(vm => this.#isFollowing(vm)))
    for (const [key, group] of this.#groups) {
      group.standbys = wanted.get(key) ?? group.standbys
      group.waker.wake()
      if (wanted.has(key)) continue
      group.end.abort()
      this.#groups.delete(key)
    }
    for (const [key, standbys] of wanted) {
      if (this.#groups.has(key)) continue
      const group = { standbys, end: new AbortController(), waker: new Waker(), failure: '', needsNewFiles: false }
      const work = this.#follow(group).finally(() => this.#work.delete(work))
      this.#groups.set(key, group)
      this.#work.add(work)
    }
  }

  /** Resolves when no file is written any more, after the signal was aborted. */
  async ended(): Promise<void> {
    await Promise.all(this.#work)
  }

  /** Why the last transfer of a standby has failed; empty if it has not. */
  failureOf(id: string): string {
    return [...this.#groups.values()].find(({ standbys }) => standbys.some(one => one.id === id))?.failure ?? ''
  }

  /** Promote a standby that no longer follows a volume. The file lock makes this wait for its last transfer. */
  async promoteIfOrdered(place: DiskPlace): Promise<void> {
    const { vm } = place
    if (isStandby(vm) || !this.#isHere(vm) || readStandby(place) === undefined) return
    await withFileLock(volumeFile(place), async () => {
      await this.#node.journal.replay()
      await promote(place, ({ message }) =>
        this.#node.log('warn', `${vm.name}: cannot delete its old snapshots: ${message}`)
      )
    })
    this.#node.log('info', `${vm.name}: the standby has become a volume`)
  }

  #isHere(vm: Vm): boolean {
    return vm.parent === this.#node.self && hasDisks(vm)
  }
  #isFollowing(vm: Vm | null): vm is Standby {
    return vm !== null && isStandby(vm) && this.#isHere(vm)
  }

  /** An interval counts from the start of a transfer, so a copy is at most one interval and one transfer old. */
  async #follow(group: Group): Promise<void> {
    const signal = AbortSignal.any([this.#signal, group.end.signal])
    for (let failures = 0; !signal.aborted;) {
      const beganMs = performance.now()
      const handovers = handoversOf(group)
      failures = (await this.#attempt(group, signal)) ? 0 : failures + 1
      const retryAtMs =
        performance.now() + backoffMs(failures, RETRY_MS.first, Math.min(RETRY_MS.most, intervalMsOf(group)))
      const leftMs = (): number => (failures > 0 ? retryAtMs : beganMs + intervalMsOf(group)) - performance.now()
      while (!signal.aborted && leftMs() > 0 && handoversOf(group) === handovers)
        await group.waker.sleep(Math.max(0, leftMs()), signal)
    }
  }

  /** @returns whether the group has a new copy */
  async #attempt(group: Group, signal: AbortSignal): Promise<boolean> {
    try {
      const places = this.#placesOf(group)
      if (places === null) return false
      return await withFileLocks(places.map(volumeFile), async () => {
        if (signal.aborted || this.#placesOf(group) === null) return false
        this.#report(group, await this.#transfer(group, places, signal))
        group.needsNewFiles = false
        return true
      })
    } catch (error) {
      group.needsNewFiles = isFaultOfFile(error)
      if (!signal.aborted) this.#report(group, (error as Error).message)
      return false
    }
  }

  /** @returns null unless the workers have found that the log describes the disks of this node */
  #placesOf({ standbys }: Group): readonly DiskPlace[] | null {
    const places = standbys.flatMap(vm => {
      const worker = this.#node.guests.get(vm.id)
      const { state, kept } = worker?.fact ?? {}
      const isKnown = (state === 'installing' || state === 'stopped') && kept === undefined && this.#node.isCurrent(vm)
      return worker !== undefined && isKnown && this.#isFollowing(this.#node.find(vm.id)) ? [worker.placeOf(vm)] : []
    })
    return places.length === standbys.length ? places : null
  }

  async #transfer(group: Group, places: readonly DiskPlace[], signal: AbortSignal): Promise<string> {
    const sender = this.#senderOf(group)
    const ticket = this.#ticketFor(sender.id)
    const client = await this.#node.transfer.connectStandby(sender, signal)
    try {
      return await new Transfer({
        places,
        signal,
        journal: this.#node.journal,
        needsNewFiles: group.needsNewFiles,
        ask: async request => await client.stream(requestPath({ ...request, ticket })),
        committed: () => this.#wake(group)
      }).run()
    } finally {
      client.close()
    }
  }

  #senderOf({ standbys: [first] }: Group): OtherNode & Source {
    const volume = this.#node.find(first === undefined ? '' : linkOf(first).id)
    if (volume === null) throw new Error('its volume is gone')
    const node = this.#node.others().find(({ id }) => id === volume.parent)
    const source = node && this.#node.sourceOf(node)
    if (node?.reachable !== true || source === undefined || node.port === 0)
      throw new Error("its volume's node is unreachable")
    return { ...node, ...source }
  }

  #ticketFor(sender: string): string {
    const ticket = this.#tickets.get(sender) ?? randomUUID()
    this.#tickets.set(sender, ticket)
    this.#node.changed()
    return ticket
  }

  #report(group: Group, failure: string): void {
    if (failure !== '' && failure !== group.failure)
      this.#node.log('warn', `${group.standbys.map(({ name }) => name).join(', ')}: ${failure}`)
    group.failure = failure
    this.#wake(group)
  }

  #wake({ standbys }: Group): void {
    for (const { id } of standbys) this.#node.guests.get(id)?.wake()
  }
}
