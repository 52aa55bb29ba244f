/**
 * Connects a supervised role process to the rest of the agent. Handles the messages that do not affect the lifecycle of
 * the process: writes, requests, facts, observations, answers and log lines.
 */
import type { Index, NodeId } from '@hivemind/base'
import type { Role } from '@hivemind/control'
import type { Answer, Request } from '@hivemind/kernel'
import type { AuditLog } from '../../audit/audit-log.ts'
import type { Broadcasts } from '../../calls/broadcasts.ts'
import type { Logger } from '../../os/logging.ts'
import type { LaunchPreparationNeeds } from '../code/role-sources.ts'
import type { RoleRequests } from '../requests/role-requests.ts'
import type { DesiredState, Topics } from '../process/state-updates.ts'
import { BATCH_REQUEST, type FromAgent, type FromRole, REFRESH_REQUEST } from '@hivemind/role/protocol'
import { callerIn } from '../../audit/actors.ts'
import { declaredObservations } from '../../facts/observations.ts'
import { logMessage } from '../process/role-process.ts'
import type { PendingCalls, RunningActions } from '../process/pending-calls.ts'
import { Proposals } from '../requests/proposals.ts'

export interface RoleSupervisorNeeds extends Pick<LaunchPreparationNeeds, 'locate' | 'prepare'> {
  readonly self: { readonly id: NodeId, readonly name: string }
  /** The program that role processes run. */
  readonly main: string
  /** Working directory of the role process. */
  readonly directory: string
  /** File that keeps the last good settings of the role. */
  readonly settingsFile: string
  /** File that remembers the memory and priority of its process. */
  readonly limitsFile: string
  /** How long nothing must disturb a role before it may sleep; by default a minute. */
  readonly quietMs?: number | undefined
  readonly log: Pick<Logger, 'info' | 'warn'>
  readonly audit: Pick<AuditLog, 'record'>
  readonly request: (request: Request, deadlineMs: number) => Promise<Answer>
  /** Called before a process of a role that cleans up begins to work. */
  readonly begins: (role: Role, fence: Index) => void
  /** Answer a request of the role process. Never rejects. */
  readonly answer: RoleRequests['answer']
  readonly broadcasts: Pick<Broadcasts, 'listen'>
  readonly topics: Topics
  /** Replace all facts of this node on a topic: JSON values by key. */
  readonly publish: (topic: string, facts: Readonly<Record<string, unknown>>) => void
  /** Replace the role's observations, by resource id. @returns which limit they exceed, or null */
  readonly observe: (seen: Readonly<Record<string, unknown>>) => string | null
}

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
