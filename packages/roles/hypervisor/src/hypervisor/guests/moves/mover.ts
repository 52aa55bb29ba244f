/**
 * Performs the long steps of a move: prepares for a guest, sends it, receives it, or fetches its disks. A step reports
 * its progress, and is aborted when the order in the log changes. A move that keeps failing is given up.
 *
 * The other node may be compromised, so the disks and the definition that it sends are checked on arrival.
 */

import { randomInt } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { diskLabelOf, isCopyForMove, moveLabelOf, moveOf } from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import type { MoveFact } from '../../../shared/facts.ts'
import { type Declared, leavesFilesBehind, startDefinition, type Vm, withDefinition } from '../../../shared/vm.ts'
import { DisksBusyError, MoveRefusedError, type ReportProgress } from '../../driver.ts'
import { usedBytes } from '../../os/files.ts'
import { UnpackError } from '../../os/tar.ts'
import { ChangedDiskError } from '../../os/untrusted-paths.ts'
import type { Driver, Guest, GuestPlace } from '../../own-driver.ts'
import { freeBytesAt } from '../../volumes/mounts.ts'
import { shortDefinition } from '../guest-report.ts'
import type { GuestFile } from '../record.ts'
import type { MovePeer, NodeServices } from '../services.ts'
import type { Action } from '../step.ts'
import { expectRoomForDisks, Preparation } from './preparation.ts'

/**
 * Connects what the guest needs on this node.
 *
 * @param image - name or SHA-256; by default the one that its disks need
 */
export type Prepare = (place: GuestPlace, driver: Driver, image?: string) => Promise<Guest>

/** The key of a random number among the ports in a fact. It tells apart two attempts that listen on the same ports. */
const ATTEMPT = 'attempt'

/** What a running step works with. */
interface Work {
  readonly peer: MovePeer
  readonly signal: AbortSignal
  readonly say: ReportProgress
}

export class Mover {
  readonly preparation = new Preparation()
  readonly #file: GuestFile
  readonly #node: NodeServices
  readonly #signal: AbortSignal
  readonly #prepare: Prepare
  #current: { readonly vm: Vm; readonly end: AbortController } | null = null
  /** Ports to which the guest was sent completely, as JSON. */
  #sentTo = ''
  readonly #failures = new MoveFailures()
  /** Number of the move that this node has given up. */
  refused = 0

  constructor(file: GuestFile, node: NodeServices, signal: AbortSignal, prepare: Prepare) {
    this.#file = file
    this.#node = node
    this.#signal = signal
    this.#prepare = prepare
  }

