/**
 * Compares the system clock with those of the voters, as in Cristian's algorithm (1989). A clock drifts slowly, so it
 * is compared seldom, but at once when it has stepped.
 */
import type { NodeId } from '@hivemind/base'
import type { Input } from '../../calls/table.ts'
import { otherVoters } from '../../calls/voters.ts'
import type { AgentContext } from '../../runtime/runtime.ts'
import type { Finding } from '../finding.ts'
import type { ClockOffset } from '../problem-types/host.ts'
import { finding } from '../problem-types/index.ts'

/** `setup` allows the same difference. */
const OFFSET_MS_MAX = 30_000
const STEP_MS = 5_000
const ANSWER_MS = 2_000
const INTERVAL_MS = { right: 600_000, doubtful: 60_000 } as const
/** A second voter shows whether the clock of the first one is the wrong one. */
const VOTERS_ASKED = 2

/** Pure. @param offsets - from the voters that disagree with this node; none if any voter agrees */
export function clockFindings(node: string, offsets: readonly ClockOffset[]): readonly Finding[] {
  return offsets.length === 0 ? [] : [finding('clock-differs', `node/${node}`, { node, offsets })]
}

/** A voter answers with its system clock, or with the time that its agent believes (`WallClock`). */
export const timeOf = (wallClock: { now(): number }, kind: Input<'time'>): number =>
  kind === 'steady' ? wallClock.now() : Date.now()

export class ClockCheck {
  readonly #context: Pick<AgentContext, 'kernel' | 'calls' | 'runtime'>
  #offsets: readonly ClockOffset[] = []
  #dueMs = 0
  /** The system time minus the monotonic time at the last comparison. A step of the clock changes it. */
  #originMs = 0

  constructor(context: Pick<AgentContext, 'kernel' | 'calls' | 'runtime'>) {
    this.#context = context
  }

  async findings(): Promise<readonly Finding[]> {
    await this.#confirmStep()
    const originMs = Date.now() - performance.now()
    if (performance.now() >= this.#dueMs || Math.abs(originMs - this.#originMs) > STEP_MS) {
      const offsets = await this.#compare().catch(() => null)
      this.#originMs = originMs
      this.#offsets = offsets ?? this.#offsets
      this.#dueMs = performance.now() + INTERVAL_MS[offsets?.length === 0 ? 'right' : 'doubtful']
    }
    return clockFindings(this.#context.kernel.name, this.#offsets)
  }

  /**
   * A step to the time that most voters believe is a correction, so the agent need not wait it out. Their system clocks
   * would prove nothing, because a bad time server steps them all.
   */
  async #confirmStep(): Promise<void> {
    const {
      kernel: {
        control: { voters },
        self
      },
      runtime: { wallClock }
    } = this.#context
    const step = wallClock.doubtedStep
    if (step === null) return
    const offsetsMs = await Promise.all(
      voters.filter(id => id !== self).map(async id => await this.#aheadOf(id, 'steady').catch(() => Infinity))
    )
    if (offsetsMs.filter(ms => Math.abs(ms) < STEP_MS).length > voters.length / 2) wallClock.believe(step)
  }

  /** Voters with an open connection come first. @throws if one does not answer with a time */
  async #compare(): Promise<readonly ClockOffset[]> {
    const { kernel } = this.#context
    const allowedMs = this.#offsets.length === 0 ? OFFSET_MS_MAX : OFFSET_MS_MAX / 2
    const offsets: ClockOffset[] = []
    for (const id of otherVoters(kernel).slice(0, VOTERS_ASKED)) {
      const aheadMs = await this.#aheadOf(id, 'system')
      if (Math.abs(aheadMs) <= allowedMs) return []
      offsets.push({ voter: kernel.control.members.get(id)?.name ?? id, aheadMs })
    }
    return offsets
  }

  /** The smallest difference that fits the answer, so that a slow answer cannot look like a wrong clock. */
  async #aheadOf(voter: NodeId, kind: Input<'time'>): Promise<number> {
    const askedAt = Date.now()
    const theirs = await this.#context.calls.ask(voter, 'time', kind, AbortSignal.timeout(ANSWER_MS))
    return Math.min(Date.now(), Math.max(askedAt, theirs)) - theirs
  }
}
