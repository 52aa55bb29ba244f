/** Fills a cluster of one node through the API and the commands, as its users would over time. */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { Client } from '@hivemind/api'
import { API_LIMITS, newAccessToken } from '@hivemind/api/internal'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import { dockerArchive } from '../../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { freePort, type Site } from '../../../test/rig/index.ts'
import { localSettings } from '../../../test/rig/steps/local-settings.ts'
import { userTable } from '../../../test/rig/steps/user-imports.ts'

const LARGE = {
  events: 1_000_000,
  resources: 100_000,
  users: 10_000,
  tokens: 2_000,
  tasks: 4_000,
  records: 9_000,
  routes: 200,
  applications: 20
}
export type Counts = typeof LARGE

/** @param scale - 1 for the large state */
export const countsOf = (scale: number): Counts =>
  Object.fromEntries(Object.entries(LARGE).map(([name, count]) => [name, Math.ceil(count * scale)])) as Counts

const ROLES = SHIPPED_ROLES.map(({ name }) => name)
const CHORES = fileURLToPath(new URL('./chores.ts', import.meta.url))
export const PATIENT = { deadlineMs: 600_000 }

const numbers = (count: number): number[] => Array.from({ length: count }, (_, at) => at)

async function inBatches(count: number, size: number, send: (batch: number[]) => Promise<unknown>): Promise<void> {
  for (let first = 0; first < count; first += size)
    await send(numbers(Math.min(size, count - first)).map(at => first + at))
}

export const tokenNamed = (name: string) => ({
  kind: 'access-token',
  name,
  definition: { hash: newAccessToken(name).hash, permission: 'viewer', owner: '', expiresAt: Date.now() + 90 * 864e5 }
})

export const composeFile = (site: Site, name: string, version: number): string =>
  site.write(
    `${name}.yaml`,
    JSON.stringify({
      name,
      services: { web: { image: 'box', command: ['/bin/busybox', String(version)], deploy: { replicas: 0 } } }
    })
  )

async function enableRoles(site: Site): Promise<void> {
  const { client } = site.a
  for (const name of ROLES) {
    const config = localSettings(name, await freePort(), site.directory)
    const body = { source: { type: 'package', at: name } as const, config, members: ['a'] }
    await client.call('role-enable', { body }, PATIENT)
  }
  await client.call('role-enable', { body: { source: { type: 'path', at: CHORES }, members: ['a'] } }, PATIENT)
  for (const name of [...ROLES, 'chores']) await site.holder(name)
}

async function addResources(client: Client, { resources, tokens }: Counts): Promise<void> {
  await client.call('kind-define', { body: { name: 'item', schema: { type: 'object' } } })
  await inBatches(resources, API_LIMITS.batchEventsMax, async batch => {
    const items = batch.map(number => ({ kind: 'item', name: `item-${number}`, definition: { number } }))
    await client.call('resource-batch', { body: { resources: items } }, PATIENT)
  })
  await inBatches(tokens, 16, batch =>
    Promise.all(batch.map(at => client.call('resource-create', { body: tokenNamed(`token-${at}`) }, PATIENT)))
  )
}

async function addApplications(site: Site, count: number): Promise<void> {
  const busybox = { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') } as const
  await site.run('image import box', site.write('box.tar', dockerArchive({}, [[busybox]])))
  await inBatches(count, 4, batch =>
    Promise.all(batch.map(at => site.run('apply --yes -f', composeFile(site, `app-${at}`, 1))))
  )
}

export async function fill(site: Site, counts: Counts, report: (step: string) => void): Promise<void> {
  const { client } = site.a
  const routes = numbers(counts.routes).map(at => [`site-${at}.test`, { to: ['redirect:https://example.test'] }])
  const steps: Record<string, () => Promise<unknown>> = {
    roles: () => enableRoles(site),
    applications: () => addApplications(site, counts.applications),
    routes: () =>
      site.run(
        'apply -f',
        site.write('routes.yaml', JSON.stringify({ hivemind: 1, source: 'routes', routes: Object.fromEntries(routes) }))
      ),
    records: () => {
      const lines = numbers(counts.records).map(at => `host-${at}.hive.internal. 60 IN A 10.0.${at >> 8}.${at & 255}\n`)
      return site.run('dns import', site.write('records.zone', lines.join('')))
    },
    users: () => site.run('user import -', { input: userTable('user-', counts.users) }),
    resources: () => addResources(client, counts),
    tasks: () =>
      inBatches(counts.tasks, 16, batch => {
        const body = { role: 'chores', action: 'wait', queue: 'waiting' }
        return Promise.all(batch.map(at => client.call('task-add', { body: { ...body, id: `task-${at}` } }, PATIENT)))
      }),
    events: () =>
      inBatches(counts.events, API_LIMITS.batchEventsMax, async batch => {
        const events = batch.map(number => ({ type: 'bench.write', payload: { number } }))
        await client.call('log-append', { body: { events } }, PATIENT)
      })
  }
  for (const [name, step] of Object.entries(steps)) {
    const startMs = performance.now()
    await step()
    report(`${name} in ${((performance.now() - startMs) / 1_000).toFixed(1)} s`)
  }
}
