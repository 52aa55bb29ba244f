/**
 * Failure detection for the holders of addresses. A holder counts as silent while the leader does not hear from its
 * agent, and also while its process of this role does not run.
 */
import type { Context } from '@hivemind/role'
import { RENEW_MS } from './decisions.ts'

const ROLE = 'floating-ip'
/** States of a role whose process runs. */
const RUNNING: readonly string[] = ['ready', 'working', 'failing']
const ROLE_MS = 1_000

interface Watched {
  askedMs: number
  /** What the leader said. */
  silentMs: number | null
  roleAskedMs: number
  /** Since when the process of the role does not run, although the agent works. */
  stoppedSinceMs: number | null
}

export class HolderWatch {
  readonly #watched = new Map<string, Watched>()
  readonly #now: () => number

  constructor(now: () => number) {
    this.#now = now
  }

  /** The last known silence of a node; null if it is unknown. It is refreshed in the background when that is due. */
  silentMs(id: string, context: Context<unknown>): number | null {
    const now = this.#now()
    const watched = this.#watched.get(id) ?? {
      askedMs: -Infinity,
      silentMs: null,
      roleAskedMs: -Infinity,
      stoppedSinceMs: null
    }
    this.#watched.set(id, watched)
    if (now - watched.askedMs >= RENEW_MS) void this.#askLeader(id, watched, context)
    if (now - watched.roleAskedMs >= ROLE_MS) void this.#askRole(id, watched, context)
    const stoppedMs = watched.stoppedSinceMs === null ? null : now - watched.stoppedSinceMs
    return stoppedMs === null ? watched.silentMs : Math.max(stoppedMs, watched.silentMs ?? 0)
  }

  async #askLeader(id: string, watched: Watched, { silentMs }: Context<unknown>): Promise<void> {
    watched.askedMs = this.#now()
    watched.silentMs = await silentMs({ id }).catch(() => null)
  }

  async #askRole(id: string, watched: Watched, { membership }: Context<unknown>): Promise<void> {
    watched.roleAskedMs = Infinity // Send no further request until this one is answered.
    const roles = await membership.rolesOf({ id }).catch(() => [])
    const state = roles.find(({ role }) => role === ROLE)?.state ?? null
    const isStopped = state !== null && !RUNNING.includes(state)
    watched.stoppedSinceMs = isStopped ? (watched.stoppedSinceMs ?? this.#now()) : null
    watched.roleAskedMs = this.#now()
  }
}
