/** What work costs an agent that runs with the event loop monitor. */
import { setTimeout as pause } from 'node:timers/promises'
import type { Node } from '../../../test/rig/index.ts'
import { eventLoopDelayOf } from '../../measure/comparison.ts'
import { medianOf } from '../../measure/processes.ts'
import type { Answer, Call } from './calls.ts'

export interface Cost extends Answer {
  /** Of the main thread, without what it uses when it is idle, and without garbage collection. */
  readonly cpuMs: number
  /** The longest block by CPU time, without garbage collection. */
  readonly blockMs: number
  /** The longest pause of the garbage collector, by the clock. */
  readonly gcMs: number
}

const IDLE = { samples: 15, ms: 1_000 } as const
/** A call that is cheaper is repeated, because one run would measure noise. */
const REPEATED_BELOW_MS = 200
const QUIET = { sampleMs: 100, cpuMsMax: 5, samplesMax: 100 } as const

export class Meter {
  readonly #node: Node
  readonly #directory: string
  #idleShare = 0

  constructor(node: Node, monitorDirectory: string) {
    this.#node = node
    this.#directory = monitorDirectory
  }

  /** Find out what the agent uses without calls. The quietest second counts, since earlier work may still go on. */
  async calibrate(): Promise<void> {
    this.#idleShare = 0
    const samples: Cost[] = []
    while (samples.length < IDLE.samples) samples.push(await this.#idle(IDLE.ms))
    this.#idleShare = Math.min(...samples.map(({ cpuMs }) => cpuMs)) / IDLE.ms
  }

  async #idle(ms: number): Promise<Cost> {
    return await this.once(() => pause(ms, { bytes: 0, error: '' }))
  }

  /** Wait for the end of work that would be charged to the next call, such as a snapshot. */
  async #settle(): Promise<void> {
    for (let samples = 0; samples < QUIET.samplesMax; samples++)
      if ((await this.#idle(QUIET.sampleMs)).cpuMs <= QUIET.cpuMsMax) return
  }

  async once(work: Call['run']): Promise<Cost> {
    await eventLoopDelayOf(this.#directory, this.#node.pid)
    const answer = await work()
    const { workMs, sinceMs, workMaxMs, gcMaxMs } = await eventLoopDelayOf(this.#directory, this.#node.pid)
    return { ...answer, cpuMs: Math.max(0, workMs - this.#idleShare * sinceMs), blockMs: workMaxMs, gcMs: gcMaxMs }
  }

  /** The median CPU time, and the worst block, which may be that of the first run. */
  async repeated({ run }: Call, runs: number): Promise<Cost> {
    await this.#settle()
    const first = await this.once(run)
    const all = [first]
    while (all.length < runs && first.cpuMs < REPEATED_BELOW_MS) all.push(await this.once(run))
    const worst = (field: 'blockMs' | 'gcMs'): number => Math.max(...all.map(one => one[field]))
    return { ...first, cpuMs: medianOf(all.map(({ cpuMs }) => cpuMs)), blockMs: worst('blockMs'), gcMs: worst('gcMs') }
  }
}
