/** The saved usage in the log, by node and by user. A write updates only the entries of its own users. Pure. */
import type { SavedUsage } from './usage-log.ts'

const NONE: readonly SavedUsage[] = []

export class SavedIndex {
  readonly #byId = new Map<string, SavedUsage>()
  readonly #byNode = new Map<string, readonly SavedUsage[]>()
  readonly #byUser = new Map<string, readonly SavedUsage[]>()

  put(saved: SavedUsage): void {
    this.drop(saved.row.id)
    this.#byId.set(saved.row.id, saved)
    this.#byNode.set(saved.node, [...this.ofNode(saved.node), saved])
    for (const name of saved.users.keys()) this.#byUser.set(name, [...this.ofUser(name), saved])
  }

  drop(id: string): void {
    const saved = this.#byId.get(id)
    if (saved === undefined) return
    this.#byId.delete(id)
    remove(this.#byNode, saved.node, saved)
    for (const name of saved.users.keys()) remove(this.#byUser, name, saved)
  }

  all(): readonly SavedUsage[] {
    return [...this.#byId.values()]
  }

  users(): Iterable<string> {
    return this.#byUser.keys()
  }

  /** It stays the same list until a resource of the node changes. */
  ofNode(node: string): readonly SavedUsage[] {
    return this.#byNode.get(node) ?? NONE
  }

  ofUser(name: string): readonly SavedUsage[] {
    return this.#byUser.get(name) ?? NONE
  }
}

function remove(lists: Map<string, readonly SavedUsage[]>, key: string, saved: SavedUsage): void {
  const left = lists.get(key)?.filter(one => one !== saved) ?? []
  if (left.length === 0) lists.delete(key)
  else lists.set(key, left)
}
