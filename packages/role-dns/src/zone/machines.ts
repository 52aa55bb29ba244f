/** Machines of the role `fleet` whose services are standbys: spares, and those that are being drained. */
import { isLeaving, MACHINE, pickFields, readRows } from '@hivemind/contracts'
import type { PublishedService, ResourceRow } from '@hivemind/role'

const STATE = pickFields(MACHINE, 'state', 'spare')

export class Machines {
  /** Names of such machines, which are those of their nodes, by resource. */
  readonly #standbys = new Map<string, string>()

  /** @param row - null for one that is gone @returns the name of the node whose services change, or null */
  set (id: string, row: ResourceRow | null): string | null {
    const [read] = readRows(STATE, row === null ? [] : [row])
    const before = this.#standbys.get(id)
    if (read !== undefined && (read.definition.spare === true || isLeaving(read.definition)))
      this.#standbys.set(id, read.row.name)
    else this.#standbys.delete(id)
    const after = this.#standbys.get(id)
    return before === after ? null : before ?? after ?? null
  }

  servicesOf (node: string, services: readonly PublishedService[]): readonly PublishedService[] {
    const isStandby = [...this.#standbys.values()].includes(node)
    return isStandby ? services.map(service => ({ ...service, standby: true })) : services
  }
}
