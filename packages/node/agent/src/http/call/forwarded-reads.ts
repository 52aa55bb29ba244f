/**
 * Reads whose answer only one node has. The agent that gets the call checks its caller, and then asks that node in its
 * own name. No token travels, because the other node may be one that must not learn it.
 */
import type { Reply, RouteName } from '@hivemind/api'
import { contract } from '@hivemind/api/contract'
import { errorOf } from '@hivemind/api/internal'
import { type ErrorDetails, HivemindError, type NodeId } from '@hivemind/base'
import { checkVoterOnly } from '@hivemind/control'
import type { VoterAccess } from '../../calls/peer-calls.ts'
import type { Applied, LocalNode } from '../../status/local-node.ts'
import type { Caller } from '../auth/authentication.ts'
import type { DelegatedCall } from './delegation.ts'

/** The only routes that another member may call without a token. Each rule says why it may not, or returns null. */
const RULES = {
  'control-plane-list': () => null,
  'service-list': () => null,
  'process-lines': (control, member) => checkVoterOnly(control, member, 'read the output of processes on other nodes')
} satisfies { [Name in RouteName]?: (control: Applied, member: NodeId) => ErrorDetails | null }
type ForwardedRoute = keyof typeof RULES

const MEMBER: Caller = { name: 'member', actor: 'member', permission: 'viewer', token: '' }
/** A list that this node can answer in part does not wait longer for the leader. */
const LEADER_MS = 1_000

/** @returns the caller of a forwarded read; null for any other call. @throws {HivemindError} HIVE_WRITE_DENIED */
export function forwardingMember(control: Applied, { route, token }: DelegatedCall, from: NodeId): Caller | null {
  if (token !== '' || !Object.hasOwn(RULES, route)) return null
  requireRight(control, route as ForwardedRoute, from)
  return MEMBER
}

function requireRight(control: Applied, route: ForwardedRoute, member: NodeId): void {
  const denied = RULES[route](control, member)
  if (denied !== null) throw new HivemindError(denied)
}

interface Read extends Pick<DelegatedCall, 'params' | 'query' | 'deadlineMs'> {
  readonly caller: Caller
}

export class ForwardedReads {
  readonly #node: LocalNode
  readonly #calls: VoterAccess['calls'] | undefined

  constructor(node: LocalNode, calls: VoterAccess['calls'] | undefined) {
    this.#node = node
    this.#calls = calls
  }

  /**
   * @returns null if this node has to answer: it is the one, the read was forwarded already, or the other is too old
   * @throws {HivemindError} the error of that node; HIVE_TIMEOUT; HIVE_WRITE_DENIED, which delegates a call with a
   * token
   */
  async fromNode<Name extends ForwardedRoute>(
    id: NodeId,
    route: Name,
    { caller, params, query, deadlineMs }: Read
  ): Promise<Reply<Name> | null> {
    const control = this.#node.control()
    const { self } = this.#node.view()
    if (id === self || caller === MEMBER || this.#calls === undefined || !control.members.has(id)) return null
    requireRight(control, route, self)
    const call: DelegatedCall = { route, params, query, deadlineMs, token: '' }
    try {
      const answer = await this.#calls.ask(id, 'api', call, AbortSignal.timeout(deadlineMs))
      return contract[route].response.parse(answer) as Reply<Name>
    } catch (cause) {
      if (cause instanceof HivemindError && !cause.code.startsWith('HIVE_NET_')) throw cause
      const name = control.members.get(id)?.name ?? id
      const message = `${name} gave no answer: ${(cause as Error).message.slice(0, 200)}`
      const hint = `Only that node can answer. See: hivemind member why ${name}`
      throw new HivemindError(errorOf('HIVE_TIMEOUT', message, { changed: 'no', hint }), { cause })
    }
  }

  /** As `fromNode`, but also null if no leader answers soon. */
  async fromLeader<Name extends ForwardedRoute>(route: Name, read: Read): Promise<Reply<Name> | null> {
    const { leader } = this.#node.clusterStatus()
    const deadlineMs = Math.min(LEADER_MS, Math.ceil(read.deadlineMs / 2))
    return leader === null ? null : await this.fromNode(leader.id, route, { ...read, deadlineMs }).catch(() => null)
  }
}
