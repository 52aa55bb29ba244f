/**
 * Answers calls about the roles of this node, from here and from other agents: asks, status, messages, commands, facts.
 * The permission that another node claims for its caller counts only if that node is a voter.
 */
import { type Claimant, type ErrorDetails, HivemindError, type NodeId, readScope, SharedLimit } from '@hivemind/base'
import { checkRemoteAsker, checkVoterOnly } from '@hivemind/control'
import type { Contents } from '@hivemind/feed'
import {
  type Asker,
  type AskTerms,
  END_STREAM,
  LIST_COMMANDS,
  NEXT_VALUES,
  PERMISSIONS,
  RootNeededError,
  type StreamPage
} from '@hivemind/role/protocol'
import { authorAt, callerIn } from '../../audit/actors.ts'
import { invalidRequest } from '../../calls/role-errors.ts'
import { ROLE_SHARES } from '../../calls/shares.ts'
import type { AnswerPart, CallsNamed, Handlers, Input, Output, Values } from '../../calls/table.ts'
import { parseFacts } from '../../facts/observations.ts'
import type { ProgramOutput } from '../footprint/programs.ts'
import type { LocalRoleStatus } from '../process/local-status.ts'
import type { NodeServices } from '../process/node-services.ts'
import { StreamedAnswer, WrittenAnswer } from '../process/pending-calls.ts'
import type { RoleSupervisor } from '../supervision/role-supervisor.ts'
import type { MessageLog } from './message-log.ts'

export type RoleCall = Exclude<CallsNamed<'role-'>, CallsNamed<'role-code-'>>
/** The other names of an ask share its handler. */
export type RoleHandlers = Handlers<Exclude<RoleCall, CallsNamed<'role-ask-'>>>

/** The roles of this node, as far as calls use them. `Roles` describes each method. */
interface LocalRoles {
  ask(role: string, ...request: Parameters<RoleSupervisor['ask']>): Promise<unknown>
  askStandby(role: string, ask: string, input: unknown, deadlineMs: number): Promise<unknown>
  restart(role: string): void
  localStatus(role: string, withErrors: boolean): LocalRoleStatus | null
  backlogs(question: Input<'role-backlogs'>): Promise<Output<'role-backlogs'>>
  programOutput(role: string): readonly ProgramOutput[]
}

export interface RoleReachOptions extends Pick<NodeServices, 'control' | 'audit' | 'calls'> {
  readonly roles: () => Promise<LocalRoles>
  /** Facts that this node publishes on a topic; null for none. */
  readonly ownFacts: (topic: string) => Pick<Contents, 'at' | 'facts'> | null
  readonly messages: Pick<MessageLog, 'read'>
  readonly self: NodeId
}

const LIST_MS = 5_000

/** Whose share a call takes. One that names no rights is the agent's own, or an admin's restart of a role. */
export const claimantIn = ({ author = '', asker }: Pick<RoleAsk, 'role' | 'author' | 'asker'>): Claimant => ({
  actor: author,
  isAdmin: asker === undefined || asker.permission === 'admin' || asker.isLocal === true
})

/** The limits of asks count at the role, through whichever nodes a token calls. */
function limitedAskHandler(options: RoleReachOptions): Handlers['role-ask'] {
  const requests = new SharedLimit(ROLE_SHARES.requests)
  const streams = new SharedLimit(ROLE_SHARES.streams)
  return async function* (given, from, signal) {
    const request = readAsk(given)
    const claimant = claimantIn(request)
    const place = `role ${request.role}`
    const endRequest = requests.take(claimant, place)
    let endStream: (() => void) | undefined
    const end = (): void => {
      signal.removeEventListener('abort', end)
      endRequest()
      endStream?.()
    }
    try {
      for await (const part of answerWithinRights(options, request, from, signal)) {
        try {
          if ('values' in part) endStream ??= streams.take(claimant, place)
        } catch (error) {
          throw withinStream(error, request)
        }
        // A caller that has left never resumes this generator. Until the role has answered, its request still counts.
        if (signal.aborted) end()
        else signal.addEventListener('abort', end)
        yield part
      }
    } finally {
      end()
    }
  }
}

/** Callers who want the commands of a role at the same time share one request, and so cannot fill its queue. */
function commandsHandler({ roles }: RoleReachOptions): Handlers['role-commands'] {
  const pending = new Map<string, Promise<unknown>>()
  const list = async (role: string): Promise<unknown> =>
    await (await roles()).ask(role, LIST_COMMANDS, {}, true, LIST_MS)
  return async ({ role }) => {
    if (!pending.has(role))
      pending.set(
        role,
        list(role).finally(() => pending.delete(role))
      )
    return (await pending.get(role)) as Output<'role-commands'>
  }
}

