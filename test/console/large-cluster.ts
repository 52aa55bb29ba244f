/**
 * A cluster with 500 nodes, 5,000 guests and 5,000 users, for the pages of the console.
 *
 * Real: one agent with the roles that the pages ask, the guests, users, routes and the pool in its log, and all that it
 * answers about them. No guest runs.
 *
 * Made up, and given to the browser in place of the agent's answers: 499 nodes, which are copies of the real one; a day
 * of history; and an application with a shadow, which would need running containers.
 */
import { createHash } from 'node:crypto'
import type { Reply } from '@hivemind/api'
import { type AppStatus, DEPLOYER, HISTORY_SLOT_MS, type RouteHistoryRow, type ShadowReport } from '@hivemind/contracts'
import type { Page } from 'playwright-core'
import { freePort, type Node, type Site, until } from '../rig/index.ts'
import { localSettings } from '../rig/steps/local-settings.ts'

export const NODES = 500
export const GUESTS = 5_000
export const USERS = 5_000
export const ROUTES = 3
export const ROUTE = 'shop-0.example.com'
const ROLES = ['placement', 'ssh-proxy', 'nginx', 'fleet', DEPLOYER, 'certificates']
const BATCH = 500
const SLOW = { deadlineMs: 180_000 }

const times = <Item>(length: number, make: (at: number) => Item): Item[] => Array.from({ length }, (_, at) => make(at))

/** As long as those of replicas, so that the list is too long for one message of its role. */
export const guestName = (at: number): string => `billing-and-invoices.background-worker-of-the-night.17.${at}`

const KEY_HEAD = Buffer.from('\0\0\0\x0bssh-ed25519\0\0\0\x20')
const keyOf = (at: number): string =>
  `ssh-ed25519 ${Buffer.concat([KEY_HEAD, createHash('sha256').update(String(at)).digest()]).toString('base64')}`

export async function fillCluster(site: Site, { client }: Node): Promise<void> {
  const resources = [
    ...times(ROUTES, at => `shop-${at}.example.com`).map(host => ({
      kind: 'route',
      name: host,
      definition: { host, to: ['service:shop'] }
    })),
    {
      kind: 'pool',
      name: 'web',
      definition: { provider: 'local', region: 'here', size: 'process', image: 'installed', maximum: 0, budget: 20_000 }
    },
    ...times(GUESTS, at => ({ kind: 'vm', name: guestName(at), definition: {} })),
    ...times(USERS, at => ({
      kind: 'user',
      name: `user-${at}`,
      definition: { keys: [keyOf(at)], groups: ['staff'], quota: '50GB/month' }
    }))
  ]
  for (let from = 0; from < resources.length; from += BATCH) {
    const body = { resources: resources.slice(from, from + BATCH) }
    const { items } = await client.call('resource-batch', { body }, SLOW)
    const refused = items.find(({ outcome }) => outcome === 'refused')
    if (refused !== undefined) throw new Error(JSON.stringify(refused))
  }
  // Only now, so that they read the resources at once, and do not work on each step.
  for (const at of ROLES) {
    const config = localSettings(at, await freePort(), site.directory)
    await client.call('role-enable', { body: { source: { type: 'package', at }, config } }, SLOW)
  }
  for (const [name, ask, count] of [
    ['placement', 'vm-list', GUESTS],
    ['ssh-proxy', 'user-list', USERS],
    ['accounts', 'user-usage', USERS],
    ['nginx', 'route-list', ROUTES],
    ['fleet', 'pool-list', 1]
  ] as const) {
    await until(`the whole answer to ${ask}`, async () => {
      const {
        item: { answer, fromLog }
      } = await client.call('role-look', { params: { name, ask } }, SLOW)
      return fromLog !== true && Array.isArray(answer) && answer.length === count
    })
  }
}

const history = <Slot>(slotMs: number, make: (at: string, load: number) => Slot): Slot[] =>
  times(288, slot =>
    make(
      new Date((Math.floor(Date.now() / slotMs) - 287 + slot) * slotMs).toISOString(),
      Math.round(100 + 80 * Math.sin(slot / 46))
    )
  )

const traffic = (at: string, load: number): RouteHistoryRow => ({
  route: ROUTE,
  at,
  requests: 300 * load,
  perSecond: load,
  errors: 6 * load,
  limited: 0,
  meanMs: 7,
  medianMs: 7,
  p99Ms: 7,
  baselineMs: 5,
  times: { 5: 300 * load }
})

