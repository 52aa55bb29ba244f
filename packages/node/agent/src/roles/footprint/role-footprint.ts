/**
 * The footprint of roles is what they have on this node besides their own process: programs, published facts, services,
 * and the duty to clean up. All of it can outlive the role's process and the agent, so it is tracked apart from the
 * supervisor.
 */
import { setTimeout as pause } from 'node:timers/promises'
import type { Index } from '@hivemind/base'
import { isLeaving, type Role } from '@hivemind/control'
import { isCompatible, type ReleaseReason } from '@hivemind/role/protocol'
import { bootId } from '@hivemind/system'
import { ObservationFeed } from '../../facts/observations.ts'
import { type NodeServices, roleDirectory } from '../process/node-services.ts'
import { PendingCalls, RunningActions } from '../process/pending-calls.ts'
import { RoleProcess } from '../process/role-process.ts'
import { type DesiredState, StateUpdates } from '../process/state-updates.ts'
import { TEARDOWN_SUBJECT } from '../process/withheld-errors.ts'
import type { RequestHandlers } from '../requests/role-requests.ts'
import { RoleMessages, type RoleSupervisorOptions } from '../supervision/role-messages.ts'
import type { RoleSupervisor } from '../supervision/role-supervisor.ts'
import { CleanupRecords, type WorkedRole } from './cleanup-records.ts'
import type { CrashLoop } from './program-exits.ts'
import { type ProgramOutput, Programs } from './programs.ts'
import { RoleFacts } from './role-facts.ts'
import { SavedInstances } from './saved-instances.ts'

const CATCH_UP_MS = 5_000
const CATCH_UP_AGAIN_MS = 1_000

type LastRelease = Pick<RoleSupervisor, 'releasedFor' | 'releaseProblem'>

export class RoleFootprint {
  readonly #node: NodeServices
  /** The options of a role's supervisor, which a process that only cleans up needs as well. */
  readonly #supervisorOptions: (role: string) => RoleSupervisorOptions
  readonly #programs: Programs
  readonly #facts: RoleFacts
  readonly #cleanups: CleanupRecords
  readonly #observations: ObservationFeed
  /**
   * Whether the node has caught up since its start. Until then, the applied state may be too old to tell which roles it
   * has lost.
   */
  #isCurrent = false
  /** Answers to requests of roles. */
  readonly handlers: RequestHandlers<'process' | 'serve'>

