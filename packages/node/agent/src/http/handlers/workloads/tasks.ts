/** The handlers for tasks, which run an action of a role on the nodes that hold the role. */
import { randomBytes } from 'node:crypto'
import type { Task as ApiTask, TargetState } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import {
  canonical,
  checkAccepted,
  HivemindError,
  type NodeId,
  parseSelector,
  type Selector,
  selects
} from '@hivemind/base'
import {
  ANY_HOLDER,
  blocksQueue,
  chooseTargets,
  type EntryBodies,
  isLeftBehind,
  isLostTask,
  isNext,
  isRepeatable,
  isUnreachable,
  openTargets,
  rowKey,
  selectHolders,
  type Target,
  type Task
} from '@hivemind/control'
import { revealedByInput } from '../../../admission/revealed-secrets.ts'
import { timeText } from '../../../os/time.ts'
import type { Applied } from '../../../status/local-node.ts'
import { type Call, type HandlersOf, list, one } from '../../call/call.ts'
import { memberNamed } from '../../call/lookups.ts'
import { catchUp, draft, proposeOne, proposeRepeatable, waitForApplied } from '../../call/write-commands.ts'
import { ledgerRowOf, placeOf, targetStateOf } from './ledger.ts'
import { hasWithheldError, replyOfVoter, withErrorsOf, withTaskErrors } from './role-errors.ts'

/** A call that waits for progress is answered this long before its deadline. */
const ANSWER_EARLY_MS = 1_000

export const handlers: HandlersOf<'tasks'> = {
  'task-list'(call) {
    const { state, queue, role, selector: text, limit } = call.query
    const selector = parseSelector(text)
    const control = call.node.control()
    const isOpen = ({ id }: Task): boolean => control.pending.has(id)
    const rank = (task: Task): number => (isOpen(task) ? Number.MAX_SAFE_INTEGER / 2 + task.order : task.endedIndex)
    const found = [...control.tasks.values()]
      .filter(
        task =>
          (state ?? task.state) === task.state &&
          (queue ?? task.queue) === task.queue &&
          (role ?? task.role) === task.role &&
          matches(control, task, selector)
      )
      .sort((one, other) => rank(one) - rank(other))
      .slice(-limit)
    const queues = queuesOf(control)
    return list(
      call,
      'TaskList',
      found.map(task => taskOf(control, task, queues))
    )
  },

  async 'task-show'(call) {
    const { id } = call.params
    if (!call.node.control().tasks.has(id)) await catchUp(call)
    const { open } = call.query
    if (open !== undefined) await waitForProgress(call, id, open)
    const control = call.node.control()
    const task = requireTask(control, id)
    const shown = taskOf(control, task)
    const ledger = await withTaskErrors(
      call,
      task.targets.map(target => ledgerRowOf(control, task, target))
    )
    const ofVoter = ledger.some(hasWithheldError) ? await replyOfVoter('task-show', { ...call, query: {} }) : null
    return one(call, 'Task', { ...shown, ledger: withErrorsOf(ofVoter?.item.ledger, ledger) })
  },

  async 'task-add'(call) {
    const id = call.body.id ?? `T${randomBytes(5).toString('hex')}`
    const { role, action, input, any, queue, holds, tries, reason } = call.body
    const members = any ? [] : await selectMembers(call, role)
    const wanted: EntryBodies['task-added'] = { id, role, action, input, members, any, queue, holds, triesMax: tries }
    const entry = draft(call, 'task-added', { ...wanted, ...chooseTargets(call.node.control(), wanted) }, { reason })
    checkAccepted(revealedByInput(call.node.control(), wanted), call.body.accept)
    const written = await proposeRepeatable(call, entry, 'HIVE_TASK_TAKEN', () => {
      const task = call.node.control().tasks.get(id)
      return task !== undefined && isSameTask(call.node.control(), task, wanted) ? task.addedIndex : null
    })
    return await answerWith(call, 'TaskAdded', written, id)
  },

  async 'task-retry'(call) {
    const { id } = call.params
    const control = call.node.control()
    const task = control.tasks.get(id)
    const moves = task !== undefined && isLeftBehind(control, task)
    const fact: EntryBodies['task-retried'] = { task: id, ...(moves && { any: true }) }
    const written = await proposeOne(call, draft(call, 'task-retried', fact, { reason: call.body.reason }))
    return await answerWith(call, 'TaskRetried', written, id)
  },

  async 'task-cancel'(call) {
    const { id } = call.params
    const control = call.node.control()
    const known = control.tasks.get(id)
    // Every release can cancel a task that blocks its queue.
    const isLost = known !== undefined && !blocksQueue(known) && isLostTask(control, known)
    const fact: EntryBodies['task-cancelled'] = { task: id, ...(isLost && { lost: true }) }
    const entry = draft(call, 'task-cancelled', fact, { reason: call.body.reason })
    const written = await proposeRepeatable(call, entry, 'HIVE_TASK_ENDED', () => {
      const task = call.node.control().tasks.get(id)
      return task?.state === 'cancelled' ? task.endedIndex : null
    })
    return await answerWith(call, 'TaskCancelled', written, id)
  }
}

