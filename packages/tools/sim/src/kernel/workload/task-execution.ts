/**
 * Members run tasks, as agent/roles/task-runner.ts does: a member begins an attempt in the log, runs it and reports the
 * outcome. There are two roles, one for every member and one with a single holder, and tasks in two queues or none.
 *
 * Pure. After a crash a member only knows the log and the outcomes on its disk.
 */
import { draw, type Index, type NodeId } from '@hivemind/base'
import {
  type Control,
  fenceOf,
  type LedgerRow,
  openTargets,
  type RunnableTask,
  rowKey,
  taskAssignments
} from '@hivemind/control'
import type { Answer } from '@hivemind/kernel'
import { between, percent, pick } from '../../random.ts'
import { observe, tally } from '../../simulation.ts'
import { type KernelNode, members } from '../node.ts'
import type { KernelSimulation } from '../simulation.ts'
import { cronJobCommands, proposeTicks, tickAnswered } from './cron-jobs.ts'
import type { OperatorCommand } from './operator.ts'
import { holderAnswered, writeAsHolder } from './role-holder.ts'
import { errorIn, propose, type TaskWorkload, TIMEOUT_TICKS } from './task-workload.ts'

const TASKS = 40
const RUN_TICKS_MAX = 30
const REPORT_TICKS = 100

export type Outcome = 'done' | 'failed' | 'interrupted'

interface Attempt {
  readonly row: Pick<LedgerRow, 'task' | 'target' | 'attempt'>
  phase: 'asked' | 'runs' | 'reports'
  /** The pending request, and the tick of the next action: retry, finish or report again. */
  request: number
  nextAt: number
  outcome: Outcome
}

/** What a member knows of its attempts since it started. */
export interface NodeAttempts {
  readonly boot: number
  readonly attempts: Map<string, Attempt>
  readonly granted: Map<string, Index>
}

export function runTasks(sim: KernelSimulation, one: TaskWorkload): void {
  if (sim.tick > 200 && !one.over && sim.operator.commands.length < 2 && percent(one, 4)) addTasks(sim, one)
  for (const node of members(sim)) {
    if (sim.tick < node.disk.pausedUntil) continue
    if (percent(one, 25)) runDuties(sim, one, node)
    if (one.over) continue
    proposeTicks(sim, one, node)
    writeAsHolder(sim, one, node)
  }
}

export const ROLE = {
  version: '1.0.0',
  source: { type: 'path', at: '/r' },
  members: [],
  performs: [],
  requires: [],
  bootstrapRequires: [],
  degraded: 'stop',
  watches: { members: false, resources: [] },
  proposes: { events: [], resources: [], keys: [] },
  config: {},
  from: 0,
  actions: [{ name: 'fill', about: '', repeatable: true }]
} as const

/** Add the roles first, then tasks with unique ids. */
function addTasks(sim: KernelSimulation, one: TaskWorkload): void {
  const wish = (type: string, body: unknown): void => {
    sim.operator.commands.push({ type, body, tries: 0 } as OperatorCommand)
  }
  if (one.added === 0) {
    wish('role-enabled', { ...ROLE, role: 'web', holders: 0 })
    const proposes = { ...ROLE.proposes, events: ['sim.led'] }
    wish('role-enabled', { ...ROLE, role: 'lead', holders: 1, proposes })
    sim.operator.commands.push(...cronJobCommands())
  }
  if (one.added >= TASKS) return
  const any = percent(one, 40)
  wish('task-added', {
    id: `T${++one.added}`,
    role: any ? 'lead' : 'web',
    action: 'fill',
    input: {},
    members: [],
    any,
    queue: pick(one, ['', 'q', 'q', 'r']),
    holds: false,
    triesMax: 2
  })
}

function attemptsOf(one: TaskWorkload, node: KernelNode): NodeAttempts {
  const known = one.attempts.get(node.id)
  if (known?.boot === node.boot) return known
  const hand: NodeAttempts = { boot: node.boot, attempts: new Map(), granted: new Map() }
  one.attempts.set(node.id, hand)
  return hand
}

const attemptKey = ({ task, target, attempt }: Attempt['row']): string => `${rowKey(task, target)}#${attempt}`

function runDuties(sim: KernelSimulation, one: TaskWorkload, node: KernelNode): void {
  const { control } = node.kernel ?? {}
  if (control === undefined) return
  const hand = attemptsOf(one, node)
  const { next, running: begun } = taskAssignments(control, node.id)
  for (const row of begun) attemptBegan(sim, one, node, hand, row)
  for (const [key, attempt] of hand.attempts) {
    if (attempt.phase === 'asked' && sim.tick >= attempt.nextAt) hand.attempts.delete(key)
    else if (attempt.phase !== 'asked' && sim.tick >= attempt.nextAt) continueAttempt(sim, one, node, attempt)
  }
  for (const duty of next) if (duty.turn || percent(one, 5)) beginAttempt(sim, node, hand, control, duty)
}

