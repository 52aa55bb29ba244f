/**
 * A healthy cluster of voters and a plain member, in which a test slows disks down, and watches writes and leases.
 *
 * Pure but for the promises of disks.
 */
import { invariant, type NodeId, TIMES } from '@hivemind/base'
import { type Answer, type Request, view } from '@hivemind/kernel'
import { NO_FAULTS } from '../../faults.ts'
import { pick } from '../../random.ts'
import { guarded, hasFailed } from '../../simulation.ts'
import { runTick } from '../clock.ts'
import { injectNodeFaults } from '../fault-injection.ts'
import { deliver, type KernelNode, members } from '../node.ts'
import type { KernelSimulation } from '../simulation.ts'

const SETTLED_TICKS = 500
/** Disks differ a little, so that their flushes do not end together. */
const JITTER_TICKS = 2
const WRITE_TICKS = 10
/** As agent/roles/supervision/role-leases.ts. */
const LEASE = { ticks: 150, renewTicks: 50, confirmTicks: 100 } as const

/** A request, which has succeeded once its node has applied `index`. */
interface Call {
  readonly type: 'write' | 'renewal'
  readonly node: KernelNode
  readonly startedAt: number
  index: number
}

export class SlowCluster {
  readonly sim: KernelSimulation
  /** For each successful write, the ticks at which it began and at which its node could read it. */
  readonly writes: Array<{ readonly startedAt: number; readonly endedAt: number }> = []
  /** The codes of the errors that writes got. */
  readonly errors: string[] = []
  /** The nodes on which a role would have lost its lease. */
  readonly lostLeases = new Set<NodeId>()
  readonly #calls = new Set<Call>()
  readonly #leasedUntil = new Map<NodeId, number>()

  constructor(sim: KernelSimulation) {
    this.sim = sim
  }

  /** Let all nodes join. */
  async settle(): Promise<this> {
    this.sim.faults = NO_FAULTS
    for (const node of this.sim.nodes.values()) node.rate = 100
    while (this.sim.tick < SETTLED_TICKS) {
      injectNodeFaults(this.sim)
      await runTick(this.sim)
    }
    this.sim.faults = { ...NO_FAULTS, diskTicksMax: JITTER_TICKS }
    invariant(
      this.followers.length === this.sim.nodes.size - 2 && members(this.sim).length === this.sim.nodes.size,
      'all nodes have joined'
    )
    return this
  }

  get leader(): KernelNode {
    const leader = this.#running.find(({ kernel }) => kernel !== null && kernel.leadsFrom > 0)
    invariant(leader !== undefined, 'the cluster has a leader')
    return leader
  }

  get followers(): readonly KernelNode[] {
    return this.#running.filter(({ kernel }) => kernel?.mode === 'raft' && kernel.leadsFrom === 0)
  }

  get term(): number {
    return Math.max(...this.#running.map(({ kernel }) => (kernel === null ? 0 : view(kernel).term)))
  }

  get #running(): readonly KernelNode[] {
    return members(this.sim).filter(({ disk }) => this.sim.tick >= disk.pausedUntil)
  }

  /** Let time pass, while some node writes five times a second, and every node renews a lease. */
  async run(ticks: number, isOver = (): boolean => false): Promise<void> {
    const { sim } = this
    for (const end = sim.tick + ticks; sim.tick < end && !isOver() && !hasFailed(sim); await runTick(sim)) {
      guarded(sim, () => {
        if (sim.tick % WRITE_TICKS === 0) this.#write(pick(sim, this.#running))
        if (sim.tick % LEASE.renewTicks === 0) for (const node of this.#running) this.#renew(node)
        for (const call of this.#calls) if (call.node.appliedThrough >= call.index) this.#succeed(call)
        for (const [id, until] of this.#leasedUntil) if (sim.tick >= until) this.lostLeases.add(id)
      })
    }
  }

  #write(node: KernelNode): void {
    const origin = { txid: `write-${this.sim.tick}`, actor: 'operator', cause: '', reason: '', trace: '' }
    const body = { event: 'sim.event', payload: this.sim.tick }
    const drafts = [{ ...origin, type: 'event-appended', version: 1, session: '', sequence: 0, body }]
    this.#call('write', node, { type: 'propose', drafts }, TIMES.requestTicks)
  }

  #renew(node: KernelNode): void {
    this.#call('renewal', node, { type: 'read-index' }, LEASE.confirmTicks)
  }

  #call(type: Call['type'], node: KernelNode, request: Request, deadlineTicks: number): void {
    const id = this.sim.nextNumber++
    const call = { type, node, startedAt: this.sim.tick, index: Number.POSITIVE_INFINITY }
    this.sim.awaited.set(id, answer => this.#answered(call, answer))
    deliver(this.sim, node, { type: 'request', id, deadlineTicks, request })
  }

  #answered(call: Call, answer: Answer): void {
    const result = answer.type === 'proposed' ? answer.results[0] : answer
    if (result?.type === 'refused' && call.type === 'write') this.errors.push(result.error.code)
    if (result?.type !== 'applied' && result?.type !== 'read-index') return
    call.index = result.index
    this.#calls.add(call)
    // A lease does not wait for the disk if the state in memory is recent enough.
    if (call.type === 'renewal' && (call.node.kernel?.control.appliedIndex ?? 0) >= call.index) this.#succeed(call)
  }

  #succeed(call: Call): void {
    const { type, node, startedAt } = call
    const endedAt = this.sim.tick
    this.#calls.delete(call)
    if (type === 'write') this.writes.push({ startedAt, endedAt })
    else if (endedAt - startedAt <= LEASE.confirmTicks)
      this.#leasedUntil.set(node.id, Math.max(this.#leasedUntil.get(node.id) ?? 0, startedAt + LEASE.ticks))
  }
}
