/**
 * The holder of a role writes with the fencing token that it read up to three seconds earlier, like a process that was
 * paused in between.
 *
 * Pure.
 */
import { fenceOf } from '@hivemind/control'
import type { Answer } from '@hivemind/kernel'
import { between, percent } from '../../random.ts'
import { tally } from '../../simulation.ts'
import type { KernelNode } from '../node.ts'
import { type KernelSimulation, schedule } from '../simulation.ts'
import { errorIn, propose, type TaskWorkload } from './task-workload.ts'

const WRITE_PERCENT = 4
const DELAY_TICKS_MAX = 150

export function writeAsHolder(sim: KernelSimulation, tasks: TaskWorkload, node: KernelNode): void {
  const { kernel, boot } = node
  if (kernel === null || !percent(tasks, WRITE_PERCENT)) return
  const fence = fenceOf(kernel.control, 'lead', node.id)
  if (fence === null) return
  const body = {
    role: 'lead',
    member: node.id,
    fence,
    fact: { type: 'event-appended', body: { event: 'sim.led', payload: fence } }
  }
  schedule(sim, between(tasks, 1, DELAY_TICKS_MAX), () => {
    if (node.kernel !== null && node.boot === boot)
      propose(sim, node, 'role-wrote', body, id => tasks.holderWrites.add(id))
  })
}

export function holderAnswered(
  sim: KernelSimulation,
  { holderWrites }: TaskWorkload,
  id: number,
  answer: Answer
): void {
  if (!holderWrites.delete(id)) return
  const error = errorIn(answer)
  if (error === null) tally(sim, 'writes of role holders')
  if (error?.code === 'HIVE_ROLE_FENCED') tally(sim, 'writes refused for an old fencing token')
}
