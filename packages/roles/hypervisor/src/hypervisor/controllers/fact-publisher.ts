/** Publishes what other nodes need to know about the guests, moves and networks of this one. */

import { isMoving } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import { GUESTS, MOVES } from '../../shared/facts.ts'
import type { Vm } from '../../shared/vm.ts'
import type { Config } from '../config.ts'
import type { Guests } from '../guests/guests.ts'
import { adoptionFacts, keptData } from '../guests/kept-guests.ts'
import type { GuestLookup } from '../guests/lookup.ts'
import type { ImageStore } from '../images/image-store.ts'
import type { SharedMemory } from '../memory/shared-memory.ts'
import type { PeerTransfer } from '../transfer/peer-transfer.ts'
import { hashFacts, PORT_FACT, PROBES_FACT, type View } from '../view.ts'
import type { GuestNetworks } from './guest-networks.ts'
import type { Offer } from './offer.ts'
import type { NodeVolumes } from './volumes/node-volumes.ts'

/** Changes within this time are published together. */
const PUBLISH_MS = 20
/** Each report costs its readers time for every guest in it, so a node with more guests pauses longer between two. */
const REPORT_PAUSE_MS = { aGuest: 15, most: 1_000 } as const
/** After a quiet time, so many reports need no pause. The steps of one update then do not wait for its neighbours. */
const BURST = 8
/**
 * How many images other hypervisors learn of. It is more than the log can have, and leaves a third of the topic for
 * moves.
 */
const SHARED_IMAGES_MAX = 320

/** A token bucket, in which unused pauses are credit. @returns when the next report may follow */
export const afterReport = (pausedUntilMs: number, pauseMs: number, nowMs: number): number =>
  Math.min(nowMs, Math.max(pausedUntilMs, nowMs - (BURST - 1) * pauseMs)) + pauseMs

export interface FactSources {
  readonly context: () => Context<Config, View>
  /** Null until the role has started. */
  readonly run: () => { readonly signal: AbortSignal; readonly guests: Guests; readonly volumes: NodeVolumes } | null
  readonly vms: () => readonly Vm[]
  readonly transfer: PeerTransfer
  readonly images: ImageStore
  readonly networks: GuestNetworks
  readonly lookup: GuestLookup
  readonly offer: Offer
  readonly memory: Pick<SharedMemory, 'reportOf'>
}

export class FactPublisher {
  readonly #node: FactSources
  #timer: NodeJS.Timeout | null = null
  #pausedUntilMs = -Infinity

  constructor(node: FactSources) {
    this.#node = node
  }

  /** Publish soon, because something has changed. */
  schedule(): void {
    this.#timer ??= setTimeout(() => {
      this.#timer = null
      this.#pausedUntilMs = afterReport(this.#pausedUntilMs, this.#pauseMs, performance.now())
      const run = this.#node.run()
      if (run !== null && !run.signal.aborted) this.#publish(run.guests, run.volumes)
    }, this.#nextReportMs())
  }

  #publish(guests: Guests, volumes: NodeVolumes): void {
    const { context, transfer, images, networks, lookup, offer, memory } = this.#node
    const { publish, observe, log, self } = context()
    try {
      publish(MOVES, {
        [PORT_FACT]: transfer.port,
        ...hashFacts('images', images.announced(SHARED_IMAGES_MAX)),
        [PROBES_FACT]: networks.watch.answering,
        ...volumes.facts(),
        ...guests.moves(lookup.snapshotting)
      })
      publish(GUESTS, { ...guests.facts(id => memory.reportOf(id)), ...adoptionFacts(guests.all) })
      offer.followNode(context())
      observe({ ...guests.observations(), ...keptData(guests.all, self.id) })
      networks.publish()
    } catch (error) {
      log('error', `cannot publish the state of guests: ${(error as Error).message}`)
    }
  }

  get #pauseMs(): number {
    return Math.min(REPORT_PAUSE_MS.most, this.#node.vms().length * REPORT_PAUSE_MS.aGuest)
  }

  #nextReportMs(): number {
    // A moving guest may be paused until the other node has read the report.
    if (this.#node.vms().some(isMoving)) return PUBLISH_MS
    return Math.max(PUBLISH_MS, Math.min(this.#pauseMs, this.#pausedUntilMs - performance.now()))
  }
}
