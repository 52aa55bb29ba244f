/**
 * Reports on the roles of this node for the monitor: the problems and metrics that each role returns, and the faults
 * that the agent sees in the role itself.
 */
import { HivemindError } from '@hivemind/base'
import { shippedRoleOf } from '@hivemind/catalogue'
import { type Control, type Role, type RoleSpec, recordsSuccessions } from '@hivemind/control'
import {
  LIST_METRICS,
  LIST_PROBLEMS,
  oneLine,
  parseMetrics,
  parseProblems,
  type RoleMetrics
} from '@hivemind/role/protocol'
import type { Finding } from '../monitoring/finding.ts'
import { validEntries } from '../monitoring/problem-decoding.ts'
import { finding } from '../monitoring/problem-types/index.ts'
import type { RecentUpdate, RoleFault } from '../monitoring/problem-types/roles.ts'
import { VERSION } from '../version.ts'
import { changedParts } from './code/manifest-changes.ts'
import { type ConsumedLog, ConsumerWatch } from './consumer-findings.ts'
import { type CrashLoop, withCrashLoop } from './footprint/program-exits.ts'
import type { LocalRoleStatus } from './process/local-status.ts'

export interface ReportingRole {
  readonly manifest: RoleSpec | null
  readonly writeLoop: string
  readonly keepsExiting: boolean
  localStatus(withErrors?: boolean): LocalRoleStatus
  ask(ask: string, input: unknown, readsOnly: boolean, deadlineMs: number): Promise<unknown>
}

interface ReportOptions extends ConsumedLog {
  readonly failedCleanups?: () => readonly string[]
  /** Write to the log of a role. */
  readonly warn: (role: string, message: string) => void
}

const ANSWER_MS = 2_000
/** A busy role answers late, so it takes longer until its silence is a problem. */
const SILENT_MS = 60_000
const EXCERPT_MAX = 340

export class RoleReports {
  readonly #node: string
  readonly #roles: ReadonlyMap<string, ReportingRole>
  readonly #control: () => Pick<Control, 'roles' | 'members' | 'releases'>
  readonly #options: ReportOptions
  readonly #crashLoopOf: (role: string) => CrashLoop | null
  /**
   * What each role reported last. The problems stay listed while the role does not answer, because silence does not
   * mean that they are solved.
   */
  readonly #reported = new WeakMap<ReportingRole, readonly Finding[]>()
  /** What the function `problems` of a role threw last, so that a repeated error is logged once. */
  readonly #thrown = new WeakMap<ReportingRole, string>()
  readonly #consumerWatches = new WeakMap<ReportingRole, ConsumerWatch>()

  /** @param roles - those that this node holds, by name */
  constructor(
    node: string,
    roles: ReadonlyMap<string, ReportingRole>,
    control: () => Readonly<Control>,
    crashLoopOf: (role: string) => CrashLoop | null,
    options: ReportOptions
  ) {
    this.#node = node
    this.#roles = roles
    this.#control = control
    this.#crashLoopOf = crashLoopOf
    this.#options = options
  }

