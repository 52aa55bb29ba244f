/**
 * A node that is behind may not know that a token was revoked, and cannot catch up to find out. So it asks the leader
 * about each token that its own state accepts.
 */
import { readAccessToken } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import type { Authority } from '@hivemind/control'
import { isBehindLeader } from '@hivemind/kernel'
import type { PeerCalls } from '../../calls/peer-calls.ts'
import { errorOf } from '../../errors.ts'
import type { LocalNode } from '../../status/local-node.ts'
import { AUTHORITY_MS } from './current-authority.ts'

/** The leader is asked about a token at most once in this time. */
const ANSWER_VALID_MS = 2_000

type Node = Pick<LocalNode, 'clusterStatus'>

export class LeaderConfirmations {
  readonly #node: Node
  readonly #calls: Pick<PeerCalls, 'ask'> | undefined
  /** The recent answers, by the name and the hash of their token. */
  readonly #answers = new Map<string, Promise<Authority | null | undefined>>()

  constructor(node: Node, calls: Pick<PeerCalls, 'ask'> | undefined) {
    this.#node = node
    this.#calls = calls
  }

  /**
   * @returns undefined if the node need not ask or has nobody to ask, and null if the token is not valid
   * @throws {HivemindError} HIVE_NODE_BEHIND
   */
  authorityOf(shown: string): Promise<Authority | null | undefined> | undefined {
    const status = this.#node.clusterStatus()
    const { leader, isLogFull = false } = status
    if (leader === null || this.#calls === undefined || !(isBehindLeader(status) || isLogFull)) return undefined
    const token = readAccessToken(shown)
    if (token === null) return undefined
    const { name, hash } = token
    const key = `${name} ${hash}`
    const known = this.#answers.get(key)
    if (known !== undefined) return known
    const answer = this.#calls
      .ask(leader.id, 'token-authority', { name, hash }, AbortSignal.timeout(AUTHORITY_MS))
      .catch((cause: unknown) => {
        const message = `this node is behind, and the leader ${leader.name} has not confirmed the token`
        throw new HivemindError(errorOf('HIVE_NODE_BEHIND', message), { cause })
      })
    this.#answers.set(key, answer)
    setTimeout(() => this.#answers.delete(key), ANSWER_VALID_MS).unref()
    return answer
  }
}