/** Whether a selector matches a target of a task, by the tags of the node and the fields of the task. */
const matches = (control: Applied, task: Task, selector: Selector): boolean =>
  selector.length === 0 ||
  task.targets.some(target => {
    const { role, action, queue, state } = task
    const place = placeOf(control, task, target)
    const member = place === ANY_HOLDER ? undefined : control.members.get(place)
    const own = { node: member?.name ?? target, role, action, state, ...(queue === '' ? {} : { queue }) }
    return selects(selector, { ...member?.tags, ...own })
  })

/** Wait until the number of open targets differs, the deadline is near, or the server stops. */
async function waitForProgress(call: Call<'task-show'>, id: string, open: number): Promise<void> {
  const { node, stopping, deadlineMs } = call
  const isSame = (): boolean => {
    const { tasks, pending } = node.control()
    return tasks.get(id)?.state === 'open' && openTargets({ pending }, id).size === open
  }
  await new Promise<void>(resolve => {
    const settle = (): void => {
      off()
      clearTimeout(timer)
      stopping.removeEventListener('abort', settle)
      resolve()
    }
    const off = node.onApplied(() => {
      if (!isSame()) settle()
    })
    const timer = setTimeout(settle, Math.max(0, deadlineMs - ANSWER_EARLY_MS))
    stopping.addEventListener('abort', settle)
    if (!isSame()) settle()
  })
}

/** Whether a task is the requested one. */
function isSameTask(control: Applied, task: Task, wanted: EntryBodies['task-added']): boolean {
  const contentOf = ({ role, action, input, queue, holds, triesMax }: Task | EntryBodies['task-added']) =>
    canonical({ role, action, input, queue, holds, triesMax })
  return contentOf(task) === contentOf(wanted) && hasTargets(control, task, wanted)
}

/** Holders and releases may have changed since, so this accepts all that `chooseTargets` can have made of a request. */
function hasTargets({ roles }: Applied, task: Task, { any, members }: EntryBodies['task-added']): boolean {
  const role = roles.get(task.role)
  if (task.targets.includes(ANY_HOLDER)) return any || (members.length === 0 && (role?.holders ?? 1) === 1)
  if (any) return task.targets.length === 1 && !isRepeatable({ roles }, task)
  return members.every(member => task.targets.includes(member))
}

/** The members that a task is for, by name and tags; empty for all holders of the role. */
async function selectMembers(call: Call<'task-add'>, role: string): Promise<readonly NodeId[]> {
  const { members: names, selector: text } = call.body
  const members: NodeId[] = []
  for (const name of names) members.push((await memberNamed(call, name)).id)
  const selector = parseSelector(text)
  if (selector.length === 0) return [...new Set(members)]
  const found = selectHolders(call.node.control(), role, members, selector)
  if (found.length > 0) return found
  throw new HivemindError(
    errorOf('HIVE_NOT_FOUND', `no node with role ${role} has the tags ${text}`, {
      hint: 'See tags: hivemind node list; set them: hivemind node tag NAME KEY=VALUE.'
    })
  )
}

