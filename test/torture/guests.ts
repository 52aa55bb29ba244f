/**
 * The fault `guests`: a virtual machine and a container are started, restarted, moved, installed and stopped, while the
 * role, the agent or the holder of `placement` is killed at a random moment.
 *
 * Uses agents, signals, network namespaces, QEMU and runc.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { draw, type RandomSource } from '@hivemind/base'
import { newLedger } from '../rig/clients/writers.ts'
import { isAlive, type Site, until } from '../rig/index.ts'
import {
  askGuest,
  awaitAnswer,
  guestOf,
  guestProcesses,
  guestSite,
  guestsUnavailable,
  HOSTS,
  startGuestHosts
} from '../rig/steps/guests.ts'
import type { Fault } from './fault.ts'

const ORDERS = ['start', 'reboot', 'migrate', 'shutdown', 'migrate', 'start', 'provision', 'stop'] as const
const VICTIMS = ['role', 'agent', 'placement'] as const
/** A kill comes at most so long after the order. */
const DELAY_MS = 4_000
const SETTLED_MS = 300_000

export const guests: Fault = {
  name: 'guests',
  unavailable: guestsUnavailable,
  cyclesMax: 200,
  async start(cleanup, chance) {
    const site = guestSite({ cleanup })
    await startGuestHosts(site)
    const define = async (...words: readonly string[]): Promise<string> =>
      await site.run('vm define', ...words, '--network', 'lan')
    await define('web', '--image', 'demo', '--memory', '96M', '--disk', '64M')
    await define('box', '--driver', 'container', '--image', 'box', '--memory', '64M')
    const trial = new GuestTrial(site, chance)
    return {
      ledger: newLedger(),
      cycle: async nth => await trial.cycle(nth),
      stop: async () => {
        for (const name of ['web', 'box']) await site.a.try('vm stop', name)
        await site.stop()
      }
    }
  }
}

class GuestTrial {
  readonly #site: Site
  readonly #chance: RandomSource
  /** What the virtual machine has written to its disk, since its last installation. */
  #writes = 0
  readonly #addresses = new Map<string, string>()
  /** Names of the guests that were started. */
  readonly #running = new Set<string>()

  constructor(site: Site, chance: RandomSource) {
    this.#site = site
    this.#chance = chance
  }

  /** Both guests go through all orders in turn. */
  async cycle(nth: number) {
    const name = nth % 2 === 0 ? 'web' : 'box'
    const order = ORDERS[Math.floor(nth / 2) % ORDERS.length] ?? 'start'
    const victim = VICTIMS[draw(this.#chance, VICTIMS.length)] ?? 'role'
    const delayMs = draw(this.#chance, DELAY_MS)
    const startedMs = performance.now()
    const ordered = this.#order(name, order)
    await pause(delayMs)
    const node = await this.#kill(victim, name)
    await ordered
    const errors = await this.#check(name, order)
    const seconds = ((performance.now() - startedMs) / 1_000).toFixed(1)
    return { summary: `${order} ${name}, ${victim} on ${node} killed after ${delayMs} ms: ${seconds} s`, errors }
  }

  /** The command may have been sent to what is killed. All orders can be repeated. */
  async #order(name: string, order: string): Promise<void> {
    const confirmed = order === 'provision' ? ['--name', name] : []
    await until(
      `the order to ${order} ${name}`,
      async () => await this.#site.run('vm', order, name, ...confirmed, '--detach')
    )
  }

  async #kill(victim: (typeof VICTIMS)[number], name: string): Promise<string> {
    const site = this.#site
    const { items } = await site.a.client.call('role-list')
    const holder = items.find(one => one.name === 'placement')?.holding[0]?.name ?? 'a'
    const host = (await guestOf(this.#site, name)).node || HOSTS[draw(this.#chance, HOSTS.length)] || 'a'
    if (victim === 'role') {
      const pid = await this.#rolePid(host)
      if (pid > 0) process.kill(pid, 'SIGKILL')
      return host
    }
    const node = victim === 'agent' ? host : holder
    await site.node(node).restart()
    return node
  }

  async #rolePid(host: string): Promise<number> {
    const { items } = await this.#site.node(host).client.call('role-list')
    const pid = items.find(({ name }) => name === 'hypervisor')?.here?.pid ?? 0
    return pid !== 0 && isAlive(pid) ? pid : 0
  }

  /** @returns violations */
  async #check(name: string, order: string): Promise<readonly string[]> {
    if (order === 'start') this.#running.add(name)
    if (order === 'stop' || order === 'shutdown') this.#running.delete(name)
    const expected = this.#running.has(name) ? 'running' : 'stopped'
    const { address } = await until(
      `${name} to be ${expected}`,
      async () => {
        const found = await guestOf(this.#site, name)
        return found.state === expected && found
      },
      SETTLED_MS
    )
    await until(
      `one process for each of ${this.#running.size} guests`,
      async () => guestProcesses(this.#site).length === this.#running.size
    )
    const before = this.#addresses.get(name) ?? address
    this.#addresses.set(name, address)
    const errors = address === before ? [] : [`${name} had the address ${before}, and has ${address}`]
    return expected === 'running' ? [...errors, ...(await this.#checkAnswer(address, name, order))] : errors
  }

  async #checkAnswer(address: string, name: string, order: string): Promise<readonly string[]> {
    const text = await awaitAnswer(this.#site, 'a', address, name === 'web' ? /"name":"web"/ : /hello/)
    if (name !== 'web') return []
    if (order === 'provision') this.#writes = 0
    const { writes } = JSON.parse(text) as { readonly writes: number }
    const wrong = writes === this.#writes ? [] : [`web has ${writes} writes on its disk, expected ${this.#writes}`]
    await askGuest(this.#site, 'a', address, 'x')
    this.#writes = writes + 1
    return wrong
  }
}
