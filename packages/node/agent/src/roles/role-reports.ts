/**
 * Reports on the roles of this node for the monitor: the problems and metrics that each role returns, and the faults
 * that the agent sees in the role itself.
 */
import { HivemindError } from '@hivemind/base'
import { shippedRoleOf } from '@hivemind/catalogue'
import type { Control, Role, RoleSpec } from '@hivemind/control'
import {
  LIST_METRICS, LIST_PROBLEMS, oneLine, parseMetrics, parseProblems, type RoleMetrics
} from '@hivemind/role/protocol'
import type { Finding } from '../monitoring/finding.ts'
import { VERSION } from '../version.ts'
import { changedParts } from './code/manifest-changes.ts'
import { type CrashLoop, withCrashLoop } from './footprint/program-exits.ts'
import type { LocalRoleStatus } from './process/local-status.ts'

export interface ReportingRole {
  readonly manifest: RoleSpec | null
  readonly writeLoop: string
  readonly keepsExiting: boolean
  localStatus (): LocalRoleStatus
  ask (ask: string, input: unknown, readsOnly: boolean, deadlineMs: number): Promise<unknown>
}

const ANSWER_MS = 2_000
/** A busy role answers late, so it takes longer until its silence is a problem. */
const SILENT_MS = 60_000

export class RoleReports {
  readonly #node: string
  readonly #roles: ReadonlyMap<string, ReportingRole>
  readonly #control: () => Pick<Control, 'roles' | 'members'>
  readonly #crashLoopOf: (role: string) => CrashLoop | null
  /**
   * What each role reported last. The problems stay listed while the role does not answer, because silence does not
   * mean that they are solved.
   */
  readonly #reported = new WeakMap<ReportingRole, readonly Finding[]>()

  /** @param roles - those that this node holds, by name */
  constructor (
    node: string, roles: ReadonlyMap<string, ReportingRole>, control: () => Readonly<Control>,
    crashLoopOf: (role: string) => CrashLoop | null
  ) {
    this.#node = node
    this.#roles = roles
    this.#control = control
    this.#crashLoopOf = crashLoopOf
  }

