/** Goal: the disks of earlier refreshes become due for deletion only when the services work with the new data. */
import { replacedIn } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import type { Drafts } from '../model/client.ts'
import type { Model } from '../model/model.ts'
import { rollOut, serving } from '../model/shop.ts'

const CHECKED = { container: { healthCheck: { command: ['check'] } } }
const DB = { ...CHECKED, volumes: [{ name: 'data', path: '/data' }] }
const COPY: Drafts = { db: DB, web: { ...CHECKED, dependsOn: [{ service: 'db', condition: 'started' }] } }

const volumeOf = ({ log }: Model) => log.find('vm', 'volume.shop_data') as ResourceRow

async function copy(): Promise<Model> {
  const model = await serving(COPY, 0)
  model.client.order({ copyOf: 'source' })
  return model
}

/** The end of a switch: the volume has its history, and its replica is made anew. */
function refresh(model: Model, services: readonly string[]): void {
  const discards = { ids: ['V1'], services, isDue: false }
  model.log.change(volumeOf(model), { replaced: { set: 'last', at: 1, ids: ['V2', 'V1'], discards } })
  for (const row of model.replicas.filter(({ name }) => name.startsWith('shop.db.'))) model.log.remove(row)
}

async function isDue(model: Model): Promise<boolean | undefined> {
  await model.wait(120_000)
  return replacedIn(volumeOf(model))?.discards?.isDue
}

function failChecks(model: Model, fails: boolean): void {
  for (const node of model.nodes) node.failsChecks = fails
}

t.test('nothing is due while a service fails with the new data', async t => {
  const model = await copy()
  failChecks(model, true)
  refresh(model, ['db', 'web'])
  t.equal(await isDue(model), false)
  failChecks(model, false)
  t.equal(await isDue(model), true)
})

const WAYS_OUT: Readonly<Record<string, (model: Model) => unknown>> = {
  stopped: ({ client }) => client.order({ stopped: ['db', 'web'] }),
  'scaled to zero': ({ client }) => client.order({ scale: { db: 0, web: 0 } }),
  removed: async model => await rollOut(model, { other: {} })
}

for (const [way, leave] of Object.entries(WAYS_OUT)) {
  t.test(`a refresh has not succeeded because its failing services are ${way}`, async t => {
    const model = await copy()
    failChecks(model, true)
    refresh(model, ['db', 'web'])
    await model.wait(10_000)
    await leave(model)
    t.equal(await isDue(model), false)
  })
}

t.test('the refresh of a copy that was stopped before needs no start', async t => {
  const model = await copy()
  model.client.order({ stopped: ['db', 'web'] })
  await model.wait(10_000)
  refresh(model, [])
  t.equal(await isDue(model), true)
})

t.test('nothing is due while a dependent fails its test after the change of its peer', async t => {
  const model = await copy()
  for (const one of model.containers) one.lacksPeers = one.revision.startsWith('shop.web.')
  refresh(model, ['db', 'web'])
  t.equal(await isDue(model), false)
})
