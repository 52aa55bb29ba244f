/**
 * Asks the hook `losses` of roles about a change, and refuses the change for a loss that its request does not accept.
 *
 * A holder is asked first, because only it has the facts of the nodes. A standby process on this node answers if no
 * holder does. If that fails too, the change gets a retryable error, unless it is an admin's repair.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { checkAccepted, HivemindError, inGroup, type Loss, type NodeId, readLoss, type Tags } from '@hivemind/base'
import { impactOfText, shippedRoleOf } from '@hivemind/catalogue'
import { mayRunOn, type Role, runsOn } from '@hivemind/control'
import { LOSSES_ASK, LOSSES_CHANGES_MAX, type ProposedChange, roleErrorOf } from '@hivemind/role/protocol'
import { departureOf } from '../../membership/member-roles.ts'
import type { AnyCall } from './call.ts'
import { queryHolder } from './holder-queries.ts'

/** How long a repair tries to get the answer of a role. */
const REPAIR_MS = 5_000
const RETRY_MS = 250
/** Any other change waits for this share of the caller's time, so that the error arrives before the caller gives up. */
const WAIT_SHARE = 0.8
const LONGER_TIMEOUT = 'To repair a role that does not answer, give the request a timeout of at least 7 seconds.'
/** How long the holder has before a standby process is asked too. */
const HOLDER_MS = 2_000
/** Characters of the changes in one question, which must fit into a line to the role. */
const QUESTION_MAX = 400_000

export type ResourceChange = ProposedChange & { readonly type: 'resource' }

export interface LossTerms {
  /** From the body of the request, or from its query, where commas separate the losses. */
  readonly accept?: readonly string[] | string | undefined
  /** Whether an admin needs this change to repair a role, so that it goes on if the role cannot be asked. */
  readonly isRepair?: boolean
  /** A node that is removed by force. It is not asked, because it could invent losses to stay in the cluster. */
  readonly expelled?: NodeId | undefined
}

export const acceptedIn = ({ accept = [] }: LossTerms): readonly string[] =>
  typeof accept === 'string' ? accept.split(',') : accept

/** Until when a team's role is taken to have no hook. The log replaces the record of a role when it is updated. */
const WITHOUT_HOOK = new WeakMap<Role, number>()
/** Code that runs in place can gain the hook without an update. */
const WITHOUT_HOOK_MS = 10_000

/**
 * @param changesFor - what an enabled role is asked about
 * @throws {HivemindError} HIVE_LOSS_REFUSED, HIVE_ROLE_UNCHECKED
 */
export async function checkLosses(
  call: AnyCall,
  changesFor: (role: Role) => readonly ProposedChange[],
  terms: LossTerms
): Promise<void> {
  const roles = [...call.node.control().roles.values()]
  const found = await Promise.all(roles.map(async role => await findLosses(call, role, changesFor(role), terms)))
  checkAccepted(
    found.flatMap(({ losses }) => losses),
    acceptedIn(terms)
  )
}

export interface Finding {
  readonly losses: readonly Loss[]
  /** Why a repair goes on unchecked. The present code may reject a setting that only another version knows. */
  readonly unchecked?: 'rejected' | 'unanswered'
}

/** @throws {HivemindError} HIVE_ROLE_UNCHECKED */
export async function findLosses(
  call: AnyCall,
  role: Role,
  changes: readonly ProposedChange[],
  { isRepair = false, expelled }: LossTerms
): Promise<Finding> {
  if (!mayHaveHook(role)) return { losses: [] }
  const waitMs = Math.ceil(call.deadlineMs * WAIT_SHARE)
  const isAdminRepair = isRepair && call.caller.permission === 'admin'
  // A short timeout must not turn a healthy role into one that does not answer.
  const mayGoUnchecked = isAdminRepair && waitMs >= REPAIR_MS
  const trustsHolders = expelled === undefined || !runsOn(call.node.control(), role, expelled)
  const found: Array<readonly Loss[]> = []
  try {
    for (const question of questionsOf(changes)) {
      const ask = async (deadlineMs: number): Promise<readonly Loss[]> =>
        await askRole(call, role, question, { deadlineMs, trustsHolders })
      found.push(await (mayGoUnchecked ? insist(ask) : ask(waitMs)))
    }
    return { losses: inGroup(role.id, found.flat()) }
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    const message = `the role ${role.id} cannot tell now what this change would take away: ${error.message}`
    if (!mayGoUnchecked && !(isAdminRepair && isRejection(error))) {
      const details = roleErrorOf('HIVE_ROLE_UNCHECKED', message, isAdminRepair ? { hint: LONGER_TIMEOUT } : {})
      throw new HivemindError(details, { cause: error })
    }
    const { actor } = call.caller
    call.log.warn({ role: role.id, actor, request: call.request.id }, `a repair goes on unchecked: ${message}`)
    return { losses: inGroup(role.id, found.flat()), unchecked: isRejection(error) ? 'rejected' : 'unanswered' }
  }
}

const isRejection = ({ details }: HivemindError): boolean => details.issue !== undefined

/** Ask again until the time of a repair is over, because a role that restarts fails at once, but only for a moment. */
async function insist<Answer>(ask: (deadlineMs: number) => Promise<Answer>): Promise<Answer> {
  const endMs = performance.now() + REPAIR_MS
  const leftMs = (): number => Math.max(1, Math.ceil(endMs - performance.now()))
  for (;;) {
    try {
      return await ask(leftMs())
    } catch (error) {
      if (!(error instanceof HivemindError) || isRejection(error) || leftMs() <= 2 * RETRY_MS) throw error
    }
    await sleep(RETRY_MS)
  }
}

