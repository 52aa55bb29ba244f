/** Goal: an ask that would lose something writes nothing until its caller accepts that. Method: the harness. */
import t from 'tap'
import { z } from 'zod'
import { harness } from '../../src/harness.ts'
import { defineAsk, defineRole, type Loss } from '../../src/index.ts'

const LOSS = { kind: 'opens', name: 'front', text: 'unlocks front' } as const
const REFUSAL = { code: 'HIVE_LOSS_REFUSED', details: { exit: 6, changed: 'no', losses: [LOSS] } }
const options = { needs: 'operator', dryRun: true, announces: true } as const

async function doors() {
  const done: string[] = []
  const cluster = harness(
    defineRole({
      name: 'doors',
      version: '1.0.0',
      holders: 'every',
      reconcile() {},
      asks: {
        plain: defineAsk(
          z.object({ kind: z.string().default('opens') }),
          ({ kind }, { announce, dryRun }) => {
            announce('wakes the dog', { ...LOSS, kind } as Loss)
            if (!dryRun) done.push('plain')
          },
          options
        ),
        streamed: defineAsk(
          z.object({}),
          async function* (_input, { announce, dryRun }) {
            if (!dryRun) done.push('streamed')
            yield 'working'
            announce(LOSS)
          },
          options
        ),
        direct: defineAsk(
          z.object({}),
          (_input, { requireAccepted, dryRun }) => {
            requireAccepted([LOSS])
            if (!dryRun) done.push('direct')
          },
          { needs: 'operator', dryRun: true }
        )
      }
    })
  )
  cluster.grant()
  await cluster.settled()
  return { cluster, done }
}

for (const ask of ['plain', 'streamed', 'direct']) {
  t.test(`a ${ask} ask and its dry run are refused until the loss is accepted`, async t => {
    const { cluster, done } = await doors()
    await t.rejects(cluster.ask(ask), REFUSAL)
    await t.rejects(cluster.ask(ask, {}, { dryRun: true }), REFUSAL)
    await t.rejects(cluster.ask(ask, {}, { accept: ['opens:doors', 'deletes:front'] }), REFUSAL)
    t.strictSame((await cluster.lossesOfAsk(ask)).at(-1), LOSS)
    t.strictSame(done, [])

    const answer = await cluster.ask(ask, {}, { accept: ['opens:front'] })
    if (ask === 'streamed') for await (const _value of answer as AsyncIterable<unknown>);
    t.strictSame(done, [ask])
  })
}

t.test('a malformed loss refuses the ask', async t => {
  const { cluster, done } = await doors()
  await t.rejects(cluster.ask('plain', { kind: 'breaks' }), {
    code: 'HIVE_ROLE_DECLINED',
    message: /one of these kinds/
  })
  t.strictSame(done, [])
})
