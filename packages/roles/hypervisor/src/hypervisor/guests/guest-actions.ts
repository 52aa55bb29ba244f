/**
 * Performs the steps that `step.ts` chooses for one guest, and notices a guest that keeps crashing. Each step can be
 * interrupted at any moment, and is safe to repeat.
 */

import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { diskLabelOf, isMoving, moveLabelOf } from '@hivemind/contracts'
import { describeExit, type ExitFact } from '../../shared/run-options.ts'
import { declared, isStandby, startDefinition, type Vm } from '../../shared/vm.ts'
import { importOf, provision } from '../archives/restore.ts'
import { backupOf, restoreGuest } from '../backups/restore.ts'
import { unlessFull } from '../os/files.ts'
import { ensureDirectory } from '../os/polled-files.ts'
import type { Driver, Guest, GuestPlace } from '../own-driver.ts'
import { readStandby } from '../volumes/standby-record.ts'
import type { GuestReport } from './guest-report.ts'
import { recordStart } from './incidents.ts'
import { startOnce } from './jobs.ts'
import { Mover } from './moves/mover.ts'
import { GuestFile, type GuestRecord, writeInstallation } from './record.ts'
import type { NodeServices } from './services.ts'
import { ShutdownRequests } from './shutdown.ts'
import type { Action, LocalGuest } from './step.ts'
import { ReplicaFiles } from './written/replica-files.ts'

export class GuestActions {
  readonly file: GuestFile
  readonly mover: Mover
  readonly replicaFiles: ReplicaFiles
  readonly shutdown = new ShutdownRequests()
  readonly restarts = new Restarts()
  readonly #directory: string
  readonly #node: NodeServices
  readonly #report: GuestReport
  readonly #signal: AbortSignal
  /** Whether the guest may still have network devices on this node. */
  #isConnected = true
  /** Why the guest last did not get its images or its networks. */
  #prepareFailure = ''

  /** @param directory - of this guest */
  constructor(directory: string, node: NodeServices, report: GuestReport, signal: AbortSignal) {
    this.#directory = directory
    this.#node = node
    this.#report = report
    this.#signal = signal
    this.file = new GuestFile(directory)
    this.replicaFiles = new ReplicaFiles(node, this.file, signal)
    this.mover = new Mover(this.file, node, signal, async (...given) => await this.#prepare(...given))
  }

  placeOf(vm: Vm): GuestPlace {
    const disks = join(this.#node.storage(vm.storage).path, vm.id)
    ensureDirectory(disks)
    ensureDirectory(this.#directory)
    return { vm: declared(vm), disks, directory: this.#directory }
  }

  async run(
    action: Exclude<Action, 'rest'> | 'prepare',
    vm: Vm,
    local: Pick<LocalGuest, 'run'>,
    driver: Driver
  ): Promise<'again' | 'soon' | 'rest'> {
    const place = this.placeOf(vm)
    switch (action) {
      case 'provision':
        if (isStandby(vm)) return this.#installStandby(place)
        await this.#provision(place, driver)
        break
      case 'deprovision':
        this.#setInstalled(place, 0)
        await driver.deprovision(place)
        break
      case 'start':
        await this.#start(place, driver)
        break
      case 'resume':
        this.file.write(vm, { copy: '' })
        await driver.resume(place)
        await this.#node.networks.announce(place.vm)
        break
      case 'stop':
        unlessFull(() => this.file.write(vm, { asked: local.run }))
        await driver.stop(place)
        break
      case 'reboot':
        this.restarts.reset()
        return await this.#shutDown(vm, local, driver, true)
      case 'shutdown':
        return await this.#shutDown(vm, local, driver, vm.wanted === 'running')
      case 'refuse':
        this.mover.refused = moveLabelOf(vm)
        break
      case 'accept':
        this.file.write(vm, { install: diskLabelOf(vm).install })
        break
      default:
        await this.mover.run(action, place, driver, text => this.#report.show(text))
    }
    return 'again'
  }

  async #provision(place: GuestPlace, driver: Driver): Promise<void> {
    const { install, origin } = diskLabelOf(place.vm)
    this.#setInstalled(place, 0, { origin, copy: '', unreadable: undefined })
    await driver.deprovision(place)
    if (place.vm.copy?.of !== undefined) {
      const copiedAt = await this.#node.volumes.copy(place, this.#signal)
      return this.#setInstalled(place, install, { copiedAt })
    }
    const backup = backupOf(place.vm)
    if (backup !== undefined) {
      const unreadable = await restoreGuest(place, backup, this.#node, this.#signal, progress => {
        this.#report.clearProblem() // Otherwise a repeated failure would not be shown again.
        this.#report.show(progress, 'restoring')
      })
      return this.#setInstalled(place, install, { unreadable })
    }
    await provision(await this.#prepare(place, driver, importOf(place.vm)?.image), driver)
    this.#setInstalled(place, install)
  }

  /** A standby needs no provisioning: the first transfer of its group makes its file. */
  #installStandby(place: GuestPlace): 'again' | 'rest' {
    const label = diskLabelOf(place.vm)
    const install = readStandby(place) === undefined ? 0 : label.install
    if (this.file.present?.install !== install) this.#setInstalled(place, install, { origin: label.origin })
    return install === 0 ? 'rest' : 'again'
  }

  #isShared(vm: Vm): boolean {
    return this.#node.storage(vm.storage).isShared
  }

  #setInstalled({ vm, disks }: GuestPlace, install: number, change: Partial<GuestRecord> = {}): void {
    if (this.#isShared(vm)) writeInstallation(disks, install, this.#node.self)
    this.file.write(vm, { ...change, install })
  }

  async #start(place: GuestPlace, driver: Driver): Promise<void> {
    this.shutdown.reset()
    const { vm } = place
    const guest = await this.#prepare(place, driver)
    this.file.write(vm, { definition: startDefinition(vm), copy: '' })
    await this.replicaFiles.prepareStart(guest)
    // The secret of a restored guest opens the repository of backups, and is not for the guest itself.
    const secret = vm.restored === undefined ? vm.secret : undefined
    await driver.define(secret === undefined ? guest : { ...guest, secret: await this.#node.secret(secret) })
    await startOnce(vm, this.file, async () => await driver.start(guest))
    this.restarts.started(vm, performance.now())
    recordStart(place)
    // From here on, an end is the guest's own doing. Clearing `asked` earlier would make the previous end look so too.
    if (this.file.present?.asked === vm.run) this.file.write(vm, { asked: 0 })
    await this.#node.networks.announce(vm)
  }

  /** Ask the guest to shut down. If it has to restart or move, it is stopped by force when its time is over. */
  async #shutDown(vm: Vm, { run }: Pick<LocalGuest, 'run'>, driver: Driver, isForced: boolean): Promise<'soon'> {
    const place = this.placeOf(vm)
    const next = this.shutdown.next(
      run,
      place.vm.stopSeconds === undefined ? this.#node.shutdownMs() : place.vm.stopSeconds * 1_000
    )
    if (next === 'ask') {
      unlessFull(() => this.file.write(vm, { asked: run }))
      await driver.shutdown(place)
    } else if (next === 'give-up') {
      if (isForced || place.vm.stopSeconds !== undefined) await driver.stop(place)
      else this.#report.fail(`it is not shutting down; stop it with: hivemind vm stop ${vm.name}`)
    }
    return 'soon'
  }

  async disconnect(vm: Vm): Promise<void> {
    if (!this.#isConnected) return
    await this.#node.networks.detach(vm)
    this.#isConnected = false
  }

  async #prepare(
    place: GuestPlace,
    driver: Driver,
    wanted = driver.imageOf?.(place) ?? place.vm.replica?.image ?? place.vm.image
  ): Promise<Guest> {
    const guest = await this.#gather(place, driver, wanted).catch((error: Error) => {
      this.#prepareFailure = error.message
      throw error
    })
    this.#report.retract(this.#prepareFailure)
    return guest
  }