const SHOP: AppStatus = {
  app: 'shop',
  version: 3,
  state: 'canary',
  wanted: 3,
  serving: 2,
  services: [{ service: 'web', image: 'web', imageSource: 'shop:3', state: 'canary', ready: 40, wanted: 50, note: '' }],
  replicas: times(100, at => ({
    name: guestName(at),
    service: 'web',
    revision: `shop.web.${2 + (at % 2)}`,
    node: '',
    note: '',
    state: at < 80 ? 'serving' : 'starting',
    restarts: 0,
    memoryKills: 0,
    memoryLimit: ''
  })),
  exposed: [{ service: 'web', at: `${ROUTE}/`, port: 80, to: 'everybody' }],
  releases: (['canary', 'serving', 'retired'] as const).map((state, at) => ({
    release: 3 - at,
    state,
    origin: 'apply',
    author: 'person:ann',
    at: new Date().toISOString(),
    changed: ['web'],
    verdict: at === 0 ? 'same' : '',
    reason: '',
    replica: '',
    commit: `${at}c0ffee-dirty`,
    message: 'Redesign the cart'
  }))
}

const REPORT: ShadowReport = {
  verdict: 'different',
  reason: '12 of 900 answers differ',
  needed: 3_000,
  compared: 900,
  differing: 12,
  unsteady: 0,
  checking: 0,
  dropped: 0,
  writes: 0,
  lostWrites: 0,
  noise: ['time'],
  times: {},
  balancers: ['a'],
  behind: [],
  problems: [],
  skippedWrites: 40,
  waiting: 3,
  unjudged: 0,
  healthChecks: 20,
  extraRequests: 920,
  unjudgedFields: [],
  slowerPaths: [],
  paths: [{ path: 'GET /cart', requests: 903, compared: 900, slower: 0 }],
  differences: [
    { path: 'GET /cart', field: 'price', differing: 12, confirmed: 12, noise: 0, unjudged: 0, judgement: 'different' }
  ]
}

/** By the name of the ask. */
const ANSWERS: Readonly<Record<string, unknown>> = {
  'app-list': [{ ...SHOP, services: 1, replicas: '40/50', exposed: `${ROUTE}/` }],
  'app-show': SHOP,
  'app-jobs': [{ service: 'report', schedule: '0 3 * * *', timeZone: 'UTC', next: new Date().toISOString() }],
  'app-runs': [],
  'app-env-list': [
    { name: 'PAYMENT_PROVIDER_WEBHOOK_SIGNING_SECRET_KEY', author: 'person:ann', at: new Date().toISOString() }
  ],
  'app-logs': { selection: { app: 'shop' }, nodes: [{ on: 'a', name: 'a', reachable: true, hasReplicas: true }] },
  'shadow-list': [{ name: 'shop', route: ROUTE, to: 'service:next', state: 'copying', verdict: REPORT.verdict }],
  'shadow-report': REPORT,
  'scale-load': history(HISTORY_SLOT_MS, (at, load) => ({
    at,
    load,
    forecast: load + 5,
    capacity: 200,
    machines: 4,
    decisions: load === 100 ? [{ at, index: 1, change: 'create 1', reason: 'it is slow' }] : []
  }))
}

function manyMembers(real: Reply<'member-list'>): Reply<'member-list'> {
  const copies = real.items.flatMap(member =>
    times(NODES - 1, at => ({
      ...member,
      id: `${member.id.slice(0, -3)}${at}`,
      name: `node-${at}`,
      raft: 'none' as const,
      draining: at % 60 === 7,
      condition: at % 90 === 50 ? ('unreachable' as const) : ('alive' as const),
      tags: { pool: at < 400 ? 'web' : 'batch' }
    }))
  )
  return { ...real, items: [...real.items, ...copies] }
}

/** Put what is made up in place of the agent's answers. */
export async function addMadeUp(page: Page, { client }: Node): Promise<void> {
  const members = JSON.stringify(manyMembers(await client.call('member-list', {}, SLOW)))
  await page.route('**/v1/members', route => route.fulfill({ body: members }))
  for (const [ask, answer] of Object.entries(ANSWERS))
    await page.route(`**/asks/${ask}?*`, route => route.fulfill({ json: { item: { answer } } }))
  const lines = times(1_000, at => ({ time: new Date().toISOString(), replica: guestName(at), text: 'GET /cart 200' }))
  await page.route('**/hypervisor/asks/app-logs?*', route => route.fulfill({ json: { item: { answer: lines } } }))
  await page.route('**/asks/route-history?*', route => {
    const slots = history(route.request().url().includes('lastSeconds') ? 10_000 : HISTORY_SLOT_MS, traffic)
    const value = route.request().url().includes(ROUTE) ? slots : slots.slice(-1)
    return route.fulfill({ json: { item: { answers: [{ node: 'a', value }] } } })
  })
}
