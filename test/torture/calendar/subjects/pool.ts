/**
 * A pool of ssh proxies with a budget, which has a second machine for three days near the end of some months. This
 * process is its provider: it boots the machines, and keeps the bill that the cluster's spending must match.
 */
import { monthOf } from '@hivemind/system'
import { addMachine, PRIVATE } from '../../mixed/site.ts'
import { HOUR_MS } from '../dates.ts'
import { ask, POOL_HOSTS, type Subject, type, type World } from '../world.ts'

const PEAK = { cron: '0 0 27 1,6,11 *', length: '3d', days: /-(01|06|11)-2[789]T/ }
const PRICE = 100
const BUDGET = 200
/** Providers charge each hour that has begun, up to this many in a month. */
const HOURS_BILLED_MAX = 672

const providerSource = (url: string): string => `
const call = path => async body =>
  (await fetch('${url}/' + path, { method: 'POST', body: JSON.stringify(body) })).json()
export const [list, create, remove] = ['list', 'create', 'remove'].map(call)
`

interface Order {
  readonly machine: string
  readonly userData: string
}
/** Its ID is the name of its host. */
interface Server {
  readonly id: string
  readonly machine: string
  readonly fromMs: number
  untilMs: number
}

export class Pool implements Subject {
  readonly #world: World
  readonly #servers: Server[] = []
  /** The months in whose peak the calendar has stopped. */
  readonly #peaks = new Set<string>()

  constructor(world: World) {
    this.#world = world
  }

  get hosts(): readonly string[] {
    return this.#running.map(({ id }) => id)
  }

  get #running(): readonly Server[] {
    return this.#servers.filter(({ untilMs }) => untilMs === Infinity)
  }

  async setUp(): Promise<void> {
    const world = this.#world
    const { site } = this.#world
    const url = world.serve('provider', (call, body) => JSON.stringify(this.#answer(call, JSON.parse(body))))
    const userData = site.write('user-data', '{{token}} {{peers}}')
    await type(world, 'secret set fleet-user-data --roles fleet --file', userData)
    await type(world, 'role enable fleet --set', `providers.own.module=${site.write('own.mjs', providerSource(url))}`)
    await type(
      world,
      'pool add px --provider own --region here --size small --image debian --minimum 1 --maximum 2 ' +
        `--free-low 5 --free-high 10 --idle 1s --drain 1s --price ${PRICE} --budget ${BUDGET}`
    )
    await type(world, `scale announce px peak --machines 2 --for ${PEAK.length} --at`, PEAK.cron)
  }

  async *complaints(): AsyncIterable<string> {
    const world = this.#world
    const isPeak = PEAK.days.test(new Date(world.now).toISOString())
    if (isPeak) this.#peaks.add(monthOf(world.now))
    const wanted = isPeak ? 2 : 1
    const states = (await ask<ReadonlyArray<{ state: string }>>(world.site, 'fleet', 'list')).map(({ state }) => state)
    if (states.join() !== Array(wanted).fill('ready').join() || this.#running.length !== wanted)
      yield `the pool needs ${wanted} machines, pays for ${this.#running.length}, and lists [${states.join(', ')}]`
    if (this.#servers.length > 1 + this.#peaks.size) yield 'the pool has bought a machine that nobody needed'
    for (const month of world.months) {
      const [row] = await ask<ReadonlyArray<{ spent: string }>>(world.site, 'fleet', 'scale-budget', { month })
      const billed = this.#billOf(month)
      if (!(Math.abs(Number(row?.spent) - billed) <= PRICE / 100))
        yield `the spending of ${month} is ${row?.spent}, and the bill ${billed.toFixed(2)}`
    }
  }

  #billOf(month: string): number {
    const start = new Date(month)
    const endMs = Math.min(this.#world.now, Date.UTC(start.getUTCFullYear(), start.getUTCMonth() + 1))
    return this.#servers
      .map(({ fromMs, untilMs }) => Math.max(0, Math.min(untilMs, endMs) - Math.max(fromMs, start.getTime())))
      .reduce((sum, ms) => sum + PRICE * Math.min(1, Math.ceil(ms / HOUR_MS) / HOURS_BILLED_MAX), 0)
  }

  #answer(call: string, input: unknown): unknown {
    if (call === 'list') return this.#running.map(({ id, machine }) => ({ id, machine }))
    if (call === 'create') return { id: this.#create(input as Order) }
    for (const server of this.#running.filter(({ id }) => id === input)) {
      this.#world.journal.note(`the provider deletes ${server.machine}`)
      server.untilMs = this.#world.now
      void this.#world.site.node(server.id).cutPower()
    }
    return null
  }

  #create(order: Order): string {
    const { journal, now } = this.#world
    const id = POOL_HOSTS[this.#servers.length]
    if (id === undefined) throw new Error('sold out')
    journal.note(`the provider creates ${order.machine} on ${id}`)
    this.#servers.push({ id, machine: order.machine, fromMs: now, untilMs: Infinity })
    this.#boot(id, order).catch(error => journal.note(`${order.machine} does not join: ${error}`))
    return id
  }

  async #boot(host: string, { machine, userData }: Order): Promise<void> {
    const { site } = this.#world
    const [token = '', ...peers] = userData.trim().split(' ')
    await addMachine(site, host)
    const node = site.node(host)
    const tokenFile = site.write(`${host}.token`, token, PRIVATE)
    await node.run(`join --name ${machine} --listen ${node.address}`, ...peers, '--token-file', tokenFile)
  }
}
