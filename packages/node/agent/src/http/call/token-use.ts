/**
 * Records the day on which an access token was last used, in the definition of the token: one entry a day for each.
 *
 * Nothing waits for it, and a day that is not recorded, for lack of a quorum, is lost.
 */
import { readAccessToken } from '@hivemind/api'
import { TOKEN_KIND } from '@hivemind/control'
import type { DelegatedCall } from './delegation.ts'
import type { LocalNode } from '../../status/local-node.ts'
import { resourceNamed } from './lookups.ts'
import { draft } from './write-commands.ts'

const DEADLINE_MS = 10_000

export interface TokenUseNeeds {
  readonly node: LocalNode
  /** Has a voter authenticate the token, which records it. */
  readonly tellVoter: (call: DelegatedCall) => Promise<unknown>
}

export class TokenUses {
  readonly #needs: TokenUseNeeds
  /** The day that was recorded for each token. */
  readonly #days = new Map<string, string>()

  constructor (needs: TokenUseNeeds) { this.#needs = needs }

  /** @param actor - whose valid token it is */
  note (token: string, actor: string): void {
    const { node } = this.#needs
    const name = readAccessToken(token)?.name ?? ''
    const day = new Date(node.now()).toISOString().slice(0, 10)
    if (this.#days.get(name) === day) return
    this.#days.set(name, day)
    void this.#record(name, token, actor, day).catch(() => {})
  }

  async #record (name: string, token: string, actor: string, day: string): Promise<void> {
    const { node, tellVoter } = this.#needs
    const control = node.control()
    const found = resourceNamed(control, TOKEN_KIND, name)
    if (found === undefined || found.definition['usedOn'] === day) return
    if (!control.voters.includes(node.view().self))
      return void await tellVoter({ route: 'access-show', token, deadlineMs: DEADLINE_MS })
    const { id, tags, parent, keys, version: from, definition } = found
    const body = { id, name, tags, parent, keys, from, definition: { ...definition, usedOn: day } }
    const entry = draft({ node, request: { id: '', headers: {} } }, 'resource-changed', body, { actor, reason: 'used' })
    await node.request({ type: 'propose', drafts: [entry] }, DEADLINE_MS)
  }
}
