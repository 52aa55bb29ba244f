/** Works out from the entries of the log what consumers must get, and compares that with what they got. Pure. */
import type { LogRow } from '@hivemind/api'
import type { Ledger } from '../../rig/clients/writers.ts'
import { EVENT } from './roles/store.ts'

export type Entry = Pick<LogRow, 'index' | 'type' | 'payload' | 'outcome'>

/** It ignores how the agents have marked an event, because those marks are under test. */
export class ExpectedEvents {
  /** The index of each event that took effect, by its number, in the order of the log. */
  readonly indexes = new Map<number, number>()
  /** The events that a deposed holder has got into the log. */
  readonly refused = new Set<number>()
  #tillFence = 0

  add({ index, type, payload, outcome }: Entry): void {
    if (type === 'role-granted' && outcome === undefined && (payload as { role: string }).role === 'till')
      this.#tillFence = index
    if (type !== EVENT) return
    const { number, fence = this.#tillFence } = payload as { number: number; fence?: number }
    if (this.indexes.has(number)) return // A command that was sent again can be in the log twice.
    if (fence === this.#tillFence) this.indexes.set(number, index)
    else this.refused.add(number)
  }

  /** Compare the whole log with what the clients were told. */
  answerErrors({ acknowledged, refused }: Ledger): string[] {
    const lost = [...acknowledged].filter(([number, index]) => this.indexes.get(number) !== index)
    return [
      ...lost.map(([number, index]) => `event ${number} was acknowledged at ${index}, and is not there`),
      ...[...refused].filter(number => this.indexes.has(number)).map(number => `the refused event ${number} is logged`)
    ]
  }

  /** A consumer may be behind, but it must have left out nothing so far. @returns its first mistake, if any */
  deliveryErrors(consumer: string, got: readonly number[], promise: 'exactly once' | 'at least once'): string[] {
    const expected = this.indexes.keys()
    const seen = new Set<number>()
    for (const number of got) {
      if (seen.has(number) && promise === 'exactly once') return [`${consumer} got event ${number} twice`]
      if (seen.has(number)) continue
      if (this.refused.has(number)) return [`${consumer} got event ${number} of a deposed holder`]
      if (!this.indexes.has(number)) return [`${consumer} got event ${number}, which is not in the log`]
      const next = expected.next().value
      if (number !== next) return [`${consumer} missed event ${next}, and went on with ${number}`]
      seen.add(number)
    }
    return []
  }
}

export interface TaskRun {
  readonly fence: number
  readonly number: number
}

/** Tasks count from 1. One that was interrupted may run again, but not after the next one. */
export function taskOrderErrors(runs: readonly TaskRun[]): string[] {
  let last: TaskRun = { fence: 0, number: 0 }
  for (const run of runs) {
    // A holder that was frozen may finish its attempt when it wakes. A store tells that by the fence.
    if (run.fence < last.fence && run.number <= last.number) continue
    if (run.number !== last.number && run.number !== last.number + 1)
      return [`task ${run.number} ran after task ${last.number}`]
    last = run
  }
  return []
}
