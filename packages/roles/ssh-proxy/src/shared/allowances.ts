/**
 * Allowances: how much traffic a user with a quota may cause on one proxy before the proxy must report it. Pure.
 *
 * A report is costly for the cluster, so proxies normally make one only every few seconds. The role `accounts`
 * broadcasts a share of what is left of each quota, and a proxy reports at once when a user has used that share. So
 * reports become frequent just when a quota is nearly used up. Without an allowance every byte is reported at once, so
 * a lost broadcast is harmless.
 */
import type { ResourceRow } from '@hivemind/role'
import * as z from 'zod'

/** Topic of the broadcasts. */
export const ALLOWANCES = 'ssh-user-allowances'
/** Users in one broadcast: it has at most 16 KiB. */
const USERS_MAX = 200
/** The pause between broadcasts. A node may send only ten a second, and some must be left for withdrawals. */
const PAUSE_MS = 400
/** An allowance that is still valid is repeated after this time, for proxies that have missed it. */
const REPEAT_MS = 30_000

/** An allowance holds for one `version` of the user's resource, because the next version may have another quota. */
const schema = z
  .array(z.object({ id: z.string().max(64), version: z.int().min(1), bytes: z.number().min(0) }))
  .max(USERS_MAX)
export type Allowance = z.output<typeof schema>[number]

/** Half of what is left stays in reserve, for allowances that are out of date. */
export const shareOf = (left: number, proxies: number): number =>
  Math.floor(Math.max(0, left) / 2 / Math.max(1, proxies))

/** Chooses what the role `accounts` broadcasts. */
export class AllowanceQueue {
  readonly #sent = new Map<string, Allowance & { readonly at: number }>()
  readonly #waiting = new Map<string, Allowance>()
  #sentAt = -Infinity

  offer(allowance: Allowance, now: number): void {
    const { id, version, bytes } = allowance
    const last = this.#sent.get(id)
    const holds = last?.version === version && bytes >= last.bytes * 0.75 && Math.abs(now - last.at) < REPEAT_MS
    if (!holds) this.#waiting.set(id, allowance)
  }

  /** @returns those to send now */
  take(now: number): readonly Allowance[] {
    if (this.#waiting.size === 0 || Math.abs(now - this.#sentAt) < PAUSE_MS) return []
    this.#sentAt = now
    for (const [id, { at }] of this.#sent) if (Math.abs(now - at) >= REPEAT_MS) this.#sent.delete(id)
    const taken = [...this.#waiting.values()].slice(0, USERS_MAX)
    for (const allowance of taken) {
      this.#waiting.delete(allowance.id)
      this.#sent.set(allowance.id, { ...allowance, at: now })
    }
    return taken
  }
}

/** The allowances that a proxy has received. */
export class Allowances {
  readonly #heard = new Map<string, Allowance>()

  /** @throws {ZodError} for an invalid value */
  receive(value: unknown, rows: ReadonlyMap<string, ResourceRow>): void {
    for (const allowance of schema.parse(value)) this.#heard.set(allowance.id, allowance)
    for (const id of this.#heard.keys()) if (!rows.has(id)) this.#heard.delete(id)
  }

  bytesOf(row: Pick<ResourceRow, 'id' | 'version'> | undefined): number {
    const heard = this.#heard.get(row?.id ?? '')
    return heard !== undefined && heard.version === row?.version ? heard.bytes : 0
  }
}
