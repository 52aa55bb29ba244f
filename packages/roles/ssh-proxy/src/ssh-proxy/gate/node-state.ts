/**
 * Whether the node of a proxy is current. The role tells its listener, which has each sshd add a comment to its
 * identification string (RFC 4253, 4.2). A proxy that is behind reads that comment from the others.
 */
import { type Endpoint, firstAnswer } from '@hivemind/system'

/** `aside`: the node is behind, and leaves new logins to a proxy that is current. */
const NODE_STATES = ['current', 'behind', 'aside'] as const
export type NodeState = (typeof NODE_STATES)[number]

/** The role tells the state every second. Without that, the node may be behind, and serves what it knows. */
const TOLD_VALID_MS = 5_000
const COMMENT = 'current'
/** It is no identification string, so sshd ends the connection before anybody can try a login. */
const QUESTION = 'is-current'
const QUESTION_MS_MAX = 2_000
/** Since OpenSSH 10.3, the unprivileged child of sshd reads the identification, and its lines get a suffix. */
const QUESTION_LOGGED = new RegExp(
  `^kex_exchange_identification: client sent invalid protocol identifier "${QUESTION}"(?: \\[preauth\\])?$`
)

/** The state as the listener knows it. */
export class ToldState {
  #state: NodeState = 'behind'
  #toldAtMs = -Infinity

  take(word: string): void {
    this.#state = NODE_STATES.find(state => state === word) ?? 'behind'
    this.#toldAtMs = performance.now()
  }

  get state(): NodeState {
    return performance.now() - this.#toldAtMs < TOLD_VALID_MS ? this.#state : 'behind'
  }

  get sshdOptions(): readonly string[] {
    return this.state === 'current' ? ['-o', `VersionAddendum=${COMMENT}`] : []
  }
}

export const saysCurrent = async (proxy: Endpoint): Promise<boolean> =>
  (await firstAnswer(proxy, `${QUESTION}\r\n`)).toString().split('\r\n')[0]?.endsWith(` ${COMMENT}`) === true

/**
 * A question counts as no failed login, unless the client has held its connection for long.
 *
 * @param line - counts from 1. A client can forge the later lines of its sshd, but not the first two
 */
export const isQuestion = (text: string, line: number, connectedMs: number): boolean =>
  line === 2 && connectedMs <= QUESTION_MS_MAX && QUESTION_LOGGED.test(text.trimEnd())
