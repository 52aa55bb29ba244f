/**
 * The age of the applied state. The kernel knows it only once the node has been current since its start, so the time
 * at which it last was is remembered across a restart.
 *
 * The time is the modification time of an empty file, which can also be set on a full disk.
 */
import { statSync } from 'node:fs'
import { utimes } from 'node:fs/promises'
import { join } from 'node:path'
import { TIMES, type Ticks } from '@hivemind/base'
import { lagTicks, UNKNOWN_LAG_TICKS } from '@hivemind/kernel'
import { replaceFile } from '@hivemind/system'
import type { AgentContext } from '../runtime/runtime.ts'

/** After a restart, the state can seem this much older than it is. */
const SAVE_MS = 10_000

type Agent = Pick<AgentContext, 'kernel' | 'dataDirectory' | 'tickMs'>

export class StateAge {
  readonly #agent: Agent
  readonly #file: string
  readonly #ageAtStartMs: number
  #savedAt = -UNKNOWN_LAG_TICKS
  #isSaving = false
  #timer: NodeJS.Timeout | undefined

  constructor(agent: Agent) {
    this.#agent = agent
    this.#file = join(agent.dataDirectory, 'leader-contact')
    const savedMs = statSync(this.#file, { throwIfNoEntry: false })?.mtimeMs ?? Infinity
    this.#ageAtStartMs = Math.max(0, Math.round(Date.now() - savedMs))
  }

  /** @param lag - the node's present lag */
  msAt(lag: Ticks): number {
    const { tickMs } = this.#agent
    return lag < UNKNOWN_LAG_TICKS ? lag * tickMs : (lag - UNKNOWN_LAG_TICKS) * tickMs + this.#ageAtStartMs
  }

  /** What roles are told. */
  present(lag: Ticks): { readonly ms: number; readonly behind: boolean } {
    return { ms: this.msAt(lag), behind: lag > TIMES.behindTicks }
  }

  start(): void {
    this.#timer = setInterval(() => void this.#save(), SAVE_MS).unref()
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  async #save(): Promise<void> {
    const { kernel } = this.#agent
    const { currentAt } = kernel.lag
    if (this.#isSaving || currentAt === this.#savedAt) return
    this.#isSaving = true
    const time = new Date(Date.now() - this.msAt(lagTicks(kernel)))
    try {
      await utimes(this.#file, time, time).catch(async () => {
        await replaceFile(this.#file, '', { durable: false })
        await utimes(this.#file, time, time)
      })
      this.#savedAt = currentAt
    } catch {
      /* The monitor reports a failing disk, and the next round tries again. */
    }
    this.#isSaving = false
  }
}
