/** Adds to `hivemind problems` what failing services have logged, and their ways back. */
import { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import type { Extensions } from '@hivemind/command/clients'
import { DEPLOYER, type LogLine, type LogPlaces } from '@hivemind/contracts'
import {
  blamesProgram,
  chooseSuspects,
  decidingLines,
  LOG_LEAD_MS,
  logRequests,
  placesRequest,
  type Suspect,
  type WaysBack,
  waysBackRequest,
  withWaysBack
} from '@hivemind/contracts/diagnosis'

/** The time for all asks together. The problems are worth more than their details, so a slow node is left out. */
const DETAILS_MS = 3_000

/** Fetches the details of problems. What is refused, fails or takes too long is undefined. */
export class Details {
  readonly #context: Context
  readonly #deadlineMs: number
  readonly #signal: AbortSignal

  constructor(context: Context) {
    this.#context = context
    this.#deadlineMs = Math.min(DETAILS_MS, context.globals.timeout)
    this.#signal = AbortSignal.any([context.io.stop, AbortSignal.timeout(this.#deadlineMs)])
  }

  async decidingLine(suspect: Suspect): Promise<LogLine | undefined> {
    const places = await this.#ask<LogPlaces | null>(DEPLOYER, 'app-logs', placesRequest(suspect))
    const from = new Date(Date.parse(suspect.since) - LOG_LEAD_MS).toISOString()
    const parts = await Promise.all(
      logRequests(suspect, places, from).map(
        async ({ on, input }) => (await this.#ask<LogLine[]>('hypervisor', 'app-logs', input, on)) ?? []
      )
    )
    return decidingLines(parts.flat(), blamesProgram(suspect))[0]
  }

  async waysBack(suspect: Suspect): Promise<WaysBack | undefined> {
    return await this.#ask(DEPLOYER, 'app-ways-back', waysBackRequest(suspect))
  }

  async #ask<Answer>(name: string, ask: string, input: object | undefined, on?: string): Promise<Answer | undefined> {
    if (input === undefined) return undefined
    const request = { params: { name, ask }, query: { input: JSON.stringify(input), on } }
    const limits = { deadlineMs: this.#deadlineMs, signal: this.#signal }
    try {
      return (await (await this.#context.client()).call('role-look', request, limits)).item.answer as Answer
    } catch (error) {
      if (error instanceof HivemindError || this.#signal.aborted) return undefined
      throw error
    }
  }
}

export const diagnose: Extensions['problems'] = async (context, problems) => {
  const suspects = chooseSuspects(problems)
  const details = new Details(context)
  return await Promise.all(
    problems.map(async problem => {
      const suspect = suspects.get(problem)
      if (suspect === undefined) return problem
      const [line, ways] = await Promise.all([details.decidingLine(suspect), details.waysBack(suspect)])
      return { ...withWaysBack(problem, ways), ...(line && { logged: [line] }) }
    })
  )
}
