/**
 * Models of machines under load, whose clients give up after a while. Each machine is a queue with four servers, whose
 * waiting time is Sakasegawa's approximation. Requests that the machines cannot answer wait in a backlog. Pure.
 */

/** The time that each call of `serve` covers. */
export const TICK_SECONDS = 5
const SERVERS = 4
/** The formula for the waiting time has no limit near 1. Above this value, the backlog accounts for the wait. */
const UTILISATION_MAX = 0.97

interface Machines {
  readonly baselineMs: number
  /** Requests a second that one machine answers. */
  readonly perMachine: number
}

/** What became of the requests of one tick. */
export interface Served {
  /** Answers a second, and their median time; null without answers. */
  readonly answered: number
  readonly medianMs: number | null
  /** Requests a second whose clients gave up, and how long those had waited. */
  readonly abandoned: number
  readonly waitedMs: number
  readonly open: number
}

export interface Queue {
  /** @param load - requests a second */
  serve(load: number, machines: number): Served
  readonly hasBacklog: boolean
}

function handlingMsOf(baselineMs: number, utilisation: number): number {
  const busy = Math.min(UTILISATION_MAX, utilisation)
  return baselineMs * (1 + busy ** (Math.sqrt(2 * (SERVERS + 1)) - 1) / (SERVERS * (1 - busy)))
}

/** Machines that drop a request when its client leaves, so that they keep answering at their capacity. */
export class DroppingQueue implements Queue {
  readonly #machines: Machines
  readonly #timeoutSeconds: number
  #backlog = 0

  constructor(machines: Machines, timeoutSeconds = 30) {
    this.#machines = machines
    this.#timeoutSeconds = timeoutSeconds
  }

  get hasBacklog(): boolean {
    return this.#backlog > 0
  }

  serve(load: number, machines: number): Served {
    const capacity = machines * this.#machines.perMachine
    const answered = Math.min(capacity, load + this.#backlog / TICK_SECONDS)
    const left = Math.max(0, this.#backlog + (load - answered) * TICK_SECONDS)
    // A request is open until its client gives up, even if its turn would never come.
    this.#backlog = Math.min(Math.max(load, capacity) * this.#timeoutSeconds, left)
    const handlingMs = handlingMsOf(this.#machines.baselineMs, answered / capacity)
    return {
      answered,
      medianMs: handlingMs + 1_000 * Math.min(this.#timeoutSeconds, this.#backlog / capacity),
      abandoned: (left - this.#backlog) / TICK_SECONDS,
      waitedMs: 1_000 * this.#timeoutSeconds,
      open: this.#backlog + (answered * handlingMs) / 1_000
    }
  }
}

/**
 * Machines that finish every request in turn, as most web servers do. Once the backlog of a machine takes longer than
 * its clients wait, none of its answers arrives. The balancer avoids such a machine while there are others.
 */
export class FinishingQueue implements Queue {
  readonly #machines: Machines
  readonly #timeoutSeconds: number
  /** The seconds of work that each machine has left. */
  #backlogs: readonly number[] = []

  constructor(machines: Machines, timeoutSeconds: number) {
    this.#machines = machines
    this.#timeoutSeconds = timeoutSeconds
  }

  get hasBacklog(): boolean {
    return this.#backlogs.some(seconds => seconds > 0)
  }

  serve(load: number, machines: number): Served {
    const { baselineMs, perMachine } = this.#machines
    const timeout = this.#timeoutSeconds
    const before = Array.from({ length: machines }, (_, at) => this.#backlogs[at] ?? 0)
    const timely = before.filter(seconds => seconds < timeout)
    const utilisation = load / (timely.length || machines) / perMachine
    this.#backlogs = before.map(seconds => {
      const isUsed = seconds < timeout || timely.length === 0
      return Math.max(0, seconds + ((isUsed ? utilisation : 0) - 1) * TICK_SECONDS)
    })
    // The part of the tick in which the backlog of a machine is still short enough.
    const inTime = (seconds: number): number =>
      utilisation <= 1 ? 1 : Math.min(1, (timeout - seconds) / (utilisation - 1) / TICK_SECONDS)
    const answered = timely.reduce((sum, seconds) => sum + (load / timely.length) * inTime(seconds), 0)
    const waitMs = handlingMsOf(baselineMs, utilisation) + 1_000 * Math.min(...this.#backlogs)
    const medianMs = Math.min(1_000 * timeout, waitMs)
    return {
      answered,
      medianMs: answered > 0 ? medianMs : null,
      abandoned: Math.max(0, load - answered),
      waitedMs: 1_000 * timeout,
      open: (load * medianMs) / 1_000
    }
  }
}
