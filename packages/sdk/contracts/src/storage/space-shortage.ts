/** How much disk space is missing for new volumes and replicas, and where to add it so that they all fit. Pure. */

/** What a node leaves free whenever it reserves space, because its disk may also hold the log. */
export const NODE_SPARE_MIB = 512
/** A node rounds its free space down to a multiple of this, so that its report does not change with every write. */
export const FREE_STEP_MIB = 256

const GIB = 1_024

/** It includes one step of the reports, which any small write may take. */
export const gibToAdd = (missingMiB: number): number => Math.ceil((missingMiB + FREE_STEP_MIB) / GIB)

/** A replica that mounts a restored volume. It is replaced, and its successor gets a new disk. */
export interface ReplacedReplica {
  readonly sizeMiB: number
  /** The name of its present node, which gets that space back. */
  readonly node: string | undefined
  /** A job has no successor. */
  readonly isJob: boolean
}

/** Volumes and disks that have to be on one node. */
export interface SpaceNeed {
  /** The names of the nodes that could take them. Without any, more space would not help. */
  readonly nodes: readonly string[]
  /** The node that is preferred, because it has the present volumes, and so the images of their replicas. */
  readonly home?: string | undefined
  readonly sizeMiB: number
  readonly replicas?: readonly ReplacedReplica[]
}

export interface SpaceShortage {
  /** The names of the nodes that lack space. */
  readonly nodes: readonly string[]
  /** What they need together. */
  readonly neededMiB: number
  /** How much to add, as in "3 GiB on a". */
  readonly addition: string
}

interface Load {
  readonly takenMiB: number
  /** What must be free besides. */
  readonly spareMiB: number
}

const NO_LOAD: Load = { takenMiB: 0, spareMiB: NODE_SPARE_MIB }
const totalOf = ({ takenMiB, spareMiB }: Load): number => takenMiB + spareMiB

/** `placement` chooses the node while the old replicas still have their disks, and wants room for one new disk. */
function withNeed({ takenMiB, spareMiB }: Load, { sizeMiB, replicas = [] }: SpaceNeed, node: string): Load {
  const arrivingMiB = replicas.reduce((sum, one) => sum + (one.isJob || one.node === node ? 0 : one.sizeMiB), 0)
  return {
    takenMiB: takenMiB + sizeMiB + arrivingMiB,
    spareMiB: Math.max(spareMiB, ...replicas.map(one => NODE_SPARE_MIB + one.sizeMiB - arrivingMiB))
  }
}

/** Distribute the needs, the largest first. @returns the load of each node that has too little space */
function overloads(needs: readonly SpaceNeed[], freeMiBOf: (node: string) => number): ReadonlyMap<string, Load> {
  const loads = new Map<string, Load>()
  const loadOf = (node: string): Load => loads.get(node) ?? NO_LOAD
  const leftMiB = (node: string, load = loadOf(node)): number => freeMiBOf(node) - totalOf(load)
  const isShort = (node: string): boolean => loads.has(node) && leftMiB(node) < 0
  for (const need of needs.toSorted((one, other) => other.sizeMiB - one.sizeMiB)) {
    const isHome = (node: string): boolean => node === need.home
    const nodes = need.nodes.toSorted((one, other) => leftMiB(other) - leftMiB(one))
    const fitting = nodes.filter(node => leftMiB(node, withNeed(loadOf(node), need, node)) >= 0)
    const node = fitting.find(isHome) ?? fitting[0] ?? nodes.find(isHome) ?? nodes.find(isShort) ?? nodes[0]
    if (node !== undefined) loads.set(node, withNeed(loadOf(node), need, node))
  }
  return new Map([...loads].filter(([node]) => isShort(node)))
}

/** @returns undefined if all fits */
export function spaceShortage(
  needs: readonly SpaceNeed[],
  freeMiBOf: (node: string) => number
): SpaceShortage | undefined {
  const first = overloads(needs, freeMiBOf)
  if (first.size === 0) return undefined
  const addedGiB = new Map<string, number>()
  const laterMiBOf = (node: string): number => freeMiBOf(node) + (addedGiB.get(node) ?? 0) * GIB
  // More space can change the choice of nodes, so the needs are distributed again until they fit.
  for (let short = first; short.size > 0; short = overloads(needs, laterMiBOf)) {
    for (const [node, load] of short) addedGiB.set(node, gibToAdd(totalOf(load) - freeMiBOf(node)))
  }
  return {
    nodes: [...first.keys()],
    neededMiB: [...first.values()].reduce((sum, load) => sum + totalOf(load), 0),
    addition: [...addedGiB].map(([node, gib]) => `${gib} GiB on ${node}`).join(' and ')
  }
}
