/**
 * Purges of the cache. A route has a list of purged paths, each with a rising number, and nginx ignores what it cached
 * for such a path before. The list is in the log, so a balancer that was down applies it when it returns.
 *
 * To tell the user which balancers have applied a purge, `CachePurge` asks all of them by a broadcast.
 */

import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { PURGES_MAX, type Purge } from '@hivemind/contracts'
import type { Receive } from '@hivemind/role'
import * as z from 'zod'
import type { Config } from '../config.ts'
import { prefixPattern } from '../routes/match.ts'
import type { ProxyContext, View } from '../view.ts'

/** Whether `other` is equal to `path`, or below it. */
const covers = (path: string, other: string): boolean => new RegExp(purgePattern(path)).test(other)

/**
 * Add a purge, and drop the earlier ones that it covers. If the list gets too long, the whole route is purged instead.
 */
export function addPurge(purges: readonly Purge[], path: string): Purge[] {
  const number = Math.max(0, ...purges.map(purge => purge.number)) + 1
  const others = purges.filter(purge => !covers(path, purge.path))
  return others.length < PURGES_MAX ? [...others, { path, number }] : [{ path: '/', number }]
}

/** A regular expression for nginx and for JavaScript. */
export const purgePattern = (path: string): string => `^${prefixPattern(path)}(?:/|$)`

/** Purges as nginx gets them, by the id of their route. */
export type PurgePatterns = Readonly<
  Record<
    string,
    ReadonlyArray<{
      readonly pattern: string
      readonly number: number
    }>
  >
>

export const purgePatterns = (
  routes: ReadonlyArray<{ readonly id: string; readonly purges: readonly Purge[] }>
): PurgePatterns =>
  Object.fromEntries(
    routes
      .filter(({ purges }) => purges.length > 0)
      .map(({ id, purges }) => [id, purges.map(({ path, number }) => ({ pattern: purgePattern(path), number }))])
  )

/** Whether some request lies below both paths. A `*` matches any segment. */
export function pathsOverlap(one: string, other: string): boolean {
  const [ones, others] = [one, other].map(path => path.split('/').filter(segment => segment !== ''))
  return (ones ?? []).every((segment, index) => {
    const second = others?.[index] ?? '*'
    return segment === second || segment === '*' || second === '*'
  })
}

/** Topics of the question whether a balancer has a purge, and of the answer. */
const ASKED = 'route-purge'
const ANSWERED = 'route-purged'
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

  constructor(apply: Apply) {
    this.#apply = apply
  }

  readonly receives: Readonly<Record<string, Receive<Config, View>>> = {
    [ASKED]: async (value, _from, context) => {
      const { id } = question.parse(value)
      await context.refresh()
      await this.#apply(context)
      await context.broadcast(ANSWERED, { id })
    },
    [ANSWERED]: (value, { name }) => {
      this.#answers.get(question.parse(value).id)?.add(name)
    }
  }

  /** @returns the balancers that have answered */
  async askAll({ view, broadcast, signal }: ProxyContext): Promise<ReadonlySet<string>> {
    const id = randomUUID()
    const answers = new Set<string>()
    this.#answers.set(id, answers)
    try {
      await broadcast(ASKED, { id })
      const endMs = performance.now() + ANSWER_MS
      const isWaiting = (): boolean => view.balancers.some(({ name, reachable }) => reachable && !answers.has(name))
      while (isWaiting() && performance.now() < endMs) await delay(20, undefined, { signal })
    } finally {
      this.#answers.delete(id)
    }
    return answers
  }
}
