/**
 * Goal: whichever node is killed, and at whichever step of creating or deleting a machine, none is left over, none is
 * created twice, and none is deleted while somebody is connected. Method: a real cluster on a fake provider whose
 * machines are real agents. In each round the pool grows and shrinks by one, and kill -9 hits one step.
 *
 * FLEET_ROUNDS sets the number of rounds, and FLEET_FIRST the first one.
 *
 * Roles: fleet.
 */
import t from 'tap'
import { until } from '../rig/index.ts'
import { machinesOf, startPool } from './real-machines.ts'

const ROUNDS = Number(process.env['FLEET_ROUNDS'] ?? 2)
const FIRST = Number(process.env['FLEET_FIRST'] ?? 0)
/** Requests to the provider, and states of a machine in the log. */
const STEPS = [
  'after POST',
  'after DELETE',
  'wanted',
  'requested',
  'before POST',
  'booting',
  'joined',
  'ready',
  'draining',
  'before DELETE',
  'deleting',
  'after GET'
]
const STATES = ['wanted', 'requested', 'booting', 'joined', 'ready', 'draining', 'deleting']

const { site, cloud } = await startPool(t, 'abc')

/** Kill the holder or the leader at a step, once. @returns a function that waits until it is back */
function killAt(step: string, victim: 'holder' | 'leader'): () => Promise<void> {
  const done = Promise.withResolvers<void>()
  let armed = true
  const strike = async (): Promise<void> => {
    if (!armed) return
    armed = false
    const node = await (victim === 'leader' ? site.leader() : site.holder('fleet'))
    await node.restart().then(done.resolve, done.reject)
  }
  cloud.provider.interrupt = async reached => {
    if (reached === step) await strike()
  }
  const watch = async (): Promise<void> => {
    const known = (await machinesOf(site)).map(({ name }) => name)
    for (let wasThere = false; armed;) {
      const added = (await machinesOf(site)).find(({ name }) => !known.includes(name))
      // A short state may be over before it is seen.
      const isReached = added === undefined ? wasThere : STATES.indexOf(added.state) >= STATES.indexOf(step)
      wasThere ||= added !== undefined
      if (isReached) await strike()
      else await new Promise(resolve => setTimeout(resolve, 20))
    }
  }
  if (STATES.includes(step)) watch().catch(done.reject)
  return async () => await done.promise
}

t.test('a killed holder or leader leaves no orphan, no duplicate and no dead node', async t => {
  const [first] = await cloud.settled(1)
  for (let round = FIRST; round < FIRST + ROUNDS; round++) {
    const started = Date.now()
    const [step = '', victim] = [STEPS[round % STEPS.length], round % 3 === 2 ? 'leader' : 'holder'] as const
    const back = killAt(step, victim)
    cloud.connect(first?.name ?? '', 8)
    const grown = await until(
      'a second machine',
      async () => (await machinesOf(site)).find(({ name, state }) => name !== first?.name && state === 'ready'),
      180_000
    )
    cloud.connect(grown.name, 2)
    cloud.connect(first?.name ?? '', 3)
    await until('the drain', async () => (await machinesOf(site)).some(({ state }) => state === 'draining'), 180_000)
    cloud.connect(grown.name, 0)
    await back()
    await cloud.settled(1)
    t.comment(`round ${round}: ${victim} killed at "${step}", ${Math.round((Date.now() - started) / 1_000)} s`)
  }
  t.equal(new Set(cloud.created).size, cloud.created.length, 'no machine is created twice')
  t.same(cloud.deletedInUse, [])
})

t.test('a pool with machines cannot be renamed, at any node', async t => {
  await cloud.settled(1)
  for (const node of ['a', 'b', 'c']) {
    const { code, stderr } = await site.node(node).try('resource change pool/px --name other')
    t.not(code, 0)
    t.match(stderr, /renaming pool px would delete its machines/)
  }
})

t.test('a pool that must shrink cancels a refused order, and keeps the machine that works', async t => {
  const [working] = await cloud.settled(1)
  const resize = async (size: string): Promise<unknown> =>
    await site.a.run('pool change px --minimum', size, '--maximum', size)
  const staying = async (): Promise<readonly string[]> =>
    (await machinesOf(site)).filter(({ state }) => /wanted|requested|ready/.test(state)).map(({ name }) => name)
  cloud.provider.soldOut.add('cx22 in fsn1')
  await resize('2')
  await until('the order', async () => (await staying()).length === 2)
  await resize('1')
  await until('the decision', async () => (await staying()).length === 1)
  t.same(await staying(), [working?.name])
})
