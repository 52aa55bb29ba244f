/**
 * Answers calls about the roles of this node, from here and from other agents: asks, status, messages, commands, facts.
 * The permission that another node claims for its caller counts only if that node is a voter.
 */
import { type Claimant, type ErrorDetails, HivemindError, type NodeId, readScope, SharedLimit } from '@hivemind/base'
import { checkRemoteAsker, checkVoterOnly } from '@hivemind/control'
import type { Contents } from '@hivemind/feed'
import {
  type Asker, type AskTerms, END_STREAM, LIST_COMMANDS, type LogPosition, NEXT_VALUES, PERMISSIONS,
  type RoleCommand, RootNeededError, roleErrorOf, type StreamPage
} from '@hivemind/role/protocol'
import { authorAt, callerIn } from '../../audit/actors.ts'
import type { Audit } from '../../audit/audit-log.ts'
import type { CallHandler } from '../../calls/peer-calls.ts'
import { ROLE_SHARES } from '../../calls/shares.ts'
import { ASK_WITH_SCOPE, ASK_WITH_TERMS, impliedPermission, withoutNewCommands } from '../../compat.ts'
import { parseFacts } from '../../facts/observations.ts'
import type { ProgramOutput } from '../footprint/programs.ts'
import type { LocalRoleStatus } from '../process/local-status.ts'
import type { NodeServices } from '../process/node-services.ts'
import { StreamedAnswer, WrittenAnswer } from '../process/pending-calls.ts'
import type { RoleSupervisor } from '../supervision/role-supervisor.ts'
import type { MessageLog, MessageQuery } from './message-log.ts'

interface AboutRole { readonly role: string, readonly withPrograms?: boolean, readonly topic?: string }

export interface NodeFacts {
  /** When the node published them, by its clock. */
  readonly at: number
  readonly facts: Readonly<Record<string, unknown>>
}

/** The roles of this node, as far as calls use them. `Roles` describes each method. */
interface LocalRoles {
  ask (role: string, ...request: Parameters<RoleSupervisor['ask']>): Promise<unknown>
  askStandby (role: string, ask: string, input: unknown, deadlineMs: number): Promise<unknown>
  restart (role: string): void
  localStatus (role: string, withErrors: boolean): LocalRoleStatus | null
  programOutput (role: string): readonly ProgramOutput[]
}

export interface RoleReachOptions extends Pick<NodeServices, 'control' | 'audit' | 'calls'> {
  readonly roles: () => Promise<LocalRoles>
  /** Facts that this node publishes on a topic; null for none. */
  readonly ownFacts: (topic: string) => Pick<Contents, 'at' | 'facts'> | null
  readonly messages: Pick<MessageLog, 'read'>
  readonly self: NodeId
}

const LIST_MS = 5_000

const askHandler = ({ roles, self, control, audit }: RoleReachOptions): CallHandler => answerAsks(
  async ({ role, ask, input, deadlineMs, ...terms }) =>
    await (await roles()).ask(role, ask, input, terms.readsOnly, deadlineMs, terms),
  self, // What a role on this node writes for its own callers is checked by the leader.
  {
    checkWrite: (from, role) => checkRemoteAsker(control(), from, role),
    checkTrust: from => checkVoterOnly(control(), from, 'ask for that without a token'),
    nameOf: node => control().members.get(node)?.name ?? node, audit
  }
)

/** Whose share a call takes. One that names no rights is the agent's own, or an admin's restart of a role. */
export const claimantIn = ({ author = '', asker }: Pick<AskTerms, 'author' | 'asker'>): Claimant =>
  ({ actor: author, isAdmin: asker === undefined || asker.permission === 'admin' || asker.isLocal === true })

