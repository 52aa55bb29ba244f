/**
 * Finds out which balancers have applied a purge of their caches.
 *
 * The purge is in the log, so a balancer that was away knows of it later. A broadcast asks each one to say when it has
 * it.
 */

import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type { Receive } from '@hivemind/role'
import * as z from 'zod'
import type { Config } from '../config.ts'
import type { ProxyContext, View } from '../view.ts'

/** Topics of the question whether a balancer has a purge, and of the answer. */
const [ASKED, ANSWERED] = ['route-purge', 'route-purged']
export const purgeTopics = [ASKED, ANSWERED]

/** Time in which balancers answer. */
const ANSWER_MS = 5_000

const question = z.strictObject({ id: z.uuid() })

/** Balancers that have answered, by the id of the question. */
type Answers = Map<string, Set<string>>

/** Tells nginx the purges that the view has. */
type Apply = (context: ProxyContext) => Promise<void>

export class CachePurge {
  readonly #answers: Answers = new Map()
  readonly #apply: Apply

  constructor (apply: Apply) { this.#apply = apply }

  readonly receives: Readonly<Record<string, Receive<Config, View>>> = {
    [ASKED]: async (value, _from, context) => {
      const { id } = question.parse(value)
      await context.refresh()
      await this.#apply(context)
      await context.broadcast(ANSWERED, { id })
    },
    [ANSWERED]: (value, { name }) => { this.#answers.get(question.parse(value).id)?.add(name) }
  }

  /** @returns the balancers that have answered */
  async askAll ({ view, broadcast, signal }: ProxyContext): Promise<ReadonlySet<string>> {
    const id = randomUUID()
    const answers = new Set<string>()
    this.#answers.set(id, answers)
    try {
      await broadcast(ASKED, { id })
      const endMs = performance.now() + ANSWER_MS
      const isWaiting = (): boolean => view.balancers.some(({ name, reachable }) => reachable && !answers.has(name))
      while (isWaiting() && performance.now() < endMs) await delay(20, undefined, { signal })
    } finally { this.#answers.delete(id) }
    return answers
  }
}
