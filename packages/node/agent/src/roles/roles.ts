/**
 * The roles of this node. `Roles` connects the parts in the subfolders, and its `reconcile` keeps one supervisor for
 * each role that the applied state grants to this node.
 */

import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { HivemindError, type Index, type NodeId } from '@hivemind/base'
import { type Control, consumerAt, fenceOf, isLeaving, needsLease, type Role, worksOn } from '@hivemind/control'
import {
  bootMs,
  CHECK_REQUEST,
  type HeldRoleProgress,
  type ReleaseReason,
  type ResourceRow,
  roleErrorOf
} from '@hivemind/role/protocol'
import { HostNames } from '../addresses/host-names.ts'
import { isRoleOnHold } from '../recovery/held-work.ts'
import { RoleCode } from './code/role-code.ts'
import { RoleSources, type Sourced } from './code/role-sources.ts'
import type { Backlog, BacklogQuestion } from './consumers/backlog.ts'
import { withCrashLoop } from './footprint/program-exits.ts'
import type { ProgramOutput } from './footprint/programs.ts'
import { RoleFootprint } from './footprint/role-footprint.ts'
import { CheckedWrites } from './inspection/checked-writes.ts'
import { ResourceChecks } from './inspection/resource-checks.ts'
import { RoleInspection } from './inspection/role-inspection.ts'
import type { CheckTerms } from './inspection/shipped-kinds.ts'
import { StandbyProcesses } from './inspection/standby-process.ts'
import { NodePhases, type RemainingRole } from './node-phases.ts'
import type { LocalRoleStatus } from './process/local-status.ts'
import { type NodeServices, roleDirectory } from './process/node-services.ts'
import { withholding } from './process/withheld-errors.ts'
import type { RoleReach } from './reach/role-reach.ts'
import { broadcastRequests } from './requests/broadcast-delivery.ts'
import { highWaterMarkRequests } from './requests/high-water-marks.ts'
import { membershipRequests, needsRequests } from './requests/membership.ts'
import { checkWrites } from './requests/proposals.ts'
import {
  backupRequests,
  type HolderHandlers,
  RoleRequests,
  readRequests,
  silenceRequests
} from './requests/role-requests.ts'
import { RoleSecrets } from './requests/role-secrets.ts'
import { RoleReports } from './role-reports.ts'
import { RollingUpdate } from './rolling-update.ts'
import { FailedRoles } from './supervision/failed-roles.ts'
import { HeldRoles, releasedFence } from './supervision/held-roles.ts'
import { RoleLeases } from './supervision/role-leases.ts'
import { RoleSupervisor } from './supervision/role-supervisor.ts'
import { originOfTask, TaskRunner } from './task-runner.ts'

export interface RolesOptions extends NodeServices {
  readonly reach: () => Promise<Pick<RoleReach, 'askNode'>>
  /** How long nothing must disturb a role before it may sleep; by default a minute. */
  readonly quietMs?: number | undefined
}

/** The loss of the quorum writes no entry that would trigger `reconcile`, so it also runs at this interval. */
const RECONCILE_MS = 250

export class Roles {
  readonly #node: RolesOptions
  readonly #supervisors = new Map<string, RoleSupervisor>()
  readonly #main = fileURLToPath(import.meta.resolve('@hivemind/role/bundled'))
  readonly #timer: NodeJS.Timeout
  readonly #tasks: TaskRunner
  readonly #rollingUpdate: RollingUpdate
  readonly #held: HeldRoles
  readonly #failed: FailedRoles
  readonly #leases: RoleLeases
  readonly #checks: ResourceChecks
  readonly #checkedWrites: CheckedWrites
  readonly #hostNames: HostNames
  readonly #standby: StandbyProcesses
  readonly #footprint: RoleFootprint
  readonly #phases: NodePhases
  readonly #requests: RoleRequests
  readonly #secrets: RoleSecrets
  readonly #sources: RoleSources
  readonly code: RoleCode
  readonly inspection: RoleInspection
  readonly reports: RoleReports
  /** Since when the process of a role is stopping. The next process of a role starts when the last one has exited. */
  readonly #stopping = new Map<string, number>()
  readonly #removals = new Set<Promise<void>>()
  #reconciledIndex = 0
  #stopped = false
  #isNodeRemoved = false

