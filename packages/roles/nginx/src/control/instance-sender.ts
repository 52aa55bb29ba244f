/**
 * Sends the instances of all pools to the shared memory of nginx, so that they change without a reload. They are also
 * saved in a file, which nginx reads when it starts. The file names its node and the machine's boot, because the
 * node's own instances must pass their checks again after a boot.
 */

import { readFileSync } from 'node:fs'
import { bootId, replaceIfSpace } from '@hivemind/system'
import { FILES } from '../files.ts'
import { heldPools, withGroups } from '../routes/groups.ts'
import { type Instance, isSocket, type Pools } from '../routes/instance.ts'
import type { Route } from '../routes/route.ts'
import type { PurgePatterns } from './cache-purge.ts'
import { askNginx } from './client.ts'

/**
 * When this process started, in milliseconds since boot. With it, nginx can ignore a late update of an earlier process.
 */
const WRITER = Math.round(Number(process.hrtime.bigint() / 1_000_000n))

/**
 * After a restart of this agent, the services of other nodes arrive one by one. A node that has not reported yet has
 * not lost its instances, so they are kept from before. Pure.
 */
export function keepUnknown(pools: Pools, before: Pools, unknownNodes: readonly string[]): Pools {
  if (unknownNodes.length === 0) return pools
  const isUnknown = ({ node }: Instance): boolean => unknownNodes.includes(node)
  return Object.fromEntries(
    Object.entries(pools).map(([name, instances]) => [name, [...instances, ...(before[name] ?? []).filter(isUnknown)]])
  )
}

/** After a reload, the old workers may still accept requests, so their pools are kept for this time. */
const UNUSED_MS = 10_000

/** Pools that no route names any more: nginx needs them until a moment after it has loaded the changed routes. Pure. */
export class UnusedPools {
  /** When each unused pool may be dropped, by its name. */
  readonly #endMs = new Map<string, number>()

  /** @returns the pools, and those from before that are still needed */
  keep(pools: Pools, before: Pools, nowMs: number): Pools {
    const isNeeded = (name: string): boolean => (this.#endMs.get(name) ?? Number.POSITIVE_INFINITY) > nowMs
    const unused = Object.entries(before).filter(([name]) => !(name in pools) && isNeeded(name))
    for (const name of this.#endMs.keys()) if (name in pools || !isNeeded(name)) this.#endMs.delete(name)
    return { ...Object.fromEntries(unused), ...pools }
  }

  /** Call it when nginx has loaded a configuration with the pools `used`. All other pools then begin to expire. */
  loaded(used: Pools, before: Pools, nowMs: number): void {
    for (const name of Object.keys(before))
      if (!(name in used) && !this.#endMs.has(name)) this.#endMs.set(name, nowMs + UNUSED_MS)
  }
}

export class InstanceSender {
  /** The name of this node. */
  node = ''
  readonly #unused = new UnusedPools()
  #saved = readSavedInstances()
  #count = 0
  #sent = ''
  #unsent = 0
  /** The update for which the disk had no space; null if the file is up to date. */
  #unwritten: string | null = null
  #sending: Promise<void> = Promise.resolve()
  /** Sends the latest update; null if none waits. */
  #next: (() => Promise<void>) | null = null

  /**
   * Save instances and purges for the next start of nginx, and send them if it runs. Calls that wait for an earlier
   * one share the latest update, because each takes seconds while no worker answers.
   *
   * @param routes - those with groups get pools of their own
   */
  async send(
    pools: Pools,
    unknownNodes: readonly string[],
    purges: PurgePatterns,
    routes: readonly Route[] = []
  ): Promise<void> {
    if (this.#next === null) this.#sending = this.#sending.catch(() => {}).then(async () => await this.#next?.())
    this.#next = async () => {
      this.#next = null
      const known = withGroups(keepUnknown(pools, this.#saved, unknownNodes), routes)
      await this.#send(this.#unused.keep(known, this.#saved, performance.now()), purges, heldPools(routes))
    }
    this.#unsent++
    await this.#sending.finally(() => this.#unsent--)
  }

  /** Whether instances are on their way to nginx, or have not reached it. */
  get isPending(): boolean {
    return this.#unsent > 0 || !this.isConfirmed
  }

  /** Whether nginx has confirmed the latest instances. */
  get isConfirmed(): boolean {
    return this.#sent !== ''
  }

  /** The instances that nginx has, or will read when it starts. */
  get sent(): Pools {
    return this.#saved
  }

  /** nginx has loaded a configuration with these pools. */
  loaded(pools: Pools): void {
    this.#unused.loaded(pools, this.#saved, performance.now())
  }

  /** Make the next `send` repeat everything. That is needed after a restart of nginx. */
  forget(): void {
    this.#sent = ''
  }

  /** Write the latest update to the file, if that is still due. On a full disk nginx gets its updates all the same. */
  save(): void {
    if (this.#unwritten === null) return
    if (replaceIfSpace(FILES.instances, this.#unwritten, { mode: 0o644 })) this.#unwritten = null
  }

  async #send(pools: Pools, purges: PurgePatterns, held: readonly string[]): Promise<void> {
    const fields = `"pools":${JSON.stringify(pools)},"purges":${JSON.stringify(purges)},"held":${JSON.stringify(held)}`
    if (fields === this.#sent) return
    const origin = `"node":${JSON.stringify(this.node)},"boot":${JSON.stringify(bootId())}`
    const text = `{"writer":${WRITER},"index":${++this.#count},${origin},${fields}}`
    this.#unwritten = text
    this.save()
    this.#saved = pools
    const answer = await askNginx('PUT', '/instances', text).catch(() => null)
    if (answer?.status !== 200) this.forget()
    if (answer === null) return
    if (answer.status !== 200) throw new Error(`nginx did not store the instances: ${answer.text}`)
    this.#sent = fields
  }
}

/** Release 0.1.6 saved neither the node nor the boot. */
interface SavedUpdate {
  readonly pools: Pools
  readonly node?: string
  readonly boot?: string
}

/** The instances that were sent last, also by an earlier process of the role. `instances.lua` reads the same ones. */
export function readSavedInstances(): Pools {
  try {
    const { pools, node, boot } = JSON.parse(readFileSync(FILES.instances, 'utf8')) as SavedUpdate
    if (boot === bootId()) return pools
    return Object.fromEntries(
      Object.entries(pools).map(([name, instances]) => [
        name,
        instances.filter(one => one.node !== node || isSocket(one))
      ])
    )
  } catch {
    return {}
  }
}
