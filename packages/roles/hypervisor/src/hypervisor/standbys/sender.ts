/**
 * Sends this node's volumes to their standbys, as `transfer/standby-protocol.ts` describes. It also deletes the
 * *parents*, the snapshots on which incremental transfers build, when no standby needs them any more.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { BEHIND_INTERVALS, expectNotKept, hasDisks, linkOf, matchesInstallation } from '@hivemind/contracts'
import { isStandby, isVolume, type Volume } from '../../shared/vm.ts'
import type { Guests } from '../guests/guests.ts'
import type { NodeServices, VolumeFinder } from '../guests/services.ts'
import { type PauseUsers, snapshotTogether } from '../guests/volume-users.ts'
import { withFileLock } from '../os/file-lock.ts'
import { outputOf } from '../os/tar.ts'
import type { DiskPlace } from '../own-driver.ts'
import type { SendStream } from '../transfer/file-server.ts'
import { type StandbyRequest, ticketHash } from '../transfer/standby-protocol.ts'
import type { OtherNode } from '../view.ts'
import { btrfs, expectNoNested, flush, SUBVOLUME, type VolumePlace } from '../volumes/btrfs.ts'
import { FULL_PERCENT, volumeFile } from '../volumes/driver.ts'
import { measureFill } from '../volumes/file-system.ts'
import { isProtected } from '../volumes/formats/recognize.ts'
import { SPACE_NEEDED } from '../volumes/protected/headroom.ts'
import { type HeldMount, holdMount } from '../volumes/protected/held-mounts.ts'
import { isReleaseOwner, parentName, parentsOf, watchParents } from '../volumes/protected/parents.ts'

/** A request can arrive before the entry of the log or the ticket that allows it. */
const WAIT = { limitMs: 3_000, pollMs: 20 } as const

export interface SenderOptions extends VolumeFinder, Pick<NodeServices, 'self' | 'find' | 'log'> {
  readonly guests: Pick<Guests, 'get' | 'all'>
  readonly others: () => readonly OtherNode[]
  readonly pauseUsers: PauseUsers
}

type Asked = StandbyRequest['standbys'][number]
/** A standby of a request, with its volume. */
interface Source extends Asked, VolumePlace {
  readonly volumeName: string
}

export class Sender {
  readonly #node: SenderOptions
  /**
   * The running sends, by the id of the standby. A new request aborts the old one, whose node may have died silently.
   */
  readonly #sends = new Map<string, AbortController>()

  constructor(node: SenderOptions) {
    this.#node = node
  }

  /** @param send - is called only for the step `send` */
  async answer(request: StandbyRequest, send: SendStream, signal: AbortSignal): Promise<void> {
    const sources = await this.#awaitSources(request, signal)
    const [first] = sources
    for (const { id } of sources) this.#sends.get(id)?.abort()
    if (request.step === 'take') await this.#take(sources, request, signal)
    else if (request.step === 'send' && first !== undefined) await this.#send(first, request, send, signal)
    else for (const { id, file } of sources) await parentsOf(file)?.keepOnly(id, request.transfer)
  }

  /** Delete the parents of standbys that are gone, and those of silent ones if they make the volume count as full. */
  async dropParents(place: DiskPlace): Promise<void> {
    const { id, name, standbySeconds = 0 } = place.vm
    const parents = parentsOf(volumeFile(place))
    for (const [standby, heardMs] of parents?.owners ?? []) {
      if (isReleaseOwner(standby)) continue
      const isSilent = performance.now() - heardMs > BEHIND_INTERVALS * standbySeconds * 1_000
      const isGone = this.#volumeOf(standby)?.id !== id
      if (!isGone && !(isSilent && (await measureFill(volumeFile(place))).usedPercent >= FULL_PERCENT)) continue
      this.#sends.get(standby)?.abort()
      if (!isGone)
        this.#node.log('warn', `${name}: the volume is full, so its unresponsive standby will need a full copy again`)
      await parents?.drop(standby)
    }
  }

