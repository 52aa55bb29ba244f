/** An application with every kind of service: a database, a migration, a web server with a route, and a worker. */

import type { Draft, Drafts } from './client.ts'
import { Model } from './model.ts'

export const ROUTE = { host: 'shop.example.com', port: 8000, test: 'GET /healthz' }

/** Another revision of a service, which does the same. */
export const version = (number: number): Draft => ({ container: { command: [String(number)] } })

export const uploads = (isConcurrent: boolean): Draft => ({
  volumes: [{ name: 'uploads', path: '/uploads', ...(isConcurrent && { concurrent: true }) }]
})

export const shop = ({ db, migrate, web, worker }: Drafts = {}): Drafts => ({
  db: { volumes: [{ name: 'data', path: '/data' }], ...db },
  migrate: { job: true, dependsOn: [{ service: 'db', condition: 'healthy' }], ...migrate },
  web: { replicas: 3, routes: [ROUTE], dependsOn: [{ service: 'migrate', condition: 'completed' }], ...web },
  worker: { dependsOn: [{ service: 'db', condition: 'started' }], ...worker }
})

/** What runs when its first release serves. */
export const FIRST = ['shop.db.1 on a', 'shop.web.1 on a', 'shop.web.1 on b', 'shop.web.1 on c', 'shop.worker.1 on a']

/** The first release serves, under load. */
export async function serving(drafts: Drafts = shop(), load = 20): Promise<Model> {
  const model = new Model()
  model.client.apply(drafts)
  await model.reach('done')
  model.load = load
  await model.wait(10_000)
  model.events.length = 0
  return model
}

export async function rollOut(model: Model, drafts: Drafts): Promise<number> {
  model.client.apply(drafts)
  return await model.reach('done')
}

export const revisionsOf = ({ running }: Model): readonly string[] => [
  ...new Set(running.map(text => text.split(' ')[0] ?? ''))
]
export const startsOf = ({ events }: Model): readonly string[] => events.filter(text => text.startsWith('start '))
export const routeOf = ({ log }: Model, name = ROUTE.host) => log.find('route', name)?.definition

/** The first release serves, and its volumes have a backup schedule. */
export async function backedUp(drafts: Drafts = shop()): Promise<Model> {
  const model = new Model()
  model.client.backups = { data: 'hourly', uploads: 'hourly' }
  await rollOut(model, drafts)
  model.events.length = 0
  return model
}

/** A migration passes while the bucket is down, and the node gives up its snapshot. */
export async function dropSnapshot(model: Model): Promise<void> {
  const { snapshots } = model
  snapshots.isBucketUp = false
  await rollOut(model, shop({ migrate: version(2) }))
  for (const { row } of snapshots.all)
    snapshots.facts['a'] = { [row.id.toLowerCase()]: { state: 'dropped', reason: 'no space' } }
  await model.wait(1_000)
}
