/** The role with reports of two balancers, and machines that answer 100 requests a second each. */

import { type Order, ProviderError } from '@hivemind/clouds'
import { CONNECTIONS, WAITS } from '@hivemind/contracts'
import type { FeedRow, MemberRow, ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { FleetHolder } from '../src/holder.ts'
import { fleetRole } from '../src/index.ts'
import { ProviderDouble } from './provider-double.ts'

/** In the future, so that no timer of the harness fires. */
export const START = Date.UTC(2090, 5, 1)
const POOL = {
  provider: 'hetzner',
  region: 'fsn1',
  size: 'cx22',
  image: 'debian-12',
  minimum: 1,
  maximum: 9,
  connections: 10,
  freeLow: 5,
  freeHigh: 8,
  idleSeconds: 10,
  drainSeconds: 5,
  price: 400,
  budget: 1_200,
  service: 'shop',
  slowSeconds: 10
}
export const rowOf = (kind: string, name: string, definition: ResourceRow['definition']): ResourceRow => ({
  id: `${kind}-${name}`,
  kind,
  name,
  definition,
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  changedIndex: 1
})
export const pool = rowOf('pool', 'web', POOL)
const PRICES = { cx22: 400, cx32: 700, cx42: 1_300 }
const BALANCERS = ['a', 'b']
export type Rows = ReadonlyArray<Readonly<Record<string, unknown>>>

/** A fleet that `follow` brings so many steps further, while so many requests a second come. */
export function makeFleet(settings = {}, ...others: readonly ResourceRow[]) {
  const sizes = async () =>
    Object.entries(PRICES).map(([name, price]) => ({ name, regions: ['fsn1'], priceIn: () => price }))
  const double = new ProviderDouble()
  const { create } = double
  const ordered: string[] = []
  const provider = Object.assign(double, {
    sizes,
    async create(order: Order) {
      if (order.size === world.soldOut) throw new ProviderError('sold out', { refused: true })
      ordered.push(order.size)
      return await create(order)
    }
  })
  const world = {
    now: START,
    reports: 0,
    lateBalancer: '',
    passes: true,
    stepMs: 5_000,
    sshUsers: null as number | null,
    soldOut: '',
    perMachine: 100,
    isDatabaseSlow: false,
    isHung: false,
    sendsAway: false,
    failed: 0,
    lostBalancer: '',
    lingering: 0
  }
  const role = fleetRole(
    new FleetHolder({ now: () => world.now, openProvider: async () => provider, notify: async () => false })
  )
  const cluster = harness(role, {
    config: { providers: { hetzner: { url: 'http://127.0.0.1:1' } } },
    secrets: { 'fleet-user-data': '{{token}}' }
  })
  t.teardown(() => cluster.stop())
  cluster.apply({ resources: [{ ...pool, definition: { ...POOL, ...settings } }, ...others] }).grant()

  const report = (origin: string, names: readonly string[], load: number): FeedRow => {
    const most = names.length * world.perMachine
    const medianMs = load > most || world.isDatabaseSlow ? 500 : 50
    const perSecond = world.isHung ? 0 : Math.min(load, most)
    const times = world.isHung ? { medianMs: null, abandoned: { requests: load * 3, medianMs: 3_000 } } : { medianMs }
    const routes = [{ route: 'shop.test', requests: perSecond * 3, baselineMs: 50, ...times }]
    const away = world.sendsAway && { sentAway: (load - perSecond) / 2 }
    const served = world.passes ? names : []
    const open = Object.fromEntries(served.map(name => [name, load > 0 && !isDraining(name) ? 1 : world.lingering]))
    return {
      topic: WAITS.name,
      origin,
      boot: 1,
      seq: origin === world.lateBalancer ? 1 : world.reports,
      at: 0,
      facts: {
        at: world.now,
        'open/shop/0': open,
        'service/shop': { perSecond: perSecond / 2, routes, failed: world.failed, ...away }
      }
    }
  }
  const isDraining = (name: string): boolean =>
    cluster.written
      .flatMap(({ fact }) =>
        fact.type === 'resource-changed' && fact.body.name === name ? [fact.body.definition['state']] : []
      )
      .at(-1) === 'draining'
  const step = async (load: number): Promise<void> => {
    world.now += world.stepMs
    world.reports++
    const names = [...provider.instances.values()].map(({ machine }) => machine)
    const member = (name: string): MemberRow => ({
      id: `M-${name}`,
      name,
      addresses: [],
      reachable: name !== world.lostBalancer,
      publishes: BALANCERS.includes(name) ? [WAITS.name] : []
    })
    const { sshUsers: active } = world
    const connections =
      active === null
        ? []
        : names.map(
            (name): FeedRow => ({
              topic: CONNECTIONS.name,
              origin: `M-${name}`,
              boot: 1,
              seq: world.reports,
              at: 0,
              facts: { active, capacity: 10 }
            })
          )
    cluster.apply({
      members: [...BALANCERS, ...names].map(member),
      feeds: [...BALANCERS.map(name => report(`M-${name}`, names, load)), ...connections]
    })
    cluster.setSecret('fleet-user-data', '{{token}}')
    await cluster.settled()
  }
  const follow = async (load: number, steps: number): Promise<number> => {
    for (let at = 0; at < steps; at++) await step(load)
    return provider.instances.size
  }
  return { role, cluster, world, provider, ordered, follow }
}
