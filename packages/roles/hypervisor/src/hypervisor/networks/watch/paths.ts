/**
 * Decides which paths to other hypervisors are probed, and what the answers mean. All encrypted networks share one path
 * to a peer, and all plain networks share another.
 */
import type { Echo } from './echo.ts'

/** A round probes this many paths in turn, and as many that have failed, however large the cluster is. */
export const PATHS_PER_ROUND = 4
const SMALL_BYTES = 64
/** The search for the largest packet tries all sizes of one step at once, so it waits for three timeouts at most. */
const SEARCH_STEPS = [256, 16, 1]

export interface Path {
  readonly peer: { readonly id: string; readonly name: string }
  readonly isEncrypted: boolean
  /** The peer's address in the network that carries the probes, and this node's MTU there. */
  readonly address: string
  readonly mtu: number
  readonly echo: Pick<Echo, 'ask' | 'reachesKernel'>
}

export interface BrokenPath extends Pick<Path, 'peer' | 'isEncrypted'> {
  /** The largest packet of a guest that passes; 0 if none does. */
  readonly passingBytes: number
}

/** @returns the size of the largest packet that came back; null if nothing is wrong with the path */
async function probe({ echo, address, mtu }: Path): Promise<number | null> {
  const peerMtu = await echo.ask(address, SMALL_BYTES)
  if (peerMtu === null) return (await echo.reachesKernel(address)) ? null : 0
  // Nodes may differ in their MTU, and TCP then uses the smaller one.
  const full = Math.min(mtu, peerMtu)
  if ((await echo.ask(address, full)) !== null) return null
  let passing = SMALL_BYTES
  let lost = full + 1
  for (const step of SEARCH_STEPS) {
    const sizes = Array.from({ length: Math.ceil((lost - passing) / step) - 1 }, (_, at) => passing + (at + 1) * step)
    const answers = await Promise.all(sizes.map(async bytes => await echo.ask(address, bytes)))
    passing = sizes.findLast((_, at) => answers[at] !== null) ?? passing
    lost = Math.min(lost, passing + step)
  }
  return passing >= full ? null : passing
}

const keyOf = ({ peer, isEncrypted }: Path): string => `${peer.id} ${isEncrypted}`

export class PathProbes {
  /** The paths whose last probe has failed. One failure may be chance, so a second must confirm it. */
  #failed: ReadonlyMap<string, { readonly path: BrokenPath; readonly isConfirmed: boolean }> = new Map()
  #turn: number

  /** @param turn - where to begin, so that not all nodes probe the same peer at once */
  constructor(turn: number) {
    this.#turn = turn
  }

  get broken(): readonly BrokenPath[] {
    return [...this.#failed.values()].flatMap(one => (one.isConfirmed ? one.path : []))
  }
  get hasFailures(): boolean {
    return this.#failed.size > 0
  }

  /** @param paths - all that should work now */
  async round(paths: readonly Path[]): Promise<void> {
    const { again = [], rest = [] } = Object.groupBy(paths, path => (this.#failed.has(keyOf(path)) ? 'again' : 'rest'))
    const first = this.#turn % Math.max(1, rest.length)
    this.#turn += PATHS_PER_ROUND
    const chosen = [...again, ...[...rest.slice(first), ...rest.slice(0, first)].slice(0, PATHS_PER_ROUND)]
    const results = await Promise.all(
      chosen.map(async one => {
        const passingBytes = await probe(one)
        if (passingBytes === null) return []
        const path = { peer: one.peer, isEncrypted: one.isEncrypted, passingBytes }
        return [[keyOf(one), { path, isConfirmed: again.includes(one) }] as const]
      })
    )
    this.#failed = new Map(results.flat().slice(0, PATHS_PER_ROUND))
  }
}
