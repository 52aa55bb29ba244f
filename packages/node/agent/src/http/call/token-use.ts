/**
 * Records in the resource of each access token the day on which it was last used, with at most one log entry a day.
 *
 * No call waits for this write. If it fails, for example without a quorum, this agent tries again on the next day.
 */
import { readAccessToken } from '@hivemind/api/internal'
import { resourceNamed, TOKEN_KIND } from '@hivemind/control'
import type { LocalNode } from '../../status/local-node.ts'
import type { DelegatedCall } from './delegation.ts'
import { draft } from './write-commands.ts'

const DEADLINE_MS = 10_000

/** Sends a call with the token to a voter, which then records the use. Only voters may write tokens. */
type TellVoter = (call: DelegatedCall) => Promise<unknown>

export class TokenUses {
  readonly #node: LocalNode
  readonly #tellVoter: TellVoter
  /** The day that was recorded for each token. */
  readonly #days = new Map<string, string>()

  constructor(node: LocalNode, tellVoter: TellVoter) {
    this.#node = node
    this.#tellVoter = tellVoter
  }

  /**
   * Note that a valid token was used.
   *
   * @param actor - the owner of the token
   */
  note(token: string, actor: string): void {
    const name = readAccessToken(token)?.name ?? ''
    const day = new Date(this.#node.now()).toISOString().slice(0, 10)
    if (this.#days.get(name) === day) return
    this.#days.set(name, day)
    void this.#record(name, token, actor, day).catch(() => {})
  }

  async #record(name: string, token: string, actor: string, day: string): Promise<void> {
    const node = this.#node
    const control = node.control()
    const found = resourceNamed(control, TOKEN_KIND, name)
    if (found === undefined || found.definition['usedOn'] === day) return
    if (!control.voters.includes(node.view().self))
      return void (await this.#tellVoter({ route: 'access-show', token, deadlineMs: DEADLINE_MS }))
    const { id, tags, parent, keys, version: from, definition } = found
    const body = { id, name, tags, parent, keys, from, definition: { ...definition, usedOn: day } }
    const entry = draft({ node, request: { id: '', headers: {} } }, 'resource-changed', body, { actor, reason: 'used' })
    await node.request({ type: 'propose', drafts: [entry] }, DEADLINE_MS)
  }
}