  async findings (): Promise<readonly Finding[]> {
    return (await Promise.all([...this.#roles].map(async ([name, role]) => {
      const failure = await this.#refresh(name, role)
      const reported = this.#reported.get(role) ?? []
      // A role that reports its own outage knows better what the exits of its program mean.
      const isExplained = reported.some(({ object, severity }) => object === `role/${name}` && severity === 'critical')
      const status = withCrashLoop(role.localStatus(), isExplained ? null : this.#crashLoopOf(name))
      const own = roleFindings(name, this.#node, status, role.keepsExiting)
        .map(finding => withRecentUpdate(finding, this.#control().roles.get(name), Date.now()))
      const upgrade = upgradeFindings(this.#control(), name, role.manifest)
      const loop = loopFindings(name, this.#node, role.writeLoop)
      return [...own.length > 0 ? own : failure, ...loop, ...upgrade, ...reported]
    }))).flat()
  }

  /** @returns why the role did not tell its problems */
  async #refresh (name: string, role: ReportingRole): Promise<readonly Finding[]> {
    try {
      const answer = await role.ask(LIST_PROBLEMS, null, true, ANSWER_MS)
      if (answer !== null) this.#reported.set(role, parseProblems(answer).map(problem => ({ ...problem, role: name })))
      return []
    } catch (error) {
      const code = error instanceof HivemindError ? error.code : ''
      return code === 'HIVE_ROLE_ELSEWHERE' || code === 'HIVE_ROLE_ENDED' ? [] : [{
        role: '', type: 'problems-unknown', object: `role/${name}`, severity: 'warning',
        cause: oneLine(`role ${name} does not tell its problems: ${(error as Error).message}`),
        remedy: `See hivemind role logs ${name} --on ${this.#node}`,
        ...code === 'HIVE_ROLE_DECLINED' ? {} : { afterMs: SILENT_MS }
      }]
    }
  }

  /** By role; null for one that does not work, does not answer in time, or fails. */
  async metrics (): Promise<ReadonlyMap<string, RoleMetrics | null>> {
    return new Map(await Promise.all([...this.#roles].map(async ([name, role]) =>
      [name, await role.ask(LIST_METRICS, null, true, ANSWER_MS).then(parseMetrics).catch(() => null)] as const)))
  }
}

/** Some roles start programs or fetch files before they are ready. */
const NOT_READY_MS = 120_000

/** The faults that the agent sees in a role: it cannot start, keeps exiting, stalls, fails, or does not get ready. */
export function roleFindings (
  role: string, node: string, status: LocalRoleStatus, keepsExiting = false
): readonly Finding[] {
  const { state, problem, crashes, lastEnd, report, missingPackages = [] } = status
  const install = missingPackages.length === 0 ? '' : `Install ${missingPackages.join(' ')} on ${node}. `
  const remedy = `${install}See hivemind role doctor ${role} and hivemind role logs ${role} --on ${node}`
  const found = (type: string, severity: Finding['severity'], cause: string): Finding =>
    ({ role: '', type, object: `role/${role}`, severity, cause: oneLine(`role ${role} ${cause}`), remedy })
  if (state === 'refused') return [found('role-failing', 'critical', `cannot start: ${problem}`)]
  if (crashes > 0 && (state === 'waiting' || state === 'starting' || (keepsExiting && state === 'ready')))
    return [found('role-failing', 'critical', `keeps exiting: ${lastEnd}`)]
  if (state === 'suspended' || state === 'stopping') return []
  if (status.stalled === true) {
    const restart = `Find what it waits for (hivemind role logs ${role} --on ${node}). Then: hivemind role restart ${role} --on ${node}`
    return [{ ...found('role-failing', 'warning', `hangs: ${problem}`), remedy: restart, afterMs: 0 }]
  }
  if (problem !== '') return [found('role-failing', 'warning', `fails: ${problem}`)]
  if (state !== 'working' && state !== 'starting') return []
  const notReady = found('role-not-ready', 'warning', `does not become ready${report === '' ? '' : `: ${report}`}`)
  return [{ ...notReady, afterMs: NOT_READY_MS }]
}

const RECENT_MS = 24 * 3_600_000

/** An update ends when the new code is ready, so it misses a fault that shows later. */
export function withRecentUpdate (finding: Finding, role: Role | undefined, nowMs: number): Finding {
  if (role?.previous === undefined || role.update !== undefined || nowMs - role.changedAt > RECENT_MS) return finding
  const { id, version, previous } = role
  return {
    ...finding, cause: oneLine(`${finding.cause} (after its update from ${previous.version} to ${version})`),
    remedy: `${finding.remedy}. If the update is the cause, go back: hivemind role update ${id} --rollback`
  }
}

/** @param loop - how the role writes without end; empty if it does not */
export const loopFindings = (role: string, node: string, loop: string): readonly Finding[] => loop === '' ? [] : [{
  role: '', type: 'role-looping', object: `role/${role}`, severity: 'warning', afterMs: 0,
  cause: oneLine(`role ${role} writes to the log without end: ${loop}`),
  remedy: `See what it writes (hivemind log search --actor role:${role}@${node}). Correct its code, so that it writes ` +
    `only what differs, and roll that out: hivemind role update ${role} SOURCE`
}]

/**
 * A shipped role that the log still has from an earlier release, although every node runs this one. An operator may
 * wait on purpose, to keep the way back.
 *
 * @param loaded - the manifest of its code; null while that is unknown
 */
export function upgradeFindings (
  { roles, members }: Pick<Control, 'roles' | 'members'>, name: string, loaded: RoleSpec | null
): readonly Finding[] {
  const role = roles.get(name)
  if (role === undefined || role.update !== undefined || loaded === null) return []
  const isOld = shippedRoleOf(name, role.source) !== undefined &&
    changedParts(loaded, role).some(part => part !== 'config')
  return !isOld || [...members.values()].some(({ version }) => version !== VERSION) ? [] : [{
    role: '', type: 'upgrade-unfinished', object: `role/${name}`, severity: 'info',
    cause: `every node runs ${VERSION}, and role ${name} cannot use all that is new in it yet`,
    remedy: 'When you no longer want to go back to the release before, run: hivemind upgrade finish'
  }]
}
