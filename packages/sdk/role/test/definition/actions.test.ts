/** Actions run in parallel with everything else, return a result, and end with the fence. */
import t from 'tap'
import { z } from 'zod'
import { harness } from '../../src/harness.ts'
import { defineRole } from '../../src/index.ts'

const role = defineRole({
  name: 'store',
  version: '1.0.0',
  holders: 'every',
  proposes: { events: ['filled'] },
  config: z.object({ unit: z.string().default('litres') }),
  select: () => 0,
  reconcile() {},
  actions: {
    fill: {
      about: 'fills it',
      input: z.object({ by: z.number().min(1) }),
      async run({ by }, { config, propose, attempt }) {
        await propose({ type: 'event-appended', body: { event: 'filled', payload: by.toFixed(1) } })
        return { text: `${by} ${config.unit}`, attempt }
      }
    },
    spill: {
      input: z.object({}),
      run() {
        throw new Error('there is nothing in it')
      }
    },
    pay: {
      input: z.object({}),
      repeatable: false,
      run: async (_input, { signal }) =>
        await new Promise((_resolve, reject) => {
          signal.addEventListener('abort', () => reject(new Error('aborted')))
        })
    },
    tell: { input: z.object({ bytes: z.int() }), run: ({ bytes }) => 'x'.repeat(bytes) }
  }
})

t.test('the manifest lists the actions', async t => {
  t.same(role.manifest.actions.slice(0, 3), [
    { name: 'fill', about: 'fills it', repeatable: true },
    { name: 'spill', about: '', repeatable: true },
    { name: 'pay', about: '', repeatable: false }
  ])
})

t.test('an action returns its result, or the reason why it failed', async t => {
  const cluster = harness(role).grant()
  t.same(await cluster.act('fill', { by: 2 }, { attempt: 3 }), {
    outcome: 'done',
    result: { text: '2 litres', attempt: 3 },
    problem: ''
  })
  t.match(cluster.written, [{ fact: { body: { event: 'filled', payload: '2.0' } } }])
  t.same(await cluster.act('spill'), { outcome: 'failed', result: null, problem: 'there is nothing in it' })
  t.match(await cluster.act('fill', { by: 0 }), { outcome: 'failed', problem: /fill: by: / })
  t.match(await cluster.act('drain'), { outcome: 'failed', problem: 'there is no action "drain"' })
  t.match(await cluster.act('tell', { bytes: 2_000 }), { outcome: 'failed', problem: /its result has 2002 bytes/ })
  await cluster.stop()
})

t.test('an action that ends with its fence is interrupted', async t => {
  const cluster = harness(role)
  t.match(await cluster.act('fill', { by: 1 }), { outcome: 'interrupted' }, 'the role is not granted yet')
  cluster.grant()
  const attempt = cluster.act('pay')
  await cluster.revoke()
  t.same(await attempt, { outcome: 'interrupted', result: null, problem: 'aborted' })
  t.same(cluster.written, [])
  await cluster.stop()
})
