/**
 * Connects a supervised role process to the rest of the agent. Handles the messages that do not affect the lifecycle of
 * the process: writes, requests, facts, observations, answers and log lines.
 */
import type { Index } from '@hivemind/base'
import type { Role } from '@hivemind/control'
import { BATCH_REQUEST, batchInput, type FromAgent, type FromRole, REFRESH_REQUEST } from '@hivemind/role/protocol'
import { callerIn } from '../../audit/actors.ts'
import { declaredObservations } from '../../facts/observations.ts'
import type { LaunchPreparationOptions } from '../code/role-sources.ts'
import type { NodeServices } from '../process/node-services.ts'
import type { PendingCalls, RunningActions } from '../process/pending-calls.ts'
import { logMessage } from '../process/role-process.ts'
import type { DesiredState } from '../process/state-updates.ts'
import { isOfTeam, STOPPED_ACTION } from '../process/withheld-errors.ts'
import { type ProposalAnswer, Proposals, type Reply, type WritingNode } from '../requests/proposals.ts'
import type { RoleRequests, ViewRequestName } from '../requests/role-requests.ts'
import { WriteWatch } from './write-watch.ts'

/** What the supervisor of one role is given. Its paths and functions are already bound to that role. */
export interface RoleSupervisorOptions
  extends WritingNode,
    Pick<NodeServices, 'log' | 'audit' | 'broadcasts' | 'topics' | 'now' | 'development'>,
    Pick<LaunchPreparationOptions, 'locate' | 'prepare'> {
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
  /** Whether this node is leaving the cluster, or is out of it for good. */
  readonly isNodeRemoved?: () => boolean
  /** Whether a process of a role that cleans up may begin to work. If not, `onReady` says when to ask again. */
  readonly mayBegin: (role: Role, fence: Index, onReady: () => void) => boolean
  /** Answer a request of the role process. Never rejects. */
  readonly answer: RoleRequests['answer']
  /** Replace all facts of this node on a topic: JSON values by key. */
  readonly publish: (topic: string, facts: Readonly<Record<string, unknown>>) => void
  /** Replace the role's observations, by resource id. @returns which limit they exceed, or null */
  readonly observe: (seen: Readonly<Record<string, unknown>>) => string | null
}

type MessageType = 'log' | 'propose' | 'request' | 'publish' | 'observe' | 'asked' | 'answered' | 'acted'
type RoleMessage = Extract<FromRole, { readonly type: MessageType }>
type WriteAnswer = ProposalAnswer | Reply<'propose-all'>
type Caller = Pick<DesiredState, 'role' | 'control'> & {
  readonly isWorking: boolean
}

export class RoleMessages {
  readonly #options: RoleSupervisorOptions
  readonly #calls: PendingCalls
  readonly #actions: RunningActions
  readonly #isConsuming: () => boolean
  readonly proposals: Proposals
  readonly writes = new WriteWatch()

  /** @param isConsuming - whether the role is applying a batch of events */
  constructor(
    options: RoleSupervisorOptions,
    calls: PendingCalls,
    actions: RunningActions,
    isConsuming: () => boolean
  ) {
    this.#isConsuming = isConsuming
    this.#options = options
    this.#calls = calls
    this.#actions = actions
    this.proposals = new Proposals(options, isConsuming)
  }

  /** @returns how the message breaks the protocol, so that the process must end; or null */
  receive(message: RoleMessage, caller: Caller, send: (message: FromAgent) => void): string | null {
    const { role } = caller
    const isForBatch = this.#isConsuming() // To write a total after each batch is no loop.
    const confirm = (answer: WriteAnswer): void => {
      send(answer)
      if (isForBatch) return
      for (const fact of ownWrites(message, answer)) this.writes.wrote(fact)
    }
    switch (message.type) {
      case 'log':
        logMessage(this.#options.log, role.id, message)
        return null
      case 'propose':
        void this.proposals.propose(role.id, message, confirm)
        return null
      case 'request': {
        const own: Record<ViewRequestName, () => Promise<void>> = {
          [BATCH_REQUEST]: () => this.proposals.proposeAll(role.id, message, confirm),
          [REFRESH_REQUEST]: () => this.proposals.refresh(message, send)
        }
        if (Object.hasOwn(own, message.name)) void own[message.name as ViewRequestName]()
        else void this.#options.answer({ role, fence: message.fence }, message).then(send)
        return null
      }
      case 'asked':
        this.#audit(message, role.id)
        return null
      case 'answered':
        this.#calls.answer(message)
        return null
      case 'acted':
        this.#actions.complete(withoutInterruptingError(message, role))
        return null
      case 'publish':
        return this.#publish(message, caller)
      case 'observe':
        return this.#observe(message, caller)
    }
  }

  #audit({ ask, about, author = '', reason = '' }: FromRole & { type: 'asked' }, role: string): void {
    this.#options.audit.record({
      event: 'role-asked',
      ...callerIn(author),
      object: `${role} ${ask} ${about}`.trimEnd(),
      ...(reason && { reason })
    })
  }

  /** Facts that arrive after the role was revoked are ignored: what it had published is withdrawn already. */
  #publish({ topic, facts }: FromRole & { type: 'publish' }, { role, isWorking }: Caller): string | null {
    if (role.publishes?.includes(topic) !== true) return `it published on ${topic}, which its manifest does not declare`
    if (isWorking) this.#options.publish(topic, facts)
    return null
  }

  #observe({ seen }: FromRole & { type: 'observe' }, { role, control, isWorking }: Caller): string | null {
    const { observes = [] } = role
    if (observes.length === 0) return 'it sent observations, but its manifest declares none'
    if (!isWorking) return null
    const problem = this.#options.observe(declaredObservations(control, observes, seen, this.#options.self.id))
    if (problem !== null) this.#options.log.warn({ role: role.id }, problem)
    return null
  }
}

/** An action that is aborted reports what it threw then, which would go into the log. */
const withoutInterruptingError = (message: FromRole & { type: 'acted' }, role: Role): FromRole & { type: 'acted' } =>
  message.outcome === 'interrupted' && isOfTeam(role) ? { ...message, problem: STOPPED_ACTION } : message

/** What a proposal or a batch has put into the log, unless the role wrote it for a caller. */
function ownWrites(message: RoleMessage, answer: WriteAnswer): ReadonlyArray<Parameters<WriteWatch['wrote']>[0]> {
  if (('author' in message && message.author) || answer.refusal !== null) return []
  if (message.type === 'propose') return [message.fact]
  if (message.type !== 'request' || answer.type !== 'reply') return []
  return batchInput.parse(message.input).facts.filter((_, at) => 'index' in (answer.value?.[at] ?? {}))
}
