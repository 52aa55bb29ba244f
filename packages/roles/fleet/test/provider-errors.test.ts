/** An error of a provider is a problem of its pools, and no failure of the role. */
import { ProviderError } from '@hivemind/clouds'
import t from 'tap'
import { scaledMachine } from '../src/scaler.ts'
import { selectView } from '../src/view.ts'
import { makeFleet, rowOf, START } from './web-fleet.ts'

const MACHINE = { pool: 'gone', provider: 'hetzner', state: 'deleting', since: START, instance: '7', price: 400 }

/** Let one listing fail, and see what the role says just afterwards. */
async function afterError(error: Error, { cluster, provider, world, follow } = makeFleet()) {
  await follow(0, 4)
  provider.interrupt = () => {
    provider.interrupt = () => {}
    throw error
  }
  world.now += 10_000
  cluster.setSecret('fleet-user-data', '{{token}}') // Reconciles again, as its timer does in production.
  await cluster.settled()
  return {
    failures: cluster.said.flatMap(event => (event.type === 'failed' ? event.message : [])),
    problems: (await cluster.problems()).map(({ type, object }) => `${type} ${object}`)
  }
}

t.test('an error of the provider is reported once, as a problem of the pool', async t => {
  t.strictSame(await afterError(new ProviderError('401')), { failures: [], problems: ['provider-refuses pool/web'] })
})

t.test('the machines of a removed pool have that problem too', async t => {
  const fleet = makeFleet({}, rowOf('machine', 'gone-1', MACHINE))
  fleet.provider.instances.set('7', { id: '7', machine: 'gone-1', cluster: 'C1' })
  Object.assign(fleet.provider, { async delete() {} })
  const { problems } = await afterError(new ProviderError('401'), fleet)
  t.strictSame(problems, ['provider-refuses pool/gone', 'provider-refuses pool/web'])
})

t.test('any other error makes the role fail', async t => {
  t.match((await afterError(new Error('a bug'))).failures, [/a bug/])
})

t.test('a refused machine is marked until an order succeeds', async t => {
  const { cluster, world, follow } = makeFleet()
  const lastMark = () =>
    cluster.written
      .flatMap(({ fact }) => (fact.type === 'resource-changed' && fact.body.name.startsWith('web-') ? fact.body : []))
      .at(-1)?.tags['hivemind-obstacle']
  world.soldOut = 'cx22'
  t.same([await follow(0, 2), lastMark()], [0, 'refused'])
  world.soldOut = ''
  t.same([await follow(0, 8), lastMark()], [1, undefined])
})

t.test('the policy reads the mark of a machine, or the reason that an earlier release has written', async t => {
  const cases = [
    ['wanted', 'other words', 'refused', true],
    ['joined', 'other words', 'unreached', true],
    ['wanted', 'refused: sold out', null, true],
    ['joined', 'not reached: port 22', null, true],
    ['wanted', 'too few free connections', null, false],
    ['joined', 'an earlier release has kept the mark', 'refused', false]
  ] as const
  for (const [state, reason, mark, expected] of cases) {
    const tags = mark === null ? {} : { 'hivemind-obstacle': mark }
    const resources = [{ ...rowOf('machine', 'gone-1', { ...MACHINE, state, reason }), tags }]
    const view = selectView({ members: [], feeds: [], resources } as unknown as Parameters<typeof selectView>[0])
    t.same(
      view.machines.map(one => scaledMachine(one, view).refused),
      [expected],
      `${state}: ${reason}`
    )
  }
})
