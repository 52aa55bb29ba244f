/** A node in the model of `guest-model.ts`: its disks, its guest, and what it remembers and has heard. */

import { completedTransfer, type LocalGuest, moveFactOf, type StepContext } from '../../src/hypervisor/guests/step.ts'
import type { GuestFact, MoveFact } from '../../src/shared/facts.ts'
import type { PublishedVm } from '../../src/shared/vm.ts'

interface Disk {
  install: number
  data: number
}
export interface Running {
  process: 'running' | 'incoming' | 'sending' | 'held'
  run: number
  move: number
  data: number
  /** Where it is sent. */
  to?: Running
}

/** Disks, and the number of the installation beside them. */
export interface Storage {
  disk: Disk | null
  install: number
}

export class Node {
  readonly id: string
  /** Of this node, or of all. */
  readonly storage: Storage
  /** Whether it is switched off. */
  isOff = false
  /** Whether it has read the log since its role has begun. */
  hasCaughtUp = true
  /** Whether it has seen that it is fenced. */
  isFenced = false
  running: Running | null = null
  /** What guest.json says. */
  record = {
    install: 0,
    origin: 0,
    copy: '' as '' | 'live' | 'files',
    asked: 0,
    ports: {} as Readonly<Record<string, number>>
  }
  ended = 0
  /** Memory of its role. */
  refused = 0
  sentTo = 0
  /** The order as this node has it. */
  vm: PublishedVm
  work: Generator<void, void, void> | null = null
  fact: GuestFact | undefined
  move: MoveFact | null = null
  /** What it has heard of the moves of others. */
  readonly heard = new Map<string, MoveFact | null>()
  isReachable = true

  constructor(id: string, vm: PublishedVm, storage: Storage) {
    this.id = id
    this.vm = vm
    this.storage = storage
  }

  get disk(): Disk | null {
    return this.storage.disk
  }
  set disk(disk: Disk | null) {
    this.storage.disk = disk
  }

  publish(local: LocalGuest, context: StepContext, state: GuestFact['state'], lineage: string): void {
    const move = moveFactOf(this.vm, local, context, this.record.ports)
    this.move = move === null ? null : { ...move, lineage }
    this.fact = {
      state,
      install: local.install,
      origin: local.origin,
      run: local.run,
      ended: local.ended,
      lineage,
      exchanged: completedTransfer(this.vm, local, context),
      refused: this.refused,
      changed: false,
      problem: '',
      since: 0
    }
  }

  /** What is true here, without shared disks. */
  look(): LocalGuest {
    const { record, running, ended } = this
    const isInterrupted = running?.process === 'incoming' && Object.keys(record.ports).length === 0
    return {
      install: record.install,
      copy: record.copy,
      origin: record.origin,
      hasFiles: this.disk !== null,
      process: running?.process ?? 'none',
      run: running?.run ?? 0,
      ended: running === null && ended !== record.asked ? ended : 0,
      move: isInterrupted ? 0 : (running?.move ?? 0)
    }
  }
}

export const EMPTY_OFFER = {
  cpus: 4,
  memoryMiB: 4_096,
  storages: { local: { freeMiB: 9_999, shared: false } },
  drivers: ['qemu'],
  problems: {},
  keepRemovedDays: 7,
  images: []
}

export const SHARED_OFFER = { ...EMPTY_OFFER, storages: { local: { freeMiB: 9_999, shared: true } } }

/** Whether a node has learned that a step of a move is not wanted any more. */
export const isOver = ({ move, wanted }: PublishedVm, { vm }: Node): boolean =>
  vm.moveTo === '' || vm.move !== move || vm.wanted !== wanted
