/**
 * How long something has been so, as one holder has seen it. Pure.
 *
 * A timer runs for as long as each step asks about it. None is in the log: a new holder begins all of them again, which
 * only delays it, and never compares its clock with that of another node.
 */
export class Timers {
  readonly #nowMs: number
  readonly #before: ReadonlyMap<string, number>
  readonly #since = new Map<string, number>()
  #nextMs = Number.POSITIVE_INFINITY
  #isTiming = false

  /** @param before - those of the last step */
  constructor (nowMs: number, before?: Timers) {
    this.#nowMs = nowMs
    this.#before = before === undefined ? new Map() : before.#since
  }

  /** Time until one of the answers changes; infinite if none will. */
  get waitMs (): number { return this.#nextMs - this.#nowMs }

  /** Whether any timer runs or has run out. A new process would begin it again. */
  get isTiming (): boolean { return this.#isTiming }

  /** Whether what the key names has been so for a time. Ask only while it is so. */
  hasLasted (key: string, ms: number): boolean {
    const sinceMs = this.#before.get(key) ?? this.#nowMs
    this.#since.set(key, sinceMs)
    this.#isTiming ||= ms > 0
    if (this.#nowMs >= sinceMs + ms) return true
    this.#nextMs = Math.min(this.#nextMs, sinceMs + ms)
    return false
  }

  /** Whether a time of the wall clock has come. If that clock is set, `context.again` follows it. */
  hasCome (time: number, now: number): boolean {
    if (now < time) this.#nextMs = Math.min(this.#nextMs, this.#nowMs + time - now)
    return now >= time
  }
}

/** All times of rollouts. docs/concepts/rollouts.md names most of them. */
export const LIMITS_MS = {
  /** Without a word from its node, a replica is replaced. */
  silent: 8_000,
  /** The same for a job, which cannot be replaced, so that its release fails. */
  silentJob: 60_000,
  /** The same for a run. The next one may start then, although this one may still be at work. */
  silentRun: 300_000,
  /** A run waits for a node, its images and its dependencies; and a time of a schedule for the run before it. */
  waitingRun: 900_000,
  overlap: 20_000,
  /** A replica needs a node, and a service its replicas. */
  placing: 30_000,
  /** Its node fetches its images. */
  preparing: 900_000,
  /** Its node names the same obstacle to that, or to its start. */
  stuck: { preparing: 120_000, starting: 20_000 },
  /** It passes its gates, or a service that others wait for gets healthy. */
  gate: 180_000,
  /** It answers the test of its route wrongly. */
  wrongAnswer: 10_000,
  /** After a crash, it must run for so long. */
  steady: 5_000,
  /** Other containers may still have its address for the name of its service. */
  names: 2_000,
  /** One that stops first finishes its open requests. New ones wait meanwhile, and a websocket would never finish. */
  lastRequests: 5_000,
  /** A balancer that does not follow a route is passed over. */
  balancer: 15_000,
  /** A release is watched for at least and at most so long. */
  watchLeast: 5_000,
  watchMost: 45_000,
  /** With next to no requests, no longer watch would show anything. */
  watchQuiet: 8_000,
  /** A new version may be slow while its caches fill, and its median shows that for twice as long. */
  slow: 25_000,
  /** The end of a rollout waits for replicas that were told to stop. */
  stopping: 3_000,
  /** It waits for everything else; what is left then is a problem. */
  ending: 120_000,
  /** The volumes of a clone are copied, besides the time for which they are frozen; and a node says why one is not. */
  copying: 180_000,
  copyProblem: 2_000,
  /** A temporary copy outlives its rollout, if the command that has ordered it does not remove it. */
  temporary: 600_000,
  /** A replica that was restarted for its health has stayed healthy. */
  cured: 600_000,
  /** It is unhealthy again before its next restart. This doubles with each one. */
  relapse: { first: 10_000, most: 300_000 },
  /** The next replica waits for its restart. This doubles with each one whose restart has not helped. */
  nextRestart: { first: 30_000, most: 600_000 },
  /** A node could take a replica from a crowded one, and a node is left alone that has not taken one. */
  piled: 30_000,
  refused: 3_600_000,
  /** Until missing replicas are a problem, and a rollout that has not ended. */
  missing: 30_000,
  stalled: 1_800_000
} as const
