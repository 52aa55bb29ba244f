/**
 * The reconcile loop of one guest: observes it, chooses the next step, and performs it. Each guest has its own loop, so
 * guests do not wait for each other.
 */

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { isMoving, moveLabelOf, movesTo } from '@hivemind/contracts'
import { backoffMs } from '@hivemind/system'
import PQueue from 'p-queue'
import { missingDisksAdvice } from '../../shared/advice.ts'
import type { GuestFact } from '../../shared/facts.ts'
import {
  hasNode,
  isChangedSince,
  isReplica,
  isServiceReplica,
  isStandby,
  isVolume,
  leavesFilesBehind,
  restoreVm,
  type Vm
} from '../../shared/vm.ts'
import { DisksBusyError, type Process, problemCodeOf, WaitingError } from '../driver.ts'
import { watchPath } from '../os/polled-files.ts'
import { Waker } from '../os/waker.ts'
import type { Driver, Guest, GuestPlace } from '../own-driver.ts'
import { GuestActions } from './guest-actions.ts'
import { GuestReport, problemFields } from './guest-report.ts'
import { noticeIncidents } from './incidents.ts'
import { endedJob } from './jobs.ts'
import { Keeper } from './kept/keeper.ts'
import { sharedGuest } from './record.ts'
import { nextRoundMs, REST_MS, type Rest, ROUND_MS, type Rounds } from './rounds.ts'
import type { NodeServices } from './services.ts'
import { completedTransfer, type LocalGuest, lacksDisks, moveFactOf, nextStep, type StepContext } from './step.ts'

/** The interval during a shutdown or move. It is short, because a moved guest pauses until both nodes have noticed. */
const SOON_MS = 25
const RETRY_MS = { first: 500, most: 30_000 } as const

const NO_PROCESS: Process = { process: 'none', run: 0, ended: 0, move: 0 }

export class GuestWorker {
  readonly id: string
  readonly keeper: Keeper
  readonly #node: NodeServices
  readonly #rounds: Rounds
  readonly #waker = new Waker()
  readonly #queue = new PQueue({ concurrency: 1 })
  readonly #signal: AbortSignal
  readonly #actions: GuestActions
  readonly #report: GuestReport
  #failures = 0
  /** The last failure, with the guest as it was defined then. */
  #failed: { readonly vm: Vm; readonly problem: string } | null = null
  /** What is wrong with a guest that runs. */
  #runProblem = problemFields('')
  #program: Partial<GuestFact> = {}
  #nextLookMs = ROUND_MS
  /** Set by a step after which the guest may rest. */
  #rest: Pick<Rest, 'storage' | 'hasChanged'> | null = null