  constructor(node: NodeServices, supervisorOptions: (role: string) => RoleSupervisorOptions) {
    this.#node = node
    this.#supervisorOptions = supervisorOptions
    const { publish, log } = node
    this.#facts = new RoleFacts({
      file: roleDirectory(node, '.served'),
      saved: new SavedInstances(node.dataDirectory, bootId()),
      publish,
      log,
      isOnline: (role, name) => this.#programs.isOnline(role, name)
    })
    this.#programs = new Programs(node, () => this.#facts.update())
    this.#cleanups = new CleanupRecords(node.dataDirectory)
    this.#observations = new ObservationFeed(node.publishFacts)
    void this.#catchUp()
    this.handlers = { process: this.#programs.answer, serve: this.#facts.serve }
  }

  async #catchUp(): Promise<void> {
    while (!(await this.#node.catchUp(CATCH_UP_MS))) await pause(CATCH_UP_AGAIN_MS, undefined, { ref: false })
    this.#isCurrent = true
  }

  /** Roles that have something here, or must clean up now. */
  get allRoles(): readonly string[] {
    return [...this.#programs.roles, ...this.#facts.roles, ...this.#cleanups.due()]
  }

  /** The same, but empty until the node has caught up. */
  get roles(): readonly string[] {
    return this.#isCurrent ? this.allRoles : []
  }

  /** The roles that must clean up once they are lost, as they last worked here; null until the node has caught up. */
  get workedRoles(): readonly Role[] | null {
    return this.#isCurrent ? this.#cleanups.all.map(({ role }) => role) : null
  }

  /** As the role last worked here; undefined if it has nothing to clean up. */
  workedAs(role: string): Role | undefined {
    return this.#cleanups.get(role)?.role
  }

  /** The lost roles whose cleanup fails. Those of a leaving node are reported in the log instead. */
  get failedCleanups(): readonly string[] {
    return isLeaving(this.#node.control(), this.#node.self.id) ? [] : this.#cleanups.failed
  }

  retryCleanups(): void {
    this.#cleanups.reset()
  }

  /** @returns which limit the observations exceed, or null */
  observe(role: string, seen: Readonly<Record<string, unknown>>): string | null {
    return this.#observations.publish(role, seen, Date.now())
  }

  publish(role: string, topic: string, facts: Readonly<Record<string, unknown>>): void {
    this.#facts.publish(role, topic, facts)
  }

  /** A process of a role that cleans up wants to work. @returns false until `onReady` is called */
  mayBegin(role: Role, fence: Index, onReady: () => void): boolean {
    return this.#cleanups.record({ role, fence }, onReady)
  }

  offered(role: string): ReturnType<RoleFacts['offered']> {
    return this.#facts.offered(role)
  }

  programOutput(role: string): readonly ProgramOutput[] {
    return this.#programs.outputOf(role)
  }

  crashLoopOf(role: string): CrashLoop | null {
    return this.#programs.crashLoopOf(role)
  }

  forgetExits(role: string): void {
    this.#programs.forgetExits(role)
  }

  /** Why a role that this node lost could not clean up; empty if nothing has failed. */
  problemOf(role: string): string {
    return this.#cleanups.problemOf(role)
  }

  /** Compare with the state of a role that this node holds. */
  update({ role, leaseMs, degraded }: DesiredState, supervisor: RoleSupervisor): void {
    const { id, revision } = role
    this.#facts.update()
    const hasLease = leaseMs < Infinity
    if (leaseMs > 0) this.#programs.renewLease(id, leaseMs)
    // Programs of a role with a lease end with its process.
    if (!supervisor.isActive && !supervisor.isAsleep && (hasLease || (degraded && role.degraded === 'stop')))
      void this.#programs.release(id, 'degraded')
    if (supervisor.presentSettings === null || supervisor.revision !== revision) return
    // The role is ready, so what only the version before it needed can go.
    this.#facts.withdrawServices(id, revision)
    this.#programs.stopOthers(id, revision)
  }

  /** The node has lost a role: it gets no more traffic, and may still finish its work. */
  withdraw(role: string): void {
    this.#facts.withdraw(role)
    this.observe(role, {})
  }

  /**
   * The node has lost a role, and its process has ended.
   *
   * @param last - how that process last ran `release`
   * @param beganMs - when the role began to stop
   */
  async remove(role: string, reason: ReleaseReason, last: LastRelease | undefined, beganMs: number): Promise<void> {
    const { self, control, log, keepError } = this.#node
    await this.#programs.release(role, reason) // Cleaning up may take longer than the lease.
    const problem = last?.releaseProblem || (await this.#cleanUp(role, reason, last?.releasedFor).catch(String))
    if (problem === null) return this.#cleanups.forget(role)
    keepError(role, TEARDOWN_SUBJECT, problem)
    this.#cleanups.fail(role, problem, { beganMs, isLeaving: isLeaving(control(), self.id) })
    log.warn({ role }, `the role was ${reason}, and could not clean up on this node: ${problem}`)
  }

  /** @returns why that failed; null on success, or if nothing is left to do */
  async #cleanUp(name: string, reason: ReleaseReason, releasedFor?: ReleaseReason | null): Promise<string | null> {
    const { self, control } = this.#node
    const worked = this.#cleanups.get(name)
    if (worked === null || releasedFor === reason || (releasedFor === 'degraded' && reason === 'moved')) return null
    // An update of the role may be the repair of its teardown.
    const role = isLeaving(control(), self.id) ? control().roles.get(name) : undefined
    const latest = role?.holders === 0 ? { role, fence: role.changedIndex } : worked
    return await cleanUp(this.#supervisorOptions(name), latest, reason, control())
  }

  /** The agent stops. */
  async stop(): Promise<void> {
    await Promise.all(this.#programs.roles.map(async role => await this.#programs.release(role, 'stopping')))
    this.#programs.stop()
  }
}

/** Start a role's code once more, only to run its `release`. @returns why that failed; null on success */
export async function cleanUp(
  options: RoleSupervisorOptions,
  { role, fence }: WorkedRole,
  reason: ReleaseReason,
  control: DesiredState['control']
): Promise<string | null> {
  const { self, main, directory, log, topics } = options
  const { account, ...code } = await options.prepare(role)
  const messages = new RoleMessages(options, new PendingCalls(), new RunningActions(() => {}), () => false)
  const { promise, resolve } = Promise.withResolvers<string | null>()
  const process = new RoleProcess({
    role: role.id,
    main,
    directory,
    account,
    log,
    received(message) {
      switch (message.type) {
        case 'hello': {
          const { name, version } = message.manifest
          if (name !== role.id || !isCompatible(version, role.version))
            return resolve(`its code is ${name} ${version} now, expected ${role.id} ${role.version}`)
          const updates = new StateUpdates()
          for (let rows = updates.next(control, topics, role.watches); rows !== null;) {
            process.send(rows)
            rows = updates.next(control, topics, role.watches)
          }
          return process.revoke(reason, fence, options.isNodeRemoved?.())
        }
        case 'unfit':
          return resolve(`${message.refusal.code}: ${message.refusal.message}`)
        case 'revoked':
          return resolve((reason === 'removed' && process.releaseProblem) || null)
        case 'log':
        case 'propose':
        case 'request':
        case 'publish':
        case 'observe':
        case 'answered':
        case 'acted':
          messages.receive(message, { role, control, isWorking: false }, answer => process.send(answer))
      }
    },
    exited: end => resolve([end, ...process.lastLines.slice(-1)].join('; '))
  })
  process.send({ type: 'begin', ...code, self, cluster: control.cluster, config: { ...role.config } })
  try {
    return await promise
  } finally {
    process.kill('it has cleaned up')
  }
}
