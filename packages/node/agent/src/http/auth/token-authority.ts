/**
 * Limits access tokens on a node whose state may be out of date.
 *
 * A node that is cut off from the leader does not learn that a token was revoked. So a token permits more than reading
 * only if a quorum has recently confirmed, through a read index, that this node is up to date. A node that is
 * behind has the leader confirm each token, also for reads.
 */
import type { RouteName } from '@hivemind/api'
import { permissionOf } from '@hivemind/api/internal'
import { HivemindError, TIMES } from '@hivemind/base'
import { includesPermission } from '@hivemind/control'
import type { PeerCalls } from '../../calls/peer-calls.ts'
import { isValidFrom } from '../../os/networks.ts'
import { awaitElection } from '../../status/election.ts'
import type { LocalNode } from '../../status/local-node.ts'
import type { ReadIndexBatcher } from '../read-index-batching.ts'
import { ANONYMOUS, asViewer, type Caller, hasLostRights, localTokenHolder, tokenHolder } from './authentication.ts'
import { CUT_OFF, checkAccess } from './authorisation.ts'
import { LeaderConfirmations } from './leader-confirmations.ts'

/** How long a confirmation is valid, and thus how long a revoked token may still write on a node that is cut off. */
const CONFIRMED_MS = 2_000
/** How long a token keeps its tunnels on a node without a leader. An election takes far less. */
const LEADERLESS_MS = 30_000
const ASKS: ReadonlySet<RouteName> = new Set(['role-ask', 'role-look'])

export class TokenAuthority {
  readonly #node: LocalNode
  readonly #readIndex: ReadIndexBatcher
  readonly #leader: LeaderConfirmations
  /** The time at which the latest successful confirmation was requested. */
  #confirmedAt = -Infinity
  #requestedAt = -Infinity

  constructor(node: LocalNode, readIndex: ReadIndexBatcher, calls?: Pick<PeerCalls, 'ask'>) {
    this.#leader = new LeaderConfirmations(node, calls)
    this.#node = node
    this.#readIndex = readIndex
  }

  /**
   * The caller with the rights that its token has for this call.
   *
   * @param caller - a caller who has sent a token
   * @throws {HivemindError} HIVE_DEGRADED, HIVE_TIMEOUT, HIVE_NODE_BEHIND; the errors of `checkAccess` if the token
   *   has changed
   */
  async callerOf(caller: Caller, route: RouteName, deadlineMs: number): Promise<Caller> {
    const needed = permissionOf(route)
    if (needed === 'none') return caller
    if (caller.shown === undefined) return await this.#onSocket(caller, route, deadlineMs)
    const byLeader = await this.#byLeader(caller)
    if (byLeader !== null) {
      checkAccess(byLeader, route)
      if (needed === 'viewer') return byLeader
    }
    if (needed === 'viewer') {
      if (this.#followsLeader() || caller.permission === 'viewer') return caller
      if (ASKS.has(route)) await awaitElection(this.#node, TIMES.electionWaitTicks, deadlineMs)
      // If a leader has appeared, the token is checked again below, since it may have been revoked meanwhile.
      if (!this.#followsLeader()) return { ...caller, permission: 'viewer', isCutOff: true }
    }
    await this.#confirm(deadlineMs)
    const { token, address } = caller.shown
    const { permission, scope, events } = tokenHolder(token, this.#node.control(), this.#node.now(), address)
    const confirmed = { ...caller, permission, scope, events }
    checkAccess(confirmed, route)
    return confirmed
  }

  /**
   * Whether the leader has told this node, which is behind, that the token of an open stream has lost its rights. No
   * answer counts as that once the state is as old as it may be without a leader.
   */
  async isRevoked(caller: Caller): Promise<boolean> {
    return await this.#byLeader(caller).then(
      byLeader => byLeader !== null && hasLostRights(caller, byLeader),
      () => (this.#node.clusterStatus().stateAgeMs ?? 0) > LEADERLESS_MS
    )
  }

  /**
   * The caller with the rights that the leader leaves to its token; null unless this node is behind and can ask. It
   * gains no permission, because the later checks of a stream start from this node's state.
   */
  async #byLeader(caller: Caller): Promise<Caller | null> {
    const { shown, actor, readsOnly } = caller
    const authority = shown === undefined ? undefined : await this.#leader.authorityOf(shown.token)
    if (authority === undefined) return null
    if (authority === null || !isValidFrom(authority, shown?.address)) return { ...ANONYMOUS, rejected: actor }
    const isKept = caller.permission === null || includesPermission(authority.permission, caller.permission)
    const { permission, scope, events } = authority
    const confirmed = { ...caller, ...(!isKept && { permission }), scope, events }
    return readsOnly === true ? asViewer(confirmed) : confirmed
  }

  /** Whether this node has been cut off for too long to believe the token of an open tunnel. The socket needs none. */
  hasLapsed({ shown }: Pick<Caller, 'shown'>, tickMs: number): boolean {
    return shown !== undefined && !this.#followsLeader() && this.#node.clusterStatus().ageTicks * tickMs > LEADERLESS_MS
  }

  /** On the socket, a call needs no token. The token's owner becomes the actor if the token permits the route too. */
  async #onSocket(caller: Caller, route: RouteName, deadlineMs: number): Promise<Caller> {
    // On a node that does not vote, the token decides what an ask may do. If no quorum confirms it, it is ignored.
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
    const { actor, permission } = localTokenHolder(this.#node, caller.token)
    return permission !== null && includesPermission(permission, needed) ? { ...caller, actor } : caller
  }

  /** Whether a revocation would reach this node. */
  #followsLeader(): boolean {
    const { leader, isLogFull = false } = this.#node.clusterStatus()
    return leader !== null && !isLogFull
  }

  /**
   * Wait until a quorum has confirmed that this node is up to date. A confirmation is renewed in the background after
   * half of its time, so that a series of writes does not wait.
   */
  async #confirm(deadlineMs: number): Promise<void> {
    const now = performance.now()
    const isConfirmed = now - this.#confirmedAt < CONFIRMED_MS && this.#followsLeader()
    if (isConfirmed && now - this.#requestedAt < CONFIRMED_MS / 2) return
    this.#requestedAt = now
    const renewed = this.#readIndex.read(deadlineMs).then(() => {
      this.#confirmedAt = Math.max(this.#confirmedAt, now)
    })
    if (isConfirmed) renewed.catch(() => {})
    else await renewed.catch(unconfirmed)
  }
}

/** Rethrow the error of a confirmation. The handler has not run, so nothing has changed, even after a timeout. */
function unconfirmed(cause: unknown): never {
  if (!(cause instanceof HivemindError)) throw cause
  const message = `${CUT_OFF}: ${cause.message}`
  throw new HivemindError({ ...cause.details, message, changed: 'no' }, { cause })
}
