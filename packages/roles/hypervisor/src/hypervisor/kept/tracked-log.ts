/** What kept disks need of the log besides guests: its lineage, and images and networks by their names. Pure. */
import type { ResourceRow, StateChanges } from '@hivemind/role'
import { IMAGE_KIND } from '../../shared/image.ts'
import { NETWORK_KIND } from '../../shared/network.ts'
import type { Vm } from '../../shared/vm.ts'

export class TrackedLog {
  lineage = ''
  readonly #byId = new Map<string, ResourceRow>()
  readonly #byName = new Map<string, ResourceRow>()

  apply ({ resources, lineage = this.lineage }: Pick<StateChanges, 'resources' | 'lineage'>): void {
    this.lineage = lineage
    const rows = resources.put.filter(({ kind }) => kind === IMAGE_KIND || kind === NETWORK_KIND)
    for (const id of [...resources.drop, ...rows.map(row => row.id)]) this.#drop(id)
    for (const row of rows) {
      this.#byId.set(row.id, row)
      this.#byName.set(`${row.kind}/${row.name}`, row)
    }
  }

  /** The image and the networks of a guest, as far as the log has them. */
  needsOf (vm: Vm): readonly ResourceRow[] { return neededNames(vm).flatMap(name => this.#byName.get(name) ?? []) }

  #drop (id: string): void {
    const row = this.#byId.get(id)
    if (row === undefined) return
    this.#byId.delete(id)
    if (this.#byName.get(`${row.kind}/${row.name}`) === row) this.#byName.delete(`${row.kind}/${row.name}`)
  }
}

/** As `image/debian`. */
export const neededNames = ({ image, networks }: Vm): readonly string[] =>
  [...new Set([`${IMAGE_KIND}/${image}`, ...networks.map(({ network }) => `${NETWORK_KIND}/${network}`)])]
