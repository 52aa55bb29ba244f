/**
 * A shop on a public node and on two nodes behind different routers, with a buyer outside who remembers each order that
 * was confirmed. Every order passes the public balancer, a replica of `web` and the database, which has a standby.
 *
 * Starts what `appSite` starts. Call `enterOwnNetwork` first.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { get } from '../../rig/clients/steady-clients.ts'
import type { VolumeState } from '../../rig/fixtures/database/standby.ts'
import type { Router } from '../../rig/hosts/nat-router.ts'
import { expectOk, type Site, unavailable, until } from '../../rig/index.ts'
import { applyFile, appSite, appsUnavailable } from '../../rig/steps/applications.ts'
import { APP, commandOf, imageArchive, ROUTE, VOLUME } from '../mixed/workload.ts'

export const [PUBLIC, BEHIND_NAT] = ['a', ['b', 'c']] as const
const ANSWER_MS = 5_000
const ORDER_PAUSE_MS = 250
/** So many orders pass every replica. */
const STREAK = 12

export const siteUnavailable = (): string | false => appsUnavailable() || unavailable('btrfs', 'wg')

const service = (name: string): object => ({
  image: APP,
  command: ['/bin/sh', '-c', `echo ${name} starts; exec ${commandOf(name)}`],
  mem_limit: '32M',
  storage_opt: { size: '16M' },
  stop_grace_period: '2s'
})

const composeFile = (version: string): string =>
  JSON.stringify({
    name: APP,
    services: {
      db: { ...service('db'), volumes: ['data:/data'] },
      web: {
        ...service('web'),
        environment: { VERSION: version },
        depends_on: ['db'],
        deploy: { replicas: 3 },
        'x-hivemind': { route: ROUTE, port: 8_000 }
      }
    },
    volumes: { data: { 'x-hivemind': { size: '64M', standby: '15s' } } }
  })

/** It has no nodes yet. Both homes use the same private addresses, as most homes do. */
export const natSite = (router: Pick<Router, 'kind'>): Site =>
  appSite({ routers: BEHIND_NAT.map(host => ({ ...router, hosts: [host], subnet: '192.168.1' })) })

/** No command names NAT. */
export async function startShop(site: Site): Promise<void> {
  await site.init(PUBLIC)
  for (const name of BEHIND_NAT) await site.join(name, PUBLIC)
  await site.run('role enable hypervisor')
  await site.run('image import', APP, site.write('image.tar', imageArchive()))
  await release(site, 'first')
}

export async function release(site: Site, version: string): Promise<void> {
  expectOk(await applyFile(site, site.write('compose.yaml', composeFile(version)), ['--yes']))
}

export async function volumeOf(site: Site): Promise<VolumeState> {
  const ask = { role: 'placement', ask: 'volume-show', input: { name: VOLUME }, reads: true }
  return await until('the state of the volume', async () => {
    const reply = await site.living.client.askRole(ask)
    return reply.type === 'reply' && (reply.reply.item.answer as unknown as VolumeState)
  })
}

/** Wait until the standby has all that was written before this call. @param node - where it must be */
export async function awaitStandby(site: Site, node?: string): Promise<void> {
  const nowMs = Date.now()
  await until(`a current standby on ${node ?? 'any node'}`, async () => {
    const { standby } = await volumeOf(site)
    return (standby.receivedAt ?? 0) > nowMs && (node === undefined || standby.node === node)
  })
}

/** What any node lists, apart from mere information. */
export async function problemsOf(site: Site): Promise<readonly string[]> {
  const lists = await Promise.all([...site.nodes.values()].map(node => node.problems()))
  return [
    ...new Set(
      lists
        .flat()
        .filter(({ severity }) => severity !== 'info')
        .map(({ severity, type, object, cause }) => `${severity} ${type} ${object}: ${cause}`)
    )
  ]
}

export class Buyer {
  readonly #balancer: string
  readonly #confirmed: number[] = []
  #orders = 0

  constructor(site: Site) {
    this.#balancer = site.network.ip(PUBLIC)
  }

  get confirmedCount(): number {
    return this.#confirmed.length
  }

  /** Wait until orders succeed one after the other. */
  async awaitService(): Promise<void> {
    await until('a series of orders', async () => {
      for (let count = 0; count < STREAK; count++) await this.#order()
      return true
    })
  }

  /** Send orders for as long as something else lasts. @returns the failures */
  async failuresDuring(work: () => Promise<unknown>): Promise<readonly string[]> {
    const failures: string[] = []
    let isOver = false
    const buy = async (): Promise<void> => {
      for (; !isOver; await delay(ORDER_PAUSE_MS))
        await this.#order().catch(({ message }: Error) => failures.push(`${new Date().toISOString()} ${message}`))
    }
    await Promise.all([
      buy(),
      work().finally(() => {
        isOver = true
      })
    ])
    return failures
  }

  /** @returns a sentence if the database lacks orders that it has confirmed */
  async losses(): Promise<readonly string[]> {
    const stored = new Set((await this.#request('all')).split('\n').map(Number))
    const lost = this.#confirmed.filter(number => !stored.has(number))
    return lost.length === 0 ? [] : [`${lost.length} confirmed orders are lost`]
  }

  async #order(): Promise<void> {
    const number = ++this.#orders
    await this.#request(String(number))
    this.#confirmed.push(number)
  }

  /** The balancer repeats no POST, so it hides no failure. */
  async #request(query: string): Promise<string> {
    const answer = await get({
      host: this.#balancer,
      method: 'POST',
      path: `/cgi-bin/orders?${query}`,
      headers: { host: ROUTE },
      signal: AbortSignal.timeout(ANSWER_MS)
    })
    if (!/^200 .*\nserver /s.test(answer))
      throw new Error(`the shop answers ${answer.replace(/\s+/g, ' ').slice(0, 80)}`)
    return answer
  }
}
