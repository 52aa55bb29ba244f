/**
 * What an access token counts for in a call. A node that is cut off does not learn of revocations, so a token permits
 * more than reading only while a quorum has recently confirmed that this node is up to date.
 */
import { permissionOf, type RouteName } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { includesPermission } from '@hivemind/control'
import { type Caller, holderHere, tokenHolder } from './authentication.ts'
import { CUT_OFF, checkAccess } from './authorisation.ts'
import type { LocalNode } from '../../status/local-node.ts'
import type { ReadIndexBatcher } from '../read-index-batching.ts'

/** For so long a revoked token may still work on a node that was cut off. */
const CONFIRMED_MS = 2_000
const ASKS: ReadonlySet<RouteName> = new Set(['role-ask', 'role-look'])

export class TokenAuthority {
  readonly #node: LocalNode
  readonly #readIndex: ReadIndexBatcher
  /** When the last confirmation was requested that came. */
  #confirmedAt = -Infinity
  #requestedAt = -Infinity

  constructor (node: LocalNode, readIndex: ReadIndexBatcher) {
    this.#node = node
    this.#readIndex = readIndex
  }

  /**
   * The caller as the route must see it.
   *
   * @param caller - one who showed a token
   * @throws {HivemindError} HIVE_DEGRADED, HIVE_TIMEOUT; the errors of `checkAccess` if the token has changed
   */
  async callerOf (caller: Caller, route: RouteName, deadlineMs: number): Promise<Caller> {
    const needed = permissionOf(route)
    if (needed === 'none') return caller
    if (caller.shown === undefined) return await this.#onSocket(caller, route, deadlineMs)
    if (needed === 'viewer') return this.#hasLeader() || caller.permission === 'viewer'
      ? caller
      : { ...caller, permission: 'viewer', isCutOff: true }
    await this.#confirm(deadlineMs)
    const { token, address } = caller.shown
    const { permission, scope } = tokenHolder(token, this.#node.control(), this.#node.now(), address)
    const confirmed = { ...caller, permission, scope }
    checkAccess(confirmed, route)
    return confirmed
  }

  /** The socket permits the call. The log names the owner of the token if that permits the route too. */
  async #onSocket (caller: Caller, route: RouteName, deadlineMs: number): Promise<Caller> {
    // Roles on a node that does not vote go by the token. Without a quorum, the rights of the node are left.
    const isDecisive = ASKS.has(route) && !this.#node.control().voters.includes(this.#node.view().self)
    if (
      isDecisive &&
      !(await this.#confirm(deadlineMs / 2).then(
        () => true,
        () => false
      ))
    )
      return { ...caller, token: '' }
    const needed = permissionOf(route)
    if (needed === 'viewer' || needed === 'none') return caller
    const { actor, permission } = holderHere(this.#node, caller.token)
    return permission !== null && includesPermission(permission, needed) ? { ...caller, actor } : caller
  }

  #hasLeader (): boolean { return this.#node.clusterStatus().leader !== null }

  /** A series of writes does not wait: the confirmation is renewed beside them when half of its time is over. */
  async #confirm (deadlineMs: number): Promise<void> {
    const now = performance.now()
    const isConfirmed = now - this.#confirmedAt < CONFIRMED_MS && this.#hasLeader()
    if (isConfirmed && now - this.#requestedAt < CONFIRMED_MS / 2) return
    this.#requestedAt = now
    const renewed = this.#readIndex.read(deadlineMs)
      .then(() => { this.#confirmedAt = Math.max(this.#confirmedAt, now) })
    if (isConfirmed) renewed.catch(() => {})
    else await renewed.catch(unconfirmed)
  }
}

/** The call itself was not begun, even if the confirmation timed out. */
function unconfirmed (cause: unknown): never {
  if (!(cause instanceof HivemindError)) throw cause
  const message = `${CUT_OFF}: ${cause.message}`
  throw new HivemindError({ ...cause.details, message, changed: 'no' }, { cause })
}
