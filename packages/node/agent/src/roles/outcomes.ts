/**
 * Results of task attempts on disk, kept until the log has them: an agent that is killed in between still knows them.
 *
 * One small file an attempt, replaced as a whole. An unreadable file counts as a missing one.
 */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { ActionResult } from '@hivemind/role/protocol'
import { replaceFileSync } from '@hivemind/system'

export class Outcomes {
  readonly #directory: string

  constructor (directory: string) { this.#directory = directory }

  #path (task: string, attempt: number): string { return join(this.#directory, `${task}.${attempt}.json`) }

  write (task: string, attempt: number, outcome: ActionResult): void {
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 })
    replaceFileSync(this.#path(task, attempt), JSON.stringify(outcome))
  }

  /** The result of an attempt; null when it is unknown. */
  read (task: string, attempt: number): ActionResult | null {
    try {
      const text = readFileSync(this.#path(task, attempt), 'utf8')
      const { outcome, result, problem } = JSON.parse(text) as Partial<ActionResult>
      if (outcome !== 'done' && outcome !== 'failed' && outcome !== 'interrupted') return null
      return { outcome, result: result ?? null, problem: typeof problem === 'string' ? problem : '' }
    } catch { return null }
  }

  /** Delete a result that the log has, or does not want. */
  forget (task: string, attempt: number): void { rmSync(this.#path(task, attempt), { force: true }) }
}
