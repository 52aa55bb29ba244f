/**
 * When the clients of the demo come and go, and a pool of machines that can follow them.
 *
 * Pure.
 */
import type { LocalPool } from '../harness/pool-options.ts'

export interface DemoPlan {
  readonly clients: number
  /** Connections that fit on a machine. */
  readonly capacity: number
  /** Length of a wave of clients: they arrive, stay, leave, and then the pool shrinks. */
  readonly waveMs: number
  readonly spares?: number
  /** Whether the provider is sold out of the first size, and fails every third call. */
  readonly hasFaults?: boolean
}

/** Times in a wave, as shares of its length. */
const ARRIVED = 0.4
const LEAVING = 0.45
const LEFT = 0.6
/** How long it takes until a new machine takes clients, on a busy computer. */
const MACHINE_READY_MS = 10_000
/** An order that is answered with an error is given up after 15 seconds, and the next one may fail too. */
const FAULTS_MS = 30_000

const between = (from: number, to: number, share: number): number =>
  Math.min(1, Math.max(0, (share - from) / (to - from)))

/** How many clients have come and gone, since the first wave began. */
export function clientsAt(
  { clients, waveMs }: DemoPlan,
  ms: number
): { readonly arrived: number; readonly left: number } {
  const before = Math.floor(ms / waveMs) * clients
  const share = (ms % waveMs) / waveMs
  return {
    arrived: before + Math.ceil(clients * between(0, ARRIVED, share)),
    left: before + Math.floor(clients * between(LEAVING, LEFT, share))
  }
}

/** The definition of the pool. It keeps enough connections free for the clients that arrive while a machine starts. */
export function poolFor({ clients, capacity, waveMs, spares = 0, hasFaults = false }: DemoPlan): LocalPool {
  const perMs = clients / (waveMs * ARRIVED)
  const readyMs = MACHINE_READY_MS + (hasFaults ? FAULTS_MS : 0)
  const free = Math.min(clients, Math.max(Math.ceil(capacity / 2), Math.ceil(perMs * readyMs)))
  return {
    connections: capacity,
    ...(spares > 0 ? { spares } : {}),
    ...(hasFaults ? { fallbackSizes: ['other'] } : {}),
    minimum: 1,
    maximum: Math.ceil((clients + free) / capacity) + 1 + spares,
    freeLow: free,
    freeHigh: free,
    idleSeconds: 2
  }
}
