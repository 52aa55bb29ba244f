/**
 * Cron jobs: a node that believes to be the leader proposes the ticks that are due by its clock, as
 * agent/cron/scheduler.ts does.
 *
 * Pure. Clocks differ, drift, jump and stand still, and a former leader may still believe to lead.
 */
import { type NodeId, type WallMs, wallMs } from '@hivemind/base'
import { type CronJob, nextCronTick } from '@hivemind/control'
import { percent } from '../../random.ts'
import { tally } from '../../simulation.ts'
import type { KernelNode } from '../node.ts'
import type { KernelSimulation } from '../simulation.ts'
import type { OperatorCommand } from './operator.ts'
import { propose, type TaskWorkload } from './task-workload.ts'

/** About four times a second. */
const CHECK_PERCENT = 8
/** As many as an agent looks at in one pass. */
const TIMES_MAX = 1_000
/** Deadline of a proposed tick. */
const TICK_TIMEOUT_TICKS = 500

/** Ticks that an agent has proposed since it started and that are not answered, by request number. */
export interface PendingTicks {
  readonly boot: number
  readonly pending: Map<number, string>
}

const TASK = { role: 'lead', action: 'fill', input: {}, members: [], any: true, queue: '', holds: false, triesMax: 2 }
const EVERY_MS: Readonly<Record<string, number>> = { beat: 1_000, slow: 3_000, late: 2_000 }

/** One job for each way to treat missed runs. */
export const cronJobCommands = (): readonly OperatorCommand[] =>
  [
    { id: 'beat', schedule: '* * * * * *', catchUp: 'all', overlaps: true, jitterMs: 0 },
    { id: 'slow', schedule: '*/3 * * * * *', catchUp: 'last', overlaps: false, jitterMs: 300 },
    { id: 'late', schedule: '*/2 * * * * *', catchUp: 'skip', overlaps: true, jitterMs: 5_000 }
  ].map(job => ({ type: 'cron-added', tries: 0, body: { ...job, zone: 'UTC', task: TASK } }))

export const everyMs = (job: string): number => EVERY_MS[job] ?? 0

/** Propose the next tick of each job if this node believes to be the leader. */
export function proposeTicks(sim: KernelSimulation, tasks: TaskWorkload, node: KernelNode): void {
  const { kernel } = node
  if (kernel === null || kernel.leadsFrom === 0 || kernel.control.jobs.size === 0) return
  if (!percent(tasks, CHECK_PERCENT)) return
  if (tasks.lastTicker !== node.id) tally(sim, 'cron jobs taken over by another leader')
  tasks.lastTicker = node.id
  const { pending } = pendingTicksOf(tasks, node)
  const waited = new Set(pending.values())
  for (const job of kernel.control.jobs.values()) {
    if (job.paused || waited.has(job.id)) continue
    const tick = nextCronTick(job, timesOf(job, kernel.now), kernel.now)
    if (tick !== null) propose(sim, node, 'cron-ticked', tick, id => pending.set(id, job.id), TICK_TIMEOUT_TICKS)
  }
}

/** The answer does not matter: the applied state shows whether the job ticked. */
export const tickAnswered = (tasks: TaskWorkload, node: KernelNode, id: number): void => {
  pendingTicksOf(tasks, node).pending.delete(id)
}

function pendingTicksOf(
  { pendingTicks }: TaskWorkload,
  { id, boot }: { readonly id: NodeId; readonly boot: number }
): PendingTicks {
  const known = pendingTicks.get(id)
  if (known?.boot === boot) return known
  const made: PendingTicks = { boot, pending: new Map() }
  pendingTicks.set(id, made)
  return made
}

/** Scheduled times since the last tick that are due by a clock. */
function timesOf({ id, tickedAt }: CronJob, now: WallMs): readonly WallMs[] {
  const every = everyMs(id)
  const times: WallMs[] = []
  for (let at = (Math.floor(tickedAt / every) + 1) * every; at <= now && times.length < TIMES_MAX; at += every)
    times.push(wallMs(at))
  return times
}
