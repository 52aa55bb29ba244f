/** Finds the guests of this node for commands, and for the other node of a move. */

import type { Socket } from 'node:net'
import { expectNotKept, matchesInstallation, moveOf, movesTo, whyRefused } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import { whereAdvice } from '../../shared/advice.ts'
import { factName, type GuestFact } from '../../shared/facts.ts'
import { isVolume, readVm, type Vm, withDefinition } from '../../shared/vm.ts'
import type { Config } from '../config.ts'
import type { GuestConsole, OutputFiles, Program, ProgramRequest } from '../driver.ts'
import type { Storage } from '../os/storages.ts'
import type { Driver, GuestPlace, SnapshotGuest } from '../own-driver.ts'
import type { OfferedDisks } from '../transfer/file-server.ts'
import type { DiskCopy } from '../transfer/protocol.ts'
import type { View } from '../view.ts'
import type { GuestWorker } from './guest-worker.ts'
import type { Guests } from './guests.ts'
import type { BaseServices, MovePeer } from './services.ts'
import type { UsagePoint } from './usage-meter.ts'

export interface MeasuredGuest {
  readonly name: string
  readonly reservedMiB: number
  readonly points: readonly UsagePoint[]
  readonly isRunning: boolean
  /** @throws when the guest does not run, or its storage does not answer */
  readonly locate: () => { readonly driver: Driver; readonly place: GuestPlace }
}

/** A guest that runs on this node. */
export interface ConsoleGuest {
  readonly id: string
  readonly name: string
  readonly openConsole: () => Promise<GuestConsole>
}

/** States of a guest that has a process. */
const HAS_CONSOLE: ReadonlySet<GuestFact['state']> = new Set(['running', 'restarting', 'stopping', 'migrating'])

/** Functions that read the current state of the node. */
export interface LookupSources extends Pick<BaseServices, 'sourceOf'> {
  readonly context: () => Context<Config, View>
  /** Null until the role has started. */
  readonly guests: () => Guests | null
  readonly driver: (name: string) => Driver
  readonly storage: (name: string) => Storage
  readonly changed: () => void
}

export class GuestLookup {
  /** Ids of the guests whose snapshots are being changed. */
  readonly snapshotting = new Set<string>()
  readonly #node: LookupSources

  constructor(node: LookupSources) {
    this.#node = node
  }

  /** The newest state of a guest in the log; null when it was removed. */
  find(id: string): Vm | null {
    const row = this.#node.context().view.vms.get(id)
    const vm = row === undefined ? null : readVm(row)
    if (typeof vm === 'string') throw new Error(vm)
    return vm
  }

  workerOf(id: string): GuestWorker | undefined {
    return this.#node.guests()?.get(id)
  }