  constructor(node: RolesOptions) {
    this.#node = node
    const { self, control, degraded, request, log, dataDirectory } = node
    this.code = new RoleCode(node)
    this.#sources = new RoleSources(dataDirectory, this.#main, this.code)
    this.inspection = new RoleInspection({
      ...node,
      main: this.#main,
      sources: this.#sources,
      presentSettings: () => this.#presentSettings()
    })
    const withhold = withholding(node)
    this.#tasks = new TaskRunner({
      self,
      control,
      degraded,
      request,
      log,
      withhold,
      directory: this.#directory('.outcomes'),
      actionRunner: role => this.#supervisors.get(role),
      originOf: task => originOfTask(node, control(), task)
    })
    this.#secrets = new RoleSecrets(node)
    this.reports = new RoleReports(self.name, this.#supervisors, control, role => this.#footprint.crashLoopOf(role), {
      warn: (role, message) => log.warn({ role }, message),
      failedCleanups: () => this.#footprint.failedCleanups,
      isOnHold: name => isRoleOnHold(control(), control().roles.get(name)),
      movedIndex(name, consumer) {
        const role = control().roles.get(name)
        return role && consumerAt(control(), role, consumer, self.id)?.movedIndex
      }
    })
    this.#rollingUpdate = new RollingUpdate(
      { ...node, withhold, offered: role => this.#footprint.offered(role) },
      RECONCILE_MS
    )
    this.#held = new HeldRoles(this.#directory('.held'), facts => {
      if (!this.#stopped) node.publishFacts(facts)
    })
    this.#failed = new FailedRoles(node)
    this.#leases = new RoleLeases({
      self: self.id,
      control,
      endedGrants: node.endedGrants,
      catchUp: node.catchUp,
      silentMs: node.silentMs,
      now: bootMs,
      startedMs: bootMs() - process.uptime() * 1_000,
      lastFence: role => this.#held.fenceOf(role),
      releasedFence: (member, role) => releasedFence(node.hostFacts(member), role),
      isAsleep: role => this.#supervisors.get(role)?.isAsleep === true,
      changed: () => this.reconcile()
    })
    const reads = readRequests(node)
    this.#hostNames = new HostNames({
      self: self.id,
      members: () => control().members.values(),
      onChanged: () => this.reconcile()
    })
    this.#standby = new StandbyProcesses({
      control,
      topics: node.topics,
      behindNat: node.behindNat,
      resolved: this.#hostNames.resolved,
      requests: new RoleRequests(reads),
      start: async (role, events) => await this.inspection.start(role, events)
    })
    this.#checks = new ResourceChecks(control, this.#supervisors, this.#standby)
    this.#checkedWrites = new CheckedWrites({ ...node, checkResource: this.checkResource.bind(this) })
    this.#footprint = new RoleFootprint(node, role => this.#supervisorOptions(role))
    this.#phases = this.#newPhases()
    this.#requests = new RoleRequests({
      ...reads,
      ...this.#secrets.handlers,
      ...broadcastRequests(node.broadcasts),
      ...this.#footprint.handlers,
      ...membershipRequests({ ...node, localStatus: role => this.localStatus(role) }),
      ...silenceRequests(node),
      ...backupRequests(node),
      ...highWaterMarkRequests(node),
      ...needsRequests(control, async role => await this.inspection.needsOf(role)),
      [CHECK_REQUEST]: checkWrites(node, this.#checkedWrites)
    } satisfies HolderHandlers)
    this.#timer = setInterval(() => this.reconcile(), RECONCILE_MS).unref()
    this.reconcile()
  }

  /** Start, update and stop supervisors as the applied state requires. */
  reconcile(): void {
    if (this.#stopped) return
    const { self } = this.#node
    const control = this.#node.control()
    this.#reconciledIndex = control.appliedIndex
    const degraded = this.#node.degraded()
    const behindNat = this.#node.behindNat()
    this.#leases.update()
    this.code.reconcile()
    this.#hostNames.update()
    const { resolved } = this.#hostNames
    for (const enabled of control.roles.values()) {
      const supervisor = this.#supervisors.get(enabled.id)
      const role = this.#rollingUpdate.versionToRun(enabled, supervisor)
      const fence = fenceOf(control, role.id, this.#node.self.id)
      if (fence === null) continue
      const desired = { role, fence, leaseMs: this.#leases.untilMs(role), degraded, control, behindNat, resolved }
      if (supervisor?.isAsleep === false && needsLease(role) && desired.leaseMs > bootMs())
        this.#held.record(role.id, fence, supervisor.pid)
      if (this.#secrets.takeChanged(role.id)) supervisor?.again()
      if (supervisor !== undefined) {
        if (supervisor.revision !== role.revision) this.#footprint.forgetExits(role.id)
        supervisor.update(desired)
        this.#footprint.update(desired, supervisor)
      } else if (!this.#stopping.has(role.id) && !this.#node.isBlocked(role.id))
        this.#supervisors.set(role.id, new RoleSupervisor(this.#node, this.#supervisorOptions(role.id), desired))
    }
    this.#phases.update()
    const holdsBack = this.#phases.holdsBackTeardown || control.tombstones.has(self.id)
    for (const name of new Set([...this.#supervisors.keys(), ...this.#footprint.roles])) {
      const isLost = fenceOf(control, name, self.id) === null && !this.#stopping.has(name)
      if (isLost && !(holdsBack && this.#prepares(name))) this.#beginRemoval(name, lossReason(control, name, self.id))
    }
    this.#held.publishEnded(
      (role, fence) =>
        this.#supervisors.has(role) || this.#stopping.has(role) || fenceOf(control, role, this.#node.self.id) === fence
    )
    this.#failed.update(
      performance.now(),
      role => this.#supervisors.get(role)?.failure || (this.#footprint.crashLoopOf(role)?.problem ?? '')
    )
    this.#tasks.reconcile()
    this.#rollingUpdate.reconcile(control.roles.values(), role => this.#supervisors.get(role))
  }

  #newPhases(): NodePhases {
    return new NodePhases(this.#node, {
      isReady: role => this.#supervisors.get(role)?.presentSettings != null,
      remaining: () => this.#remainingRoles(),
      retryCleanups: () => this.#footprint.retryCleanups()
    })
  }

  #remainingRoles(): readonly RemainingRole[] | null {
    const worked = this.#footprint.workedRoles?.map(({ id }) => id)
    if (worked === undefined) return null
    const names = new Set([...this.#supervisors.keys(), ...this.#stopping.keys(), ...this.#footprint.roles, ...worked])
    return [...names].map(id => ({ holders: 0, ...this.#versionOf(id), id, hasFailed: this.cleanupProblem(id) !== '' }))
  }

  #versionOf(name: string): Role | undefined {
    return this.#node.control().roles.get(name) ?? this.#footprint.workedAs(name)
  }

  #prepares(name: string): boolean {
    return this.#versionOf(name)?.prepares === true
  }

  #beginRemoval(name: string, reason: ReleaseReason): void {
    const removal = this.#remove(name, reason).finally(() => this.#removals.delete(removal))
    this.#removals.add(removal)
  }

  /** The node does not hold a role any more. */
  async #remove(name: string, reason: ReleaseReason): Promise<void> {
    const supervisor = this.#supervisors.get(name)
    if (!this.#node.control().roles.has(name)) supervisor?.forget()
    this.#secrets.forget(name)
    this.#supervisors.delete(name)
    const beganMs = performance.now()
    const prepares = this.#prepares(name)
    this.#stopping.set(name, beganMs)
    this.#footprint.withdraw(name)
    await supervisor?.stop(reason)
    await this.#footprint.remove(name, reason, supervisor, beganMs)
    this.#stopping.delete(name)
    // It may have undone what its successor under another name has set up.
    for (const [other, running] of prepares ? this.#supervisors : []) if (this.#prepares(other)) running.again()
  }

  localStatus(name: string, withErrors = false): LocalRoleStatus | null {
    const status = this.#supervisors.get(name)?.localStatus(withErrors)
    if (status === undefined) return null
    return { ...withCrashLoop(status, this.#footprint.crashLoopOf(name)), missingSecrets: this.#secrets.missing(name) }
  }

  /** What the consumers of a role have not read. This node need not hold the role. */
  async backlogs(question: BacklogQuestion): Promise<Backlog[]> {
    const { findBacklogs } = await import('./consumers/backlog.ts')
    return await findBacklogs(this.#node, question, this.localStatus(question.role)?.consumers ?? [])
  }

  async progress(): Promise<readonly HeldRoleProgress[]> {
    this.reconcile() // Send earlier writes to the roles first.
    const ending = [...this.#stopping].map(
      ([role, sinceMs]): HeldRoleProgress => ({ role, changedAgoMs: performance.now() - sinceMs, views: 'working' })
    )
    return [...ending, ...(await Promise.all([...this.#supervisors.values()].map(async one => await one.progress())))]
  }

  programOutput(name: string): readonly ProgramOutput[] {
    return this.#footprint.programOutput(name)
  }

  cleanupProblem(name: string): string {
    return this.#footprint.problemOf(name)
  }

  /** Send a request to a role that works here. @throws {HivemindError} as `RoleSupervisor.ask` */
  async ask(name: string, ...given: Parameters<RoleSupervisor['ask']>): Promise<unknown> {
    return await this.#supervisorOf(name).ask(...given)
  }

  /** Replace the process of a role. @throws {HivemindError} HIVE_ROLE_ELSEWHERE */
  restart(name: string): void {
    this.#supervisorOf(name).restart()
    this.#footprint.forgetExits(name)
  }

  #supervisorOf(name: string): RoleSupervisor {
    const supervisor = this.#supervisors.get(name)
    if (supervisor !== undefined) return supervisor
    const { self } = this.#node
    throw new HivemindError(roleErrorOf('HIVE_ROLE_ELSEWHERE', `role ${name} is not running on ${self.name}`))
  }

  /** Send a query to a role's code on this node, which need not hold it. @throws {HivemindError} as `ask` */
  async askStandby(name: string, ask: string, input: unknown, deadlineMs: number): Promise<unknown> {
    const role = this.#node.control().roles.get(name)
    if (role === undefined) throw new HivemindError(roleErrorOf('HIVE_ROLE_ELSEWHERE', `no role "${name}" is enabled`))
    return await this.#standby.of(role, true).ask(ask, input, true, deadlineMs)
  }

  /** Ask the roles whether they can use a resource. @throws {HivemindError} HIVE_ROLE_DECLINED, HIVE_ROLE_UNCHECKED */
  async checkResource(resource: ResourceRow, terms: CheckTerms): Promise<ResourceRow['definition']> {
    // Send earlier writes to the roles first. An import checks thousands of resources between two of them.
    if (this.#node.control().appliedIndex !== this.#reconciledIndex) this.reconcile()
    const verdict = await this.#checks.check(resource, terms)
    if (typeof verdict !== 'string') return verdict
    const message = `cannot ${terms.isRemoval ? 'remove' : 'write'} ${resource.kind}/${resource.name}: ${verdict}`
    throw new HivemindError(roleErrorOf('HIVE_ROLE_DECLINED', message))
  }

  async stopConsumers(): Promise<void> {
    await Promise.all([...this.#supervisors.values()].map(supervisor => supervisor.stopConsumers()))
  }

  /** @param reason - `removed` if the node is out of the cluster for good, so that every role must clean up */
  async stop(reason: 'stopping' | 'removed' = 'stopping'): Promise<void> {
    if (this.#stopped) return
    this.#stopped = true
    clearInterval(this.#timer)
    this.#tasks.stop()
    this.code.stop()
    this.#standby.stop()
    this.#hostNames.stop()
    if (reason === 'removed') await this.#removeAll()
    else await Promise.all([...this.#supervisors.values()].map(supervisor => supervisor.stop(reason)))
    await this.#footprint.stop()
  }

  /** A node that was away learns of its removal from a refusal, while its state still grants it the roles. */
  async #removeAll(): Promise<void> {
    this.#isNodeRemoved = true
    const names = [...new Set([...this.#supervisors.keys(), ...this.#footprint.allRoles])]
    const { first = [], last = [] } = Object.groupBy(names, name => (this.#prepares(name) ? 'last' : 'first'))
    for (const group of [first, last]) {
      for (const name of group) if (!this.#stopping.has(name)) this.#beginRemoval(name, 'removed')
      await Promise.all(this.#removals)
    }
  }

  /**
   * The settings in use, by role. Programs outlive a role's process, and use its last good settings until it is ready
   * again.
   */
  #presentSettings(): Record<string, Record<string, unknown>> {
    return Object.fromEntries(
      [...this.#supervisors].flatMap(([name, { presentSettings, settings }]) => {
        const present = presentSettings ?? settings.good
        return present === null ? [] : [[name, { ...present }]]
      })
    )
  }

  #directory(role: string): string {
    return roleDirectory(this.#node, role)
  }

  #supervisorOptions(role: string) {
    const {
      self,
      log,
      audit,
      request,
      topics,
      broadcasts,
      now,
      quietMs,
      development = null,
      control,
      events
    } = this.#node
    return {
      self,
      log,
      audit,
      request,
      topics,
      broadcasts,
      now,
      quietMs,
      development,
      control,
      events,
      votersShortOfSpace: this.#node.votersShortOfSpace,
      checkedWrites: this.#checkedWrites,
      answer: this.#requests.answer,
      isNodeRemoved: () => this.#isNodeRemoved || control().tombstones.has(self.id) || isLeaving(control(), self.id),
      mayBegin: (role: Role, fence: Index, onReady: () => void) => this.#footprint.mayBegin(role, fence, onReady),
      publish: (topic: string, facts: Readonly<Record<string, unknown>>) => this.#footprint.publish(role, topic, facts),
      main: this.#main,
      directory: this.#directory(role),
      settingsFile: join(this.#directory('.settings'), role),
      limitsFile: join(this.#directory('.limits'), role),
      locate: this.#sources.locate,
      prepare: async (one: Sourced) => await this.#sources.prepare(one, this.#directory(role)),
      observe: (seen: Readonly<Record<string, unknown>>) => this.#footprint.observe(role, seen)
    }
  }
}

/** Why a node does not hold a role any more. */
export function lossReason(control: Pick<Control, 'roles' | 'members'>, name: string, self: NodeId): ReleaseReason {
  const role = control.roles.get(name)
  const isEnabled = role !== undefined && control.members.has(self) && worksOn(control, role, self)
  return isEnabled ? 'moved' : 'removed'
}
