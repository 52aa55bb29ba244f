/**
 * `hivemind route purge`: what is in the caches of all balancers is not used any more.
 *
 * The purge is in the log, so a balancer that was away knows of it later. A broadcast asks each one to say when it has
 * it.
 */

import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type { Purge } from '@hivemind/contracts'
import { type Ask, type CommandInput, defineAsk, type Receive } from '@hivemind/role'
import * as z from 'zod'
import type { Config } from '../config.ts'
import type { ProxyContext, WebProxy } from '../proxy.ts'
import { readInput } from '../routes/lookup.ts'
import { hostsOverlap, parseMatch } from '../routes/match.ts'
import type { Route } from '../routes/route.ts'
import type { View } from '../view.ts'
import { addPurge, overlap } from './purge-list.ts'

/** Topics of the question whether a balancer has a purge, and of the answer. */
const [ASKED, ANSWERED] = ['route-purge', 'route-purged']
export const purgeTopics = [ASKED, ANSWERED]

/** Time in which balancers answer. */
const ANSWER_MS = 5_000

const question = z.strictObject({ id: z.uuid() })

/** Balancers that have answered, by the id of the question. */
type Answers = Map<string, Set<string>>

export class CachePurge {
  readonly #answers: Answers = new Map()
  readonly #proxy: WebProxy

  constructor (proxy: WebProxy) { this.#proxy = proxy }

  readonly receives: Readonly<Record<string, Receive<Config, View>>> = {
    [ASKED]: async (value, _from, context) => {
      const { id } = question.parse(value)
      await context.refresh()
      await this.#proxy.send(context)
      await context.broadcast(ANSWERED, { id })
    },
    [ANSWERED]: (value, { name }) => { this.#answers.get(question.parse(value).id)?.add(name) }
  }

  readonly asks: Readonly<Record<string, Ask>> = {
    'route-purge': defineAsk(z.strictObject({
      match: z.string().min(1).max(1_024).describe('Host and path, such as shop.example.com/img, with all below it.')
    }), async ({ match: text }, given) => {
      const context = given as ProxyContext
      const { host, path } = readInput(() => parseMatch(text.replace(/(?<=\/)\*$/, '')))
      const routes = context.view.routes.filter(route => hasPath(route, host, path))
      if (routes.length === 0) throw new Error(`no route with a cache has ${host}${path}; nothing was purged`)
      for (const { id } of routes) await context.resources.change({ id }, ({ definition }) =>
        ({ definition: { ...definition, purges: addPurge((definition['purges'] ?? []) as Purge[], path) } }))
      const answered = await this.#askAll(context)
      const missing = context.view.balancers.filter(({ name }) => !answered.has(name)).map(({ name }) => name)
      return {
        purged: `${host}${path}`, routes: routes.map(({ name }) => name), balancers: [...answered].sort(),
        missing: missing.map(node => ({ node, state: 'did not answer; it purges when it is back' }))
      }
    })
  }

  /** @returns the balancers that have answered */
  async #askAll ({ view, broadcast, signal }: ProxyContext): Promise<ReadonlySet<string>> {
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

const hasPath = (route: Route, host: string, path: string): boolean =>
  route.cache !== '' && hostsOverlap(route.host, host) && overlap(route.path, path)

export const purgeCommands: Readonly<Record<string, CommandInput>> = {
  'route purge': {
    about: 'Purge a path and all below it from the caches of all balancers.', arguments: ['match'],
    columns: ['purged', 'routes', 'balancers'], problems: 'missing',
    examples: ['hivemind route purge shop.example.com/img', 'hivemind route purge shop.example.com']
  }
}
