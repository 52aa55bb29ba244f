/** What the runtime options of a service mean for its rollout, in the model of a cluster. */
import { replicaFields, SHARED_DISKS } from '@hivemind/contracts'
import t from 'tap'
import { ROUTE, revisionsOf, rollOut, serving, version } from '../model/shop.ts'

t.test('the defaults of Docker come with the next revision, and a size ends the growth of a volume', async t => {
  const volume = { name: 'data', path: '/data' }
  const model = await serving({ db: { volumes: [volume] } })
  const definitionOf = (name: string): unknown => model.log.find('vm', name)?.definition
  t.match(definitionOf('shop.db.1.1'), { memoryMiB: 512, grows: undefined, replica: { sharesMemory: undefined } })
  t.match(definitionOf('volume.shop_data'), { grows: undefined })
  await rollOut(model, { db: { volumes: [volume], runtime: {}, ...version(2) } })
  t.match(definitionOf('shop.db.2.1'), { memoryMiB: 128, grows: true, replica: { sharesMemory: true } })
  t.match(definitionOf('volume.shop_data'), { grows: true })
  await rollOut(model, { db: { volumes: [{ ...volume, sizeMiB: 16 }], runtime: {} } })
  t.match(definitionOf('volume.shop_data'), { grows: undefined, disks: [{ sizeMiB: 2_048 }] })
})

t.test('after the upgrade, new replicas share a disk unless they have a size or a volume', async t => {
  const web = { runtime: {} }
  const model = await serving({ old: web }, 0)
  model.snapshots.capabilities = [SHARED_DISKS]
  const sized = { ...web, container: { diskMiB: 1_024 } }
  const db = { ...web, volumes: [{ name: 'data', path: '/data' }] }
  await rollOut(model, { old: web, web, sized, db })
  const groups = ['old.1', 'web.2', 'sized.2', 'db.2'].map(
    name => replicaFields.parse(model.log.find('vm', `shop.${name}.1`)?.definition['replica']).diskGroup
  )
  t.strictSame(groups, [undefined, 'app/shop', undefined, undefined])
})

t.test('a service in the network of its node stops before it starts again', async t => {
  const web = { networks: [], runtime: { hostNetwork: true as const } }
  const model = await serving({ web }, 0)
  await rollOut(model, { web: { ...web, ...version(2) } })
  t.match(model.events, [/^(stop|end).* shop\.web\.1/, /^start shop\.web\.2/])
})

t.test('services that share a network namespace are updated together', async t => {
  const runtime = { networkOf: 'vpn' }
  const services = (number: number) => ({
    vpn: { runtime, routes: [ROUTE], ...version(number) },
    web: { runtime, networks: [], dependsOn: [{ service: 'vpn', condition: 'started' as const }], ...version(number) }
  })
  const model = await serving(services(1), 0)
  await rollOut(model, services(2))
  t.same(revisionsOf(model), ['shop.vpn.2', 'shop.web.2'])
})
