/** The guests that have records. The log decides their nodes and names, and each node reports which of its own run. */
import {
  GUEST_KINDS,
  guestNames,
  isCredibleAddress,
  type LoggedGuest,
  loggedGuest,
  type NamedGuest,
  type NamedSubnet
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'

export const GUEST_RESOURCES: readonly string[] = [GUEST_KINDS.guest, GUEST_KINDS.network]

export class LoggedGuests {
  readonly #guests = new Map<string, LoggedGuest & Pick<ResourceRow, 'name' | 'parent'>>()
  readonly #networks = new Map<string, NamedSubnet>()

  /** @param row - null if the resource is removed @returns the IDs of the nodes whose reports must be judged again */
  set(id: string, row: ResourceRow | null): readonly string[] {
    if (this.#networks.delete(id) || row?.kind === GUEST_KINDS.network) {
      if (row !== null) this.#networks.set(id, { name: row.name, subnet: String(row.definition['subnet']) })
      return [...this.#guests.values()].map(({ parent }) => parent)
    }
    const before = this.#guests.get(id)
    const guest = row && loggedGuest.safeParse(row.definition).data
    if (row && guest) this.#guests.set(id, { ...guest, name: row.name, parent: row.parent })
    else this.#guests.delete(id)
    return [before, row].flatMap(one => one?.parent ?? [])
  }

  /** The part of a node's report that the log supports. */
  credible(node: string, reported: readonly NamedGuest[]): readonly NamedGuest[] {
    const networks = [...this.#networks.values()]
    return reported.flatMap(report => {
      const guest = this.#guests.get(report.id)
      if (guest?.parent !== node) return []
      const addresses = report.addresses.filter(address => isCredibleAddress(address, guest, networks))
      return { ...report, names: guestNames(guest.name, guest.aliases), addresses }
    })
  }
}
