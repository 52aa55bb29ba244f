/** What the owner of a small node does, what its programs do by themselves, and which kills are wrong. */
import type { ReplicaOrder } from '@hivemind/contracts'
import { type Guest, type Kill, SmallNode, STALLING_SHARE, type Swap, sum } from './node.ts'
import { HOUR, type Leak, MINUTE, SECOND, type Service } from './programs.ts'

/** A kill within this time of a command may be its fault. */
const COMMAND_MS = 3 * MINUTE
/** A slow leak needs five minutes from the first stall until the kernel acts. */
const STALL_MOST_MS = 10 * MINUTE
const LEAK_MOST_MS = 12 * HOUR
/** The owner then removes the service. */
const KILLS_MOST = 8
/** The node rounds to whole MiB. */
const GROWTH_LEAST_MIB = 3

export class History {
  readonly node: SmallNode
  readonly violations: string[] = []
  readonly kills: Array<{ readonly service: string; readonly by: Kill['by'] }> = []
  /** `mistaken` counts the leaks during which the node, or the kernel, has killed a healthy service. */
  readonly counts = { admitted: 0, refused: 0, leaks: 0, mistakenByNode: 0, mistakenByKernel: 0 }
  /** The guests that recent commands have started, or tried to. */
  #ordered: Array<{ readonly guest: Guest; readonly at: number }> = []
  #mistakes = new Set<Kill['by']>()

  constructor(offeredMiB: number, swap: Swap, random: () => number) {
    this.node = new SmallNode(offeredMiB, swap, random)
    this.node.onKill = kill => this.#judge(kill)
  }

  replicaOf(name: string): Guest | undefined {
    return this.node.guests.find(({ service, endsAt }) => service.name === name && endsAt === Infinity)
  }

  wait(ms: number): void {
    for (const endMs = this.node.now + ms; this.node.now < endMs;) this.node.tick(this.#stepMs(endMs - this.node.now))
  }

  /** Long waits take large steps while nothing changes fast. */
  #stepMs(leftMs: number): number {
    const { guests, now, isStalled } = this.node
    const isStarting = guests.some(({ program }) => now - (program?.startedAt ?? now) < COMMAND_MS)
    if (leftMs <= 5 * MINUTE || isStarting) return SECOND
    if (guests.every(({ program, service }) => program?.healthyMiB === service.sizeMiB)) return leftMs / 10
    return isStalled ? 5 * SECOND : MINUTE / 2
  }

  deploy(service: Service, order: Partial<ReplicaOrder> = {}, isJob = false): Guest | undefined {
    const guest = this.node.place(service, order, isJob)
    this.counts[guest === undefined ? 'refused' : 'admitted']++
    if (guest !== undefined) this.#ordered.push({ guest, at: guest.startsAt })
    return guest
  }

  /** @returns whether the new replica was admitted */
  update(service: Service): boolean {
    const old = this.replicaOf(service.name)
    if (old === undefined) return false
    const stopsFirst = service.stopsFirst === true || undefined
    const isReturning = service.hasVolume === true || undefined
    const guest = this.deploy(service, { expectedMiB: old.memory?.usedMiB, stopsFirst, isReturning })
    if (guest === undefined) return false
    if (stopsFirst ?? isReturning) old.endsAt = guest.startsAt
    this.wait(guest.startsAt + 30 * SECOND - this.node.now)
    const hasFailed = guest.kills > 0 && old.endsAt === Infinity
    Object.assign(hasFailed ? guest : old, { endsAt: this.node.now })
    return true
  }

  /** A job of a release, or with `isTransient` a run or the copy that tests a backup. */
  runOnce(service: Service, lengthMs: number, { isJob = true, isTransient = true } = {}): boolean {
    const guest = this.deploy(service, { isTransient: isTransient || undefined }, isJob)
    if (guest !== undefined) guest.endsAt = guest.startsAt + lengthMs
    return guest !== undefined
  }

  spike(name: string, mib: number, lengthMs: number): void {
    const program = this.replicaOf(name)?.program
    if (program !== undefined) program.spike = { mib, untilMs: this.node.now + lengthMs }
    this.wait(lengthMs + SECOND)
  }

  /** Let a program leak until it is gone. @param meanwhile - is called every minute */
  leak(name: string, leak: Leak, meanwhile: () => void = () => {}): void {
    const { node } = this
    const guest = node.sharing.find(one => one === this.replicaOf(name))
    if (guest === undefined) return
    const { program } = guest
    program.leak = leak
    this.#mistakes = new Set()
    let stalledMs = 0
    const endMs = node.now + LEAK_MOST_MS
    for (let seconds = 1; guest.program === program && node.guests.includes(guest) && node.now < endMs; seconds++) {
      node.tick()
      if (node.isStalled && program.isLeaking(node.now)) stalledMs += SECOND
      if (seconds % 60 === 0) meanwhile()
    }
    if (node.now >= endMs || stalledMs > STALL_MOST_MS)
      this.violations.push(`the leak of ${name} has stalled the node for ${stalledMs / SECOND} s`)
    this.counts.leaks++
    this.counts.mistakenByNode += Number(this.#mistakes.has('node'))
    this.counts.mistakenByKernel += Number(this.#mistakes.has('kernel'))
  }

  #judge({ guest, program, by }: Kill): void {
    const { node } = this
    const { name } = guest.service
    this.kills.push({ service: name, by })
    if (guest.kills >= KILLS_MOST) guest.endsAt = node.now
    if (guest.vm.replica.isTransient) return
    const grownMiB = program.usedMiB - Math.min(...guest.uses.map(({ mib }) => mib))
    if (by === 'node' && grownMiB < GROWTH_LEAST_MIB) this.violations.push(`the node killed ${name}, which was steady`)

    this.#ordered = this.#ordered.filter(({ at }) => node.now - at < COMMAND_MS)
    const ordered = this.#ordered.filter(({ at }) => at <= node.now).map(one => one.guest)
    if (program.isFaulty || !guest.hasServed) return
    this.#mistakes.add(by)
    const takenMiB = sum(ordered.map(({ vm }) => (vm.replica.sharesMemory ? 0 : vm.memoryMiB)))
    const withoutCommandsMiB = sum(
      node.sharing.map(one => (ordered.includes(one) ? this.#replacedMiB(one) : one.program.usedMiB))
    )
    const isBlamed = ordered.length > 0 && withoutCommandsMiB < STALLING_SHARE * (node.capMiB + takenMiB)
    if (isBlamed && !node.sharing.some(one => one.program.isFaulty))
      this.violations.push(`the ${by} killed ${name} for ${ordered.map(({ vm }) => vm.name).join(', ')}`)
  }

  /** What the predecessor of a replica had, if it is gone. */
  #replacedMiB({ service, vm }: Guest): number {
    const hasPredecessor = this.node.guests.some(one => one.service.name === service.name && one.vm.id !== vm.id)
    return hasPredecessor ? 0 : (vm.replica.expectedMiB ?? 0)
  }
}