/** The three names of an ask have the same limits. They count at the role, through whichever nodes a token calls. */
function askHandlers (options: RoleReachOptions): Readonly<Record<string, CallHandler>> {
  const answer = askHandler(options)
  const requests = new SharedLimit(ROLE_SHARES.requests)
  const streams = new SharedLimit(ROLE_SHARES.streams)
  const handler: CallHandler = async function * (given, from, signal) {
    const request = readAsk(given)
    const [claimant, place] = [claimantIn(request), `role ${request.role}`]
    const endRequest = requests.take(claimant, place)
    let endStream: (() => void) | undefined
    const end = (): void => {
      signal.removeEventListener('abort', end)
      endRequest()
      endStream?.()
    }
    try {
      for await (const part of answer(given, from, signal)) {
        try {
          if ('values' in (part as AnswerPart)) endStream ??= streams.take(claimant, place)
        } catch (error) { throw withinStream(error, request) }
        // A caller that has left never resumes this generator. Until the role has answered, its request still counts.
        if (signal.aborted) end()
        else signal.addEventListener('abort', end)
        yield part
      }
    } finally { end() }
  }
  return { 'role-ask': handler, [ASK_WITH_TERMS]: handler, [ASK_WITH_SCOPE]: handler }
}

/** Callers who want the commands of a role at the same time share one request, and so cannot fill its queue. */
function commandsHandler ({ roles, control }: RoleReachOptions): CallHandler {
  const pending = new Map<string, Promise<unknown>>()
  const list = async (role: string): Promise<unknown> =>
    await (await roles()).ask(role, LIST_COMMANDS, {}, true, LIST_MS)
  return async function * (input) {
    const { role } = input as AboutRole
    if (!pending.has(role)) pending.set(role, list(role).finally(() => pending.delete(role)))
    yield withoutNewCommands(control().roles.get(role), await pending.get(role) as readonly RoleCommand[])
  }
}

/** The caller's agent has checked that the caller is an admin, and only a voter is believed in that. */
const restartHandler = (
  { roles, self, control, audit }: RoleReachOptions
): CallHandler => async function * (input, from) {
  const { role, author, reason = '' } = Object(input) as Partial<Record<string, unknown>>
  if (typeof role !== 'string' || typeof author !== 'string' || typeof reason !== 'string') throw invalidRequest()
  const record = { ...callerIn(authorAt(author, control().members.get(from)?.name ?? from)), object: role.slice(0, 64) }
  const denied = from === self ? null : checkVoterOnly(control(), from, 'restart a role on another node')
  if (denied !== null) {
    audit.record({ event: 'role-refused', ...record, object: `${record.object} restart`, code: denied.code })
    throw new HivemindError(denied)
  }
  audit.admit(record)
  const local = await roles()
  local.restart(role)
  audit.record({ event: 'role-restarted', ...record, ...reason && { reason: reason.slice(0, 4_000) } })
  yield null
}

/** Roles and their programs log such things as the URLs of clients, so another node gets that only if it votes. */
const mayReadOutput = ({ self, control }: RoleReachOptions, from: NodeId): boolean =>
  from === self || control().voters.includes(from)

export const roleCallHandlers = (
  options: RoleReachOptions
): Readonly<Record<string, CallHandler>> => ({
  ...askHandlers(options),
  'role-commands': commandsHandler(options),
  'role-restart': restartHandler(options),

  /**
   * The status of its process, with its latest output; null when it does not run. `withPrograms` asks for what needs an
   * operator: the output of its programs, and its errors.
   */
  async * 'role-status' (input, from) {
    const [{ role, withPrograms }, roles] = [input as AboutRole, await options.roles()]
    const hasOutput = withPrograms === true && mayReadOutput(options, from)
    const status = roles.localStatus(role, hasOutput)
    yield status !== null && hasOutput ? { ...status, programs: roles.programOutput(role) } : status
  },

  async * 'role-messages' (input, from) {
    yield mayReadOutput(options, from) ? await options.messages.read(Object(input) as MessageQuery) : null
  },

  async * 'role-facts' (input) {
    const own = options.ownFacts((input as AboutRole).topic ?? '')
    yield own === null ? null : { at: own.at, facts: parseFacts(own.facts) } satisfies NodeFacts
  }
})

