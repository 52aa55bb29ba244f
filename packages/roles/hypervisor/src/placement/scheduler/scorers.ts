/** The function that scores nodes: the default one, or a module that a team names in the settings. */
import { pathToFileURL } from 'node:url'
import type { PlacementView } from '../view.ts'
import { ClusterCapacity } from './rank.ts'
import { scoreNode, type Scorer } from './scoring.ts'

class Scorers {
  #path = ''
  #present: Scorer = scoreNode

  get present (): Scorer { return this.#present }

  /**
   * Guests that move wait for decisions, so an invalid module stops none.
   *
   * @param path - of a module that exports `score`; empty for the default
   * @returns a note for operators when it cannot be used, and the one before stays in use; otherwise nothing
   */
  async load (path: string): Promise<string> {
    if (path === this.#path) return ''
    try {
      this.#present = path === '' ? scoreNode : await load(path)
      this.#path = path
      return ''
    } catch (error) { return `; the scorer ${path} is not used: ${(error as Error).message}` }
  }
}

async function load (path: string): Promise<Scorer> {
  const { score } = await import(pathToFileURL(path).href) as { readonly score?: Scorer }
  if (typeof score === 'function') return checked(score)
  throw new Error('it does not export a function "score"')
}

/** A node for which the module fails gets the default score. */
const checked = (score: Scorer): Scorer => (vm, capacity) => {
  try {
    const given = score(vm, capacity)
    if (Number.isFinite(given.score) && Array.isArray(given.reasons)) return given
    throw new Error('expected { score, reasons }')
  } catch (error) {
    const { score, reasons } = scoreNode(vm, capacity)
    return { score, reasons: [`the scorer failed: ${(error as Error).message}`, ...reasons] }
  }
}

/** A process has one role, and its commands score as its decisions do. */
export const scorers = new Scorers()

const cache = new WeakMap<PlacementView, ClusterCapacity>()

/** The same for all who ask about one view. Nobody may add guests to it. */
export function capacityOf (view: PlacementView): ClusterCapacity {
  const capacity = cache.get(view) ?? new ClusterCapacity(view, scorers.present)
  cache.set(view, capacity)
  return capacity
}
