/** Planned maintenance: each node is drained, rebooted and taken back, while clients find the balancers in DNS. */
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import { setTimeout as pause } from 'node:timers/promises'
import { Load } from '../../rig/clients/load.ts'
import { GALLERY, writeGallery } from '../../rig/fixtures/gallery.ts'
import { APP, type Shop, WEB } from '../../rig/fixtures/shop.ts'
import { type Cleanup, expectOk, type Site, until } from '../../rig/index.ts'
import { applyFile, appStatus, bringBack, HOSTS } from '../../rig/steps/applications.ts'
import type { Cycle } from '../fault.ts'

const BALANCERS = 'web.service.hive.internal'
const DNS_PORT = 7453
/** Longer than the notifier waits, so that it would report the node. */
const OFF_MS = 100_000
const LOOK_MS = 2_000

/** Clients of both applications at each balancer that DNS names, and an operator who reads the list of problems. */
class Observers {
  readonly loads: Load[] = []
  readonly critical = new Set<string>()
  readonly #site: Site
  readonly #byAddress = new Map<string, readonly Load[]>()
  readonly #looking: Promise<void>
  #isStopped = false

  constructor(site: Site) {
    this.#site = site
    this.#looking = this.#keepLooking()
  }

  uses(host: string): boolean {
    return this.#byAddress.has(this.#site.network.ip(host))
  }

  async #keepLooking(): Promise<void> {
    // The node that is asked may be the one that is stopping.
    for (; !this.#isStopped; await pause(LOOK_MS)) await Promise.allSettled([this.#followDns(), this.#readProblems()])
  }

  async #followDns(): Promise<void> {
    const resolver = new Resolver({ timeout: LOOK_MS, tries: 1 })
    resolver.setServers([`${this.#site.network.ip(this.#site.living.name)}:${DNS_PORT}`])
    await this.#use(await resolver.resolve4(BALANCERS))
  }

  async #use(addresses: readonly string[]): Promise<void> {
    for (const address of addresses.filter(one => !this.#byAddress.has(one))) {
      const loads = [WEB, GALLERY].map(host => new Load([address], host))
      this.#byAddress.set(address, loads)
      this.loads.push(...loads)
    }
    for (const [address, loads] of [...this.#byAddress].filter(([one]) => !addresses.includes(one))) {
      await Promise.all(loads.map(async load => await load.stop()))
      this.#byAddress.delete(address)
    }
  }

  async #readProblems(): Promise<void> {
    for (const { severity, type, cause } of (await this.#site.living.client.call('problem-list')).items)
      if (severity === 'critical') this.critical.add(`critical: ${type}: ${cause}`)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#looking
    await this.#use([])
  }
}

interface Notice {
  readonly state: string
  readonly type: string
  readonly cause: string
}

/** @returns a list that gets each notice, except those about the kinds of problems that the cluster has already */
async function receiveNotices(site: Site, cleanup: Cleanup): Promise<string[]> {
  const received: string[] = []
  const known = new Set((await site.living.client.call('problem-list')).items.map(({ type }) => type))
  const hook = createServer(async (request, response) => {
    for (const { state, type, cause } of ((await json(request)) as { notices: readonly Notice[] }).notices)
      if (!known.has(type)) received.push(`notice: ${state} ${type}: ${cause}`)
    response.writeHead(204, { connection: 'close' }).end()
  }).listen(0, site.network.ip('client'))
  cleanup.add(() => hook.close())
  await once(hook, 'listening')
  const { address, port } = hook.address() as AddressInfo
  await site.run('role enable hivemind-notifier')
  const words = ['secret', 'set', 'hivemind-webhook', '--roles', 'hivemind-notifier']
  await site.a.run(words, { input: `http://${address}:${port}/` })
  await until('a test notice', async () => await site.run('notice test'))
  received.length = 0
  return received
}

async function reboot(host: string, site: Site, observers: Observers): Promise<void> {
  const forecast = await site.run('node drain', host, '--dry-run')
  if (forecast.includes('fits on no other node')) throw new Error(forecast)
  await site.run('node drain', host, '--wait', '1m')
  await until(`DNS without ${host}`, async () => !observers.uses(host))
  await site.node(host).run('agent stop --guests --processes')
  site.node(host).pid = 0
  site.network.replaceHost(host)
  await pause(OFF_MS)
  await bringBack(site, host)
  const { client } = site.node(HOSTS.find(other => other !== host) ?? host)
  await until(`the return of ${host}`, async () => (await client.status()).members.unreachable === 0)
  await site.run('node drain', host, '--undo')
  await until(`DNS with ${host}`, async () => observers.uses(host))
}

const awaitSpread = async (site: Site): Promise<unknown> =>
  await until('a replica on each node', async () => {
    const web = (await appStatus(site, APP)).replicas.filter(({ service }) => service === 'web')
    return (
      web.every(({ state }) => state === 'serving') &&
      web
        .map(({ node }) => node)
        .sort()
        .join() === HOSTS.join()
    )
  })

export async function* rebootNodes(site: Site, shop: Shop, cleanup: Cleanup): AsyncGenerator<Cycle> {
  expectOk(await applyFile(site, shop.write('first'), ['--yes']))
  expectOk(await applyFile(site, writeGallery(shop, 'first', { isConcurrent: false, startSeconds: 3 })))
  await site.run('role enable dns --on', HOSTS.join(), '--set', 'clients=0.0.0.0/0')
  const notices = await receiveNotices(site, cleanup)
  const observers = new Observers(site)
  const cycle = (title: string): Cycle => {
    const { loads, critical } = observers
    const failures = loads.flatMap(load => load.failures.splice(0))
    const errors = [...notices.splice(0), ...critical, ...failures]
    critical.clear()
    const requests = loads.reduce((sum, { answered }) => sum + answered, 0)
    return { summary: `${title}: ${requests} requests so far, ${failures.length} more have failed`, errors }
  }
  try {
    await until('all balancers in DNS', async () => HOSTS.every(host => observers.uses(host)))
    for (const host of HOSTS) yield await reboot(host, site, observers).then(() => cycle(`${host} is rebooted`))
    await Promise.all([awaitSpread(site), pause(OFF_MS)]) // A notice may still be due.
  } finally {
    await observers.stop()
  }
  yield cycle('the replicas are spread')
}
