/**
 * Why the last machine of a pool did not start. The machines that the pool still waits for carry that in a mark,
 * together with its backoff, so the next holder neither hides the problem nor pays for another attempt too early.
 */
import type { MachineState } from '@hivemind/contracts'
import type { Marks } from '../marks.ts'
import type { MachineRow, PoolRow } from '../pool.ts'
import type { StartBackoff } from './start-backoff.ts'

interface StartFailure {
  readonly machine: string
  readonly at: number
  readonly cause: string
}

const MARKED: ReadonlySet<MachineState> = new Set(['wanted', 'requested', 'booting', 'joined', 'failed', 'deleting'])

/** The version of the pool, the time of the failure, the three numbers of the backoff, and the machine. */
const MARK = /^(\d+):(\d+):(\d+):(\d+):(\d+):([\w.-]+)$/

export const backoffKeyOf = ({ name, changedIndex }: PoolRow): string => `${name}@${changedIndex}`

export class StartFailures {
  readonly #backoff: StartBackoff
  /** By the version of the pool. */
  readonly #failures = new Map<string, StartFailure>()

  constructor(backoff: StartBackoff) {
    this.#backoff = backoff
  }

  causeOf(pool: PoolRow): string | null {
    return this.#failures.get(backoffKeyOf(pool))?.cause ?? null
  }

  note(pool: PoolRow, machine: string, reason: string, at: number): void {
    this.#failures.set(backoffKeyOf(pool), { machine, at, cause: `machine ${machine} did not start: ${reason}` })
  }

  clear(pool: PoolRow): void {
    this.#failures.delete(backoffKeyOf(pool))
  }

  /** The mark that a machine should have now. */
  marksOf({ pool: name, state }: MachineRow, pools: readonly PoolRow[]): Marks {
    const pool = pools.find(one => one.name === name)
    const failure = pool && this.#failures.get(backoffKeyOf(pool))
    if (pool === undefined || failure === undefined || !MARKED.has(state)) return { failedStart: undefined }
    const { failures, failedAt, until } = this.#backoff.delayOf(backoffKeyOf(pool))
    const numbers = [pool.changedIndex ?? 0, failure.at, failures, failedAt, until].map(Math.round)
    return { failedStart: [...numbers, failure.machine].join(':') }
  }

  /** Take over what an earlier holder has marked, unless the pool was changed or a machine has got ready since. */
  resume(pool: PoolRow, machines: readonly MachineRow[]): void {
    const own = machines.filter(one => one.pool === pool.name)
    const [last] = own
      .flatMap(({ failedStart = '' }) => {
        const [, ...parts] = MARK.exec(failedStart) ?? []
        const [version, at = 0, failures = 0, failedAt = 0, until = 0] = parts.map(Number)
        if (version !== (pool.changedIndex ?? 0)) return []
        return [{ machine: parts.at(-1) ?? '', at, delay: { failures, failedAt, until } }]
      })
      .sort((one, other) => other.at - one.at)
    if (last === undefined || own.some(({ state, since }) => state === 'ready' && since > last.at)) return
    this.note(pool, last.machine, `hivemind log search --object ${last.machine} --since 7d says why`, last.at)
    this.#backoff.resume(backoffKeyOf(pool), last.delay)
  }
}
