/**
 * Collects the writes of one step of `replacements/` or `standbys/`. Each write names the version that was read, so the
 * log refuses it if it is outdated. Pure.
 */
import { type GuestRow, hasDisks, type LifeRecord, membershipOf, wipeDisks } from '@hivemind/contracts'
import type { ResourceRow, RoleFact, WriteOptions } from '@hivemind/role'
import type { Vm, VmChange } from '../shared/vm.ts'
import type { Card } from './addresses.ts'
import { currentFact } from './cluster/nodes.ts'
import { mountedBy, setsIn } from './cluster/replacement-sets.ts'
import type { PlacementView } from './view.ts'

/** A change as the log stores it: a field that is undefined is removed, and a card may lack its addresses. */
export type RowChange = { readonly [Field in Exclude<keyof VmChange, 'networks'>]?: VmChange[Field] | undefined } & {
  readonly networks?: readonly Card[] | undefined
}

/** What a write may change besides the definition. */
type Envelope = Partial<Pick<ResourceRow, 'name' | 'parent' | 'tags' | 'keys'>>

export interface Write {
  readonly name: string
  readonly fact: RoleFact & WriteOptions
}

export function changeOf(row: ResourceRow, change: RowChange): RoleFact {
  const { id, version: from, name, tags, parent, keys } = row
  const fields = Object.entries({ ...row.definition, ...change }).filter(([, value]) => value !== undefined)
  const body = { id, from, name, tags, parent, keys, definition: Object.fromEntries(fields) }
  return { type: 'resource-changed', body }
}

export class Writes {
  readonly #byId = new Map<string, Write>()
  readonly #view: PlacementView

  constructor(view: PlacementView) {
    this.#view = view
  }

  get all(): readonly Write[] {
    return [...this.#byId.values()]
  }

  /** @param origin - the resource whose last change is the cause */
  create(row: GuestRow, reason: string, origin: Pick<Vm, 'id'>): void {
    const cause = this.#view.rows.get(origin.id)?.changedIndex
    const body = { ...row, keys: [] }
    this.#byId.set(row.id, { name: row.name, fact: { type: 'resource-created', body, reason, cause } })
  }

  change(vm: Pick<Vm, 'id'>, change: RowChange, reason: string, more: Envelope = {}): void {
    this.add(vm, reason, row => changeOf({ ...row, ...more }, change))
  }

  /** Remove a resource. Its node keeps the disks. */
  remove(vm: Pick<Vm, 'id'>, reason: string): void {
    this.add(vm, reason, ({ id, version: from }) => ({ type: 'resource-removed', body: { id, from } }))
  }

  /**
   * Order the node to delete the disks. A later call removes the resource, once they are gone or the node is silent.
   */
  wipe(vm: LifeRecord, reason: string): void {
    const fact = currentFact(vm, this.#view)
    const isEmpty = fact === undefined || fact.kept !== undefined || (fact.install === 0 && fact.state === 'stopped')
    if (hasDisks(vm)) this.change(vm, { ...wipeDisks(), problem: '' }, reason)
    else if (isEmpty) this.remove(vm, reason)
  }

  /** The first write for a resource counts, because the log would refuse a second one for the same version. */
  add({ id }: Pick<Vm, 'id'>, reason: string, factOf: (row: ResourceRow) => RoleFact): void {
    const row = this.#view.rows.get(id)
    if (row === undefined || this.#byId.has(id)) return
    const vm = this.#view.vms.get(id)
    const names = [row.name, ...(vm === undefined ? [] : [membershipOf(vm)?.name ?? '', ...mountedBy(vm)])]
    const { head } = setsIn(this.#view).find(set => names.some(name => set.names.has(name))) ?? {}
    this.#byId.set(id, { name: row.name, fact: { cause: (head?.row ?? row).changedIndex, ...factOf(row), reason } })
  }
}
