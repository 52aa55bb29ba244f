/** Runs the shadows of the cluster on this balancer, and publishes their tallies. */

import { readFileSync, rmSync } from 'node:fs'
import {
  SHADOW_TALLIES,
  SHADOWS_MAX,
  type ShadowExample,
  type ShadowTally,
  shadowFactName,
  shadowTally
} from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import { type Endpoint, replaceIfSpace } from '@hivemind/system'
import * as z from 'zod'
import { FILES } from '../files.ts'
import { idleShadowProblem } from '../problems.ts'
import { instancesOf } from '../routes/groups.ts'
import type { Pools } from '../routes/instance.ts'
import type { TapQueue } from '../taps/tap-queue.ts'
import type { ProxyContext, View } from '../view.ts'
import { ShadowRun } from './run.ts'

/**
 * Unchanged tallies are published again this often, because the agent forgets the facts of a role that it has paused.
 */
const REPUBLISH_MS = 10_000

export class Shadows {
  readonly #taps: TapQueue
  readonly #runs = new Map<string, ShadowRun>()
  /** The examples of finished shadows. They contain data of users, so they are kept only in memory. */
  readonly #lastExamples = new Map<string, readonly ShadowExample[]>()
  #saved: Readonly<Record<string, ShadowTally>> | null = null
  #published = { text: '{}', atMs: 0 }

  constructor(taps: TapQueue) {
    this.#taps = taps
  }

  /**
   * Start, update and stop runs, so that there is one for each unfinished shadow.
   *
   * @param poolsOf - the instances that get traffic
   * @param refusal - why a server that no admin has chosen must not have an address
   */
  follow(
    { routes, shadows }: Pick<View, 'routes' | 'shadows'>,
    poolsOf: () => Pools,
    refusal: (endpoint: Endpoint) => string | null
  ): void {
    const open = shadows.filter(({ definition }) => definition.report === undefined).slice(0, SHADOWS_MAX)
    for (const [id, run] of this.#runs) {
      if (open.some(shadow => shadow.id === id)) continue
      run.stop()
      this.#runs.delete(id)
      this.#lastExamples.set(id, run.examples)
    }
    for (const id of this.#lastExamples.keys()) if (!shadows.some(one => one.id === id)) this.#lastExamples.delete(id)
    if (open.length === 0) return
    this.#saved ??= readSaved()
    const pools = poolsOf()
    const serving = routes.flatMap(route => instancesOf(route, pools))
    for (const shadow of open) {
      const route = routes.find(({ name }) => name === shadow.definition.route)
      const plan = { shadow, route, serving, refusal, old: route === undefined ? [] : instancesOf(route, pools) }
      const run = this.#runs.get(shadow.id)
      if (run !== undefined) run.update(plan)
      else this.#runs.set(shadow.id, new ShadowRun(this.#taps, plan, this.#saved[shadowFactName(shadow.id)]))
    }
  }

  /**
   * Publish and save the tallies. Without shadows nothing is published, because the manifest of 0.1.1 lacks the topic.
   */
  publish({ publish }: Pick<ProxyContext, 'publish'>): void {
    const facts = Object.fromEntries([...this.#runs].map(([id, { fact }]) => [shadowFactName(id), fact]))
    const text = JSON.stringify(facts)
    const isDue = this.#runs.size > 0 && performance.now() > this.#published.atMs + REPUBLISH_MS
    if (text === this.#published.text && !isDue) return
    publish(SHADOW_TALLIES.name, facts)
    this.#published = { text, atMs: performance.now() }
    if (this.#runs.size === 0) rmSync(FILES.shadows, { force: true })
    else replaceIfSpace(FILES.shadows, text)
  }

  /** Stop all runs. When the role starts again, they continue with the saved tallies. */
  stop(): void {
    this.follow(
      { routes: [], shadows: [] },
      () => ({}),
      () => null
    )
    this.#saved = null
  }

  examplesOf(id: string): readonly ShadowExample[] {
    return this.#runs.get(id)?.examples ?? this.#lastExamples.get(id) ?? []
  }

  problems({ shadows }: Pick<View, 'shadows'>): readonly Problem[] {
    return shadows.flatMap(({ id, name }) => {
      const cause = this.#runs.get(id)?.problem ?? ''
      return cause === '' ? [] : [idleShadowProblem(name, cause)]
    })
  }
}

function readSaved(): Readonly<Record<string, ShadowTally>> {
  try {
    return z.record(z.string(), shadowTally).parse(JSON.parse(readFileSync(FILES.shadows, 'utf8')))
  } catch {
    return {}
  }
}
