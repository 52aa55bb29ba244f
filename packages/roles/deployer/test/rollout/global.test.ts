/** Goal: a global service has one replica on each eligible node, whatever the nodes and the releases do. */
import t from 'tap'
import type { Draft } from '../model/client.ts'
import { ROUTE, rollOut, serving, version } from '../model/shop.ts'

const WEB: Draft = { runtime: { global: true }, routes: [ROUTE] }
const on = (nodes: string, revision = 1): string[] => [...nodes].map(node => `shop.web.${revision} on ${node}`)

t.test('the replicas of a global service follow the nodes that join, drain, fail and leave', async t => {
  const model = await serving({ web: WEB })
  const settle = async (): Promise<readonly string[]> => await model.wait(60_000).then(() => model.running)
  t.same(model.running, on('abc'))
  model.addNode('d')
  model.node('a').isDraining = true
  t.same([await settle(), model.balancer.failed], [on('bcd'), 0])
  model.node('a').isDraining = false
  model.node('b').cutPower(model.now)
  t.same([await settle(), model.problems], [on('acd'), []])
  model.node('b').downSince = null
  model.nodes.pop()
  t.same([await settle(), model.replicas.length], [on('abc'), 3])
})

t.test('the last replica of a global service stays on a drained node', async t => {
  const model = await serving({ web: WEB })
  for (const node of model.nodes) node.isDraining = true
  await model.wait(60_000)
  t.same([model.running.length, model.balancer.failed], [1, 0])
  t.match(model.problems, [{ type: 'replicas-missing', cause: /no node is eligible/ }])
})

t.test('a service becomes global, is updated and becomes replicated again, and no request fails', async t => {
  const model = await serving({ web: { routes: [ROUTE] } })
  const releases = [
    [WEB, on('abc', 2)],
    [{ ...WEB, ...version(3) }, on('abc', 3)],
    [{ routes: [ROUTE] }, on('a', 4)]
  ]
  for (const [web, running] of releases as Array<[Draft, string[]]>) {
    await rollOut(model, { web })
    await model.wait(10_000)
    t.same([model.running, model.balancer.failed], [running, 0])
  }
})

t.test('a global service with the host network stops before its new revision starts', async t => {
  const web: Draft = { runtime: { global: true, hostNetwork: true }, networks: [] }
  const model = await serving({ web }, 0)
  await rollOut(model, { web: { ...web, ...version(2) } })
  t.same(model.events.map(event => event.split(' ')[0]).join(), 'end,end,end,start,start,start')
  model.addNode('d')
  await model.wait(30_000)
  t.same(model.running, on('abcd', 2))
})

t.test('a release whose constraints match no node is rolled back', async t => {
  const model = await serving({ web: WEB }, 0)
  await rollOut(model, { web: { ...WEB, container: { nodeTags: 'zone=moon' } } })
  t.same([model.client.app.rollout?.failure?.reason, model.running], ['no node is eligible for it', on('abc')])
})