async function answerWith<Kind extends string>(
  call: Call<'task-add' | 'task-retry' | 'task-cancel'>,
  kind: Kind,
  written: Awaited<ReturnType<typeof proposeOne>>,
  id: string
) {
  await waitForApplied(call, written.index)
  const targets = call.node.control().tasks.get(id)?.targets.length ?? 0
  return one(call, kind, { ...written, task: { id, targets } }, 'linearizable')
}

function requireTask({ tasks }: Applied, id: string): Task {
  const task = tasks.get(id)
  if (task !== undefined) return task
  throw new HivemindError(
    errorOf('HIVE_NOT_FOUND', `there is no task "${id}"; old tasks are deleted`, {
      hint: 'List them: hivemind task list --all.'
    })
  )
}

/** The unfinished tasks of a queue, and the first one that has failed and blocks it. */
interface Queue {
  readonly pending: Applied['pending']
  blocking?: Task
}

/** A list finds these once, because a search for each of its tasks would take quadratic time. */
function queuesOf({ tasks, pending }: Applied): ReadonlyMap<string, Queue> {
  const queues = new Map<string, Queue>()
  for (const [id, open] of pending) {
    const task = tasks.get(id)
    if (task === undefined || task.queue === '') continue
    const queue = queues.getOrInsertComputed(task.queue, (): Queue => ({ pending: new Map() }))
    queue.pending.set(id, open)
    if (blocksQueue(task)) queue.blocking ??= task
  }
  return queues
}

function taskOf(control: Applied, task: Task, queues?: ReadonlyMap<string, Queue>): ApiTask {
  const { id, targets, addedAt, endedAt, endedIndex, order: _order, input, ...rest } = task
  const counts: Record<TargetState, number> = { waiting: 0, begun: 0, done: 0, failed: 0, gone: 0, cancelled: 0 }
  for (const target of targets) counts[targetStateOf(control, task, target)]++
  return {
    ...rest,
    id,
    input: { ...input } as ApiTask['input'],
    targets: counts,
    open: task.state === 'open' ? openTargets(control, id).size : 0,
    waitsFor: waitsFor(control, task, counts, queues),
    addedAt: timeText(addedAt),
    endedIndex,
    endedAt: endedIndex === 0 ? null : timeText(endedAt)
  }
}

/** Why an open task is not running, as text that follows the words "waits for"; empty if it runs or has ended. */
function waitsFor(
  control: Applied,
  task: Task,
  counts: Record<TargetState, number>,
  queues?: ReadonlyMap<string, Queue>
): string {
  if (task.state !== 'open' || counts.begun > 0) return ''
  if (!control.roles.has(task.role)) return `role ${task.role} to be enabled`
  const open = [...openTargets(control, task.id)]
  const queue = task.queue === '' ? undefined : (queues ?? queuesOf(control)).get(task.queue)
  const ofQueue = queue && { ...control, pending: queue.pending }
  if (ofQueue !== undefined && !open.some(target => isNext(ofQueue, task, target)))
    return turnText(task, queue?.blocking)
  const nameOf = (id: NodeId): string => control.members.get(id)?.name ?? id
  const away = open.filter(target => target !== ANY_HOLDER && isUnreachable(control, target)) as NodeId[]
  if (away.length === open.length) return `${away.slice(0, 5).map(nameOf).join(', ')} to be back`
  const hasFailed = (target: Target): boolean => (control.ledger.get(rowKey(task.id, target))?.tries ?? 0) > 0
  return open.some(hasFailed) ? 'its next try' : 'its role to start'
}

/** A failed task that blocks its queue needs an operator, so name it. */
function turnText({ queue, order }: Task, blocking: Task | undefined): string {
  return blocking === undefined || blocking.order >= order
    ? `its turn in queue ${queue}`
    : `${blocking.id}, which failed and blocks queue ${queue} until it is retried or cancelled`
}
