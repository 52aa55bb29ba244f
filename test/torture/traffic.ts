/**
 * Sends web requests through two balancers, half of them by HTTPS, while instances come, go and are killed,
 * certificates are renewed, and routes change, so that nginx is reloaded again and again. Each answer must prove the
 * route, the path and the body that were asked for.
 *
 * Starts agents, nginx and web servers on 127.0.0.0/8.
 */
import { readFileSync } from 'node:fs'
import { Agent as HttpAgent } from 'node:http'
import { Agent as HttpsAgent } from 'node:https'
import { join } from 'node:path'
import { draw, prng, type RandomSource } from '@hivemind/base'
import { Site, until } from '../rig/index.ts'
import { type Balancer, endPrograms, startBalancers, stopBalancers } from '../rig/steps/balancers.ts'
import { WebChanges } from './web-changes.ts'
import { answerError, randomRequest, send } from './web-requests.ts'

export interface TrafficOptions {
  readonly requests: number
  readonly seed: number
}

const BALANCERS = 2
const CLIENTS = 32
const SERVICES = ['red', 'green', 'blue']
/** Requests between two lines about the progress. */
const PROGRESS = 20_000
/** Errors that are printed. */
const PRINTED_MAX = 10

/** What became of requests. */
interface Counts {
  sent: number
  repeated: number
  wrong: number
  /** POST requests that got an error, by their id. */
  readonly failed: Map<string, string>
}

/** @returns the number of violations */
export async function tortureTraffic(say: (line: string) => void, { requests, seed }: TrafficOptions): Promise<number> {
  const site = new Site()
  site.cleanup.add(() => endPrograms(site))
  const counts: Counts = { sent: 0, repeated: 0, wrong: 0, failed: new Map() }
  try {
    const balancers = await startBalancers(site, BALANCERS)
    const changes = new WebChanges(balancers, SERVICES, { prng: prng(seed + 1) })
    site.cleanup.add(() => changes.killInstances())
    await changes.start()
    const startedAt = performance.now()
    const ending = new AbortController()
    const run = { balancers, changes, chance: { prng: prng(seed) }, counts, say }
    await Promise.all([changes.run(ending.signal), sendAll(run, requests).finally(() => ending.abort())])
    await checkFailures(run)
    const seconds = (performance.now() - startedAt) / 1_000
    say(`traffic, seed ${seed}, ${seconds.toFixed(0)} s: ${resultOf(counts, changes)}`)
    return counts.wrong
  } finally {
    await stopBalancers(site)
  }
}

interface Run {
  readonly balancers: readonly Balancer[]
  readonly changes: WebChanges
  readonly chance: RandomSource
  readonly counts: Counts
  readonly say: (line: string) => void
}

async function sendAll(run: Run, requests: number): Promise<void> {
  const agents = [new HttpAgent({ keepAlive: true }), new HttpsAgent({ keepAlive: true })] as const
  const { counts, changes, say } = run
  let nextLine = PROGRESS
  await Promise.all(
    Array.from({ length: CLIENTS }, async (_, at) => {
      while (counts.sent < requests) {
        await ask(run, agents[at % 2] ?? agents[0])
        if (counts.sent >= nextLine) say(resultOf(counts, changes))
        while (counts.sent >= nextLine) nextLine += PROGRESS
      }
    })
  )
  for (const agent of agents) agent.destroy()
}

const resultOf = ({ sent, failed, repeated, wrong }: Counts, changes: WebChanges): string =>
  `${sent} requests, ${changes.summary()}: ${failed.size} POST failed, ` +
  `${repeated} repeated on a new connection, ${wrong} wrong`

/** Send one request, and again if nginx has closed the idle connection, as browsers do. */
async function ask(run: Run, agent: HttpAgent | HttpsAgent): Promise<void> {
  const { balancers, changes, chance, counts } = run
  const asked = randomRequest(chance, SERVICES, ++counts.sent)
  const balancer = balancers[draw(chance, balancers.length)] as Balancer
  const startedAt = performance.now()
  try {
    const { status, text, certificate } = await send(balancer, asked, agent).catch(async error => {
      if ((error as { readonly isReused?: boolean }).isReused !== true) throw error
      counts.repeated++
      return await send(balancer, asked, agent instanceof HttpsAgent ? new HttpsAgent() : false)
    })
    const error = answerError(asked, text, changes.versionsOf(asked.service, startedAt))
    const [, id] = /"requestId":"(\w+)"/.exec(text) ?? []
    if (status === 502 && asked.method === 'POST' && id !== undefined) counts.failed.set(id, text)
    else if (status !== 200 || error !== null) report(run, `status ${status}: ${error}`)
    else if (certificate !== null && !changes.hasCertificate(certificate))
      report(run, `an unknown certificate, ${certificate}`)
  } catch (error) {
    report(run, `${asked.method} /${asked.service}${asked.rest}: ${(error as Error).message}`)
  }
}

function report({ counts, say }: Pick<Run, 'counts' | 'say'>, error: string): void {
  if (++counts.wrong <= PRINTED_MAX) say(`  broken: ${error}`)
}

/** A request that may not be repeated fails with its instance: the log of nginx has the one that it was sent to. */
async function checkFailures(run: Run): Promise<void> {
  const {
    balancers,
    changes,
    counts: { failed }
  } = run
  const readLog = (): string =>
    balancers.map(({ agent: { dataDir } }) => readFileSync(join(dataDir, 'roles/nginx/access.log'), 'utf8')).join('')
  const log = await until('the log of all requests', async () => {
    const text = readLog()
    return [...failed.keys()].every(id => text.includes(id)) && text
  })
  for (const [id, text] of failed) {
    const line = log.split('\n').find(line => line.includes(id)) ?? ''
    const [, port] = /:(\d+)" [\d.]+$/.exec(line) ?? []
    if (!changes.wasKilled(Number(port))) report(run, `${text.trim()}: ${line}`)
  }
}
