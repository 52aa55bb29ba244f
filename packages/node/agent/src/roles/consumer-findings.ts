/** Finds what is wrong with the consumers of one role on this node. Pure. */
import { oneLine } from '@hivemind/role/protocol'
import type { Finding } from '../monitoring/finding.ts'
import type { ConsumerFault } from '../monitoring/problem-types/consumers.ts'
import { finding } from '../monitoring/problem-types/index.ts'
import type { ConsumerStatus } from './process/local-status.ts'

/** A number of entries would say little, because a fast consumer passes a million sooner than a slow one passes ten. */
const BEHIND_MS = 60_000
/** Leaves room for the rest of a cause. */
const ERROR_MAX = 280

/** Where the log ended at one check. */
interface LogEnd {
  readonly index: number
  readonly atMs: number
}

/** What the watch needs to know about the log of this node. */
export interface ConsumedLog {
  /** Whether a restore has put the work of a role on hold. */
  readonly isOnHold: (role: string) => boolean
  /** The entry that has last moved a consumer. */
  readonly movedIndex: (role: string, consumer: string) => number | undefined
}

export class ConsumerWatch {
  readonly #role: string
  readonly #node: string
  readonly #log: ConsumedLog
  /** By consumer, oldest first. */
  #ends = new Map<string, readonly LogEnd[]>()
  #latest: readonly ConsumerStatus[] = []

  constructor(role: string, node: string, log: ConsumedLog) {
    this.#role = role
    this.#node = node
    this.#log = log
  }

  /** @param nowMs - by the steady clock */
  check(consumers: readonly ConsumerStatus[], nowMs: number): readonly Finding[] {
    this.#latest = consumers
    this.#ends = new Map(consumers.map(one => [one.name, unreachedEnds(this.#ends.get(one.name) ?? [], one, nowMs)]))
    return consumers
      .flatMap(one => [this.#obstacleOf(one), this.#lagOf(one, nowMs), this.#checkpointOf(one), this.#rewindOf(one)])
      .filter(found => found !== null)
  }

  #obstacleOf(status: ConsumerStatus): Finding | null {
    // The problem of the hold lists all consumers that wait for it.
    if (status.state === 'unconfirmed' && this.#log.isOnHold(this.#role)) return null
    const found = obstacleFinding(this.#role, this.#node, status)
    if (found === null) return null
    const { name } = status
    const movedIndex = this.#log.movedIndex(this.#role, name)
    const isOver = (): boolean =>
      this.#log.movedIndex(this.#role, name) !== movedIndex ||
      this.#latest.every(latest => latest.name !== name || supersedes(latest, status))
    return { ...found, isOver }
  }

  /** A consumer that is held up has its problem already. */
  #lagOf(status: ConsumerStatus, nowMs: number): Finding | null {
    const { name, state } = status
    if (state !== 'starting' && state !== 'running') return null
    if (this.#ends.get(name)?.some(end => isOverdue(end, nowMs)) !== true) return null
    const fault = faultOf(this.#role, this.#node, status)
    return finding('consumer-behind', objectOf(fault), fault)
  }

  #rewindOf(status: ConsumerStatus): Finding | null {
    if (status.rewind === undefined) return null
    const fault = faultOf(this.#role, this.#node, { ...status, entry: null, error: status.rewind })
    return finding('consumer-rewound', objectOf(fault), fault)
  }

  #checkpointOf(status: ConsumerStatus): Finding | null {
    if (status.checkpointError === '') return null
    const fault = faultOf(this.#role, this.#node, { ...status, entry: null, error: status.checkpointError })
    return finding('checkpoint-failing', objectOf(fault), fault)
  }
}

const faultOf = (
  role: string,
  node: string,
  { name, entry, error, skipTo, offer, unreadFrom, mayRepeat }: ConsumerStatus
): ConsumerFault => ({
  role,
  consumer: name,
  node,
  entry,
  canSkip: skipTo !== null,
  ...(offer !== undefined && { offer }),
  ...(unreadFrom !== undefined && { unreadFrom }),
  ...(mayRepeat && { mayRepeat }),
  why: oneLine(error, ERROR_MAX)
})

const objectOf = ({ role, consumer }: ConsumerFault): `role/${string}` => `role/${role}/${consumer}`

/** What holds a consumer up; null if nothing does. */
export function obstacleFinding(role: string, node: string, status: ConsumerStatus): Finding | null {
  const fault = faultOf(role, node, status)
  const object = objectOf(fault)
  switch (status.state) {
    case 'failing':
      return finding('consumer-failing', object, { ...fault, hangs: false })
    case 'stalled':
      return finding('consumer-failing', object, { ...fault, hangs: true }, { afterMs: 0 })
    case 'unconfirmed':
      return finding('consumer-unconfirmed', object, fault)
    case 'replaced':
      return finding('consumer-replaced', object, fault)
    case 'pending':
      return finding('consumer-pending', object, fault)
    case 'unread':
    case 'missing':
    case 'rewound':
    case 'invalid':
    case 'compacted':
    case 'lost':
    case 'misplaced':
      return finding('consumer-stopped', object, { ...fault, reason: status.state })
    case 'starting':
    case 'running':
      return null
  }
}

const STOPS: ReadonlySet<ConsumerStatus['state']> = new Set([
  'unconfirmed',
  'replaced',
  'invalid',
  'compacted',
  'lost',
  'misplaced',
  'unread',
  'missing',
  'rewound'
])

/** Failures can come and go, but a stop cannot. So a change from or to a stop ends the earlier problem for certain. */
function supersedes(latest: ConsumerStatus, earlier: ConsumerStatus): boolean {
  if (latest.state === 'starting') return false
  const hasChanged = latest.state !== earlier.state || latest.entry !== earlier.entry || latest.offer !== earlier.offer
  return hasChanged && (STOPS.has(earlier.state) || STOPS.has(latest.state))
}

const isOverdue = ({ atMs }: LogEnd, nowMs: number): boolean => nowMs - atMs >= BEHIND_MS

/** The ends of the log that a consumer has yet to reach. Of those that are overdue, only the latest matters. */
function unreachedEnds(before: readonly LogEnd[], { index, lag }: ConsumerStatus, nowMs: number): readonly LogEnd[] {
  if (index === null || lag === null) return before
  const unreached = [...before, { index: index + lag, atMs: nowMs }].filter(end => end.index > index)
  const lastOverdue = unreached.findLastIndex(end => isOverdue(end, nowMs))
  return unreached.slice(Math.max(0, lastOverdue))
}
