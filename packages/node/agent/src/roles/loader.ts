/**
 * The agent's entry to roles. It loads roles.ts when the first role is enabled or inspected, so that a node without
 * roles spends no memory on that code.
 */

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { isLeaving } from '@hivemind/control'
import { factsOf, type Publication } from '@hivemind/feed'
import { type Answer, hasLostQuorum, isDegraded, isRoleBlocked, type Kernel, type Request } from '@hivemind/kernel'
import type { ResourceRow } from '@hivemind/role/protocol'
import { bootId } from '@hivemind/system'
import type { Broadcasts } from '../calls/broadcasts.ts'
import type { CallsNamed, Handlers } from '../calls/table.ts'
import { SERVICES_TOPIC } from '../facts/topics.ts'
import { CODE_DIRECTORY } from '../processes/account.ts'
import type { AgentContext } from '../runtime/runtime.ts'
import type { AskVoter } from '../secrets/service.ts'
import { explainErrors } from './code/manifest-changes.ts'
import type { CodeUsage, RoleCode } from './code/role-code.ts'
import type { Convergence } from './convergence/convergence.ts'
import { progressOf, sharedQuestion } from './convergence/progress.ts'
import { hasRecords } from './footprint/cleanup-records.ts'
import { hasPrograms } from './footprint/program-file.ts'
import { type Facts, fitInstances, SavedInstances } from './footprint/saved-instances.ts'
import type { RoleDescription, RoleInspection } from './inspection/role-inspection.ts'
import type { CheckTerms } from './inspection/shipped-kinds.ts'
import type { LocalRoleStatus } from './process/local-status.ts'
import type { NodeServices } from './process/node-services.ts'
import { watchedTopic } from './process/watched-topics.ts'
import type { RoleReachOptions } from './reach/handlers.ts'
import { MessageLog } from './reach/message-log.ts'
import type { RoleReach } from './reach/role-reach.ts'
import type { RoleReports } from './role-reports.ts'
import type { Roles, RolesOptions } from './roles.ts'
import { spaceReader } from './space-reader.ts'

/** The longest time that a role waits for a secret. */
const SECRET_MS = 10_000

/** Publications that replace all facts with the given keys. */
const replacements = (keys: readonly string[], facts: Readonly<Record<string, unknown>>): readonly Publication[] => [
  ...keys.filter(key => !Object.hasOwn(facts, key)).map(key => ({ key, value: null })),
  ...Object.entries(facts).map(([key, value]) => ({ key, value: new Uint8Array(Buffer.from(JSON.stringify(value))) }))
]

/** Replace all facts of this node on a topic. */
function publishTopic(
  { kernel, runtime, log }: Pick<AgentContext, 'kernel' | 'runtime' | 'log'>,
  topic: string,
  all: Facts
): void {
  const feed = kernel.topics.get(topic)
  const facts = topic === SERVICES_TOPIC && feed !== undefined ? fitInstances(all, feed.bytesMax) : all
  const leftOut = Object.keys(all).filter(key => !Object.hasOwn(facts, key))
  if (leftOut.length > 0)
    log.warn(
      { count: leftOut.length, first: leftOut[0] },
      'some service instances exceed the size limit, and are not published'
    )
  const present = feed?.own.facts.filter(({ value }) => value !== null).map(({ key }) => key) ?? []
  runtime.feed({ type: 'publish', topic, facts: replacements(present, facts) })
}

function hasCode(dataDirectory: string): boolean {
  try {
    return readdirSync(join(dataDirectory, CODE_DIRECTORY)).length > 0
  } catch {
    return false
  }
}

interface RoleLoaderOptions
  extends AgentContext,
    Pick<NodeServices, 'storage' | 'events' | 'problems' | 'backup' | 'behindNat' | 'stateAge' | 'development'>,
    Pick<NodeServices, 'saveApplied' | 'runsProcesses'> {
  readonly secrets: { readonly askVoter: AskVoter; readonly audit: RolesOptions['audit'] }
  readonly broadcasts: Broadcasts
}

/** The stored code of roles. `usage` is null when this node has not looked yet. */
export interface CodeAccess extends Pick<RoleCode, 'receive' | 'share'> {
  readonly usage: (sha256: string) => CodeUsage | null
}

/** Calls a listener when topics have changed since the last call. */
function onTopics(kernel: Kernel, listener: () => void): () => void {
  let revision = 0
  return () => {
    if (revision === kernel.topicsRevision) return
    revision = kernel.topicsRevision
    listener()
  }
}

export class RoleLoader {
  readonly broadcasts: Broadcasts
  readonly #node: RolesOptions
  readonly #messages: MessageLog
  #reach: Promise<RoleReach> | null = null
  #convergence: Promise<Convergence> | null = null
  #loading: Promise<Roles> | null = null
  #loaded: Roles | null = null
  /** Whether roles of an earlier agent process have left programs or code here, or must still clean up. */
  readonly #hasFootprint: boolean
  #hasAnnounced = false
  readonly #stopping = new AbortController()
  readonly #ownFacts: RoleReachOptions['ownFacts']
  readonly #hasLostQuorum: () => boolean
  readonly #subscribe: (listener: () => void) => void

