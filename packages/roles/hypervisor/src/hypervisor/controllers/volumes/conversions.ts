/**
 * Converts the volumes of this node that have a backup schedule or a standby, and are still ext4.
 *
 * The space is reserved first, and then the replicas are stopped for the copy. Jobs and containers of `vm define` are
 * never interrupted: the conversion waits until they have ended, and comes before their next start.
 */

import { setTimeout as delay } from 'node:timers/promises'
import { diskLabelOf, expectNotKept, isMoving, permits } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import type { GuestFact } from '../../../shared/facts.ts'
import { isServiceReplica, isVolume, needsProtection, type Vm, type Volume } from '../../../shared/vm.ts'
import { DisksBusyError, type VolumeFile } from '../../driver.ts'
import type { Guests } from '../../guests/guests.ts'
import type { NodeServices, VolumeFinder } from '../../guests/services.ts'
import { conversionProblem } from '../../problems.ts'
import { convertVolume, dropConversion, prepareConversion } from '../../volumes/conversion.ts'
import { isProtected } from '../../volumes/formats/recognize.ts'
import { RETRY_MS, unmountLimitMs, uses } from './growth.ts'

const POLL_MS = 100
const HAS_PROCESS: ReadonlySet<GuestFact['state'] | undefined> = new Set(['running', 'restarting', 'stopping'] as const)

type Node = VolumeFinder & Pick<NodeServices, 'self' | 'find' | 'shutdownMs' | 'log'>

interface Conversion {
  readonly volume: Volume
  readonly end: AbortController
  /** Whether the space is reserved, so that the conversion only waits for the volume to be unmounted. */
  isPrepared: boolean
  failure: string
}

/** A conversion begins again when one of these changes. */
const keyOf = (volume: Volume): string =>
  [volume.id, volume.name, diskLabelOf(volume).install, needsProtection(volume)].join(' ')

export class Conversions {
  readonly #node: Node
  readonly #guests: Pick<Guests, 'get'>
  readonly #signal: AbortSignal
  /** Every volume has an entry, by `keyOf`. For most volumes, it only removes what a crash has left. */
  readonly #all = new Map<string, Conversion>()
  /** The running task of each volume by id, so that a conversion waits until the one before it has cleaned up. */
  readonly #work = new Map<string, Promise<void>>()
  #vms: readonly Vm[] = []

  constructor(node: Node, guests: Pick<Guests, 'get'>, signal: AbortSignal) {
    this.#node = node
    this.#guests = guests
    this.#signal = signal
  }

