/**
 * Protects the disks of one guest from a log that does not describe them, as after a restore of the cluster.
 *
 * The worker asks the keeper before each step. If `verdict.ts` allows it, the log's orders pass. Otherwise the disks
 * are *kept*: they and the guest's process stay as they are, until an operator adopts or discards them, until they
 * expire after `vm undefine`, or until the refresh of a copy deletes them.
 */

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import {
  disposableDisk,
  expiresWith,
  hasAdminOnlyDisksOf,
  isDueForDeletion,
  isMarked,
  lifeOf
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type { GuestFact } from '../../../shared/facts.ts'
import { isInUse, type KeptFact, neverExpires, type SavedGuest, type SavedRow } from '../../../shared/kept.ts'
import { isVolume, restoreVm, VM_KIND, type Vm } from '../../../shared/vm.ts'
import { predatesDiskClaims } from '../../../stored.ts'
import { earliestNow, latestNow } from '../../clock.ts'
import { watchPath } from '../../os/polled-files.ts'
import type { GuestPlace } from '../../own-driver.ts'
import { neededNames } from '../../view.ts'
import { hasLastWriteNote, lastWriteAt, noteLastWrite } from '../../volumes/last-write.ts'
import type { GuestActions } from '../guest-actions.ts'
import { type GuestReport, guestFactOf } from '../guest-report.ts'
import { claimDisks, forgetInstallation, readInstallation, writeInstallation } from '../record.ts'
import { nextRoundMs, REST_MS, type Rest, ROUND_MS } from '../rounds.ts'
import type { Log, NodeServices } from '../services.ts'
import { DiskUse, sizeOfDisks, type Use } from './disk-use.ts'
import { type Provenance, ProvenanceFile } from './provenance.ts'
import { bind, bindingName, type Disks, judgeDisks, logName } from './verdict.ts'

interface LocatedDisks {
  readonly place: GuestPlace
  readonly disks: Disks
  /** Id of the node that has used shared disks last. */
  readonly holder: string
  readonly file: ProvenanceFile
  readonly known: Provenance | null
}

const FILE = 'provenance.json'
const NOT_IN_LOG = 'the log does not have the guest'

const savedRow = ({ id, kind, name, definition, tags }: ResourceRow): SavedRow => ({ id, kind, name, definition, tags })

/** Whether `vm undefine` was about to remove the resource. `placement/kept/removal.ts` sets the mark. */
const hasRemovalMark = ({ binding, saved }: Provenance): boolean =>
  expiresWith(lifeOf({ ...saved.row, parent: '' }), binding.version)

export class Keeper {
  readonly #id: string
  readonly #node: NodeServices
  readonly #actions: GuestActions
  readonly #report: GuestReport
  readonly #use = new DiskUse()
  #file: ProvenanceFile | null = null
  /** The resources that were saved last. */
  #rows: readonly ResourceRow[] = []
  #discard: PromiseWithResolvers<void> | null = null
  #isFirstRound = true
  /** The resources that an adoption would restore; null unless the disks are kept. */
  saved: SavedGuest | null = null
  /** Fields that the worker adds to the guest's fact. */
  marks: Pick<GuestFact, 'lineage' | 'mayExpire'> = {}
  /** Set by a round that has found kept disks which nothing uses: how long the next one can wait. */
  rest: (Pick<Rest, 'storage' | 'hasChanged'> & { readonly ms: number }) | null = null

  constructor(id: string, node: NodeServices, actions: GuestActions, report: GuestReport) {
    this.#id = id
    this.#node = node
    this.#actions = actions
    this.#report = report
  }

  /** Whether the kept disks were admin-only when they were used last, or belong to something that is so now. */
  get isAdminOnly(): boolean {
    const vm = this.#node.find(this.#id)
    const successor = this.#node.clusterLog.successorOf(this.#id)
    return (
      [this.saved?.row, vm].some(one => one != null && isMarked(one)) ||
      (successor !== undefined && hasAdminOnlyDisksOf(successor, this.#id))
    )
  }

  /** Delete kept disks in the next round. Resolves when they are gone. */
  async discard(): Promise<void> {
    this.#discard ??= Promise.withResolvers()
    await this.#discard.promise
  }

  /** @returns `use` if the resource may be followed; `gone` if nothing is left of the guest here */
  async guard(vm: Vm | null): Promise<'use' | 'again' | 'soon' | 'rest' | 'gone'> {
    const discard = this.#discard
    this.#discard = null
    this.rest = null
    if (vm !== null) this.#use.forget()
    try {
      const next = vm === null ? await this.#withoutVm(discard !== null) : await this.#withVm(vm, discard !== null)
      if (next === 'gone') discard?.resolve()
      else discard?.reject(new Error(`${this.#report.name} is in use again. Nothing was deleted`))
      return next
    } catch (error) {
      discard?.reject(error)
      throw error
    }
  }

  async #withVm(vm: Vm, isDiscarded: boolean): Promise<'use' | 'again' | 'soon' | 'rest' | 'gone'> {
    const log = this.#node.clusterLog.now()
    const rows = this.#node.clusterLog.rowsOf(vm)
    const found = this.#locateDisks(vm)
    const { disks, file, known } = found
    if (this.#isFirstRound) this.#noteLastWrite(found)
    this.#isFirstRound = false
    const verdict = judgeDisks(vm, rows[0]?.version ?? 0, disks, known?.binding ?? null, log)
    this.marks = { lineage: log.lineage }
    if (verdict.action === 'wait')
      throw new Error(
        `another node has started installing it. If that is no longer running, delete ${found.place.disks}.install`
      )
    if (verdict.action === 'use' || verdict.action === 'bind') {
      this.saved = null
      if (disks.isShared) await this.#dropPaused(found.place, bindingName(log, true, vm))
      return verdict.action === 'bind' ? await this.#bind(vm, rows, found, log) : 'use'
    }
    if ((vm.replica ?? vm.copy) !== undefined) return await this.#dropReplica(found, log)
    if (isDiscarded) return await this.#delete(found)
    // The guest is in the log again, so an earlier order to remove it does not hold.
    const isStale = verdict.action === 'unbind' || (known?.removal !== undefined && log.hasCaughtUp)
    if (known !== null && isStale) file.write({ saved: known.saved, binding: { ...known.binding, log: '' } })
    await this.#publishKept(found, verdict.why, vm)
    return verdict.action === 'unbind' && file.isSaved ? 'again' : 'rest'
  }

  async #bind(vm: Vm, rows: readonly ResourceRow[], found: LocatedDisks, log: Log): Promise<'use' | 'again'> {
    const { place, disks, file, known } = found
    const [row, ...needs] = rows
    if (row === undefined || (disks.isShared && !this.#claim(vm, place))) return 'use'
    const binding = bind(vm, row.version, disks, known?.binding ?? null, log)
    const isOtherLog = binding.log !== known?.binding.log
    const isUnfinished = isOtherLog && disks.install === 0 && !disks.isShared && this.#actions.file.present !== null
    if (isUnfinished) await this.#dropCopy(place)
    if (isOtherLog && known !== null) await this.#forgetShutdown(place)
    const isSame =
      binding.version === known?.binding.version &&
      binding.stamp === known.binding.stamp &&
      rows.length === this.#rows.length &&
      rows.every((one, index) => one === this.#rows[index])
    if (isOtherLog || !isSame || !file.isSaved) {
      // The log may have lost an image or a network of the guest. Its saved copy then stays.
      const lost =
        known?.saved.needs.filter(
          ({ kind, name }) =>
            neededNames(vm).includes(`${kind}/${name}`) && !needs.some(one => one.kind === kind && one.name === name)
        ) ?? []
      file.write({ binding, saved: { row: savedRow(row), needs: [...needs.map(savedRow), ...lost] } })
      this.#rows = rows
    }
    if (expiresWith(vm, row.version) && file.isSaved) this.marks = { ...this.marks, mayExpire: true }
    return isUnfinished ? 'again' : 'use'
  }

  /** @returns whether this node has the guest, and so its shared disks */
  #claim(vm: Vm, { disks }: GuestPlace): boolean {
    const { self } = this.#node
    if (vm.parent !== self || !this.#node.isCurrent(vm)) return false
    claimDisks(disks, self)
    if (this.#actions.file.present?.claimedAs !== self) this.#actions.file.write(vm, { claimedAs: self })
    return true
  }

  /** A guest that was paused for a move of another log must not resume: another node may have used its disks since. */
  async #dropPaused(place: GuestPlace, followedLog: string): Promise<void> {
    const record = this.#actions.file.present
    if (record === null || record.followedLog === followedLog) return
    const driver = this.#node.driver(place.vm.driver)
    const { process } = await driver.status(place)
    const isOutdated = record.followedLog !== undefined && process !== 'running'
    if (isOutdated && process !== 'none') await driver.stop(place)
    this.#actions.file.write(place.vm, { followedLog, ...(isOutdated ? { copy: '', ports: {} } : {}) })
  }

  /** Forget that the guest shut itself down. Another log may reuse the number of that start, which must then run. */
  async #forgetShutdown(place: GuestPlace): Promise<void> {
    if (this.#actions.file.present === null) return
    const { process, ended } = await this.#node.driver(place.vm.driver).status(place)
    if (process === 'none' && ended > 0) this.#actions.file.write(place.vm, { asked: ended })
  }

  /** A copy that was begun for another log must not be continued: the same number may be that of another move. */
  async #dropCopy(place: GuestPlace): Promise<void> {
    if (this.#actions.file.present?.copy === '') return
    await this.#node.driver(place.vm.driver).stop(place)
    this.#actions.file.write(place.vm, { copy: '', copied: 0, ports: {} })
  }

  /** Handle a guest that the log lacks. That alone deletes no complete disks: only `vm undefine` lets them expire. */
  async #withoutVm(isDiscarded: boolean): Promise<'again' | 'soon' | 'rest' | 'gone'> {
    const record = this.#actions.file.present
    if (record === null) {
      this.#actions.forgetDirectory(FILE)
      return 'gone'
    }
    this.#report.name = record.name
    const found = this.#locateDisks(this.#recordedVm())
    const { disks, file, known } = found
    const log = this.#node.clusterLog.now()
    this.marks = { lineage: log.lineage }
    if (record.isReplica === true) return await this.#dropReplica(found, log)
    if (isDiscarded) return await this.#delete(found)
    if (disks.install === 0 || (await this.#isHeldByOtherNode(found)))
      return log.hasCaughtUp ? await this.#abandon(found) : 'rest'
    this.#noteLastWrite(found)
    const isRemoved =
      known !== null && hasRemovalMark(known) && known.binding.log.startsWith(logName(log, disks.isShared))
    if (isRemoved && known.removal === undefined && log.hasCaughtUp) {
      file.write({ ...known, removal: { at: latestNow(), until: latestNow() + this.#node.keepMs() } })
      if (file.isSaved) return 'again'
    }
    const why = known?.removal ? this.#whyRemoved() : await this.#stopIfReplaced(found)
    const kept = await this.#publishKept(found, why, null)
    if (this.#noteRefresh(found, kept)) return 'again'
    const hasExpired = !neverExpires(kept) && earliestNow() >= kept.deleteAt
    const isDue = (): boolean => hasExpired || isDueForDeletion(this.#node.clusterLog.successorOf(this.#id), kept)
    if (isInUse(kept) || !isDue()) return 'rest'
    // A deletion cannot be undone, so read the latest log first: the guest may just have been adopted.
    await this.#node.clusterLog.refresh()
    return this.#node.find(this.#id) === null && isDue() ? await this.#delete(found) : 'again'
  }

  /** @returns whether it has just recorded that a refresh has replaced these disks */
  #noteRefresh({ file, known }: LocatedDisks, kept: KeptFact): boolean {
    const successor = this.#node.clusterLog.successorOf(this.#id)
    if (known === null || known.isDisposable || !successor || !disposableDisk(successor, kept)) return false
    file.write({ ...known, isDisposable: true })
    return file.isSaved
  }

  #noteLastWrite({ place, disks }: LocatedDisks): void {
    if (disks.install === 0 || !isVolume(place.vm) || hasLastWriteNote(place)) return
    if (this.#node.driver(disks.driver).isInUse?.(place) === false) noteLastWrite(place)
  }

  /** A volume also expires after a promotion that has lost nothing. */
  #whyRemoved(): string {
    return this.#node.clusterLog.successorOf(this.#id) ? 'its standby has taken its place' : 'it was undefined'
  }

  /** A guest that was restored while this node was away must not run beside its successor. @returns why it is gone */
  async #stopIfReplaced(found: LocatedDisks): Promise<string> {
    if (this.#node.clusterLog.successorOf(this.#id) === undefined) return NOT_IN_LOG
    if ((await this.#useOf(found)).run !== null) await this.#node.driver(found.disks.driver).stop(found.place)
    return 'a promotion or a restore has replaced them'
  }

  async #useOf({ place, disks }: LocatedDisks): Promise<Use> {
    return await this.#use.check(place, this.#node.driver(disks.driver), this.#actions.file.present !== null)
  }

  /** Call this before the disk of a replica that has moved without its files is deleted. */
  async saveWrittenFiles(vm: Vm): Promise<void> {
    const { place, known } = this.#locateDisks(vm)
    await this.#actions.replicaFiles.save(place, known?.saved)
  }

  /** The disk of a replica or of a volume's copy is never kept. Only data outside a replica's volumes is saved. */
  async #dropReplica(found: LocatedDisks, { hasCaughtUp }: Log): Promise<'again' | 'soon' | 'rest' | 'gone'> {
    if (!hasCaughtUp) return 'rest'
    const driver = this.#node.driver(found.disks.driver)
    const status = await driver.status(found.place)
    // `reboot` shuts the replica down, and stops it by force if that takes too long.
    if (status.process === 'running') return await this.#actions.run('reboot', found.place.vm, status, driver)
    if (status.process !== 'none') await driver.stop(found.place)
    await this.#actions.replicaFiles.save(found.place, found.known?.saved)
    return await this.#delete(found)
  }

  /** Whether another node has the disks, and nothing of the guest runs here. */
  async #isHeldByOtherNode({ place, disks }: LocatedDisks): Promise<boolean> {
    if (disks.isHolder || disks.mayBeHolder === true) return false
    const driver = this.#node.driver(disks.driver)
    return (await driver.status(place)).process !== 'running' && driver.isInUse?.(place) !== true
  }

  /** The guest as this node has started it. */
  #recordedVm(): Vm {
    const { name = this.#id, definition, driver, storage } = this.#actions.file.present ?? {}
    return restoreVm(this.#id, name, { ...definition, driver, storage })
  }

  /** Look at the disks where they are, which may not be where the log expects them. */
  #locateDisks(vm: Vm): LocatedDisks {
    const record = this.#actions.file.present
    const recordDiffers =
      record !== null && record.install > 0 && (record.storage !== vm.storage || record.driver !== vm.driver)
    const other = recordDiffers ? this.#disksOf(this.#recordedVm()) : null
    return other !== null && other.disks.install > 0 && other.disks.isHolder ? other : this.#disksOf(vm)
  }

  #disksOf(vm: Vm): LocatedDisks {
    const record = this.#actions.file.present
    const place = this.#actions.placeOf(vm)
    const { driver, storage } = vm
    const { isShared } = this.#node.storage(storage)
    if (record === null && !isShared && vm.parent === this.#node.self && readdirSync(place.disks).length > 0)
      throw new Error(`${place.disks} has files that this node has no record of; move them away to install the guest`)
    const { install = 0, origin = 0, claimedAs } = record ?? {}
    const marked = isShared || install === 0 ? readInstallation(place.disks) : { install: 0, node: '' }
    // The disks would count as incomplete, and be deleted.
    if (!isShared && marked.install > 0)
      throw new Error(
        `the storage ${storage} was shared: mark it as shared again. If it is not, delete ${place.disks}.install`
      )
    // Without a mark, the guest was installed before its storage was shared.
    const isOwn = !isShared || marked.node === ''
    const path = isShared ? `${place.disks}.json` : join(place.directory, FILE)
    if (this.#file?.path !== path) this.#file = new ProvenanceFile(path, isShared)
    const known = this.#file.read()
    const disks = {
      driver,
      storage,
      isShared,
      origin,
      install: isOwn ? install : marked.install,
      isHolder: isOwn || marked.node === this.#node.self || marked.node === claimedAs,
      mayBeHolder: predatesDiskClaims(record, known)
    }
    return { place, disks, holder: marked.node, file: this.#file, known }
  }

  async #publishKept(found: LocatedDisks, why: string, vm: Vm | null): Promise<KeptFact> {
    const { place, disks, holder, known } = found
    const { keepMs } = this.#node
    const { install, origin, isShared } = disks
    const record = this.#actions.file.present
    const { run, isMounted } = await this.#useOf(found)
    const id = this.#id
    const name = vm?.name ?? known?.saved.row.name ?? place.vm.name
    const removal = vm === null ? known?.removal : undefined
    const deleteAt = removal === undefined ? 0 : Math.round(Math.max(removal.until, removal.at + keepMs()))
    const definition = { ...record?.definition, driver: disks.driver, storage: disks.storage }
    const saved = known?.saved ?? { row: { id, kind: VM_KIND, name, definition, tags: {} }, needs: [] }
    const addresses = restoreVm(id, name, saved.row.definition).networks.map(({ address }) => address)
    const isHolder = disks.isHolder || (disks.mayBeHolder === true && run !== null)
    const users = { ...(isMounted && { isMounted }), ...(!isHolder && { holder }) }
    // These figures would change all the time for disks in use, and each change goes to all nodes.
    const isIdle = run === null && !isMounted && isHolder
    const sizeMiB = isIdle ? sizeOfDisks(place) : undefined
    const writes = (isIdle || this.#node.clusterLog.successorOf(id) !== undefined) && { writtenAt: lastWriteAt(place) }
    const figures = { ...(sizeMiB !== undefined && { sizeMiB }), ...writes }
    const fate = { deleteAt, ...(vm === null && known?.isDisposable && { isDisposable: true }) }
    const kept = { id, name, why, install, origin, run, isShared, addresses, ...fate, ...users, ...figures }
    if (isIdle && !isShared) this.#planRest(found, kept)
    const stamp = known?.binding.stamp || undefined
    this.saved = { ...saved, row: { ...saved.row, definition: { ...saved.row.definition, stamp } } }
    this.#report.name = name
    this.#report.clearProblem()
    this.#report.publishMove(null)
    this.#report.publish({ ...guestFactOf(kept, vm, record?.definition ?? {}, this.#node), ...this.marks })
    return kept
  }

  /** On a shared storage, another node can take the disks without a change that this one would see. */
  #planRest({ place, disks: { storage } }: LocatedDisks, kept: KeptFact): void {
    const leftMs = neverExpires(kept) ? Infinity : kept.deleteAt - earliestNow()
    const ms = Math.max(ROUND_MS, Math.min(REST_MS + nextRoundMs(), leftMs))
    this.rest = { storage, hasChanged: watchPath(place.disks), ms }
  }

  /** Forget a guest whose disks here are incomplete, or belong to another node. */
  async #abandon(found: LocatedDisks): Promise<'gone'> {
    if (!found.disks.isShared) return await this.#delete(found)
    const driver = this.#node.driver(found.disks.driver)
    await driver.stop(found.place)
    return await this.#forget(found)
  }

  async #delete(found: LocatedDisks): Promise<'gone'> {
    const { place, disks, file } = found
    const driver = this.#node.driver(disks.driver)
    await driver.stop(place)
    // What an interrupted deletion leaves must not count as complete.
    if (disks.isShared) writeInstallation(place.disks, 0, this.#node.self)
    this.#actions.file.write(place.vm, { install: 0 })
    await driver.deprovision(place)
    file.remove()
    forgetInstallation(place.disks)
    if (disks.install > 0) this.#node.log('info', `${this.#report.name}: its disks are deleted`)
    return await this.#forget(found)
  }

  async #forget({ place, disks }: LocatedDisks): Promise<'gone'> {
    await this.#actions.forget(place, this.#node.driver(disks.driver))
    this.saved = null
    return 'gone'
  }
}