/** A request to a role. */
export interface RoleAsk extends AskTerms {
  readonly role: string
  readonly ask: string
  readonly input: unknown
  /** Time for the answer, or for the first part of a stream. */
  readonly deadlineMs: number
}

/** One answer; or a stream of values, which begins with an empty list. `written` is the last write so far. */
export type AnswerPart = ({ readonly answer: unknown } | { readonly values: readonly unknown[] }) & {
  readonly written?: LogPosition | undefined
  /** What a dry run has found so far that the ask takes away. */
  readonly losses?: readonly string[] | undefined
  /** Set if no holder has answered, but a process that only knows the log. */
  readonly fromLog?: true
  /** Set at the start of a stream whose values are the items of one long answer. */
  readonly isList?: true
}

/** Sends one request to the process of a role. @throws {HivemindError} as `RoleSupervisor.ask` */
export type AskProcess = (request: RoleAsk) => Promise<unknown>

/** A role sends a page every two seconds at least. */
const PAGE_MS = 10_000

/** Ask a role that works here. */
export async function * answerHere (
  askProcess: AskProcess, request: RoleAsk, signal: AbortSignal
): AsyncGenerator<AnswerPart, void, void> {
  const answer = await askProcess(request)
  if (answer instanceof WrittenAnswer) return yield answer
  if (!(answer instanceof StreamedAnswer)) return yield { answer }
  const ask = async (name: string): Promise<unknown> =>
    await askProcess({ ...request, ask: name, input: answer.id, deadlineMs: PAGE_MS })
  const end = (): void => { ask(END_STREAM).catch(() => {}) } // The role may have ended.
  signal.addEventListener('abort', end)
  let done = false
  try {
    yield { values: [], ...answer.isList && { isList: true } }
    while (!done && !signal.aborted) {
      const page = await ask(NEXT_VALUES).catch(error => { throw withinStream(error, request) }) as StreamPage
      const { values, written, losses } = page
      if (values.length > 0 || (page.done && losses !== undefined)) yield { values, written, ...losses && { losses } }
      done = page.done
    }
  } finally {
    signal.removeEventListener('abort', end)
    if (!done) end() // Also if the signal was aborted before this listened.
  }
}

/**
 * Errors of a request for the next page. They claim that nothing has changed, but the ask itself has begun and may have
 * written.
 */
const PAGE_ERRORS: ReadonlySet<string> = new Set(['HIVE_ROLE_ELSEWHERE', 'HIVE_ROLE_ASK', 'HIVE_BUSY'])

const withinStream = (error: unknown, { readsOnly, dryRun }: RoleAsk): unknown =>
  error instanceof HivemindError && PAGE_ERRORS.has(error.code) && !readsOnly && dryRun !== true
    ? new HivemindError({ ...error.details, changed: 'unknown' }, { cause: error })
    : error

/** Names of requests that roles define. Others are the agent's own. */
const ASK = /^[a-z][a-z0-9-]{0,62}$/

export interface AskGuard {
  /** Why another node may not have a role change anything here; null when it may. */
  readonly checkWrite: (from: NodeId, role: string) => ErrorDetails | null
  /** Why a node may not speak for operators and admins; null when it may. */
  readonly checkTrust: (from: NodeId) => ErrorDetails | null
  readonly nameOf: (node: NodeId) => string
  readonly audit: Audit
}

