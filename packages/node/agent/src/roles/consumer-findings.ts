/** Finds what is wrong with the consumers of one role on this node. Pure. */
import { oneLine } from '@hivemind/role/protocol'
import type { Finding } from '../monitoring/finding.ts'
import { finding } from '../monitoring/problem-types/index.ts'
import type { ConsumerStatus } from './process/local-status.ts'

/** A number of entries would say little, because a fast consumer passes a million sooner than a slow one passes ten. */
const BEHIND_MS = 60_000
/** Leaves room for the rest of a cause. */
const ERROR_MAX = 280

/** Where the log ended at one check. */
interface LogEnd { readonly index: number, readonly atMs: number }

export class ConsumerWatch {
  readonly #role: string
  readonly #node: string
  /** By consumer, oldest first. */
  #ends = new Map<string, readonly LogEnd[]>()

  constructor (role: string, node: string) {
    this.#role = role
    this.#node = node
  }

  /** @param nowMs - by the steady clock */
  check (consumers: readonly ConsumerStatus[], nowMs: number): readonly Finding[] {
    this.#ends = new Map(consumers.map(one => [one.name, unreachedEnds(this.#ends.get(one.name) ?? [], one, nowMs)]))
    return consumers.flatMap(one => this.#findingOf(one, nowMs) ?? [])
  }

  #findingOf ({ name, state, entry, error, skipTo }: ConsumerStatus, nowMs: number): Finding | null {
    const object = `role/${this.#role}` as const
    const why = oneLine(error, ERROR_MAX)
    const fault = { role: this.#role, consumer: name, node: this.#node, entry, canSkip: skipTo !== null, why }
    switch (state) {
      case 'failing': return finding('consumer-failing', object, { ...fault, hangs: false })
      case 'stalled': return finding('consumer-failing', object, { ...fault, hangs: true }, { afterMs: 0 })
      case 'unconfirmed': return finding('consumer-unconfirmed', object, fault)
      case 'invalid':
      case 'compacted':
      case 'lost': return finding('consumer-stopped', object, { ...fault, reason: state })
      case 'starting':
      case 'running':
        return this.#ends.get(name)?.some(end => isOverdue(end, nowMs))
          ? finding('consumer-behind', object, fault)
          : null
    }
  }
}

const isOverdue = ({ atMs }: LogEnd, nowMs: number): boolean => nowMs - atMs >= BEHIND_MS

/** The ends of the log that a consumer has yet to reach. Of those that are overdue, only the latest matters. */
function unreachedEnds (before: readonly LogEnd[], { index, lag }: ConsumerStatus, nowMs: number): readonly LogEnd[] {
  if (index === null || lag === null) return before
  const unreached = [...before, { index: index + lag, atMs: nowMs }].filter(end => end.index > index)
  const lastOverdue = unreached.findLastIndex(end => isOverdue(end, nowMs))
  return unreached.slice(Math.max(0, lastOverdue))
}
