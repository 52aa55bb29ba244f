/**
 * Leases of roles with a limited number of holders, so that no two nodes work for one grant.
 *
 * A holder works for `LEASE_MS` after the start of its last successful confirmation: a linearizable read that shows it
 * as the holder. A new holder waits for that time after it has seen the old grant end, or until the old holder
 * publishes that its process has ended. The wait is shorter when the leader knows that the old holder has been silent.
 *
 * All times are milliseconds since the system started (`bootMs`).
 */
import type { NodeId } from '@hivemind/base'
import { type Control, fenceOf, needsLease, type Role } from '@hivemind/control'
import type { NodeServices } from '../process/node-services.ts'

/** Longer than an election on a busy node, so that a change of the leader stops no role. */
export const LEASE_MS = 3_000
const RENEW_MS = 1_000
/** For clocks that run at different rates, and for the watchdog of the role process. */
const MARGIN_MS = 300
const CONFIRM_TIMEOUT_MS = 2_000

interface RoleLeasesOptions extends Pick<NodeServices, 'endedGrants' | 'catchUp' | 'silentMs'> {
  readonly self: NodeId
  readonly control: () => Pick<Control, 'roles' | 'grants' | 'members'>
  /** The latest fence under which the role's process has ended on a member, as it published; 0 for none. */
  readonly releasedFence: (member: NodeId, role: string) => number
  /** The fence under which this node worked when its agent last ran; 0 for none. */
  readonly lastFence: (role: string) => number
  /** A role that sleeps does no work, so it needs no lease. Without renewals, an idle leader sends fewer heartbeats. */
  readonly isAsleep?: (role: string) => boolean
  /** When this agent started. */
  readonly startedMs: number
  readonly changed: () => void
  readonly now: () => number
}

/** An earlier holder whose lease a new holder must wait out. `member` is null if it is unknown. */
interface Predecessor {
  readonly member: NodeId | null
  readonly fence: number
  readonly untilMs: number
  /** Whether the leader was asked since when the member is silent. */
  readonly isAsked: boolean
}

export class RoleLeases {
  readonly #options: RoleLeasesOptions
  readonly #confirmed = new Map<string, { readonly fence: number; readonly untilMs: number }>()
  readonly #predecessors = new Map<string, readonly Predecessor[]>()
  #endedIndex = 0
  /** When the latest successful renewal began. */
  #renewedMs = 0
  #nextRenewalMs = 0

  constructor(options: RoleLeasesOptions) {
    this.#options = options
    const { self, control, lastFence } = options
    for (const role of control().roles.values()) {
      const fence = fenceOf(control(), role.id, self)
      // Who held the role before this agent started is unknown, unless it had worked under this fence already.
      if (fence !== null && fence !== lastFence(role.id)) this.#waitFor(role.id, null, 0, options.startedMs)
    }
  }

  /**
   * End of this node's lease for a role that it holds; `Infinity` for a role that needs none, 0 while it must not work.
   */
  untilMs(role: Role): number {
    if (!needsLease(role)) return Infinity
    const { self, control } = this.#options
    const confirmed = this.#confirmed.get(role.id)
    if (confirmed === undefined || confirmed.fence !== fenceOf(control(), role.id, self)) return 0
    return this.#predecessors.has(role.id) ? 0 : confirmed.untilMs
  }

  /** Look at the applied state, and renew what is due. Call it at every change and at least every 250 ms. */
  update(): void {
    const { endedGrants, self } = this.#options
    for (const { role, member, fence, endedIndex } of endedGrants()) {
      if (endedIndex <= this.#endedIndex || member === self) continue
      this.#waitFor(role, member, fence)
    }
    this.#endedIndex = Math.max(this.#endedIndex, endedGrants().at(-1)?.endedIndex ?? 0)
    for (const role of this.#predecessors.keys()) this.#dropReleased(role)
    const awake = this.#held().filter(([role]) => this.#options.isAsleep?.(role) !== true)
    for (const [role] of awake) this.#shortenWaits(role)
    if (awake.length > 0 && this.#options.now() >= this.#nextRenewalMs) void this.#renew()
  }

  #waitFor(role: string, member: NodeId | null, fence: number, endedMs = this.#options.now()): void {
    const untilMs = endedMs + LEASE_MS + MARGIN_MS
    this.#predecessors.set(role, [...(this.#predecessors.get(role) ?? []), { member, fence, untilMs, isAsked: false }])
  }

  /** Only the next holder asks, so that a failure does not make all nodes send requests. */
  #shortenWaits(role: string): void {
    const asked = this.#predecessors.get(role)?.filter(({ member, isAsked }) => member !== null && !isAsked) ?? []
    if (asked.length === 0) return
    this.#predecessors.set(
      role,
      (this.#predecessors.get(role) ?? []).map(one => ({ ...one, isAsked: true }))
    )
    for (const { member, fence } of asked) if (member !== null) void this.#shortenWait(role, member, fence)
  }

  async #shortenWait(role: string, member: NodeId, fence: number): Promise<void> {
    const silentMs = await this.#options.silentMs(member, CONFIRM_TIMEOUT_MS)
    if (silentMs === null) return
    const untilMs = this.#options.now() - silentMs + LEASE_MS + MARGIN_MS
    const shortened = this.#predecessors
      .get(role)
      ?.map(one =>
        one.member === member && one.fence === fence ? { ...one, untilMs: Math.min(one.untilMs, untilMs) } : one
      )
    if (shortened === undefined) return
    this.#predecessors.set(role, shortened)
    this.#options.changed()
  }

  #dropReleased(role: string): void {
    const { now, releasedFence } = this.#options
    const left =
      this.#predecessors
        .get(role)
        ?.filter(
          ({ member, fence, untilMs }) => now() < untilMs && (member === null || releasedFence(member, role) < fence)
        ) ?? []
    if (left.length === 0) this.#predecessors.delete(role)
    else this.#predecessors.set(role, left)
  }

  /** Roles with a lease that this node holds, with their fences. */
  #held(): ReadonlyArray<readonly [string, number]> {
    const { control, self } = this.#options
    return [...control().roles.values()].filter(needsLease).flatMap(({ id }) => {
      const fence = fenceOf(control(), id, self)
      return fence === null ? [] : [[id, fence] as const]
    })
  }

  /**
   * One confirmation serves all roles. The lease counts from before the request, when no successor could exist.
   * Renewals may overlap, so that a slow one does not take the time of the next one.
   */
  async #renew(): Promise<void> {
    const { now, catchUp, changed } = this.#options
    const startedMs = now()
    this.#nextRenewalMs = startedMs + RENEW_MS
    if (!(await catchUp(CONFIRM_TIMEOUT_MS))) {
      if (this.#nextRenewalMs === startedMs + RENEW_MS) this.#nextRenewalMs = startedMs // No later one is on its way.
      return
    }
    if (startedMs < this.#renewedMs) return
    this.#renewedMs = startedMs
    this.#confirmed.clear()
    for (const [role, fence] of this.#held()) this.#confirmed.set(role, { fence, untilMs: startedMs + LEASE_MS })
    changed()
  }
}
