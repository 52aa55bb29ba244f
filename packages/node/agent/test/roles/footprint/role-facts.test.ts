/** Which services of a role an update waits for, and what becomes of instances at a restart and at a boot. */
import { join } from 'node:path'
import { SERVICES } from '@hivemind/role/protocol'
import t, { type Test } from 'tap'
import { until } from '../../../../../../test/rig/until.ts'
import { RoleFacts } from '../../../src/roles/footprint/role-facts.ts'
import { type Facts, fitInstances, SavedInstances } from '../../../src/roles/footprint/saved-instances.ts'
import type { RoleCaller } from '../../../src/roles/requests/role-requests.ts'

const caller = { role: { id: 'nginx', revision: 1, publishes: [SERVICES] } } as unknown as RoleCaller
const instance = { port: 80, protocol: 'tcp', tags: [], accepting: true, standby: false }
const registered = { 'service/wiki': { port: 81, health: 'passing' } }

const healthIn = (facts: Facts): string =>
  Object.entries(facts)
    .map(([key, fact]) => `${key.split('/')[1]} ${Object(fact).health}`)
    .sort()
    .join(', ')

function startAgent(directory: string, bootId: string) {
  const saved = new SavedInstances(directory, bootId)
  let published = saved.readMerged()
  const facts = new RoleFacts({
    file: join(directory, 'served'),
    saved,
    isOnline: () => true,
    log: { warn: () => {} },
    publish: (_topic, all) => {
      published = all
    }
  })
  const health = (): string => healthIn(published)
  return { facts, health, flushed: async () => await until(() => healthIn(saved.readMerged()) === health()) }
}

/** @returns the data directory of an agent that has offered one service and published another */
async function usedDirectory(t: Test): Promise<string> {
  const directory = t.testdir({ roles: {} })
  const { facts, flushed } = startAgent(directory, 'first')
  facts.serve(caller, { service: 'web', instance })
  facts.publish('host', SERVICES, registered)
  await flushed()
  return directory
}

t.test('an instance with "yields" is not offered to balancers for admission', async t => {
  const { facts, flushed } = startAgent(t.testdir({ roles: {} }), 'first')
  facts.serve(caller, { service: 'web', instance: { ...instance, yields: true } })
  facts.serve(caller, { service: 'shop', instance })
  t.same(facts.offered('nginx'), [{ service: 'shop', port: 80 }])
  await flushed()
})

t.test('after a restart of the agent, the instances of a role stay until that role publishes', async t => {
  const { facts, health, flushed } = startAgent(await usedDirectory(t), 'first')
  t.equal(health(), 'web passing, wiki passing')
  facts.update()
  t.equal(health(), 'web passing, wiki passing')
  facts.publish('host', SERVICES, {})
  t.equal(health(), 'web passing')
  await flushed()
})

t.test('after a boot, each instance fails until its role offers it again, even if the agent restarts', async t => {
  const directory = await usedDirectory(t)
  const booted = startAgent(directory, 'second')
  t.equal(booted.health(), 'web failing, wiki failing')
  booted.facts.publish('host', SERVICES, registered)
  t.equal(booted.health(), 'web failing, wiki passing')
  await booted.flushed()

  const { facts, health, flushed } = startAgent(directory, 'second')
  facts.update()
  t.equal(health(), 'web failing, wiki passing')
  facts.serve(caller, { service: 'web', instance })
  t.equal(health(), 'web passing, wiki passing')
  await flushed()
})

for (const order of [
  ['host', 'hypervisor'],
  ['hypervisor', 'host']
] as const) {
  t.test(`a registration with the ID of a replica loses if ${order[0]} publishes first`, async t => {
    const directory = t.testdir({ roles: {} })
    const { facts, health } = startAgent(directory, 'first')
    const of = { host: { health: 'failing', registered: true }, hypervisor: { health: 'passing' } }
    for (const role of order) facts.publish(role, SERVICES, { 'service/shop/r1': of[role] })
    t.equal(health(), 'shop passing')
    await until(() => Object.keys(new SavedInstances(directory, 'first').read().published).length === 2)
    t.equal(startAgent(directory, 'first').health(), 'shop passing', 'also after a restart')
  })
}

t.test('instances that exceed the topic lose their reasons first, and then the last ones are left out', async t => {
  const bare = { health: 'failing', tags: ['x'.repeat(200)] }
  const failing = { ...bare, reason: 'x'.repeat(100) }
  const facts = { a: failing, b: failing }
  t.strictSame(fitInstances(facts, 1_024), facts)
  t.strictSame(fitInstances(facts, 512), { a: bare, b: bare })
  t.strictSame(fitInstances(facts, 256), { a: bare })
  t.strictSame(fitInstances({ a: 1, b: 2, c: 3 }, 256), { a: 1, b: 2 }, 'the number of facts has a limit too')
})
