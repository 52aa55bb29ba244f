/** Follows what the role fleet writes to the log: its decisions on machines, with their reasons. */

import type { Client } from '@hivemind/api'
import type { DefinitionOf, MACHINE } from '@hivemind/contracts'

export interface Decision {
  readonly at: string
  readonly machine: string
  readonly state: string
  readonly reason: string
}

/** An entry of a role about a resource, as far as it matters here. */
interface Entry {
  readonly role?: string
  readonly fact?: {
    readonly type: string
    readonly body: {
      readonly id: string, readonly name?: string, readonly kind?: string
      readonly definition?: Partial<DefinitionOf<typeof MACHINE>>
    }
  }
}

const KEPT_MAX = 1_000

export class Decisions {
  /** The latest ones, oldest first. */
  readonly latest: Decision[] = []
  created = 0
  deleted = 0
  most = 0
  /** Names of the present machines, by resource. */
  readonly #present = new Map<string, string>()
  readonly #decided: (decision: Decision) => void

  constructor (decided: (decision: Decision) => void) { this.#decided = decided }

  /** Follow the log until the client closes, or the signal aborts. */
  async follow (log: Pick<Client['log'], 'follow'>, signal: AbortSignal): Promise<void> {
    for await (const { type, at, payload } of log.follow({ from: 1, signal })) {
      if (type === 'role-wrote') this.#read(payload as Entry, at ?? '')
    }
  }

  #read ({ role, fact }: Entry, at: string): void {
    if (role !== 'fleet' || fact === undefined) return
    const { type, body: { id, name = '', definition: { state = '', reason = '' } = {} } } = fact
    if (type === 'resource-removed') {
      const machine = this.#present.get(id)
      if (!this.#present.delete(id) || machine === undefined) return
      this.deleted++
      this.#add({ at, machine, state: 'gone', reason: 'its node has left the cluster' })
    } else if (state !== '') {
      if (state === 'booting') this.created++
      this.#present.set(id, name)
      this.most = Math.max(this.most, this.#present.size)
      this.#add({ at, machine: name, state, reason })
    }
  }

  #add (decision: Decision): void {
    this.latest.push(decision)
    if (this.latest.length > KEPT_MAX) this.latest.shift()
    this.#decided(decision)
  }
}