  /** @param directory - for the guests of this node */
  constructor(id: string, directory: string, node: NodeServices, rounds: Rounds, signal: AbortSignal) {
    this.id = id
    this.#report = new GuestReport(id, node)
    this.#node = node
    this.#rounds = rounds
    this.#signal = signal
    this.#actions = new GuestActions(join(directory, id), node, this.#report, signal)
    this.keeper = new Keeper(id, node, this.#actions, this.#report)
  }

  get report(): Pick<GuestReport, 'name' | 'failure' | 'fact'> {
    return this.#report
  }
  get fact(): GuestReport['fact'] {
    return this.#report.fact
  }
  get move(): GuestReport['move'] {
    return this.#report.move
  }

  /** Run the loop at once, because something that the guest depends on has changed. */
  wake(): void {
    this.#actions.mover.update()
    this.#waker.wake()
  }

  /** Run some work between two steps of the loop. */
  async exclusively<Result>(work: () => Promise<Result>): Promise<Result> {
    return await this.#queue.add(work)
  }

  /** Ends when nothing is left of the guest here, or the role ends. */
  async run(): Promise<void> {
    while (!this.#signal.aborted) {
      const { generation } = this.#rounds
      let vm: Vm | null = null
      let pauseMs: number = ROUND_MS
      try {
        const next = await this.exclusively(async () => {
          vm = this.#node.find(this.id)
          const verdict = await this.keeper.guard(vm)
          return vm !== null && verdict === 'use' ? await this.#advance(vm) : verdict
        })
        if (next === 'gone') return
        if (next === 'rest' && vm !== null) pauseMs = this.#nextLookMs
        if (next === 'rest' && this.keeper.rest !== null) {
          this.#rest = this.keeper.rest
          pauseMs = this.keeper.rest.ms
        }
        if (next === 'again') pauseMs = 0
        if (next === 'soon') pauseMs = SOON_MS
        this.#failures = 0
      } catch (error) {
        if (this.#signal.aborted) return
        pauseMs = this.#fail(error as Error, vm)
      }
      if (pauseMs > 0) await this.#sleep(pauseMs, generation)
    }
  }

  async #sleep(ms: number, generation: number): Promise<void> {
    const rest = this.#rest
    const sleep = this.#waker.sleep(ms, this.#signal)
    this.#rest = null
    await (rest === null ? sleep : this.#rounds.watch({ ...rest, generation, wake: () => this.#waker.wake() }, sleep))
  }

  /** A problem may end by itself, so a guest that has one does not rest. */
  #planRest(place: GuestPlace, driver: Driver, status: Process): void {
    const { vm } = place
    const { volumes } = this.#node
    if (this.#failures > 0 || this.fact?.problem !== '' || isStandby(vm) || volumes.needsTending(vm.id)) return
    const hasNewStatus = driver.watchStatus?.(place, status)
    if (hasNewStatus == null) return
    const hasOtherFiles = watchPath(place.disks)
    const hasChanged = (): boolean =>
      this.#node.driver(vm.driver) !== driver ||
      hasNewStatus() ||
      hasOtherFiles() ||
      volumes.mustUnmount(vm) ||
      this.#actions.replicaFiles.hasChanged(place)
    this.#nextLookMs = Math.max(SOON_MS, Math.min(REST_MS + nextRoundMs(), driver.nextLookMs?.(place) ?? Infinity))
    this.#rest = { storage: vm.storage, hasChanged }
  }

  async #advance(vm: Vm): Promise<'again' | 'soon' | 'rest' | 'gone'> {
    this.#report.name = vm.name
    this.#dropOutdatedFailure(vm)
    const driver = this.#node.driver(vm.driver)
    const storage = this.#node.storage(vm.storage)
    const place = this.placeOf(vm)
    const isCurrent = this.#node.isCurrent(vm)
    if (isVolume(vm) && isCurrent) await this.#node.volumes.tend(place)
    const local = await this.#observe(place, driver)
    if (local.process === 'running') this.#node.noteRunning(vm)
    const peer = isMoving(vm) ? this.#node.peerOf(vm) : null
    const context: StepContext = {
      self: this.#node.self,
      isLive: driver.migration !== undefined,
      isShared: storage.isShared,
      isCurrent,
      mustUnmount: isServiceReplica(vm) && this.#node.volumes.mustUnmount(vm),
      peer:
        peer?.fact.move === moveLabelOf(vm) && [undefined, this.keeper.marks.lineage].includes(peer.fact.lineage)
          ? this.#actions.mover.withoutOldPorts(peer.fact)
          : null,
      refused: this.#actions.mover.refused
    }
    const { action, state } = this.#actions.mover.preparation.before(nextStep(vm, local, context), vm, local, context)
    this.#publish(place, local, context, state)
    if (action === 'start' && !this.#node.mayStart(vm)) return 'rest'
    if (action === 'deprovision' && leavesFilesBehind(vm)) await this.keeper.saveWrittenFiles(vm)
    if (action !== 'rest') return await this.#actions.run(action, vm, local, driver)
    this.#actions.shutdown.reset()
    if (local.process === 'none') await this.#actions.disconnect(vm)
    const isHere = vm.parent === context.self || movesTo(vm, context.self) || !hasNode(vm)
    const hasFiles = local.hasFiles && !storage.isShared
    if (isMoving(vm) && isHere) return 'soon'
    if (vm.parent === context.self && !storage.isShared) this.#planRest(place, driver, local)
    if (isHere || hasFiles || local.process !== 'none') return 'rest'
    await this.#actions.forget(place, driver)
    return 'gone'
  }

  /** The loop reports an unreadable record. Work for all guests asks this first, so that only this guest fails. */
  get isRecordReadable(): boolean {
    try {
      return this.#actions.file.present !== undefined
    } catch {
      return false
    }
  }

  /** @throws if its record is unreadable */
  get startedWith(): Readonly<Record<string, unknown>> {
    return this.#actions.file.present?.definition ?? {}
  }

  /** Names of its volumes, if it is a replica that still has to shut down. */
  get leavingVolumes(): readonly string[] {
    try {
      if (this.#actions.file.present?.isReplica !== true || this.#actions.replicaFiles.isSaving) return []
      const vm = this.#node.find(this.id)
      const isLeaving = vm === null || (vm.wanted === 'stopped' && this.fact?.state !== 'stopped')
      return isLeaving ? (restoreVm(this.id, '', this.startedWith).volumes?.map(({ name }) => name) ?? []) : []
    } catch {
      return []
    } // The loop reports that error.
  }

  /** Fill the new volumes of a successor with the files of this replica. */
  async handOver(successor: Guest): Promise<void> {
    await this.exclusively(async () => {
      const vm = this.#node.find(this.id)
      if (vm === null) throw new Error(`${this.#report.name}, whose files its new volume needs, has been removed`)
      await this.#actions.replicaFiles.handOver(this.placeOf(vm), successor)
    })
  }

  placeOf(vm: Vm): GuestPlace {
    return this.#actions.placeOf(vm)
  }

  async #observe(place: GuestPlace, driver: Driver): Promise<LocalGuest> {
    const record = this.#actions.file.present
    const found = record === null ? NO_PROCESS : await driver.status(place)
    const incidents = noticeIncidents(place)
    const job = endedJob(place.vm, this.#actions.file, found)
    const process = job ?? found
    const pollMs = process.program?.young === true ? ROUND_MS : nextRoundMs()
    this.#nextLookMs = Math.max(SOON_MS, Math.min(pollMs, driver.nextLookMs?.(place) ?? pollMs))
    const writes = await this.#actions.replicaFiles.report(place, process.process !== 'none')
    this.#program = { ...process.program, ...incidents, ...writes }
    const problem =
      process.problem ?? this.#actions.restarts.problemOf(place.vm, performance.now(), process.program?.exit)
    this.#runProblem = problemFields(problem, process.problemCode)
    const { install = 0, origin = 0, copy = '', asked = 0, ports = {} } = record ?? {}
    const local = {
      ...process,
      install,
      origin,
      copy,
      hasFiles: record !== null && readdirSync(place.disks).length > 0,
      // A guest that was asked to shut down has not done so by itself.
      ended: process.ended === asked && job === null ? 0 : process.ended,
      // A target whose preparation was interrupted listens on no port, so it must prepare again.
      move: process.process === 'incoming' && Object.keys(ports).length === 0 ? 0 : process.move
    }
    const { vm, disks } = place
    return this.#node.storage(vm.storage).isShared ? sharedGuest(vm, this.#node.self, local, disks) : local
  }

  #fail(error: Error, vm: Vm | null): number {
    this.#failures++
    if (vm !== null) this.#report.name = vm.name
    this.#failed = vm === null ? null : { vm, problem: error.message }
    const takesTime = error instanceof DisksBusyError || error instanceof WaitingError
    this.#report.failUnknown(error.message, takesTime, problemCodeOf(error))
    if (vm !== null && isMoving(vm)) {
      this.#actions.mover.noteFailure(vm, error)
      this.#report.refuse(this.#actions.mover.refused)
    }
    return error instanceof WaitingError ? ROUND_MS : backoffMs(this.#failures, RETRY_MS.first, RETRY_MS.most)
  }

  /** A new definition clears the last failure, except during a move: `placement` has yet to read why it was refused. */
  #dropOutdatedFailure(vm: Vm): void {
    if (this.#failed === null || isMoving(vm) || isDeepStrictEqual(this.#failed.vm, vm)) return
    this.#report.retract(this.#failed.problem)
    this.#failed = null
  }

  #publish(place: GuestPlace, local: LocalGuest, context: StepContext, state: GuestFact['state']): void {
    const { vm } = place
    const isSettled = this.#failures === 0 && (state === 'running' || state === 'stopped')
    if (vm.parent === context.self && state === 'stopped' && lacksDisks(vm, local))
      this.#report.fail(`its disks are not on this node. ${missingDisksAdvice(vm)}`, 'no-disks')
    else if (isSettled || this.#report.code === 'no-disks') this.#report.clearProblem()
    const { ports = {}, definition = {}, copiedAt, unreadable } = this.#actions.file.present ?? {}
    const move = this.#actions.mover.complete(moveFactOf(vm, local, context, ports), place, local.run)
    this.#report.publishMove(move === null ? null : { ...move, lineage: this.keeper.marks.lineage })
    const problem =
      this.#report.problem !== ''
        ? problemFields(this.#report.problem, this.#report.code)
        : isStandby(vm)
          ? problemFields(this.#node.volumes.standbyFailure(vm.id))
          : this.#runProblem
    this.#report.publish({
      state,
      install: local.install,
      origin: local.origin,
      run: local.run,
      ended: local.ended,
      exchanged: completedTransfer(vm, local, context),
      ...this.#program,
      ...this.keeper.marks,
      ...(isReplica(vm) && vm.wanted === 'stopped' && { calledOff: vm.run }),
      ...(local.usedPercent !== undefined && { usedPercent: local.usedPercent }),
      ...(local.sizeMiB !== undefined && { sizeMiB: local.sizeMiB }),
      ...(local.sharedDisk !== undefined && { sharedDisk: local.sharedDisk }),
      ...(local.isProtected === true && { isProtected: true }),
      ...(local.received !== undefined && { received: local.received }),
      ...(copiedAt !== undefined && { copiedAt }),
      ...(unreadable !== undefined && { unreadable }),
      refused: this.#actions.mover.refused,
      ...problem,
      since: 0,
      changed: local.process === 'running' && isChangedSince(definition, vm)
    })
  }
}