/** Answer the call `role-ask`. The input may come from another agent, so it is validated. */
const answerAsks = (
  askProcess: AskProcess, self: NodeId, guard: AskGuard
): CallHandler => async function * (given, from, signal) {
  const request = readAsk(given)
  const isOwn = from === self
  const denied = isOwn || request.readsOnly ? null : guard.checkWrite(from, request.role)
  const untrusted = guard.checkTrust(from)
  // Root on another node is not root here, and only a voter is trusted to state the permission of its caller.
  const { permission, scope } = request.asker
  const asker = isOwn ? request.asker : { permission: untrusted === null ? permission : 'viewer', scope }
  const author = authorAt(request.author ?? 'unknown', guard.nameOf(from))
  const readsOnly = request.readsOnly || denied !== null
  const recordError = (code: string): void => guard.audit.record({
    event: 'role-refused', ...callerIn(author), object: `${request.role.slice(0, 64)} ${request.ask}`, code
  })
  try {
    if (!readsOnly && request.dryRun !== true) guard.audit.admit(callerIn(author))
    yield * answerHere(askProcess, { ...request, asker, author, readsOnly }, signal)
  } catch (error) {
    if (!readsOnly && error instanceof HivemindError && error.code === 'HIVE_BUSY') recordError(error.code)
    const denial = denialOf(error, denied, asker.permission === 'viewer' ? untrusted : null)
    if (denial === null) throw error
    recordError(denial.code)
    const needsRoot = error instanceof RootNeededError
    throw new HivemindError(explained(denial, request.role, guard.nameOf(self), asker, needsRoot), { cause: error })
  }
}

/**
 * Name the node in a denial, since the caller may not have chosen it. If the ask needs root, say that signing in will
 * not help. The hint is chosen here, because the process of a role sends none.
 */
const explained = (
  denial: ErrorDetails, role: string, node: string, { scope }: Asker, needsRoot: boolean
): ErrorDetails => ({
  ...denial, message: `${denial.message}; ${node} answered`,
  ...scope !== undefined && {
    hint: 'hivemind auth whoami shows what this token covers. For more, ask an admin of the cluster.'
  },
  ...scope === undefined && needsRoot && {
    hint: 'No token permits this. Run it as root on a node that holds the role, and on a voter if the message says ' +
      `so. To give a node the role: hivemind node add NODE --role ${role}`
  }
})

/**
 * What the caller is told when it may not send an ask; null for other errors. After HIVE_WRITE_DENIED, the caller's
 * node repeats the ask through a voter if the caller is signed in.
 */
function denialOf (error: unknown, denied: ErrorDetails | null, untrusted: ErrorDetails | null): ErrorDetails | null {
  if (!(error instanceof HivemindError)) return null
  if (error.code !== 'HIVE_ROLE_FORBIDDEN') return error.code === 'HIVE_ROLE_ASK' ? denied : null
  return untrusted === null ? error.details : { ...untrusted, message: `${untrusted.message}: ${error.message}` }
}

function readAsk (given: unknown): RoleAsk & { readonly asker: Asker } {
  const { role, ask, input, readsOnly, passedOn, deadlineMs, asker, author, reason, dryRun } =
    (given ?? {}) as Partial<Record<string, unknown>>
  if (typeof role !== 'string' || typeof ask !== 'string' || !ASK.test(ask) || !(Number(deadlineMs) > 0))
    throw invalidRequest()
  return {
    role,
    ask,
    input,
    deadlineMs: Number(deadlineMs),
    readsOnly: readsOnly !== false,
    passedOn: passedOn === true,
    asker: readAsker(asker, readsOnly === false),
    dryRun: dryRun === true,
    author: typeof author === 'string' ? author : undefined,
    reason: typeof reason === 'string' ? reason.slice(0, 4_000) : undefined
  }
}

function readAsker (given: unknown, writes: boolean): Asker {
  const { permission: named, scope: limits, isLocal, isVoter } = Object(given) as Partial<Record<string, unknown>>
  if (named === 'deployer' || limits != null) {
    const scope = readScope(limits)
    if (scope === null) throw invalidRequest()
    return { permission: named === 'deployer' ? named : 'viewer', scope }
  }
  const permission = PERMISSIONS.find(one => one === named) ?? impliedPermission(writes)
  return { permission, isLocal: isLocal === true, isVoter: isVoter === true }
}

const invalidRequest = (): HivemindError =>
  new HivemindError(roleErrorOf('HIVE_ROLE_ASK', 'another agent sent an invalid request to a role'))
