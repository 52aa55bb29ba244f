/**
 * Tells the leader which roles with a limited number of holders keep failing on this node, so that it gives them to
 * another node (kernel/assignments/role-assignment.ts). Each node times its own backoff, which therefore survives a
 * change of the leader, and needs no entry in the log.
 */
import { backoffMs, type NodeId } from '@hivemind/base'
import { type Control, fenceOf, type Role } from '@hivemind/control'
import { failureFact } from '@hivemind/kernel'
import type { NodeServices } from '../process/node-services.ts'

const BACKOFF_MS = 5 * 60_000
const BACKOFF_MS_MAX = 6 * 3_600_000
const FORGET_MS = 24 * 3_600_000

interface Failure {
  /**
   * Identifies the role's code and settings. Its revision would not, because that begins again after `role disable`.
   */
  readonly changedIndex: number
  readonly fence: number
  /** Under how many grants it has failed here. */
  readonly grants: number
  readonly lastMs: number
  readonly isBackingOff: boolean
}

interface FailedRolesOptions extends Pick<NodeServices, 'publishFacts' | 'log'> {
  readonly self: { readonly id: NodeId }
  readonly control: () => Pick<Control, 'roles' | 'grants' | 'members'>
}

export class FailedRoles {
  readonly #node: FailedRolesOptions
  readonly #failures = new Map<string, Failure>()

  constructor(node: FailedRolesOptions) {
    this.#node = node
  }

  /** @param failureOf - why a role that this node holds should move; empty if it should stay */
  update(nowMs: number, failureOf: (role: string) => string): void {
    const { control, publishFacts, log } = this.#node
    const { roles } = control()
    for (const name of new Set([...roles.keys(), ...this.#failures.keys()])) {
      const role = roles.get(name)
      const before = this.#failures.get(name)
      const reason = failureOf(name)
      const after = role && this.#next(role, before, reason !== '', nowMs)
      if (after === undefined) this.#failures.delete(name)
      else this.#failures.set(name, after)
      if (publishedFence(after) === publishedFence(before)) continue
      publishFacts([failureFact(name, publishedFence(after))])
      if (after?.isBackingOff) log.warn({ role: name }, `the role is offered to other nodes: ${reason}`)
    }
  }

  #next(role: Role, before: Failure | undefined, fails: boolean, nowMs: number): Failure | undefined {
    const { self, control } = this.#node
    const { id, holders, changedIndex, update } = role
    if (holders === 0) return undefined
    const known = before?.changedIndex === changedIndex && nowMs - before.lastMs < FORGET_MS ? before : undefined
    const fence = fenceOf(control(), id, self.id)
    // A new version that fails must stop its update, and not be tried on the next node.
    if (fails && fence !== null && update?.turn !== self.id) {
      const grants = (known?.grants ?? 0) + (known?.fence === fence ? 0 : 1)
      return { changedIndex, fence, grants, lastMs: nowMs, isBackingOff: true }
    }
    if (known === undefined) return undefined
    const isOver = fence !== null || nowMs - known.lastMs >= backoffMs(known.grants, BACKOFF_MS, BACKOFF_MS_MAX)
    return isOver ? { ...known, isBackingOff: false } : known
  }
}

const publishedFence = (failure: Failure | undefined): number | null =>
  failure === undefined ? null : failure.isBackingOff ? failure.fence : 0
