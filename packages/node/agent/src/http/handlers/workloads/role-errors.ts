/** Gives the errors of tasks and updates to callers who may read them. The log has only their summaries. */
import type { LedgerRow, Reply } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { roleMessage } from '@hivemind/api/requests'
import { HivemindError, type NodeId } from '@hivemind/base'
import { isUnreachable, type Role } from '@hivemind/control'
import { FAILED_ACTION, taskSubject, updateSubject } from '../../../roles/process/withheld-errors.ts'
import { askerOf } from '../../auth/authorisation.ts'
import type { AnyCall, Call } from '../../call/call.ts'

/** An answer is worth more than its details, so a slow node is left out. */
const NODE_MS = 2_000
/** The nodes and roles that one call asks. */
const QUERIES_MAX = 16

export const mayReadOutput = ({ permission }: Pick<AnyCall['caller'], 'permission'>): boolean =>
  permission === 'admin' || permission === 'operator'

type RouteWithOutput = 'role-nodes' | 'role-show' | 'task-show' | 'ledger-list'

/** Nodes give output only to a voter, which checks the token itself. @returns null if this node must ask */
export async function replyOfVoter<Name extends RouteWithOutput>(
  route: Name,
  call: AnyCall & Pick<Call<Name>, 'params' | 'query'>
): Promise<Reply<Name> | null> {
  const {
    node,
    params,
    query,
    caller: { token }
  } = call
  const { self, voters } = node.view()
  if (token === '' || voters.includes(self) || !mayReadOutput(askerOf(call))) return null
  const delegated = { route, params, query, token, deadlineMs: Math.ceil(call.deadlineMs / 2) }
  return await call
    .delegate(call.caller, delegated, new HivemindError(errorOf('HIVE_TIMEOUT', 'no voter answered')))
    .then(
      reply => reply as Reply<Name>,
      () => null
    )
}

/** @returns the errors by subject; none if the caller may not read them, or the node does not give them */
export async function keptErrors(
  call: AnyCall,
  node: NodeId | undefined,
  role: string,
  subjects: readonly string[]
): Promise<ReadonlyMap<string, string>> {
  if (node === undefined || !mayReadOutput(call.caller) || isUnreachable(call.node.control(), node)) return new Map()
  const query = { role, subjects, count: subjects.length, sinceMs: 0 }
  const reach = await call.node.roleReach()
  try {
    for await (const { part } of reach.askNode(node, 'role-messages', query, NODE_MS, call.stopping)) {
      const kept = KEPT_ERRORS.safeParse(part).data ?? []
      return new Map(kept.map(({ subject, text }) => [subject, text]))
    }
  } catch (error) {
    if (!(error instanceof HivemindError) && !call.stopping.aborted) throw error
  }
  return new Map()
}

const KEPT_ERRORS = roleMessage.pick({ text: true }).extend({ subject: roleMessage.shape.text }).array()

export const hasWithheldError = ({ problem }: LedgerRow): boolean => problem === FAILED_ACTION

export async function withTaskErrors(call: AnyCall, rows: readonly LedgerRow[]): Promise<LedgerRow[]> {
  const { tasks, members } = call.node.control()
  const roleOf = ({ task }: LedgerRow): string => tasks.get(task)?.role ?? ''
  const subjectOf = ({ task, attempt }: LedgerRow): string => taskSubject(task, attempt)
  const groups = [...Map.groupBy(rows.filter(hasWithheldError), row => `${row.by} ${roleOf(row)}`).values()]
  const errors = new Map<LedgerRow, string | undefined>()
  await Promise.all(
    groups.slice(0, QUERIES_MAX).map(async group => {
      const [first] = group as [LedgerRow]
      const node = [...members.values()].find(({ name }) => name === first.by)?.id
      const kept = await keptErrors(call, node, roleOf(first), group.map(subjectOf))
      for (const row of group) errors.set(row, kept.get(subjectOf(row)))
    })
  )
  return rows.map(row => ({ ...row, problem: errors.get(row) ?? row.problem }))
}

/** Take only the errors from a voter's rows, because that voter may have applied more or less of the log. */
export function withErrorsOf(ofVoter: readonly LedgerRow[] | undefined, rows: readonly LedgerRow[]): LedgerRow[] {
  const keyOf = ({ task, target, attempt }: LedgerRow): string => `${task} ${target} ${attempt}`
  const errors = new Map(ofVoter?.map(row => [keyOf(row), row.problem]))
  return rows.map(row => (hasWithheldError(row) ? { ...row, problem: errors.get(keyOf(row)) || row.problem } : row))
}

/** The role with the whole reason why its update has stopped. */
export async function withUpdateError(call: AnyCall, role: Role): Promise<Role> {
  const { id, update } = role
  if (update?.failed == null) return role
  const subject = updateSubject(update.revision)
  const problem = (await keptErrors(call, update.failed.member, id, [subject])).get(subject) ?? update.failed.problem
  return { ...role, update: { ...update, failed: { ...update.failed, problem } } }
}