  async findings(): Promise<readonly Finding[]> {
    const held = await Promise.all([...this.#roles].map(async ([name, role]) => await this.#findingsOf(name, role)))
    const node = this.#node
    const roles = this.#options.failedCleanups?.() ?? []
    return [...held.flat(), ...(roles.length === 0 ? [] : [finding('cleanup-fails', `node/${node}`, { node, roles })])]
  }

  async #findingsOf(name: string, role: ReportingRole): Promise<readonly Finding[]> {
    const failure = await this.#refresh(name, role)
    const reported = this.#reported.get(role) ?? []
    // A role that reports its own outage knows better what the exits of its program mean.
    const isExplained = reported.some(({ object, severity }) => object === `role/${name}` && severity === 'critical')
    const status = withCrashLoop(role.localStatus(), isExplained ? null : this.#crashLoopOf(name))
    const update = recentUpdate(this.#control().roles.get(name), Date.now())
    const own = roleFindings(name, this.#node, status, role.keepsExiting, update)
    const upgrade = upgradeFindings(this.#control(), name, role.manifest)
    const loop = loopFindings(name, this.#node, role.writeLoop)
    const consumers = this.#consumerWatchOf(name, role).check(status.consumers ?? [], performance.now())
    const seen = belowOutage(name, own.length > 0 ? own : failure, reported)
    return [...seen, ...consumers, ...loop, ...upgrade, ...reported]
  }

  #consumerWatchOf(name: string, role: ReportingRole): ConsumerWatch {
    const watch = this.#consumerWatches.getOrInsertComputed(
      role,
      () => new ConsumerWatch(name, this.#node, this.#options)
    )
    return watch
  }

  /** @returns why the role did not tell its problems */
  async #refresh(name: string, role: ReportingRole): Promise<readonly Finding[]> {
    const source = this.#control().roles.get(name)?.source
    const isOfTeam = source === undefined || shippedRoleOf(name, source) === undefined
    const unknown = (why: string, isSilent = false): Finding =>
      finding(
        'problems-unknown',
        `role/${name}`,
        { role: name, node: this.#node, why: excerpt(why), isMistake: isOfTeam && !isSilent },
        { afterMs: isSilent ? SILENT_MS : undefined }
      )
    try {
      const answer = await role.ask(LIST_PROBLEMS, null, true, ANSWER_MS)
      this.#thrown.delete(role)
      if (answer === null) return []
      const { valid, invalid } = validEntries(answer, parseProblems)
      this.#reported.set(
        role,
        valid.map(problem => ({ ...problem, role: name }))
      )
      return invalid
        .slice(0, 1)
        .map(entry => unknown(String(Object(entry).unknown ?? 'a reported problem cannot be read')))
    } catch (error) {
      const code = error instanceof HivemindError ? error.code : ''
      if (code === 'HIVE_ROLE_ELSEWHERE' || code === 'HIVE_ROLE_ENDED') return []
      const { message } = error as Error
      if (code !== 'HIVE_ROLE_DECLINED' || !isOfTeam) return [unknown(message, code !== 'HIVE_ROLE_DECLINED')]
      if (this.#thrown.get(role) !== message) this.#options.warn(name, `problems failed: ${message}`)
      this.#thrown.set(role, message)
      return [unknown('its problems function threw an error; see role logs')]
    }
  }

  /** By role; null for one that does not work, does not answer in time, or fails. */
  async metrics(): Promise<ReadonlyMap<string, RoleMetrics | null>> {
    return new Map(
      await Promise.all(
        [...this.#roles].map(
          async ([name, role]) =>
            [
              name,
              await role
                .ask(LIST_METRICS, null, true, ANSWER_MS)
                .then(parseMetrics)
                .catch(() => null)
            ] as const
        )
      )
    )
  }
}

/** A role that reports its own outage names the cause, so what the agent sees of it from outside is shown below. */
export function belowOutage(role: string, seen: readonly Finding[], reported: readonly Finding[]): readonly Finding[] {
  const own = `role/${role}`
  const isDown = reported.some(({ object, impact }) => object === own && impact === 'outage')
  return isDown ? seen.map(one => ({ ...one, dependsOn: [own] })) : seen
}

/** A role's own text, which leaves room for the rest of a cause. */
const excerpt = (text: string): string => oneLine(text, EXCERPT_MAX)

/** The faults that the agent sees in a role: it cannot start, keeps exiting, stalls, fails, or does not get ready. */
export function roleFindings(
  role: string,
  node: string,
  status: LocalRoleStatus,
  keepsExiting = false,
  update: RecentUpdate | null = null
): readonly Finding[] {
  const { state, problem, crashes, lastEnd, report, missingPackages = [] } = status
  const found = (fault: RoleFault['fault'], why: string, afterMs?: number): Finding =>
    finding(
      fault === 'late' ? 'role-not-ready' : 'role-failing',
      `role/${role}`,
      { role, node, fault, why: excerpt(why), missingPackages, update },
      { afterMs }
    )
  if (state === 'refused') return [found('refused', problem)]
  if (crashes > 0 && (state === 'waiting' || state === 'starting' || (keepsExiting && state === 'ready')))
    return [found('exits', lastEnd)]
  if (state === 'suspended' || state === 'stopping') return []
  if (status.stalled === true) return [found('hangs', problem, 0)]
  if (problem !== '') return [found('fails', problem)]
  return state === 'working' || state === 'starting' ? [found('late', report)] : []
}

const RECENT_MS = 24 * 3_600_000

/** An update ends when the new code is ready, so it misses a fault that shows later. */
export function recentUpdate(role: Role | undefined, nowMs: number): RecentUpdate | null {
  if (role?.previous === undefined || role.update !== undefined || nowMs - role.changedAt > RECENT_MS) return null
  return { from: role.previous.version, to: role.version }
}

/** @param loop - how the role writes without end; empty if it does not */
export const loopFindings = (role: string, node: string, loop: string): readonly Finding[] =>
  loop === '' ? [] : [finding('role-looping', `role/${role}`, { role, node, loop: excerpt(loop) })]

/**
 * A shipped role that the log still has from an earlier release, although every node runs this one. An operator may
 * wait on purpose, to keep the way back.
 *
 * @param loaded - the manifest of its code; null while that is unknown
 */
export function upgradeFindings(
  { roles, members, releases }: Pick<Control, 'roles' | 'members' | 'releases'>,
  name: string,
  loaded: RoleSpec | null
): readonly Finding[] {
  const role = roles.get(name)
  if (role === undefined || role.update !== undefined || loaded === null) return []
  const isOld =
    shippedRoleOf(name, role.source) !== undefined && changedParts(loaded, role).some(part => part !== 'config')
  const lacksSuccessions = role.consumes !== undefined && !recordsSuccessions({ releases })
  if (!(isOld || lacksSuccessions) || [...members.values()].some(({ version }) => version !== VERSION)) return []
  return [finding('upgrade-unfinished', `role/${name}`, { roles: [name], version: VERSION })]
}