export const roleCallHandlers = (options: RoleReachOptions): RoleHandlers => ({
  'role-ask': limitedAskHandler(options),
  'role-commands': commandsHandler(options),
  'role-backlogs': async question => await (await options.roles()).backlogs(question),
  'role-messages': async query => await options.messages.read(query),

  async 'role-restart'({ role }) {
    const roles = await options.roles()
    roles.restart(role)
    return null
  },

  /** Roles and their programs log such things as the URLs of clients, so another node gets that only if it votes. */
  async 'role-status'({ role, withPrograms }, from) {
    const roles = await options.roles()
    const hasOutput = withPrograms === true && (from === options.self || options.control().voters.includes(from))
    const status = roles.localStatus(role, hasOutput)
    return status !== null && hasOutput ? { ...status, programs: roles.programOutput(role) } : status
  },

  'role-facts'({ topic }) {
    const own = options.ownFacts(topic)
    return own === null ? null : { at: own.at, facts: parseFacts(own.facts) }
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

/** Sends one request to the process of a role. @throws {HivemindError} as `RoleSupervisor.ask` */
export type AskProcess = (request: RoleAsk) => Promise<unknown>

/** A role sends a page every two seconds at least. */
const PAGE_MS = 10_000

/** Ask a role that works here. */
export async function* answerHere(
  askProcess: AskProcess,
  request: RoleAsk,
  signal: AbortSignal
): AsyncGenerator<AnswerPart, void, void> {
  const answer = await askProcess(request)
  if (answer instanceof WrittenAnswer) return yield answer
  if (!(answer instanceof StreamedAnswer)) return yield { answer }
  const ask = async (name: string): Promise<unknown> =>
    await askProcess({ ...request, ask: name, input: answer.id, deadlineMs: PAGE_MS })
  const end = (): void => {
    ask(END_STREAM).catch(() => {})
  } // The role may have ended.
  signal.addEventListener('abort', end)
  let done = false
  try {
    yield { values: [], ...(answer.isList && { isList: true }) }
    while (!done && !signal.aborted) {
      const page = (await ask(NEXT_VALUES).catch(error => {
        throw withinStream(error, request)
      })) as StreamPage
      const { values, written, losses } = page
      if (values.length > 0 || (page.done && losses !== undefined)) yield { values, written, ...(losses && { losses }) }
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

/** Pass an ask to its role, with the rights that its node may claim. */
async function* answerWithinRights(
  { roles, self, control, audit }: RoleReachOptions,
  request: ReturnType<typeof readAsk>,
  from: NodeId,
  signal: AbortSignal
): Values<'role-ask'> {
  const nameOf = (node: NodeId): string => control().members.get(node)?.name ?? node
  const askProcess: AskProcess = async ({ role, ask, input, deadlineMs, ...terms }) =>
    await (await roles()).ask(role, ask, input, terms.readsOnly, deadlineMs, terms)
  const isOwn = from === self // What a role on this node writes for its own callers is checked by the leader.
  const denied = isOwn || request.readsOnly ? null : checkRemoteAsker(control(), from, request.role)
  const untrusted = checkVoterOnly(control(), from, 'make this request without a token')
  // Root on another node is not root here, and only a voter is trusted to state the permission of its caller.
  const { permission, scope } = request.asker
  const asker = isOwn ? request.asker : { permission: untrusted === null ? permission : 'viewer', scope }
  const author = authorAt(request.author ?? 'unknown', nameOf(from))
  const readsOnly = request.readsOnly || denied !== null
  const recordError = (code: string): void =>
    audit.record({
      event: 'role-refused',
      ...callerIn(author),
      object: `${request.role.slice(0, 64)} ${request.ask}`,
      code
    })
  try {
    if (!readsOnly && request.dryRun !== true) audit.admit(callerIn(author))
    yield* answerHere(askProcess, { ...request, asker, author, readsOnly }, signal)
  } catch (error) {
    if (!readsOnly && error instanceof HivemindError && error.code === 'HIVE_BUSY') recordError(error.code)
    const denial = denialOf(error, denied, asker.permission === 'viewer' ? untrusted : null)
    if (denial === null) throw error
    recordError(denial.code)
    const needsRoot = error instanceof RootNeededError
    throw new HivemindError(explained(denial, request.role, nameOf(self), asker, needsRoot), { cause: error })
  }
}

/**
 * Name the node in a denial, since the caller may not have chosen it. If the ask needs root, say that signing in will
 * not help. The hint is chosen here, because the process of a role sends none.
 */
const explained = (
  denial: ErrorDetails,
  role: string,
  node: string,
  { scope }: Asker,
  needsRoot: boolean
): ErrorDetails => ({
  ...denial,
  message: `${denial.message}; ${node} answered`,
  ...(scope !== undefined && {
    hint: 'hivemind auth whoami shows what this token covers. For more, ask an admin of the cluster.'
  }),
  ...(scope === undefined &&
    needsRoot && {
      hint:
        'This cannot be done with a token. Run it as root on a node that holds the role, and on a voter if the ' +
        `message says so. To give a node the role: hivemind node add NODE --role ${role}`
    })
})

/**
 * What the caller is told when it may not send an ask; null for other errors. After HIVE_WRITE_DENIED, the caller's
 * node repeats the ask through a voter if the caller is signed in.
 */
function denialOf(error: unknown, denied: ErrorDetails | null, untrusted: ErrorDetails | null): ErrorDetails | null {
  if (!(error instanceof HivemindError)) return null
  if (error.code !== 'HIVE_ROLE_FORBIDDEN') return error.code === 'HIVE_ROLE_ASK' ? denied : null
  return untrusted === null ? error.details : { ...untrusted, message: `${untrusted.message}: ${error.message}` }
}

function readAsk(given: Input<'role-ask'>): RoleAsk & { readonly asker: Asker } {
  const { role, ask, input, deadlineMs, readsOnly = true, passedOn = false, dryRun = false, author } = given
  return {
    role,
    ask,
    input,
    deadlineMs,
    readsOnly,
    passedOn,
    dryRun,
    accept: given.accept,
    author,
    asker: readAsker(given.asker, !readsOnly),
    reason: given.reason?.slice(0, 4_000)
  }
}

function readAsker(given: unknown, writes: boolean): Asker {
  const { permission: named, scope: limits, isLocal, isVoter } = Object(given) as Partial<Record<string, unknown>>
  if (named === 'deployer' || limits != null) {
    const scope = readScope(limits)
    if (scope === null) throw invalidRequest()
    return { permission: named === 'deployer' ? named : 'viewer', scope }
  }
  // The asks of an agent itself name no permission.
  const permission = PERMISSIONS.find(one => one === named) ?? (writes ? 'operator' : 'viewer')
  return { permission, isLocal: isLocal === true, isVoter: isVoter === true }
}