function beginAttempt(
  sim: KernelSimulation,
  node: KernelNode,
  hand: NodeAttempts,
  control: Control,
  duty: RunnableTask
): void {
  const {
    task: { id: task, role },
    target,
    attempt
  } = duty
  const fence = fenceOf(control, role, node.id)
  const row = { task, target, attempt }
  const key = attemptKey(row)
  if (hand.attempts.has(key) || fence === null) return
  propose(sim, node, 'task-begun', { ...row, member: node.id, fence }, request => {
    hand.attempts.set(key, { row, phase: 'asked', request, nextAt: sim.tick + TIMEOUT_TICKS, outcome: 'done' })
  })
}

/** An attempt of an earlier process start was interrupted, unless its outcome is on disk. */
function attemptBegan(
  sim: KernelSimulation,
  one: TaskWorkload,
  node: KernelNode,
  hand: NodeAttempts,
  begun: LedgerRow
): void {
  const { task, target, attempt } = begun
  const row = { task, target, attempt }
  const key = attemptKey(row)
  const known = hand.attempts.get(key)
  const granted = hand.granted.get(key)
  if (known !== undefined && (known.phase !== 'asked' || granted === undefined)) return
  hand.granted.delete(key)
  const outcome = one.savedOutcomes.get(node.disk)?.get(key) ?? 'interrupted'
  const here: Attempt = known ?? { row, phase: 'reports', request: 0, nextAt: sim.tick, outcome }
  hand.attempts.set(key, here)
  if (granted !== begun.index) {
    here.phase = 'reports'
    here.nextAt = sim.tick
    return tally(sim, outcome === 'interrupted' ? 'attempts interrupted' : 'outcomes read from disk')
  }
  here.phase = 'runs'
  here.nextAt = sim.tick + draw(one, RUN_TICKS_MAX)
  tally(sim, 'attempts run')
  observe(sim, { type: 'ran', node: node.id, task, target, attempt })
}

/** Finish a running attempt, and report it until the log has accepted or refused the report. */
function continueAttempt(sim: KernelSimulation, one: TaskWorkload, node: KernelNode, attempt: Attempt): void {
  if (attempt.phase === 'runs') {
    attempt.phase = 'reports'
    attempt.outcome = percent(one, 10) ? 'failed' : 'done'
    if (percent(one, 80)) saveOutcome(one, node, attemptKey(attempt.row), attempt.outcome)
  }
  const { row, outcome } = attempt
  attempt.nextAt = sim.tick + between(one, 20, REPORT_TICKS)
  const body = { ...row, member: node.id, outcome, result: null, problem: '' }
  propose(sim, node, 'task-reported', body, request => {
    attempt.request = request
  })
}

function saveOutcome(one: TaskWorkload, { disk }: KernelNode, key: string, outcome: Outcome): void {
  const kept = one.savedOutcomes.get(disk) ?? new Map<string, Outcome>()
  one.savedOutcomes.set(disk, kept.set(key, outcome))
}

/** The answer names the entry that began an attempt in this process. */
export function taskAnswered(sim: KernelSimulation, node: KernelNode, id: number, answer: Answer): void {
  const { tasks } = sim
  if (tasks === null) return
  tickAnswered(tasks, node, id)
  holderAnswered(sim, tasks, id, answer)
  const hand = tasks.attempts.get(node.id)
  const [result] = answer.type === 'proposed' ? answer.results : []
  if (hand === undefined || hand.boot !== node.boot) return
  const error = errorIn(answer)
  for (const [key, { phase, request }] of hand.attempts) {
    if (request !== id) continue
    if (phase === 'asked' && error !== null) hand.attempts.delete(key)
    if (phase === 'asked' && result?.type === 'applied') hand.granted.set(key, result.index)
    if (phase === 'reports' && (error === null || error.retry === 'no')) hand.attempts.delete(key)
  }
}

/** Whether no running member has an attempt to begin, to run or to report. */
export const isIdle = (sim: KernelSimulation, members: readonly NodeId[]): boolean =>
  sim.tasks === null ||
  members.every(id => {
    const { control } = sim.nodes.get(id)?.kernel ?? {}
    if (control === undefined) return false
    const { next, running: begun } = taskAssignments(control, id)
    return next.length === 0 && begun.length === 0
  })

/**
 * Report the final state of all tasks.
 *
 * @param there - members that can still act; attempts of others stay begun until they come back or are removed
 */
export function observeTasks(sim: KernelSimulation, control: Control | undefined, there: readonly NodeId[]): void {
  if (sim.tasks === null || control === undefined) return
  const tasks = [...control.tasks.values()].sort((one, other) => one.addedIndex - other.addedIndex)
  tally(sim, 'tasks done', tasks.filter(({ state }) => state === 'done').length)
  tally(sim, 'tasks open at the end', tasks.filter(({ id }) => openTargets(control, id).size > 0).length)
  observe(sim, {
    type: 'accounted',
    jobs: [...control.jobs.values()].map(({ id, runs }) => ({ id, runs })),
    tasks: tasks.map(({ id, queue, targets }) => ({
      id,
      queue,
      rows: targets.map(target => {
        const { state = 'waiting', attempt = 0, member = '' } = control.ledger.get(rowKey(id, target)) ?? {}
        return { target, state: state === 'begun' && !there.some(id => id === member) ? 'left' : state, attempt }
      })
    }))
  })
}
