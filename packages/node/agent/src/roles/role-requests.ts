/** Requests of role processes to their agent, beside writes to the log: each has a name and a handler. */

import { HivemindError } from '@hivemind/base'
import { errorFromCode, type Role } from '@hivemind/control'
import type { FromAgent, FromRole, Origin } from '@hivemind/role/protocol'

/** Who sends a request, and for whom. */
export interface RoleCaller extends Origin { readonly role: Role, readonly fence: number }

/** Answers a request with JSON. It checks the input itself. @throws {HivemindError} the error for the role */
export type RoleRequestHandler = (caller: RoleCaller, input: unknown) => unknown

/** Unanswered requests of one role. */
const PENDING_MAX = 64

export class RoleRequests {
  readonly #handlers: Readonly<Record<string, RoleRequestHandler>>
  readonly #pending = new Map<string, number>()

  constructor (handlers: Readonly<Record<string, RoleRequestHandler>>) { this.#handlers = handlers }

  readonly answer = async (
    caller: RoleCaller, { id, name, input, author, reason }: FromRole & { readonly type: 'request' }
  ): Promise<FromAgent> => {
    const role = caller.role.id
    const pending = this.#pending.get(role) ?? 0
    this.#pending.set(role, pending + 1)
    try {
      if (pending >= PENDING_MAX)
        throw new HivemindError(errorFromCode('HIVE_BUSY', `the role has ${PENDING_MAX} unanswered requests already`))
      const handler = Object.hasOwn(this.#handlers, name) ? this.#handlers[name] : undefined
      if (handler === undefined)
        throw new HivemindError(errorFromCode('HIVE_ROLE_PROTOCOL', `this agent knows no request ${name}`))
      return { type: 'reply', id, value: await handler({ ...caller, author, reason }, input) ?? null, refusal: null }
    } catch (error) {
      const { code, message, changed } = error instanceof HivemindError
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