  /** @param vms - the guests that the log puts on this node */
  update(vms: readonly Vm[]): void {
    this.#vms = vms
      .filter(vm => vm.parent === this.#node.self)
      .filter(vm => (isVolume(vm) ? permits(vm, 'convert') : !isMoving(vm)))
    const volumes = new Map(this.#vms.filter(isVolume).map(one => [keyOf(one), one]))
    for (const [key, { end }] of this.#all) {
      if (volumes.has(key)) continue
      end.abort()
      this.#all.delete(key)
    }
    for (const [key, volume] of volumes) {
      if (this.#all.has(key)) continue
      const conversion = { volume, end: new AbortController(), isPrepared: false, failure: '' }
      const work: Promise<void> = this.#run(conversion, this.#work.get(volume.id)).finally(() => {
        if (this.#work.get(volume.id) === work) this.#work.delete(volume.id)
      })
      this.#all.set(key, conversion)
      this.#work.set(volume.id, work)
    }
  }

  /** Resolves when no file is written any more, after the signal was aborted. */
  async ended(): Promise<void> {
    await Promise.all(this.#work.values())
  }

  /** Whether the guest must be stopped, because one of its volumes is being converted. */
  needsStopped(vm: Vm): boolean {
    return [...this.#all.values()].some(
      ({ volume, isPrepared }) => isPrepared && uses(vm, volume) && this.#blockerOf(volume) === undefined
    )
  }

  /** Why a volume is not being converted; empty if it is, or need not be. */
  failureOf(volume: Volume): string {
    return this.#all.get(keyOf(volume))?.failure ?? ''
  }

  problems(node: string): readonly Problem[] {
    return [...this.#all.values()]
      .filter(({ failure }) => failure !== '')
      .map(({ volume, failure }) => conversionProblem(volume, node, failure))
  }

  async #run(conversion: Conversion, before: Promise<void> | undefined): Promise<void> {
    await before
    const { volume, end } = conversion
    const signal = AbortSignal.any([this.#signal, end.signal])
    while (!signal.aborted) {
      try {
        await this.#attempt(conversion, signal)
        return this.#settle(conversion, '')
      } catch (error) {
        const isWaiting = error instanceof DisksBusyError || !needsProtection(volume)
        const pauseMs = conversion.isPrepared && !isWaiting ? RETRY_MS.afterRestart : RETRY_MS.usual
        this.#settle(conversion, isWaiting ? '' : (error as Error).message)
        await delay(pauseMs, undefined, { signal, ref: false }).catch(() => {})
      }
    }
  }

  async #attempt(conversion: Conversion, signal: AbortSignal): Promise<void> {
    const { volume } = conversion
    const find = (): VolumeFile => {
      signal.throwIfAborted()
      expectNotKept(volume.name, this.#guests.get(volume.id)?.fact, 'convert', DisksBusyError)
      if (this.#node.find(volume.id)?.name !== volume.name) throw new DisksBusyError('another volume has its name')
      return this.#node.volume(volume.volumeName)
    }
    const found = find()
    await dropConversion(found)
    if (!needsProtection(volume) || isProtected(found.file)) return
    try {
      await prepareConversion(found)
      this.#node.log('info', `${volume.name}: stopping its replicas to convert it to btrfs`)
      conversion.isPrepared = true
      this.#wake(volume)
      await this.#convertOnceUnmounted(conversion, find, signal)
      this.#node.log('info', `${volume.name}: it is converted`)
    } finally {
      await dropConversion(found)
    }
  }

  /**
   * @throws if the file stays mounted after the replicas have had time to stop. Something else then uses it, and the
   *   replicas must not stay down for that
   */
  async #convertOnceUnmounted(conversion: Conversion, find: () => VolumeFile, signal: AbortSignal): Promise<void> {
    const { volume } = conversion
    const limitMs = unmountLimitMs(this.#usersOf(volume), this.#node.shutdownMs())
    for (let sinceMs = performance.now(); performance.now() < sinceMs + limitMs;) {
      const blocker = this.#blockerOf(volume)
      const hint = blocker?.type === 'container' ? `; restart it: hivemind vm reboot ${blocker.name}` : ''
      conversion.failure = blocker === undefined ? '' : `${blocker.name} still uses it${hint}`
      if (blocker !== undefined) sinceMs = performance.now()
      else if (await convertVolume(find, signal)) return
      await delay(POLL_MS, undefined, { signal })
    }
    throw new Error('it is still mounted although its replicas were stopped')
  }

  #settle(conversion: Conversion, failure: string): void {
    if (conversion.isPrepared) this.#wake(conversion.volume)
    conversion.isPrepared = false
    conversion.failure = failure
  }

  #usersOf(volume: Volume): readonly Vm[] {
    return this.#vms.filter(vm => uses(vm, volume))
  }

  /** A running container that uses the volume, and that this node may not interrupt. */
  #blockerOf(volume: Volume): Vm | undefined {
    return this.#usersOf(volume).find(
      vm => !isServiceReplica(vm) && HAS_PROCESS.has(this.#guests.get(vm.id)?.fact?.state)
    )
  }

  #wake(volume: Volume): void {
    for (const { id } of [volume, ...this.#usersOf(volume)]) this.#guests.get(id)?.wake()
  }
}
