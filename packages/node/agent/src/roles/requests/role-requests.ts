/**
 * Dispatches the requests of role processes by name, and answers those that leave the cluster unchanged. Each handler
 * is the agent's side of a member of `context` in the SDK, whose context/requests.ts has the table of requests.
 */

import { writeFile } from 'node:fs/promises'
import { HivemindError, nodeId } from '@hivemind/base'
import { claimsOf, errorFromCode, nameKey, type Role } from '@hivemind/control'
import {
  ADDRESSES_REQUEST,
  BACKUP_REQUESTS,
  EVENTS_REQUEST,
  type FromAgent,
  type FromRole,
  type Origin,
  PROBLEMS_REQUEST,
  type RequestInput,
  type RequestName,
  type RequestOutput,
  SILENCE_REQUEST,
  silenceRequest
} from '@hivemind/role/protocol'
import PQueue from 'p-queue'
import { errorOf } from '../../errors.ts'
import type { NodeServices } from '../process/node-services.ts'
import { resourceRow } from '../process/state-updates.ts'
import { eventHistory } from './event-history.ts'

/** Who sends a request, and for whom. */
export interface RoleCaller extends Origin {
  readonly role: Role
  readonly fence: number
}

/** Answers a request with JSON. It checks the input itself. @throws {HivemindError} the error for the role */
export type RoleRequestHandler<Name extends RequestName> = (
  caller: RoleCaller,
  input: unknown
) => RequestOutput<Name> | Promise<RequestOutput<Name>>
export type RequestHandlers<Names extends RequestName> = { readonly [Name in Names]: RoleRequestHandler<Name> }

/** The fields of an input, before their values are checked. */
export type UncheckedInput<Name extends RequestName> = { readonly [Field in keyof RequestInput<Name>]?: unknown }

/** These requests wait until the process was sent a state, so its own `Proposals` answers them (role-messages.ts). */
export type ViewRequestName = 'propose-all' | 'refresh'
/** The handlers for a process that holds its role: those of all other requests. */
export type HolderHandlers = RequestHandlers<Exclude<RequestName, ViewRequestName>>

type AnyHandler = (caller: RoleCaller, input: unknown) => unknown

/** Unanswered requests of one role. */
const PENDING_MAX = 64

export class RoleRequests {
  readonly #handlers: Readonly<Record<string, AnyHandler>>
  readonly #pending = new Map<string, number>()

  constructor(handlers: Readonly<Record<string, AnyHandler>>) {
    this.#handlers = handlers
  }

  readonly answer = async (
    caller: RoleCaller,
    { id, name, input, author, reason }: FromRole & { readonly type: 'request' }
  ): Promise<FromAgent> => {
    const role = caller.role.id
    const pending = this.#pending.get(role) ?? 0
    this.#pending.set(role, pending + 1)
    try {
      if (pending >= PENDING_MAX)
        throw new HivemindError(errorFromCode('HIVE_BUSY', `the role already has ${PENDING_MAX} pending requests`))
      const handler = Object.hasOwn(this.#handlers, name) ? this.#handlers[name] : undefined
      if (handler === undefined)
        throw new HivemindError(errorFromCode('HIVE_ROLE_PROTOCOL', `this agent does not support the request ${name}`))
      return { type: 'reply', id, value: (await handler({ ...caller, author, reason }, input)) ?? null, refusal: null }
    } catch (error) {
      const { code, message, changed } =
        error instanceof HivemindError
          ? error.details
          : { code: 'HIVE_ROLE_PROTOCOL', message: String((error as Error).message), changed: 'unknown' as const }
      return { type: 'reply', id, value: null, refusal: { code, message: message.slice(0, 4_000), changed } }
    } finally {
      const left = (this.#pending.get(role) ?? 1) - 1
      if (left === 0) this.#pending.delete(role)
      else this.#pending.set(role, left)
    }
  }
}

/** The handlers of `context.resources`, `history`, `addresses` and `problems`. Standby processes get only these. */
export const readRequests = (
  node: NodeServices
): RequestHandlers<'resource' | 'events' | 'addresses' | 'problems'> => ({
  resource: resourceRequests(node),
  [EVENTS_REQUEST]: historyRequests(node),
  [ADDRESSES_REQUEST]: () => node.control().members.get(node.self.id)?.addresses ?? [],
  [PROBLEMS_REQUEST]: async () => await node.problems()
})

/** One at a time, because each answer may have megabytes. */
function historyRequests(node: NodeServices): RoleRequestHandler<'events'> {
  const queue = new PQueue({ concurrency: 1 })
  return async (caller, input) => await queue.add(() => eventHistory(node, caller, input))
}

const SILENCE_TIMEOUT_MS = 2_000

/** The handler of `context.silentMs`. */
export const silenceRequests = ({ silentMs }: NodeServices): RequestHandlers<'silence'> => ({
  [SILENCE_REQUEST]: async (_caller, input) =>
    await silentMs(nodeId(silenceRequest.parse(input).member), SILENCE_TIMEOUT_MS)
})

const FRESH_MS = 5_000

/** @returns the handler of `ResourceQuery`; it answers null when there is no such resource */
const resourceRequests =
  ({ control, catchUp }: NodeServices): RoleRequestHandler<'resource'> =>
  async ({ role: { id: role, watches, proposes } }, input) => {
    const { id, kind, name, fresh } = input as RequestInput<'resource'>
    if (fresh === true && !(await catchUp(FRESH_MS))) {
      const message = `this node could not read from a quorum within ${FRESH_MS / 1_000} s`
      throw new HivemindError(errorFromCode('HIVE_TIMEOUT', message))
    }
    const state = control()
    const found = state.resources.get(id ?? claimsOf(state, nameKey(String(kind), String(name)))[0]?.resource ?? '')
    const wanted = found?.kind ?? kind ?? ''
    const readable = [...watches.resources, ...proposes.resources]
    if (found === undefined && kind === undefined) return null
    if (readable.includes('*') || readable.includes(wanted)) return found === undefined ? null : resourceRow(found)
    const message = `role ${role} reads a resource of kind ${wanted}, but declares ${readable.join(', ') || 'none'}`
    throw new HivemindError(errorFromCode('HIVE_ROLE_UNDECLARED', message))
  }

/** Time limit for the applied state to reach the disk. */
const DURABLE_MS = 30_000

/** The handlers of `context.backup`. Only a role that could read the log and the keys on this disk may use them. */
export function backupRequests({
  self,
  control,
  backup
}: Pick<NodeServices, 'self' | 'control' | 'backup'>): RequestHandlers<'backup-save' | 'recovery-keys'> {
  const guarded =
    <Output>(answer: (input: unknown) => Output) =>
    ({ role }: RoleCaller, input: unknown): Output => {
      if (role.user === undefined && control().voters.includes(self.id)) return answer(input)
      const message = `role ${role.id} can back up the cluster only on a voter, and without --user`
      throw new HivemindError(errorOf('HIVE_SECRET_DENIED', message))
    }
  return {
    [BACKUP_REQUESTS.recoveryKeys]: guarded(backup.recoveryKeys),
    [BACKUP_REQUESTS.save]: guarded(
      async file => await writeFile(String(file), await backup.create(DURABLE_MS), { flag: 'wx', mode: 0o600 })
    )
  }
}
