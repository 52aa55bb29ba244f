/**
 * Asks the roles that watch a kind whether they can use a resource, before it is written.
 *
 * An operator's write in a kind of a shipped role has that role as its guard, and is refused if the guard gives no
 * answer. So has a team role's write in some kinds (`checked-writes.ts`). Any other role that cannot be asked
 * is skipped, and the log then checks only the form of the resource.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { HivemindError, SharedLimit } from '@hivemind/base'
import { operatorRightsOf, shippedRoleAt } from '@hivemind/catalogue'
import type { Role } from '@hivemind/control'
import { CHECK_RESOURCE, type ResourceRow, type ResourceVerdict } from '@hivemind/role/protocol'
import { ROLE_SHARES } from '../../calls/shares.ts'
import type { NodeServices } from '../process/node-services.ts'
import { type CheckTerms, shippedOwnerOf, uncheckedError } from './shipped-kinds.ts'
import type { StandbyProcesses } from './standby-process.ts'

const CHECK_MS = 5_000
/** A guard gets this share of the caller's time, so that the refusal arrives before the caller gives up. */
const GUARD_SHARE = 0.9
/** The first and the longest pause before a busy role is asked again. */
const BUSY_MS = 5
const BUSY_MS_MAX = 200
/** With more resources, a process that only checks gets them only if it protects something with them. */
const COMPARED_MAX = 10_000

type Process = ReturnType<StandbyProcesses['of']>
type Holder = Process & { readonly isLagging: boolean }
/** False if the role checks no resources at all. */
type Answer = ResourceVerdict | false

/** A role that only watches a kind must not get to write it with the rights of a caller. */
const ownsKind = ({ kinds = [], proposes }: Role, name: string): boolean =>
  kinds.some(({ kind }) => kind === name) && proposes.resources.includes(name)

/** Only the kinds of a team's role keep the fields that its code has dropped. */
const kindsOf = ({ kinds, source }: Role): { readonly enabledKinds?: Role['kinds'] } =>
  kinds === undefined || shippedRoleAt(source) !== undefined ? {} : { enabledKinds: kinds }

const hasCode = (error: unknown, code: string): boolean => error instanceof HivemindError && error.code === code

export class ResourceChecks {
  readonly #control: NodeServices['control']
  /** The roles that run on this node, by name. */
  readonly #running: ReadonlyMap<string, Holder>
  readonly #standby: StandbyProcesses
  /** Roles, with their revision, whose code checks no resources. */
  readonly #withoutCheck = new Set<string>()
  readonly #checks = new SharedLimit(ROLE_SHARES.checks)

  constructor(control: NodeServices['control'], running: ReadonlyMap<string, Holder>, standby: StandbyProcesses) {
    this.#control = control
    this.#running = running
    this.#standby = standby
  }

  /**
   * @returns why a role could not use it, or the definition to write
   * @throws {HivemindError} HIVE_ROLE_UNCHECKED
   */
  async check(resource: ResourceRow, terms: CheckTerms): Promise<string | ResourceRow['definition']> {
    let { definition } = resource
    for (const role of this.#rolesFor(resource, terms)) {
      const key = `${role.id}@${role.revision} ${role.changedIndex}`
      if (this.#withoutCheck.has(key)) continue
      const verdict = await this.#ask(role, { ...resource, definition }, terms).catch((error: Error) => {
        if (role.id === terms.guard) throw uncheckedError(role.id, resource, error.message)
        return null
      })
      if (typeof verdict === 'string') return `${role.id}: ${verdict}`
      if (verdict === false) this.#withoutCheck.add(key)
      else if (ownsKind(role, resource.kind)) definition = verdict?.definition ?? definition
    }
    return definition
  }

  /** The guard comes first, and is the only role that is asked about a removal. */
  #rolesFor(resource: ResourceRow, { guard, isRemoval, writer }: CheckTerms): readonly Role[] {
    const { roles } = this.#control()
    const watchers = [...roles.values()].filter(
      ({ id, watches }) => !isRemoval && id !== guard && id !== writer && watches.resources.includes(resource.kind)
    )
    if (guard === undefined) return watchers
    const role = roles.get(guard)
    if (role === undefined) throw uncheckedError(guard, resource, 'it is not enabled')
    return [role, ...watchers]
  }

  async #ask(role: Role, resource: ResourceRow, terms: CheckTerms): Promise<Answer> {
    const { isAdmin, isRemoval, actor, guard, deadlineMs } = terms
    const isGuard = role.id === guard
    const before = this.#control().resources.get(resource.id)?.definition
    const input = {
      ...resource,
      ...kindsOf(role),
      isGuard,
      write: { isAdmin, before, ...(isRemoval && { isRemoval }) }
    }
    const endMs = performance.now() + (isGuard ? deadlineMs * GUARD_SHARE : CHECK_MS)
    let holder = this.#running.get(role.id)
    for (let pauseMs = BUSY_MS; ; pauseMs = Math.min(2 * pauseMs, BUSY_MS_MAX)) {
      let release = (): void => {}
      if (isGuard && holder?.isLagging === true) holder = undefined // A standby is sent all rows before it is asked.
      try {
        release = this.#checks.take({ actor, isAdmin }, `role ${role.id}`)
        const timeMs = isGuard ? Math.max(1, Math.round(endMs - performance.now())) : CHECK_MS
        return (await (holder ?? this.#standbyOf(role, resource.kind)).ask(
          CHECK_RESOURCE,
          input,
          true,
          timeMs
        )) as Answer
      } catch (error) {
        // While the holder restarts or waits for its lease, a standby can check as it does on any other node.
        if (isGuard && holder !== undefined && hasCode(error, 'HIVE_ROLE_ELSEWHERE')) holder = undefined
        else if (!hasCode(error, 'HIVE_BUSY') || performance.now() + pauseMs > endMs) throw error
      } finally {
        release()
      }
      await sleep(pauseMs)
    }
  }

  #standbyOf(role: Role, kind: string): Process {
    const control = this.#control()
    const needsOthers = shippedOwnerOf(control, kind) === role.id && operatorRightsOf(kind).checksAlone !== true
    return this.#standby.of(role, needsOthers || control.resources.size <= COMPARED_MAX)
  }
}
