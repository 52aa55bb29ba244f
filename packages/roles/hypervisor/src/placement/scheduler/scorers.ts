/** The function that scores nodes: the default one, or a module that a team names in the settings. */
import { pathToFileURL } from 'node:url'
import type { PlacementView } from '../view.ts'
import { ClusterCapacity } from './rank.ts'
import { type Scorer, scoreNode } from './scoring.ts'

class Scorers {
  #path = ''
  #present: Scorer = scoreNode

  get present(): Scorer {
    return this.#present
  }

  /**
   * Load the scorer of the settings. Moves must not stall, so the previous scorer stays in use if the module is
   * invalid.
   *
   * @param path - of a module that exports `score`; empty for the default
   * @returns a note for operators if the module is invalid, and otherwise an empty string
   */
  async load(path: string): Promise<string> {
    if (path === this.#path) return ''
    try {
      this.#present = path === '' ? scoreNode : await load(path)
      this.#path = path
      return ''
    } catch (error) {
      return `; the scorer ${path} is not used: ${(error as Error).message}`
    }
  }
}

async function load(path: string): Promise<Scorer> {
  const { score } = (await import(pathToFileURL(path).href)) as { readonly score?: Scorer }
  if (typeof score === 'function') return checked(score)
  throw new Error('it does not export a function "score"')
}

/** A node for which the module fails gets the default score. */
const checked =
  (score: Scorer): Scorer =>
  (vm, capacity) => {
    try {
      const given = score(vm, capacity)
      if (Number.isFinite(given.score) && Array.isArray(given.reasons)) return given
      throw new Error('expected { score, reasons }')
    } catch (error) {
      const { score, reasons } = scoreNode(vm, capacity)
      return { score, reasons: [`the scorer failed: ${(error as Error).message}`, ...reasons] }
    }
  }

/** The commands and the reconcile loop share this instance, so that they rank nodes alike. */
export const scorers = new Scorers()

const cache = new WeakMap<PlacementView, ClusterCapacity>()

/** The capacity of a view, computed once. All callers share the result, so none may add guests to it. */
export function capacityOf(view: PlacementView): ClusterCapacity {
  const capacity = cache.getOrInsertComputed(view, () => new ClusterCapacity(view, scorers.present))
  return capacity
}
