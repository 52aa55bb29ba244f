/**
 * The last look for data of users before a machine is deleted.
 *
 * The role `placement` sends no guest to a machine that is leaving, but may have chosen it a moment before. And when a
 * guest is removed, the log knows that before its node reports the disks that it keeps. So a hypervisor must have been
 * empty for a while.
 */
import type { FleetView, NodeRow } from '../view.ts'

const EMPTY_MS = 30_000

interface Cluster { readonly view: Pick<FleetView, 'nodes'>, readonly refresh: () => Promise<unknown> }

export class DataGuard {
  /** Since when nothing else has kept each hypervisor from being deleted. A new holder begins again. */
  readonly #emptySince = new Map<string, number>()

  /** The machine is not to be deleted now. */
  reset (machine: string): void { this.#emptySince.delete(machine) }

  async allows (machine: string, cluster: Cluster, now: number): Promise<boolean> {
    const find = (): NodeRow | undefined => cluster.view.nodes.find(({ name }) => name === machine)
    const node = find()
    if (node === undefined) return true
    if (node.isHypervisor) {
      const since = this.#emptySince.get(machine) ?? now
      this.#emptySince.set(machine, since)
      if (now < since + EMPTY_MS) return false
    }
    await cluster.refresh()
    return (find()?.contents ?? '') === ''
  }
}
