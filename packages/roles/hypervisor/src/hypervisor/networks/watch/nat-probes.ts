/** Probes the tunnels that have an end behind NAT, and decides what their silence means. */
import { type NodeTunnels, REPORTED_TUNNELS_MAX } from '@hivemind/contracts'
import type { Attempt } from '../tunnel/peers.ts'

/** A tunnel fails after so many silent rounds. It takes fewer to follow a router to a new address. */
const FAILING_ROUNDS = 6
/** Of each cycle of silent rounds, the last ones go to the advertised address again. */
const CYCLE_ROUNDS = { all: 12, observed: 10 } as const

export interface NatPeer {
  readonly node: string
  /** Inside of the tunnel. A new key gives a new address, about which nothing is known yet. */
  readonly address: string
  /** Whether both ends are behind routers of their own. Otherwise the end behind NAT finds the other by itself. */
  readonly needsHole: boolean
}

interface ProbedPeer extends NatPeer {
  readonly hasAnswered: boolean
  readonly silentRounds: number
}

export type TunnelState = 'trying' | 'working' | 'failing'

function stateOf({ hasAnswered, silentRounds }: ProbedPeer): TunnelState {
  if (silentRounds >= FAILING_ROUNDS) return 'failing'
  return hasAnswered ? 'working' : 'trying'
}

/** One lost probe is no reason to give up an endpoint that has worked. */
function attemptOf({ needsHole, hasAnswered, silentRounds }: ProbedPeer): Attempt | undefined {
  if (!needsHole || silentRounds <= Number(hasAnswered)) return undefined
  return silentRounds % CYCLE_ROUNDS.all < CYCLE_ROUNDS.observed ? 'observed' : 'advertised'
}

export class NatProbes {
  readonly #answers: (address: string) => Promise<boolean>
  #peers: ReadonlyMap<string, ProbedPeer> = new Map()

  constructor(answers: (address: string) => Promise<boolean>) {
    this.#answers = answers
  }

  get hasFailures(): boolean {
    return [...this.#peers.values()].some(({ silentRounds }) => silentRounds > 0)
  }

  get fact(): NodeTunnels {
    const list = (has: (peer: ProbedPeer) => boolean): string[] =>
      [...this.#peers.values()]
        .filter(has)
        .map(({ node }) => node)
        .sort()
        .slice(0, REPORTED_TUNNELS_MAX)
    return this.#peers.size === 0
      ? undefined
      : {
          working: list(peer => peer.needsHole && stateOf(peer) === 'working'),
          failing: list(peer => stateOf(peer) === 'failing')
        }
  }

  /** @returns undefined for a node that is not probed */
  stateOf(node: string): TunnelState | undefined {
    const peer = this.#peers.get(node)
    return peer && stateOf(peer)
  }

  attemptFor(node: string): Attempt | undefined {
    const peer = this.#peers.get(node)
    return peer && attemptOf(peer)
  }

  /** @returns whether a conclusion has changed */
  async round(peers: readonly NatPeer[]): Promise<boolean> {
    const before = this.#conclusions
    this.#peers = new Map(await Promise.all(peers.map(async peer => [peer.node, await this.#probe(peer)] as const)))
    return this.#conclusions !== before
  }

  get #conclusions(): string {
    return [...this.#peers.values()].map(peer => [peer.node, peer.needsHole, stateOf(peer), attemptOf(peer)]).join()
  }

  async #probe(peer: NatPeer): Promise<ProbedPeer> {
    if (await this.#answers(peer.address)) return { ...peer, hasAnswered: true, silentRounds: 0 }
    const last = this.#peers.get(peer.node)
    const { hasAnswered = false, silentRounds = 0 } = last?.address === peer.address ? last : {}
    return { ...peer, hasAnswered, silentRounds: silentRounds + 1 }
  }
}