  #volumeOf(id: string): Volume | undefined {
    const standby = this.#node.find(id)
    if (standby === null || !isStandby(standby) || !hasDisks(standby)) return undefined
    const vm = this.#node.find(linkOf(standby).id)
    return vm !== null && isVolume(vm) && matchesInstallation(vm, linkOf(standby)) ? vm : undefined
  }

  async #awaitSources({ step, standbys, ticket }: StandbyRequest, signal: AbortSignal): Promise<readonly Source[]> {
    if (new Set(standbys.map(({ id }) => id)).size < standbys.length) throw new Error('it names a standby twice')
    for (const endMs = performance.now() + WAIT.limitMs; ; await delay(WAIT.pollMs, undefined, { signal })) {
      try {
        const sources = standbys.map(asked => this.#sourceOf(asked, ticket))
        if (step === 'take') for (const source of sources) this.#expectHandover(source)
        return sources
      } catch (error) {
        if (performance.now() > endMs) throw error
      }
    }
  }

  /** @throws unless the log has this standby on the node that asks, and its volume is ready on this one */
  #sourceOf(asked: Asked, ticket: string): Source {
    const { self, find, guests, others } = this.#node
    const standby = find(asked.id)
    const volume = this.#volumeOf(asked.id)
    const isItsNode = others()
      .find(({ id }) => id === standby?.parent)
      ?.tickets.includes(ticketHash(ticket, self))
    if (isItsNode !== true || volume?.parent !== self)
      throw new Error('the log has no such standby on the requesting node for any volume of this node')
    const { volumeName } = volume
    expectNotKept(volumeName, guests.get(volume.id)?.fact, 'replicate')
    const { file, directory } = this.#node.volume(volumeName)
    if (!isProtected(file)) throw new Error(`the volume ${volumeName} is not converted to btrfs yet`)
    return { ...asked, volumeName, file, directory }
  }

  /** The last snapshot before a promotion must have all writes, so it waits until the replicas have shut down. */
  #expectHandover({ id, handover, volumeName }: Source): void {
    if (handover === undefined) return
    const standby = this.#node.find(id)
    if (standby === null || handover !== linkOf(standby)?.handover) throw new Error('the log has no such handover')
    if ([...this.#node.guests.all].some(({ leavingVolumes }) => leavingVolumes.includes(volumeName)))
      throw new Error(`a replica with the volume ${volumeName} is still shutting down`)
  }

  /** Only the mounting locks the file, so a slow standby keeps no container from starting. */
  async #mount({ id, file }: Source, { ticket }: StandbyRequest): Promise<HeldMount> {
    return await withFileLock(file, async () => await holdMount(this.#sourceOf({ id }, ticket)))
  }

  async #take(sources: readonly Source[], request: StandbyRequest, signal: AbortSignal): Promise<void> {
    await using mounts = new AsyncDisposableStack()
    const tops = new Map<Source, string>()
    for (const source of sources) {
      const { path } = mounts.use(await this.#mount(source, request))
      await expectNoNested(path)
      const parents = watchParents(source, source.id)
      await parents.expectGuard()
      await parents.keepOnly(source.id, source.parent)
      tops.set(source, path)
    }
    await Promise.all([...tops.values()].map(flush))
    signal.throwIfAborted()
    await snapshotTogether(sources, this.#node.pauseUsers, async () => {
      await Promise.all(
        [...tops].map(async ([source, top]) => {
          const snapshot = join(top, parentName(source.id, request.transfer))
          await btrfs('subvolume', 'snapshot', '-r', join(top, SUBVOLUME), snapshot)
          watchParents(source, source.id) // The watch has ended if the standby was removed meanwhile.
        })
      )
    })
  }

  async #send(source: Source, request: StandbyRequest, send: SendStream, closed: AbortSignal): Promise<void> {
    const { id, parent = '' } = source
    await using top = await this.#mount(source, request)
    const pathOf = (transfer: string): string => join(top.path, parentName(id, transfer))
    if (!existsSync(pathOf(request.transfer))) throw new Error(`its snapshot was dropped, because ${SPACE_NEEDED}`)
    const end = new AbortController()
    const givenUp = watchParents(source, id).signal
    const signal = AbortSignal.any([closed, end.signal, givenUp])
    const options = existsSync(pathOf(parent)) ? ['-p', pathOf(parent)] : []
    async function* stream(): AsyncGenerator<Buffer, void, void> {
      for await (const chunk of outputOf(['btrfs', 'send', '--quiet', ...options, pathOf(request.transfer)], signal)) {
        watchParents(source, id) // A standby that reads is not silent.
        yield chunk
      }
    }
    this.#sends.set(id, end)
    try {
      await send(stream(), signal)
    } catch (error) {
      // Log the reason here, because the other node sees only a broken connection.
      const { message } = (givenUp.reason ?? error) as Error
      this.#node.log('warn', `the volume ${source.volumeName} was not sent to its standby: ${message}`)
      throw error
    } finally {
      if (this.#sends.get(id) === end) this.#sends.delete(id)
    }
  }
}