  async #gather(place: GuestPlace, driver: Driver, wanted: string): Promise<Guest> {
    const { images, networks, log } = this.#node
    const { vm } = place
    const get = async (name: string) => await images.get(name, this.#signal, text => this.#report.show(text))
    const filesImage = vm.replica?.filesImage
    this.#isConnected = true
    return {
      ...place,
      signal: this.#signal,
      log,
      volume: this.#node.volumes.find,
      image: wanted === '' ? null : await get(wanted),
      ...(filesImage !== undefined && { filesImage: await get(filesImage) }),
      links: await networks.attach(vm, driver.device)
    }
  }

  /** Remove the directory of a guest that has no record, unless it has more than `file`: a process may use the rest. */
  forgetDirectory(file: string): void {
    const names = existsSync(this.#directory) ? readdirSync(this.#directory) : []
    if (names.every(name => name === file)) rmSync(this.#directory, { recursive: true, force: true })
    this.#report.publish(null)
  }

  /** Remove the last traces of the guest from this node. */
  async forget(place: GuestPlace, driver: Driver): Promise<void> {
    await driver.undefine(place)
    await this.disconnect(place.vm)
    const isOwn = this.file.present !== null || readdirSync(place.disks).length === 0
    const directories = isOwn && !this.#isShared(place.vm) ? [place.disks, this.#directory] : [this.#directory]
    for (const path of directories) if (existsSync(path)) rmSync(path, { recursive: true })
    this.file.forget()
    this.#report.publish(null)
  }
}

/** After running for this long, a guest's earlier restarts no longer count. */
const STABLE_MS = 600_000
/** One restart may be an accident. */
const RESTARTS_MIN = 2
/** The crashes are over when a guest has run for this long, and for twice the time between its last two starts. */
const RECOVERED_MS = 60_000

export class Restarts {
  #last = { run: 0, atMs: 0, restarts: 0 }
  #recoveryMs = 0

  /** Record a start. A second start for the same order means that the guest has ended in between. */
  started({ run }: Pick<Vm, 'run'>, atMs: number): void {
    const isAgain = run === this.#last.run && atMs - this.#last.atMs < STABLE_MS
    this.#recoveryMs = Math.min(STABLE_MS, Math.max(RECOVERED_MS, 2 * (atMs - this.#last.atMs)))
    this.#last = { run, atMs, restarts: isAgain ? this.#last.restarts + 1 : 0 }
  }

  /** Call this when the node restarts the guest on purpose, which is no crash. */
  reset(): void {
    this.#last = { run: 0, atMs: 0, restarts: 0 }
  }

  /**
   * @param exit - how its program has ended the last time, if it is a container
   * @returns an empty text unless the guest keeps crashing under its current order
   */
  problemOf(vm: Vm, nowMs: number, exit?: ExitFact): string {
    const { run: last, atMs, restarts } = this.#last
    const isPresent = vm.run === last && vm.wanted === 'running' && !isMoving(vm) && nowMs - atMs < this.#recoveryMs
    if (!isPresent || restarts < RESTARTS_MIN) return ''
    const how = exit === undefined || exit.outcome === 'interrupted' ? '' : `: ${describeExit(exit)}`
    return `it keeps crashing and being restarted${how}`
  }
}
