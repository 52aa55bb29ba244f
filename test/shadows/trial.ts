/** Tries a release as an isolated clone behind a real nginx, while eight users work with the unchanged application. */
import { randomInt } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import type { ShadowExample, ShadowReport } from '@hivemind/contracts'
import type { Route } from '../../packages/roles/nginx/src/routes/route.ts'
import type { ShadowRig } from '../../packages/roles/nginx/test/shadow-rig.ts'
import { Browser, type Send, USERS, visitShop, visitTracker } from './applications/visits.ts'
import type { Release } from './release.ts'
import type { Servers } from './servers.ts'

const VISITS = { shop: visitShop, tracker: visitTracker }
const PAUSE_MS_MAX = 150
/** Users wait while so many copies do, so that a busy machine drops none. */
const WAITING_MAX = 40
/** A release gets no verdict if so many answers beyond the needed ones give none. */
const PATIENCE = 1_500

export interface Trial {
  readonly rig: ShadowRig
  readonly servers: Servers
  /** It has had no shadow before. */
  readonly route: Route
  readonly answers: number
  /** Whether each request waits for the one before, so that the clone gets exactly the same data. */
  readonly takesTurns?: boolean
}

export interface Outcome {
  readonly report: ShadowReport
  readonly examples: readonly ShadowExample[]
}

/** The first verdict counts, as it does for `apply --shadow`. */
export async function tryRelease(release: Release, trial: Trial): Promise<Outcome> {
  const { rig, servers, route, answers, takesTurns = false } = trial
  const [old, clone] = await Promise.all([
    servers.serve({ ...release, patch: [] }, 'old'),
    servers.serve(release, 'clone')
  ])
  await rig.setOld(route, [old])
  await rig.shadow(route, [clone], { isolated: true, answers, perSecond: 1_000 })
  const ended = new AbortController()
  const { signal } = ended
  let waiting = 0
  let turn: Promise<unknown> = Promise.resolve()
  const send: Send = async (path, request) => {
    do await delay(randomInt(PAUSE_MS_MAX), undefined, { signal })
    while (waiting > WAITING_MAX)
    const answer = turn.then(async () => await rig.nginx.ask(route.host, path, request))
    if (takesTurns) turn = answer
    return await answer
  }
  const work = async (user: string): Promise<never> => {
    for (const browser = new Browser(send); ;) await VISITS[release.application](browser, user)
  }
  const users = USERS.map(async user => await work(user).catch((error: unknown) => ended.abort(error)))
  try {
    const report = await rig.until(route, now => {
      signal.throwIfAborted()
      waiting = now.waiting
      return now.verdict !== 'too little traffic' || now.compared + now.unjudged >= answers + PATIENCE
    })
    return { report, examples: rig.shadows.examplesOf(`R-${route.name}`) }
  } finally {
    ended.abort()
    await Promise.all(users)
    rig.remove(route)
    await servers.stopReleases()
    // A later clone may get the same port, and no copies go to the address of an instance that serves clients.
    await rig.setOld(route, [])
  }
}
