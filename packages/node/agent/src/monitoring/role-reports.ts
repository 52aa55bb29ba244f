/** Asks the roles that work on this node for their problems and metrics. */
import { HivemindError } from '@hivemind/base'
import type { Control, RoleSpec } from '@hivemind/control'
import {
  LIST_METRICS,
  LIST_PROBLEMS,
  oneLine,
  parseMetrics,
  parseProblems,
  type RoleMetrics
} from '@hivemind/role/protocol'
import type { LocalRoleStatus } from '../roles/local-status.ts'
import type { Finding } from './finding.ts'
import { roleFindings, upgradeFindings } from './role-findings.ts'

export interface ReportingRole {
  readonly manifest: RoleSpec | null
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
  /** What each role reported last. It stays while the role does not answer: unknown is not repaired. */
  readonly #reported = new WeakMap<ReportingRole, readonly Finding[]>()

  /** @param roles - those that this node holds, by name */
  constructor (node: string, roles: ReadonlyMap<string, ReportingRole>, control: () => Readonly<Control>) {
    this.#node = node
    this.#roles = roles
    this.#control = control
  }

  async findings (): Promise<readonly Finding[]> {
    return (await Promise.all([...this.#roles].map(async ([name, role]) => {
      const failure = await this.#refresh(name, role)
      const own = roleFindings(name, this.#node, role.localStatus())
      const upgrade = upgradeFindings(this.#control(), name, role.manifest)
      return [...own.length > 0 ? own : failure, ...upgrade, ...this.#reported.get(role) ?? []]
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