  /** The order may have changed: end a step that is not wanted any more. */
  update(): void {
    if (this.#current === null) return
    const { vm: before, end } = this.#current
    const vm = this.#node.find(before.id)
    if (vm === null || moveOf(vm)?.number !== moveLabelOf(before) || vm.wanted !== before.wanted) end.abort()
  }

  /**
   * For a moment, the target still offers the ports on which it has received everything. They must not be used again.
   */
  withoutOldPorts(fact: MoveFact): MoveFact {
    const { ports, ...rest } = fact
    return JSON.stringify(ports) === this.#sentTo ? rest : fact
  }

  /** Count a failure during a move, and give the move up if it keeps failing. */
  noteFailure(vm: Vm, error: Error): void {
    const move = moveLabelOf(vm)
    if (this.#failures.add(move, error, performance.now())) this.refused = move
  }

  /** Add what the other node must know besides the state of the move. @returns null while that is not known */
  complete(fact: MoveFact | null, place: GuestPlace, run: number): MoveFact | null {
    const { vm } = place
    if (fact === null) return null
    if (vm.parent !== this.#node.self)
      return { ...fact, prepared: this.preparation.ready === fact.move && this.#node.volumes.arePrepared(vm) }
    const driver = this.#node.driver(vm.driver)
    const image = driver.imageOf?.(place) ?? null
    const told = this.preparation.withNeeds(fact, place, image, this.#isShared(vm))
    if (told?.source !== 'running') return told
    const machine = driver.migration?.machineOf?.(place) ?? {}
    const definition = shortDefinition(this.#file.present?.definition ?? {}) ?? {}
    return { ...told, started: { run, definition, machine, ...(image === null ? {} : { image }) } }
  }

  async run(
    action: Extract<Action, 'send' | 'receive' | 'fetch'> | 'prepare',
    place: GuestPlace,
    driver: Driver,
    say: ReportProgress = () => {}
  ): Promise<void> {
    const { vm } = place
    const peer = this.#node.peerOf(vm)
    if (peer === null) return
    const end = new AbortController()
    const work = { peer, signal: AbortSignal.any([this.#signal, end.signal]), say }
    this.#current = { vm, end }
    try {
      if (action === 'prepare') await this.#getReady(place, driver, work)
      else if (action === 'send') await this.#send(place, driver, work)
      else if (action === 'fetch') await this.#fetch(place, driver, work)
      else await this.#receive(place, driver, work)
    } catch (error) {
      if (end.signal.aborted) return
      if (error instanceof MoveRefusedError) this.refused = moveLabelOf(vm)
      throw error
    } finally {
      this.#current = null
    }
  }

  async #getReady(place: GuestPlace, driver: Driver, { peer, signal, say }: Work): Promise<void> {
    const { vm } = place
    const { fact } = peer
    const { bytes = 0, image } = fact.needs ?? {}
    if (!this.#isShared(vm) && !leavesFilesBehind(vm)) await this.#node.transfer.probe(peer, signal)
    if (image !== undefined) await this.#node.images.get(image, signal, say)
    // In a live migration, the next step connects the networks that the guest was started with.
    if (vm.wanted === 'running' && fact.source !== 'running') {
      const guest = await this.#prepare(place, driver, image)
      say('preparing the next node')
      await driver.prepare?.({ ...guest, signal })
    }
    // The space is checked last, because the image takes space, too.
    await expectRoomForDisks(place, bytes)
    this.preparation.ready = moveLabelOf(vm)
  }

  async #send(place: GuestPlace, driver: Driver, { peer: { fact, host }, signal, say }: Work): Promise<void> {
    // The running process has the definition of its start, and none of the later changes.
    const vm = withDefinition(place.vm, this.#file.present?.definition ?? {})
    const guest = await this.#prepare({ ...place, vm }, driver)
    const key = await this.#keyOf(vm)
    const { [ATTEMPT]: _, ...ports } = fact.ports ?? {}
    await driver.migration?.send({ ...guest, signal }, { host, ports, key }, throttled(say))
    this.#sentTo = JSON.stringify(fact.ports)
  }

  async #receive(place: GuestPlace, driver: Driver, { peer, signal }: Work): Promise<void> {
    const { run = place.vm.run, definition = {}, image, machine } = peer.fact.started ?? {}
    const vm = { ...startedGuest(place.vm, driver, definition), run }
    await this.#clear(place, driver, 'live')
    // Fetch the directories beside the disks, such as snapshots. They do not change while the guest moves.
    if (!this.#isShared(vm)) await fetchChecked(place, driver, peer, this.#node, signal)
    const guest = { ...(await this.#prepare({ ...place, vm }, driver, image)), signal }
    this.#file.write(vm, { definition: startDefinition(vm) })
    await driver.define(guest)
    const ports = await driver.migration?.receive(guest, await this.#keyOf(vm), machine)
    this.#file.write(vm, { ports: { ...ports, [ATTEMPT]: randomInt(2 ** 47) } })
  }

  async #fetch(place: GuestPlace, driver: Driver, { peer, signal, say }: Work): Promise<void> {
    const { vm, disks } = place
    const before = this.#file.present
    const { install } = diskLabelOf(vm)
    if (this.#isShared(vm)) {
      // The guest has ended during a live migration to this node.
      if (before?.copy === 'live') return this.#file.write(vm, { copy: '' })
      throw new MoveRefusedError(`its disks are not in ${disks}, although the storage ${vm.storage} is shared`)
    }
    if (leavesFilesBehind(vm)) {
      await this.#clear(place, driver, 'files')
      await driver.provision({ ...(await this.#prepare(place, driver)), signal })
      return this.#file.write(vm, { install })
    }
    // If the path has broken since the preparation, this fails soon enough for `MoveFailures` to give the move up.
    await this.#node.transfer.probe(peer, signal)
    const isBegun = before?.copy === 'files' && isCopyForMove(vm, { install: before.copied, origin: before.origin })
    if (!isBegun) {
      await this.#clear(place, driver, 'files')
      this.#file.write(vm, { copied: install })
    }
    const copy = fetchChecked(place, driver, peer, this.#node, signal)
    await showCopy(copy, disks, driver.fileSystem?.pointOf(place), peer.fact.needs?.bytes ?? 0, say)
    // Fetch the image before the disks count as complete. The other node may have the last copy, and delete it then.
    const image = driver.imageOf?.(place) ?? null
    if (image !== null) await this.#node.images.get(image, signal, say)
    this.#file.write(vm, { install })
  }

  /** Stop and delete what this node has of the guest, which is out of date. */
  async #clear(place: GuestPlace, driver: Driver, copy: 'live' | 'files'): Promise<void> {
    const { vm } = place
    // This node writes the record before any file, so files without a record are not its own.
    if (this.#file.present === null && !this.#isShared(vm)) checkEmpty(place)
    this.#file.write(vm, { install: 0, copy, copied: 0, origin: moveLabelOf(vm), ports: {} })
    await driver.stop(place)
    if (!this.#isShared(vm)) await driver.deprovision(place)
  }

  #isShared({ storage }: Vm): boolean {
    return this.#node.storage(storage).isShared
  }

  async #keyOf(vm: Vm): Promise<Buffer> {
    return await this.#node.transfer.keyFor(`move ${vm.id} ${moveLabelOf(vm)}`)
  }
}

const PROGRESS_MS = 2_000

/** Each message reaches the whole cluster, so pass on only one in each interval. A short step reports nothing. */
function throttled(say: ReportProgress): ReportProgress {
  let lastMs = performance.now()
  return progress => {
    if (performance.now() - lastMs < PROGRESS_MS) return
    lastMs = performance.now()
    say(progress)
  }
}

/**
 * Report the progress of a copy into a directory.
 *
 * @param point - the mount point of a file system in it, whose space is reserved at once and so shows no progress
 * @param bytes - the size of the complete copy; 0 if that is unknown
 */
async function showCopy(
  copy: Promise<void>,
  directory: string,
  point: string | undefined,
  bytes: number,
  say: ReportProgress
): Promise<void> {
  const end = new AbortController()
  const watch = async (): Promise<void> => {
    for (;;) {
      await delay(PROGRESS_MS, undefined, { signal: end.signal })
      const done = Math.max(0, (await usedBytes(directory)) - (point === undefined ? 0 : freeBytesAt(point)))
      end.signal.throwIfAborted()
      say(`copying its disks: ${formatSize(done)}${bytes === 0 ? '' : ` of ${formatSize(Math.max(done, bytes))}`}`)
    }
  }
  watch().catch(() => {})
  try {
    await copy
  } finally {
    end.abort()
  }
}

/**
 * A move is given up after this many failures over this much time. If the target's role or QEMU has ended, every
 * attempt fails for some seconds, until the target is ready again.
 */
const LASTING = { failures: 3, ms: 5_000 } as const
/** After this long without a failure, the count begins again. */
const FORGET_MS = 60_000

export class MoveFailures {
  #last = { move: 0, count: 0, firstMs: 0, atMs: 0 }

  /** @returns whether the next attempt is likely to fail, too */
  add(move: number, error: Error, atMs: number): boolean {
    if (error instanceof DisksBusyError) return false
    const before = this.#last
    const isFirst = move !== before.move || atMs - before.atMs > FORGET_MS
    const [count, firstMs] = isFirst ? [1, atMs] : [before.count + 1, before.firstMs]
    this.#last = { move, count, firstMs, atMs }
    return count >= LASTING.failures && atMs - firstMs >= LASTING.ms
  }
}

/** @throws when files that this node did not make would be deleted: the other node may use the same directory */
function checkEmpty({ vm: { storage }, disks }: GuestPlace): void {
  if (readdirSync(disks).length === 0) return
  throw new MoveRefusedError(
    `${disks} has files that this node did not create. If all nodes share that directory, ` +
      `set "shared": true for the storage ${storage}; if nobody needs the files, delete them`
  )
}

/** @throws {MoveRefusedError} for disks that could lead to files of this node */
export async function fetchChecked(
  place: GuestPlace,
  driver: Driver,
  { host, port }: Pick<MovePeer, 'host' | 'port'>,
  node: Pick<NodeServices, 'transfer'>,
  signal: AbortSignal
): Promise<void> {
  const fileSystem = driver.fileSystem && { name: driver.fileSystem.name, point: driver.fileSystem.pointOf(place) }
  try {
    await node.transfer.fetchDisks(place.vm, host, port, { directory: place.disks, fileSystem }, signal)
    driver.checkDisks?.(place)
  } catch (error) {
    const isFinal = error instanceof ChangedDiskError || error instanceof UnpackError
    throw isFinal ? new MoveRefusedError(error.message) : error
  }
}

/**
 * A running guest must be received with the definition that it was started with, which only its node knows. That
 * definition is untrusted, so it may add no network, and cannot change the driver or the storage.
 *
 * @throws {MoveRefusedError}
 */
function startedGuest(vm: Declared, driver: Driver, definition: Readonly<Record<string, unknown>>): Declared {
  if (driver.migration === undefined)
    throw new MoveRefusedError(`the other node offers a live migration, which the ${vm.driver} driver does not support`)
  const started = { ...withDefinition(vm, definition), driver: vm.driver, storage: vm.storage }
  const other = started.networks.find(({ network }) => !vm.networks.some(card => card.network === network))
  if (other === undefined) return started
  throw new MoveRefusedError(
    `it runs in the network ${other.network}, which is not in its definition; ` +
      `first run: hivemind vm reboot ${vm.name}`
  )
}
