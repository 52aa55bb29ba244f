/**
 * Two real clusters whose route names both. `eu` is overloaded, then both are, and then `eu` loses its instance.
 * Requests must go to `us` and come back, pass at most two balancers, and fail only on the instance that was killed.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { prng } from '@hivemind/base'
import { Cleanup, until } from '../../rig/index.ts'
import { Clients, type Outcome } from './clients.ts'
import { HOST, type Shop, startShop } from './shop.ts'

/** Seconds after a change of the load that are not judged. */
const SETTLING = 3
/** The kernel takes requests for a process until it has closed its sockets. */
const DYING_MS = 500

interface Phase {
  readonly name: string
  readonly seconds: number
  /** Requests a second. `eu` carries 80, and `us` 200. */
  readonly eu: number
  readonly us: number
  /** The least and the most percent of those to `eu` that `us` answers: in all, and in each second. */
  readonly away: readonly [number, number]
  readonly eachSecond?: readonly [number, number]
}

const CALM: Phase = { name: 'calm', seconds: 8, eu: 30, us: 40, away: [0, 2] }
const PHASES: readonly Phase[] = [
  CALM,
  { name: 'eu is overloaded', seconds: 25, eu: 160, us: 40, away: [40, 65], eachSecond: [15, 85] },
  { ...CALM, name: 'calm again' },
  { name: 'both are overloaded', seconds: 8, eu: 120, us: 300, away: [0, 2] },
  { ...CALM, name: 'calm again' }
]

const percentAway = (outcomes: readonly Outcome[]): number =>
  Math.round((100 * outcomes.filter(({ isAway }) => isAway).length) / Math.max(1, outcomes.length))

function timesOf(outcomes: readonly Outcome[]): string {
  const sorted = outcomes.map(({ ms }) => ms).sort((one, other) => one - other)
  const at = (part: number): number => Math.round(sorted[Math.floor(sorted.length * part)] ?? 0)
  return `median ${at(0.5)} ms, p99 ${at(0.99)} ms`
}

class Trial {
  readonly eu: Shop
  readonly us: Shop
  readonly #clients: Clients
  readonly #say: (line: string) => void
  readonly #outcomes: Outcome[] = []
  #killedAt = 0
  violations = 0

  constructor(say: (line: string) => void, seed: number, eu: Shop, us: Shop) {
    this.eu = eu
    this.us = us
    this.#say = say
    this.#clients = new Clients({ prng: prng(seed) })
  }

  async run(): Promise<void> {
    const { eu, us } = this
    for (const { site } of [eu, us])
      await site.run(`route add ${HOST} --to service:shop --clusters ${eu.url},${us.url}`)
    for (const shop of [eu, us]) await shop.isReady()
    for (const phase of PHASES) await this.#phase(phase)
    const killed = eu.instancePort
    await this.#during('the instance of eu is killed, and another one starts', async () => await this.#outage())
    await this.#phase({ ...CALM, name: 'eu has an instance again' })
    this.#checkAnswers(killed)
    this.#say((await eu.site.run('route stats')).trimEnd())
  }

  #expect(holds: boolean, what: string): void {
    if (holds) return
    this.violations++
    this.#say(`  broken: ${what}`)
  }

  async #load(rates: Pick<Phase, 'eu' | 'us'>, goesOn: (seconds: number) => boolean) {
    const [eu, us] = await Promise.all([
      this.#clients.load(this.eu, rates.eu, goesOn),
      this.#clients.load(this.us, rates.us, goesOn)
    ])
    this.#outcomes.push(...eu, ...us)
    return { eu, us }
  }

  async #phase(phase: Phase): Promise<void> {
    const { name, seconds, away, eachSecond = [0, 100] } = phase
    const all = await this.#load(phase, at => at < seconds)
    const [eu = [], us = []] = [all.eu, all.us].map(some => some.filter(({ second }) => second >= SETTLING))
    const shares = [...Map.groupBy(eu, ({ second }) => second).values()].map(percentAway)
    const share = percentAway(eu)
    const least = Math.min(...shares)
    const most = Math.max(...shares)
    this.#say(
      `${name}: eu sends ${share} % away (${least} to ${most} % in a second), ${timesOf(eu)}; ` +
        `us sends ${percentAway(us)} %, ${timesOf(us)}`
    )
    this.#expect(share >= away[0] && share <= away[1], `expected ${away.join(' to ')} %`)
    this.#expect(
      least >= eachSecond[0] && most <= eachSecond[1],
      `expected ${eachSecond.join(' to ')} % in each second`
    )
    this.#expect(percentAway(us) <= 2, 'us should keep its requests')
  }

  /** Overload `eu` while something happens. */
  async #during(name: string, happen: () => Promise<void>): Promise<void> {
    let isOver = false
    const [{ eu }] = await Promise.all([
      this.#load({ eu: 120, us: 30 }, () => !isOver),
      happen().finally(() => {
        isOver = true
      })
    ])
    const shares = [...Map.groupBy(eu, ({ second }) => second).values()].map(percentAway)
    this.#say(`${name}: eu sends ${shares.join(' ')} % away in each second, ${timesOf(eu)}`)
    this.#expect(shares.includes(100), 'expected a second in which all requests are sent away')
  }

  async #outage(): Promise<void> {
    await delay(SETTLING * 1_000)
    this.#killedAt = performance.now()
    this.eu.killInstance()
    const problem = await until('the problem', async () =>
      /^.*sends its requests to.*$/m.exec(await this.eu.site.run('problems'))
    )
    this.#say(`  ${problem[0].trim()}`)
    await this.eu.startInstance()
    await this.eu.isReady()
  }

  /** A POST may fail if the log of nginx says that it was sent to the instance that was killed, and no further. */
  #checkAnswers(killedPort: number): void {
    const failed = this.#outcomes.filter(({ error }) => error !== '')
    const lines = this.eu.accessLog.split('\n')
    const wasKilled = ({ method, path, startedAt }: Outcome): boolean =>
      method === 'POST' &&
      startedAt < this.#killedAt + DYING_MS &&
      lines.some(line => line.includes(` ${path} `) && line.includes(`:${killedPort}" `))
    const wrong = failed.filter(one => !wasKilled(one))
    for (const { method, path, error } of wrong.slice(0, 10)) this.#expect(false, `${method} ${path}: ${error}`)
    const handled = Map.groupBy([...this.eu.handled, ...this.us.handled], path => path)
    const twice = this.#outcomes.filter(({ method, path }) => method === 'POST' && (handled.get(path)?.length ?? 0) > 1)
    this.#expect(twice.length === 0, 'instances have got a POST twice')
    const onKilled = failed.filter(wasKilled)
    this.#say(
      `clusters: ${this.#outcomes.length} requests, ${onKilled.length} POST failed on the killed instance ` +
        `(which had read ${onKilled.filter(({ path }) => handled.has(path)).length} of them), ${wrong.length} others ` +
        `failed or were wrong, ${twice.length} POST handled twice`
    )
  }
}

/** @returns the number of violations */
export async function tortureClusters(say: (line: string) => void, seed: number): Promise<number> {
  const cleanup = new Cleanup()
  try {
    const secret = randomBytes(32).toString('hex')
    const eu = await startShop(cleanup, 'eu', 4, secret)
    const us = await startShop(cleanup, 'us', 10, secret)
    const trial = new Trial(say, seed, eu, us)
    await trial.run()
    for (const { site } of [eu, us]) await site.stopProcesses()
    return trial.violations
  } finally {
    cleanup.run()
  }
}