/** Ask the roles that own the kinds of these resources. @throws {HivemindError} as `checkLosses` */
export const checkResourceLosses = async (
  call: AnyCall,
  changes: readonly ResourceChange[],
  terms: LossTerms
): Promise<void> =>
  await checkLosses(
    call,
    ({ kinds = [] }) =>
      changes.filter(({ before, after }) => kinds.some(({ kind }) => kind === (after ?? before)?.kind)),
    terms
  )

/** @param tags - the node's tags afterwards; null if it leaves. @throws {HivemindError} as `checkLosses` */
export async function checkNodeLosses(
  call: AnyCall,
  { id, name }: { readonly id: NodeId; readonly name: string },
  tags: Tags | null,
  terms: LossTerms
): Promise<void> {
  const control = call.node.control()
  const changesFor = (role: Role): readonly ProposedChange[] => {
    const change = { type: 'node', id, name, tags } as const
    const { nodes, isLast } = departureOf(control, role.id, member => member.id !== id && mayRunOn(role, member))
    // A role that runs nowhere has nothing to lose, and its first node must not wait for it.
    if (!nodes.includes(name)) return isLast ? [] : [change]
    const keepsRole = tags !== null && mayRunOn(role, { id, tags })
    return keepsRole ? [change] : [change, { type: 'disabled', nodes: [name], isLast }]
  }
  await checkLosses(call, changesFor, terms)
}

/** Ask the roles that own resources on a node about its drain. @throws {HivemindError} as `checkLosses` */
export async function checkDrainLosses(
  call: AnyCall,
  { id, name, tags = {} }: { readonly id: NodeId; readonly name: string; readonly tags?: Tags | undefined },
  terms: LossTerms
): Promise<void> {
  const control = call.node.control()
  const present = new Set(Array.from(control.children.get(id) ?? [], child => control.resources.get(child)?.kind))
  const isAsked = (role: Role): boolean =>
    role.kinds?.some(({ kind }) => present.has(kind)) === true &&
    [...control.members.values()].some(member => mayRunOn(role, member))
  await checkLosses(call, role => (isAsked(role) ? [{ type: 'node', id, name, tags, drains: true }] : []), terms)
}

const mayHaveHook = (role: Role): boolean =>
  shippedRoleOf(role.id, role.source)?.asks.some(({ name }) => name === LOSSES_ASK) ??
  performance.now() >= (WITHOUT_HOOK.get(role) ?? 0)

function* questionsOf(changes: readonly ProposedChange[]): Generator<readonly ProposedChange[], void, void> {
  let question: ProposedChange[] = []
  let characters = 0
  for (const change of changes) {
    question.push(change)
    characters += JSON.stringify(change).length
    if (question.length < LOSSES_CHANGES_MAX && characters < QUESTION_MAX) continue
    yield question
    question = []
    characters = 0
  }
  if (question.length > 0) yield question
}

/** @throws {HivemindError} the error of the holder, if no standby process has answered either */
async function askRole(
  call: AnyCall,
  role: Role,
  changes: readonly ProposedChange[],
  { deadlineMs, trustsHolders }: { readonly deadlineMs: number; readonly trustsHolders: boolean }
): Promise<readonly Loss[]> {
  const reach = await call.node.roleReach()
  const input = { changes, named: true, admitted: true }
  const endMs = performance.now() + deadlineMs
  const askStandby = async (): Promise<unknown> => {
    const leftMs = Math.max(1, Math.round(endMs - performance.now()))
    return await reach.askStandby(role.id, LOSSES_ASK, input, leftMs).catch(error => withoutHook(role, error))
  }
  if (!trustsHolders) return lossesInAnswer(role, await askStandby())

  const answered = new AbortController()
  const query = { role: role.id, ask: LOSSES_ASK, input }
  const holder = queryHolder(call, query, deadlineMs, answered.signal).catch(error => withoutHook(role, error))
  const afterHolder = async (): Promise<unknown> => {
    const hasAnswered = await Promise.race([
      holder.then(Boolean, () => false),
      sleep(Math.min(HOLDER_MS, deadlineMs / 2), false, { signal: answered.signal })
    ])
    return hasAnswered ? await holder : await askStandby()
  }
  try {
    return lossesInAnswer(role, await Promise.any([holder, afterHolder()]))
  } catch (error) {
    throw (error as AggregateError).errors[0]
  } finally {
    answered.abort()
  }
}

/** A holder of release 0.1.8 answers with texts alone. */
function lossesInAnswer({ id, source }: Role, answer: unknown): readonly Loss[] {
  const isShipped = shippedRoleOf(id, source) !== undefined
  return (Array.isArray(answer) ? answer : []).flatMap(
    impact => readLoss(isShipped && typeof impact === 'string' ? impactOfText(id, impact) : impact) ?? []
  )
}

/** A team's role without the hook does not know the query. */
function withoutHook(role: Role, error: unknown): readonly never[] {
  const isUnknown = error instanceof HivemindError && error.message.includes(`has no request "${LOSSES_ASK}"`)
  if (!isUnknown || shippedRoleOf(role.id, role.source) !== undefined) throw error
  WITHOUT_HOOK.set(role, performance.now() + WITHOUT_HOOK_MS)
  return []
}
