/**
 * Remembers across a restart when this node last heard from a leader. The kernel counts from the start of the agent,
 * which would make the state of a node that restarts without a quorum look fresh.
 *
 * The time is the modification time of an empty file, which can also be set on a full disk.
 */
import { statSync } from 'node:fs'
import { utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '@hivemind/system'
import type { AgentContext } from '../runtime/runtime.ts'

/** After a restart, the last contact can seem this much older than it is. */
const SAVE_MS = 10_000

type Agent = Pick<AgentContext, 'kernel' | 'dataDirectory' | 'tickMs'>

export class LeaderContact {
  readonly #agent: Agent
  readonly #file: string
  readonly #ageAtStartMs: number
  #savedTick = 0
  #isSaving = false
  #timer: NodeJS.Timeout | undefined

  constructor(agent: Agent) {
    this.#agent = agent
    this.#file = join(agent.dataDirectory, 'leader-contact')
    const savedMs = statSync(this.#file, { throwIfNoEntry: false })?.mtimeMs ?? Infinity
    this.#ageAtStartMs = Math.max(0, Math.round(Date.now() - savedMs))
  }

  /** How long before the agent's start the last contact was; 0 if there has been one since. */
  get earlierAgeMs(): number {
    return this.#agent.kernel.leaderSeenAt === 0 ? this.#ageAtStartMs : 0
  }

  start(): void {
    this.#timer = setInterval(() => void this.#save(), SAVE_MS).unref()
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  async #save(): Promise<void> {
    const {
      kernel: { tick, leaderSeenAt },
      tickMs
    } = this.#agent
    if (this.#isSaving || leaderSeenAt === this.#savedTick) return
    this.#isSaving = true
    const time = new Date(Date.now() - (tick - leaderSeenAt) * tickMs)
    try {
      await utimes(this.#file, time, time).catch(async () => {
        await replaceFile(this.#file, '', { durable: false })
        await utimes(this.#file, time, time)
      })
      this.#savedTick = leaderSeenAt
    } catch {
      /* The monitor reports a failing disk, and the next round tries again. */
    }
    this.#isSaving = false
  }
}
