/**
 * Clients with a session each: one command at a time through any node, retried until it is answered.
 *
 * Pure. A command that was refused, and has no other attempt with an unknown outcome, is dropped; it must never be
 * applied.
 */

import { draw, type NodeId } from '@hivemind/base'
import type { Answer, ProposeResult } from '@hivemind/kernel'
import { between, percent, permille, pick } from '../../random.ts'
import { observe, tally } from '../../simulation.ts'
import { deliver, type KernelNode, members } from '../node.ts'
import type { KernelSimulation } from '../simulation.ts'
import { operatorAnswered } from './operator.ts'
import { taskAnswered } from './task-execution.ts'

interface Attempt {
  readonly id: number
  readonly node: NodeId
  readonly boot: number
  readonly until: number
}

export interface Client {
  readonly name: string
  sequence: number
  command: string | null
  /** An earlier attempt may have succeeded. */
  unknown: boolean
  attempt: Attempt | null
  nextAt: number
  /** The number of the pending write in the history. */
  operation: number
  /** Pending reads by request number. A read is served when `index` is applied. */
  readonly reads: Map<number, PendingRead>
}

interface PendingRead {
  readonly node: NodeId
  readonly boot: number
  index: number | null
}

export const newClient = (name: string): Client => ({
  name,
  sequence: 0,
  command: null,
  unknown: false,
  attempt: null,
  nextAt: 30,
  operation: 0,
  reads: new Map()
})

/** One tick of a client. */
export function runClient(sim: KernelSimulation, one: Client): void {
  const up = members(sim)
  if (up.length === 0) return
  serveReads(sim, one)
  if (permille(sim, sim.workload.readPermille) && one.nextAt !== Number.POSITIVE_INFINITY) read(sim, one, pick(sim, up))
  if (one.attempt !== null && isLost(sim, one.attempt)) {
    one.attempt = null
    one.unknown = true
    tally(sim, 'answers that never came')
  }
  if (one.attempt !== null || sim.tick < one.nextAt) return
  if (one.command === null) {
    one.command = `${one.name}#${++one.sequence}`
    one.unknown = false
    one.operation = sim.nextNumber++
    observe(sim, { type: 'invoked', operation: one.operation, wrote: one.command })
  }
  append(sim, one, pick(sim, up))
}

const isLost = (sim: KernelSimulation, { node, boot, until }: Attempt): boolean => {
  const there = sim.nodes.get(node)
  return sim.tick >= until || there?.kernel == null || there.boot !== boot
}

function read(sim: KernelSimulation, one: Client, node: KernelNode): void {
  const id = sim.nextNumber++
  one.reads.set(id, { node: node.id, boot: node.boot, index: null })
  observe(sim, { type: 'asked', read: id })
  observe(sim, { type: 'invoked', operation: id, wrote: null })
  deliver(sim, node, { type: 'request', id, deadlineTicks: 100, request: { type: 'read-index' } })
}

/** Serve a read on the node that was asked, once that node has applied the read index. */
function serveReads(sim: KernelSimulation, one: Client): void {
  for (const [id, { node, boot, index }] of one.reads) {
    const there = sim.nodes.get(node)
    if (there === undefined || there.boot !== boot) one.reads.delete(id)
    else if (index !== null && there.appliedThrough >= index) {
      one.reads.delete(id)
      tally(sim, 'reads served')
      observe(sim, { type: 'returned', operation: id, read: [...there.values] })
    }
  }
}

function append(sim: KernelSimulation, one: Client, node: KernelNode): void {
  const id = sim.nextNumber++
  const deadlineTicks = between(sim, 20, 300)
  one.attempt = { id, node: node.id, boot: node.boot, until: sim.tick + between(sim, 10, 400) }
  const draft = {
    type: 'event-appended',
    version: 1,
    txid: one.command ?? '',
    actor: `client:${one.name}`,
    cause: '',
    reason: '',
    trace: '',
    session: one.name,
    sequence: one.sequence,
    body: { event: 'sim.event', payload: one.sequence }
  }
  deliver(sim, node, { type: 'request', id, deadlineTicks, request: { type: 'propose', drafts: [draft] } })
}

/** Handle a node's answer to a request. */
export function answered(sim: KernelSimulation, node: KernelNode, id: number, answer: Answer): void {
  sim.awaited.get(id)?.(answer)
  operatorAnswered(sim, id, answer)
  taskAnswered(sim, node, id, answer)
  for (const one of sim.clients) {
    const reading = one.reads.get(id)
    if (reading !== undefined && answer.type === 'read-index') {
      reading.index = answer.index
      observe(sim, { type: 'served', read: id, index: answer.index })
    } else if (reading !== undefined) {
      one.reads.delete(id)
    }
    if (one.attempt?.id === id && one.attempt.boot === node.boot) commandAnswered(sim, one, answer)
  }
}

function commandAnswered(sim: KernelSimulation, one: Client, answer: Answer): void {
  one.attempt = null
  one.nextAt = sim.tick + draw(sim, 30)
  const result: ProposeResult | undefined = answer.type === 'proposed' ? answer.results[0] : undefined
  if (result?.type === 'applied') return acknowledged(sim, one, result)
  const error = answer.type === 'refused' ? answer.error : result?.type === 'refused' ? result.error : null
  if (error === null) return
  tally(sim, `refused with ${error.code}`)
  if (error.changed === 'unknown') one.unknown = true
  if (one.unknown || percent(sim, 60) || one.command === null) return
  observe(sim, { type: 'refused', command: one.command })
  one.command = null
}

function acknowledged(sim: KernelSimulation, one: Client, { index }: ProposeResult & { type: 'applied' }): void {
  if (one.command !== null) observe(sim, { type: 'acknowledged', command: one.command, index })
  observe(sim, { type: 'returned', operation: one.operation, read: null })
  tally(sim, 'commands acknowledged')
  one.command = null
}
