/** The log of the model: resources with versions, unique names and unique keys. */
import type { ResourceRow, RoleFact } from '@hivemind/role'

type Definition = ResourceRow['definition']

export class ModelLog {
  index = 0
  readonly #rows = new Map<string, ResourceRow>()
  readonly #names = new Map<string, string>()
  #list: readonly ResourceRow[] | null = null

  get rows(): readonly ResourceRow[] {
    this.#list ??= [...this.#rows.values()]
    return this.#list
  }

  ofKind(kind: string): readonly ResourceRow[] {
    return this.rows.filter(row => row.kind === kind)
  }
  get(id: string): ResourceRow | undefined {
    return this.#rows.get(id)
  }

  find(kind: string, name: string): ResourceRow | undefined {
    return this.get(this.#names.get(`${kind}/${name}`) ?? '')
  }

  /** @returns the code with which it is refused, or null */
  apply({ type, body }: RoleFact): string | null {
    if (type === 'resource-created') {
      const isTaken =
        this.find(body.kind, body.name) !== undefined ||
        body.keys.some(key => this.rows.some(({ keys }) => keys.includes(key)))
      // The model assigns the IDs itself, so that a seed always gives the same run.
      return isTaken ? 'HIVE_KEY_TAKEN' : this.#put({ ...body, id: `R${this.index}`, version: 1 })
    }
    if (type !== 'resource-changed' && type !== 'resource-removed') throw new Error(`unexpected ${type}`)
    const { from, ...fields } = body
    const row = this.get(body.id)
    if (row?.version !== from) return row === undefined ? 'HIVE_RESOURCE_UNKNOWN' : 'HIVE_RESOURCE_CHANGED'
    if (type === 'resource-changed') {
      const isTaken = body.keys.some(key => this.rows.some(other => other !== row && other.keys.includes(key)))
      return isTaken ? 'HIVE_KEY_TAKEN' : this.#put({ ...row, ...fields, version: from + 1 })
    }
    this.remove(row)
    return null
  }

  create(kind: string, name: string, definition: Definition, more: Partial<ResourceRow> = {}): void {
    this.#put({ id: `R${this.index}`, kind, name, definition, tags: {}, parent: '', keys: [], version: 1, ...more })
  }

  change(row: ResourceRow, fields: Definition, parent = row.parent): void {
    this.#put({ ...row, parent, definition: { ...row.definition, ...fields }, version: row.version + 1 })
  }

  remove({ id }: ResourceRow): void {
    this.#rows.delete(id)
    this.#list = null
    this.index++
  }

  #put(row: ResourceRow): null {
    const definition = JSON.parse(JSON.stringify(row.definition))
    this.#rows.set(row.id, { ...row, definition, changedIndex: ++this.index })
    this.#names.set(`${row.kind}/${row.name}`, row.id)
    this.#list = null
    return null
  }
}