  /** The guests that have run on this node in the last hour, and are still here. */
  listMeasured(): readonly MeasuredGuest[] {
    return [...this.#node.context().view.here].flatMap(([id, row]) => {
      const vm = readVm(row)
      const points = this.#node.guests()?.history.get(id) ?? []
      if (typeof vm === 'string' || isVolume(vm) || points.length === 0) return []
      const isRunning = this.workerOf(id)?.fact?.state === 'running'
      return [{ name: vm.name, reservedMiB: vm.memoryMiB, points, isRunning, locate: () => this.#running(id) }]
    })
  }

  /** @throws when the guest does not run on this node */
  findRunning(id: string): ConsoleGuest {
    const { driver, place } = this.#running(id)
    return { id, name: place.vm.name, openConsole: async () => await driver.console(place) }
  }

  /** Run the program of a guest that waits for its client. @throws when it does not wait on this node */
  attach(id: string, request: ProgramRequest): Program {
    const {
      driver: { attach },
      place
    } = this.#running(id)
    if (attach === undefined) throw new Error(`${place.vm.name} is no container`)
    return attach(place, request)
  }

  /** Connect to a TCP port of a guest. @throws when it is no container that runs on this node */
  async dial(id: string, port: number, signal: AbortSignal): Promise<Socket> {
    const {
      driver: { dial },
      place
    } = this.#running(id)
    if (dial === undefined) throw new Error(`${place.vm.name} is no container`)
    return await dial(place, port, signal)
  }

  /** @throws when the guest does not run on this node, or runs no programs */
  findExecutor(id: string): (request: ProgramRequest) => Program {
    const {
      driver: { execute },
      place
    } = this.#running(id)
    if (execute !== undefined) return request => execute(place, request)
    const { driver, name } = place.vm
    throw new Error(`the ${driver} driver cannot run programs in its guests; use ssh, or: hivemind vm console ${name}`)
  }

  /** @throws unless the guest is a container that runs on this node */
  findContainer(id: string): GuestPlace {
    const { place } = this.#running(id)
    if (place.vm.driver !== 'container') throw new Error(`${place.vm.name} is no container`)
    return place
  }

  /** @throws when the guest is not on this node, or its output is not kept */
  findOutput(id: string): OutputFiles {
    const { self } = this.#node.context()
    const vm = this.find(id)
    const directory = this.#node.guests()?.directoryOf(id)
    if (vm === null || directory === undefined || vm.parent !== self.id)
      throw new Error(`${vm?.name ?? id} is not on ${self.name}; ${whereAdvice(vm)}`)
    const { output } = this.#node.driver(vm.driver)
    if (output === undefined) throw new Error(`the ${vm.driver} driver does not keep the output of its guests`)
    return output({ directory })
  }

  #running(id: string): { readonly driver: Driver; readonly place: GuestPlace } {
    const { self } = this.#node.context()
    const vm = this.find(id)
    const worker = this.#node.guests()?.get(id)
    if (vm === null || worker === undefined || !HAS_CONSOLE.has(worker.fact?.state ?? 'stopped'))
      throw new Error(`${vm?.name ?? id} does not run on ${self.name}; ${whereAdvice(vm)}`)
    return { driver: this.#node.driver(vm.driver), place: worker.placeOf(vm) }
  }

  /** @throws when the guest is not on this node, is moving or kept, or its driver has no snapshots */
  findSnapshots(id: string): SnapshotGuest {
    const { self } = this.#node.context()
    const vm = this.find(id)
    const worker = this.#node.guests()?.get(id)
    if (vm === null || worker === undefined || vm.parent !== self.id)
      throw new Error(`${vm?.name ?? id} is not on ${self.name}; ${whereAdvice(vm)}`)
    expectNotKept(vm.name, worker.fact, 'snapshot')
    const refusal = whyRefused(vm, 'snapshot')
    if (refusal !== null) throw new Error(refusal)
    const { snapshots } = this.#node.driver(vm.driver)
    if (snapshots === undefined) throw new Error(`the ${vm.driver} driver does not support snapshots`)
    const wake = (): void => {
      worker.wake()
      this.#node.changed()
    }
    const { snapshotting } = this
    return { place: worker.placeOf(vm), startedWith: worker.startedWith, snapshots, snapshotting, wake }
  }

  /** Work with the snapshots of a guest, which does not begin to move meanwhile. */
  async withSnapshots<Result>(id: string, work: (guest: SnapshotGuest) => Promise<Result>): Promise<Result> {
    const guest = this.findSnapshots(id)
    const { place, startedWith, wake } = guest
    if (this.snapshotting.has(id))
      throw new Error(`another snapshot of ${place.vm.name} is in progress; try again when it is complete`)
    this.snapshotting.add(id)
    try {
      return await work({ ...guest, place: { ...place, vm: withDefinition(place.vm, startedWith) } })
    } finally {
      this.snapshotting.delete(id)
      wake()
    }
  }

  /** The files of a guest that another node fetches. A stopped guest does not start before the move has ended. */
  disksOf({ vm: id, install, move, node }: DiskCopy): OfferedDisks | null {
    const vm = this.find(id)
    const guest = this.#node.guests()?.get(id)
    if (vm === null || !movesTo(vm, node) || !matchesInstallation(vm, { install })) return null
    if (guest?.move?.move !== move) return null
    const isRunning = guest.move.source === 'running'
    const isReady = isRunning || guest.fact?.exchanged === `files-${move}`
    if (!isReady) return null
    const fileSystem = this.#node.driver(vm.driver).fileSystem?.name
    const { disks, directory } = guest.placeOf(vm)
    return { directory: disks, guestDirectory: directory, isRunning, fileSystem }
  }

  peerOf(vm: Vm): MovePeer | null {
    const { self, view } = this.#node.context()
    const other = view.others.find(one => one.id === (vm.parent === self.id ? moveOf(vm)?.to : vm.parent))
    const fact = other?.moves[factName(vm.id)]
    const source = other && this.#node.sourceOf(other)
    return fact === undefined || source === undefined ? null : { ...source, fact }
  }
}
