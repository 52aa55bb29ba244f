/** Messages of a role that leave its process as it is: its writes, requests, facts, observations, answers and log. */
import { BATCH_REQUEST, type FromAgent, type FromRole, REFRESH_REQUEST } from '@hivemind/role/protocol'
import { callerIn } from './authors.ts'
import type { DesiredState, RoleSupervisorNeeds } from './desired-state.ts'
import { declaredObservations } from './observation-feed.ts'
import { logMessage } from './output.ts'
import type { PendingCalls } from './pending-calls.ts'
import { Proposals } from './proposals.ts'
import type { RunningActions } from './running-actions.ts'

type MessageType = 'log' | 'propose' | 'request' | 'publish' | 'observe' | 'asked' | 'answered' | 'acted'
type RoleMessage = Extract<FromRole, { readonly type: MessageType }>
type Caller = Pick<DesiredState, 'role' | 'control'> & { readonly isWorking: boolean }

export class RoleMessages {
  readonly #needs: RoleSupervisorNeeds
  readonly #calls: PendingCalls
  readonly #actions: RunningActions
  readonly proposals: Proposals

  constructor (needs: RoleSupervisorNeeds, calls: PendingCalls, actions: RunningActions) {
    this.#needs = needs
    this.#calls = calls
    this.#actions = actions
    this.proposals = new Proposals(needs)
  }

  /** @returns how the message breaks the protocol, so that the process must end; or null */
  receive (message: RoleMessage, caller: Caller, send: (message: FromAgent) => void): string | null {
    const { role } = caller
    switch (message.type) {
      case 'log': logMessage(this.#needs.log, role.id, message); return null
      case 'propose': void this.proposals.propose(role.id, message, send); return null
      case 'request':
        if (message.name === BATCH_REQUEST) void this.proposals.proposeAll(role.id, message, send)
        else if (message.name === REFRESH_REQUEST) void this.proposals.refresh(message, send)
        else void this.#needs.answer({ role, fence: message.fence }, message).then(send)
        return null
      case 'asked': this.#audit(message, role.id); return null
      case 'answered': this.#calls.answer(message); return null
      case 'acted': this.#actions.complete(message); return null
      case 'publish': return this.#publish(message, caller)
      case 'observe': return this.#observe(message, caller)
    }
  }

  #audit ({ ask, about, author = '', reason = '' }: FromRole & { type: 'asked' }, role: string): void {
    this.#needs.audit.record({
      event: 'role-asked', ...callerIn(author), object: `${role} ${ask} ${about}`.trimEnd(), ...reason && { reason }
    })
  }

  /** Facts that arrive after the role was revoked are ignored: what it had published is withdrawn already. */
  #publish ({ topic, facts }: FromRole & { type: 'publish' }, { role, isWorking }: Caller): string | null {
    if (role.publishes?.includes(topic) !== true)
      return `it published on ${topic}, which its manifest does not declare`
    if (isWorking) this.#needs.publish(topic, facts)
    return null
  }

  #observe ({ seen }: FromRole & { type: 'observe' }, { role, control, isWorking }: Caller): string | null {
    const { observes = [] } = role
    if (observes.length === 0) return 'it sent observations, and its manifest declares none'
    if (!isWorking) return null
    const problem = this.#needs.observe(declaredObservations(control, observes, seen, this.#needs.self.id))
    if (problem !== null) this.#needs.log.warn({ role: role.id }, problem)
    return null
  }
}