  constructor({ kernel, runtime, dataDirectory, tickMs, secrets, log, broadcasts, calls, ...rest }: RoleLoaderOptions) {
    const { development = null } = rest
    this.broadcasts = broadcasts
    this.#messages = new MessageLog(dataDirectory, (role, message) => development?.logged(role, message))
    this.#node = {
      calls,
      storage: rest.storage,
      problems: rest.problems,
      backup: rest.backup,
      audit: secrets.audit,
      self: { id: kernel.self, name: kernel.name },
      dataDirectory,
      log: this.#messages.beside(log),
      broadcasts,
      keepError: (...error) => this.#messages.keepError(...error),
      control: () => kernel.control,
      now: () => runtime.wallClock.now(),
      reach: async () => await this.reach(),
      degraded: () => isDegraded(kernel),
      votersShortOfSpace: spaceReader({ kernel, runtime }),
      stateAge: rest.stateAge,
      saveApplied: rest.saveApplied,
      runsProcesses: rest.runsProcesses,
      behindNat: rest.behindNat,
      development,
      events: rest.events,
      appliedIndex: runtime.appliedIndex,
      readSecret: async request => await secrets.askVoter('secret-read', request, SECRET_MS),
      writeSecret: async request => await secrets.askVoter('secret-write', request, SECRET_MS),
      isBlocked: role => isRoleBlocked(kernel, role),
      request: async (request, deadlineMs) => await this.#request(runtime, request, deadlineMs),
      topics: topic => watchedTopic(kernel, topic),
      publishFacts: facts => runtime.feed({ type: 'publish', facts }),
      hostFacts: member => {
        runtime.feed({ type: 'fetch-facts', member }) // Only voters have the facts of all members.
        return factsOf(kernel.feed, member)?.facts ?? null
      },
      endedGrants: () => kernel.grantHistory.ended,
      catchUp: async timeoutMs => {
        const answer = await runtime.request({ type: 'read-index' }, timeoutMs)
        if (answer.type !== 'read-index') return false
        // The runtime announces an index only after all writes that are queued for the disk. Leases must not wait so.
        const isApplied = kernel.control.appliedIndex >= answer.index
        return isApplied || (await runtime.appliedIndex.waitFor(answer.index, timeoutMs))
      },
      silentMs: async (member, timeoutMs) => {
        const answer = await runtime.request({ type: 'read-index', lastReadOf: member }, timeoutMs)
        const lastReadTicks = answer.type === 'read-index' ? answer.lastReadTicks : undefined
        return lastReadTicks === undefined ? null : lastReadTicks * tickMs
      },
      publish: (topic, facts) => publishTopic({ kernel, runtime, log }, topic, facts)
    }
    this.#hasFootprint = hasRecords(dataDirectory) || hasPrograms(dataDirectory) || hasCode(dataDirectory)
    this.#ownFacts = topic => kernel.topics.get(topic)?.own ?? null
    this.#hasLostQuorum = () => hasLostQuorum(kernel)
    this.#subscribe = listener => {
      runtime.appliedIndex.onStateChanged(listener)
      runtime.onChanged(onTopics(kernel, listener))
    }
  }

  /** Run roles as the log requires. */
  start(): void {
    this.#announceInstances()
    this.#subscribe(() => this.#reconcile())
    this.#reconcile()
  }

  /**
   * Send a role's request to the kernel. Applied events do not trigger `reconcile`, but a read index may point at an
   * event. So this reconciles when that index is applied, or the role would wait in vain.
   */
  async #request(runtime: RoleLoaderOptions['runtime'], request: Request, deadlineMs: number): Promise<Answer> {
    const answer = await runtime.request(request, deadlineMs)
    if (answer.type === 'read-index')
      void runtime.appliedIndex.waitFor(answer.index, deadlineMs).then(() => this.#reconcile())
    return explainErrors(this.#node.control(), request, answer)
  }

  /**
   * Publish the saved instances before any peer hears from this agent, and so before the log can call it reachable.
   * If the applied state lacks the topic, this waits for the entry that adds it.
   */
  #announceInstances(): void {
    const own = this.#ownFacts(SERVICES_TOPIC)
    if (this.#hasAnnounced || own === null) return
    this.#hasAnnounced = true
    const { publish, dataDirectory } = this.#node
    if (own.facts.length === 0) publish(SERVICES_TOPIC, new SavedInstances(dataDirectory, bootId()).readMerged())
  }

  #reconcile(): void {
    this.#announceInstances()
    if (this.#loaded !== null) this.#loaded.reconcile()
    else if (!this.#stopping.signal.aborted && this.#isNeeded()) void this.#load()
  }

  /** Tasks and cleanups outlast a disabled role, and a leaving node reports its teardown even without roles. */
  #isNeeded(): boolean {
    const { self, control } = this.#node
    const { roles, pending } = control()
    return roles.size > 0 || pending.size > 0 || this.#hasFootprint || isLeaving(control(), self.id)
  }

  /** Status of a role on this node; null when it does not run here. */
  status(name: string, withErrors = false): LocalRoleStatus | null {
    return this.#loaded?.localStatus(name, withErrors) ?? null
  }

  /** Null while this node has no roles. */
  get reports(): RoleReports | null {
    return this.#loaded?.reports ?? null
  }

  /** Why a role that this node lost could not clean up; empty if nothing has failed. */
  cleanupProblem(name: string): string {
    return this.#loaded?.cleanupProblem(name) ?? ''
  }

  /** The code that answers a call is loaded with the first one. */
  handlers(kernel: Kernel): Handlers<CallsNamed<'role-'> | 'node-progress'> {
    const roles = async (): Promise<RoleReach['handlers']> => (await this.reach()).handlers
    const code = async (): Promise<RoleCode['handlers']> => (await this.#load()).code.handlers
    const ask: Handlers['role-ask'] = async function* (...call) {
      yield* (await roles())['role-ask'](...call)
    }
    return {
      'role-ask': ask,
      'role-ask-with-terms': ask,
      'role-ask-with-scope': ask,
      'node-progress': sharedQuestion(() => progressOf(kernel, async () => (await this.#loading)?.progress() ?? [])),
      'role-backlogs': async (...call) => await (await roles())['role-backlogs'](...call),
      'role-commands': async (...call) => await (await roles())['role-commands'](...call),
      'role-facts': async (...call) => await (await roles())['role-facts'](...call),
      'role-messages': async (...call) => await (await roles())['role-messages'](...call),
      'role-restart': async (...call) => await (await roles())['role-restart'](...call),
      'role-status': async (...call) => await (await roles())['role-status'](...call),
      async *'role-code-read'(...call) {
        yield* (await code())['role-code-read'](...call)
      },
      async *'role-code-keep'(...call) {
        yield* (await code())['role-code-keep'](...call)
      }
    }
  }

  /** Waits until all nodes and their roles have followed a change. */
  convergence(): Promise<Convergence> {
    const {
      self: { id: self },
      control,
      problems,
      calls
    } = this.#node
    this.#convergence ??= import('./convergence/convergence.ts').then(
      ({ Convergence }) =>
        new Convergence({
          self,
          control,
          problems,
          ask: async (node, signal) => await calls.ask(node, 'node-progress', null, signal)
        })
    )
    return this.#convergence
  }

  /** Reaches roles here and on other nodes. */
  reach(): Promise<RoleReach> {
    const {
      self: { id: self },
      control,
      audit,
      calls
    } = this.#node
    this.#reach ??= import('./reach/role-reach.ts').then(
      ({ RoleReach }) =>
        new RoleReach({
          self,
          control,
          audit,
          calls,
          roles: async () => await this.#load(),
          ownFacts: this.#ownFacts,
          hasLostQuorum: this.#hasLostQuorum,
          messages: this.#messages
        })
    )
    return this.#reach
  }

  /** Ask the roles that watch its kind about a resource. @throws {HivemindError} as `Roles.checkResource` */
  async checkResource(resource: ResourceRow, terms: CheckTerms): Promise<ResourceRow['definition']> {
    const isChecked =
      terms.guard !== undefined ||
      [...this.#node.control().roles.values()].some(({ watches }) => watches.resources.includes(resource.kind))
    return isChecked ? await (await this.#load()).checkResource(resource, terms) : resource.definition
  }

  readonly code: CodeAccess = {
    usage: sha256 => this.#loaded?.code.usage(sha256) ?? null,
    receive: async (...args) => await (await this.#load()).code.receive(...args),
    share: async (...args) => await (await this.#load()).code.share(...args)
  }

  async describe(...args: Parameters<RoleInspection['describe']>): Promise<RoleDescription> {
    return await (await this.#load()).inspection.describe(...args)
  }

  async examine(...args: Parameters<RoleInspection['examine']>): ReturnType<RoleInspection['examine']> {
    return await (await this.#load()).inspection.examine(...args)
  }

  /** Their last checkpoints must be proposed before the kernel stops taking writes. */
  async stopConsumers(): Promise<void> {
    await this.#loaded?.stopConsumers()
  }

  async stop(reason: 'stopping' | 'removed'): Promise<void> {
    this.#stopping.abort()
    await (await this.#loading)?.stop(reason)
  }

  #load(): Promise<Roles> {
    this.#loading ??= import('./roles.ts').then(({ Roles }) => {
      this.#loaded = new Roles(this.#node)
      return this.#loaded
    })
    return this.#loading
  }
}
