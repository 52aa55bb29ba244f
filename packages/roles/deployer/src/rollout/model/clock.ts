/**
 * The time as the planner sees it in one pass, and all time limits of rollouts. Pure.
 *
 * The planner asks how long a condition has held. The timer of a condition starts with the first such question, and
 * is forgotten after a pass that does not ask. Timers are not in the log: a new holder starts all of them again, which
 * only delays it, and never has to compare its clock with that of another node.
 */

export class Clock {
  /** The wall clock, in milliseconds since 1970. It is for timestamps and schedules; the timers do not use it. */
  readonly now: number
  readonly #monotonicMs: number
  /** By condition, since when it has held: as the previous pass has left it, and as this pass has confirmed it. */
  readonly #previous: ReadonlyMap<string, number>
  readonly #since = new Map<string, number>()
  #nextDeadlineMs = Number.POSITIVE_INFINITY
  #hasTimers = false

  /** @param previous - the clock of the previous pass, whose timers go on */
  constructor(now: number, monotonicMs = 0, previous?: Clock) {
    this.now = now
    this.#monotonicMs = monotonicMs
    this.#previous = previous === undefined ? new Map() : previous.#since
  }

  /** The time until one of this clock's answers changes, so that another pass is due; infinite if none will. */
  get waitMs(): number {
    return this.#nextDeadlineMs - this.#monotonicMs
  }

  /** Whether any timer runs or has run out. The role must not sleep then, because it would lose that timer. */
  get hasTimers(): boolean {
    return this.#hasTimers
  }

  /** Whether a condition has held for `ms`. Ask only while it holds, because asking keeps its timer running. */
  hasLasted(condition: string, ms: number): boolean {
    const sinceMs = this.#previous.get(condition) ?? this.#monotonicMs
    this.#since.set(condition, sinceMs)
    this.#hasTimers ||= ms > 0
    if (this.#monotonicMs >= sinceMs + ms) return true
    this.#nextDeadlineMs = Math.min(this.#nextDeadlineMs, sinceMs + ms)
    return false
  }

  /** Whether the wall clock has reached a time. If somebody sets that clock, `context.again` follows it. */
  hasReached(time: number): boolean {
    if (this.now < time) this.#nextDeadlineMs = Math.min(this.#nextDeadlineMs, this.#monotonicMs + time - this.now)
    return this.now >= time
  }
}

/** docs/how-to/releases.md names most of these limits. */
export const LIMITS_MS = {
  /** A replica is replaced when its node has not reported for this long. */
  silent: 8_000,
  /** The same for a job. A job cannot be replaced, so its release fails. */
  silentJob: 60_000,
  /** The same for a run. The next run may start then, although this one may still be working. */
  silentRun: 300_000,
  /** A replica starts with a new address if the log has refused it that of its service for this long. */
  address: 20_000,
  /** How long a run waits for a node, its images and its dependencies. */
  waitingRun: 900_000,
  /** How long a scheduled run that is due waits for the end of the previous run. */
  overlap: 20_000,
  /** How long a replica may lack a node, or a service its replicas. */
  placing: 30_000,
  /** How long a replica may lack a node while others start, which count as larger than they may turn out to be. */
  measuring: 600_000,
  /** How long a node may take to fetch the images of a replica. */
  preparing: 900_000,
  /** How long a node may report the same problem while it prepares or starts a replica. */
  stuck: { preparing: 120_000, starting: 20_000 },
  /** How long a replica may take to pass its gates, or a dependency to become healthy. */
  gate: 180_000,
  /** How long the conversion of a volume holds up the next one: while no service has stopped for it, and at most. */
  conversion: { idle: 60_000, most: 3_600_000 },
  /** How long a replica may fail the test of its route. */
  wrongAnswer: 10_000,
  /** The tests of a replica whose peers have changed. Each time counts from the beginning of a round. */
  retest: {
    /** How long the nodes may take to answer. */
    answer: 35_000,
    /** How long it may fail before its restart, if a peer has a new address. */
    newAddress: 3_000,
    /** The same if none has, and how long it may fail before that is reported. */
    reconnect: 20_000,
    /** How long it may fail after its restart until the release fails. A peer without a check may still be starting. */
    blame: 60_000,
    /** How long a rollout waits for the former replicas of the peers to end. */
    formerPeers: 25_000
  },
  /** How long a replica must run after a crash before it counts as working. */
  steady: 5_000,
  /** How long a member without a health check gets to rejoin its cluster, before the next member stops. */
  rejoin: 10_000,
  /** How long other containers may still resolve the name of a service to a replica that was withdrawn. */
  names: 2_000,
  /**
   * How long a replica that stops before its successor starts may finish its open requests. This is short, because
   * new requests wait meanwhile, and a websocket would never finish.
   */
  lastRequests: 5_000,
  /** How long a release waits for the snapshot of its volumes, before it goes on without one. */
  snapshot: 30_000,
  /** How long a rollout waits for a balancer to load a route. */
  balancer: 15_000,
  /** How long replaced replicas keep running for a balancer whose agent has gone away, as it does for a restart. */
  absentBalancer: 60_000,
  /** The shortest and the longest time for which a new release is watched for errors. */
  watchLeast: 5_000,
  watchMost: 45_000,
  /** The watch of a release that gets almost no requests, about which a longer watch would show nothing. */
  watchQuiet: 8_000,
  /** How long a new revision may be slow. Its caches have to fill, and its median shows that for twice as long. */
  slow: 25_000,
  /** How long the end of a rollout waits for replicas that were told to stop. */
  stopping: 3_000,
  /** How long the end of a rollout waits for everything else. What is left then is reported as a problem. */
  ending: 120_000,
  /** How long the volumes of a clone may take to be copied, besides the time for which they are frozen. */
  copying: 180_000,
  /** How long a node may report a problem with such a copy. */
  copyProblem: 2_000,
  /** How long a temporary copy outlives its rollout, if the command that has ordered it does not remove it. */
  temporary: 600_000,
  /** How long a replica must stay healthy until its restarts are forgotten. */
  cured: 600_000,
  /** The same until they are no longer a warning. */
  recovered: 60_000,
  /** The backoff before the same replica is restarted again. It doubles with each restart. */
  relapse: { first: 10_000, most: 300_000 },
  /** The backoff before another replica is restarted. It doubles with each replica whose restart has not helped. */
  nextRestart: { first: 30_000, most: 600_000 },
  /** How long replicas must have been spread unevenly before one is moved. */
  piled: 30_000,
  /** How long no replica is moved to a node that `placement` has passed over. */
  refused: 3_600_000,
  /** How long replicas may be missing before that is reported as a problem. */
  missing: 30_000,
  /** How long a rollout may take before that is reported as a problem. */
  stalled: 1_800_000,
  /** How long a new holder watches a rollout that has already taken so long, before it reports that. */
  stalledBefore: 20_000
} as const
