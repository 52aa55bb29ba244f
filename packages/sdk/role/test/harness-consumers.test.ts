/** Goal: the harness delivers events as an agent may, and `role test` finds the flaws of a consumer. */
import t from 'tap'
import * as z from 'zod'
import { type Harness, harness } from '../src/harness.ts'
import { type Consumer, defineRole, type Role, type Sample } from '../src/index.ts'
import { conform } from '../src/suite.ts'

const events = { counted: z.int() }
type Counter = Omit<Consumer<unknown, typeof events>, 'events'>

const roleWith = (counter: Counter, sample: Partial<Sample> = {}): Role =>
  defineRole({
    name: 'counter',
    version: '1.0.0',
    holders: 'one',
    config: z.object({}),
    select: () => null,
    reconcile() {},
    proposes: { events: ['counted'] },
    consumes: { numbers: { events, ...counter } },
    samples: [{ state: {}, ...sample }]
  })

class Store {
  readonly numbers: number[] = []
  position: string | null = null
  readonly resume = (): string | null => this.position
  readonly apply: Counter['apply'] = batch => {
    for (const { payload, position } of batch) {
      this.numbers.push(payload)
      this.position = position
    }
  }
}

function started(counter: Counter): Harness {
  const cluster = harness(roleWith(counter)).grant()
  t.teardown(() => cluster.stop())
  return cluster
}

async function count(cluster: Harness, ...payloads: unknown[]): Promise<void> {
  for (const payload of payloads) cluster.append('counted', payload)
  await cluster.deliver()
}

t.test('a consumer gets its own types once, and its last batch again after a restart or a new fence', async t => {
  const { apply, numbers } = new Store()
  const cluster = started({ apply })
  cluster.append('other', 9)
  await count(cluster, 1)
  await count(cluster, 2, 3)
  await cluster.restart().deliver()
  await cluster.grant().deliver()
  t.strictSame(numbers, [1, 2, 3, 2, 3, 2, 3])
})

t.test('a consumer with resume repeats nothing after a lost answer or a restart', async t => {
  const { apply, resume, numbers } = new Store()
  const cluster = started({
    resume,
    apply(batch, context) {
      apply(batch, context)
      if (numbers.length === 1) throw new Error('the connection broke')
    }
  })
  await t.rejects(count(cluster, 1), /consumer numbers: the connection broke/)
  await count(cluster, 2)
  await count(cluster.restart(), 3)
  t.strictSame(numbers, [1, 2, 3])
})

t.test('an invalid payload stops a consumer after the events before it', async t => {
  const { apply, numbers } = new Store()
  const cluster = started({ apply })
  await t.rejects(count(cluster, 1, 'two', 3), /consumer numbers: counted: /)
  await t.rejects(cluster.deliver(), /consumer numbers: counted: /)
  t.strictSame(numbers, [1])
})

t.test('a consumer gets the events of its own role', async t => {
  const cluster = started({
    apply: (_batch, { propose }) => propose({ type: 'event-appended', body: { event: 'counted', payload: 7 } })
  })
  await count(cluster, 1)
  const { numbers } = await cluster.deliver()
  t.strictSame(
    numbers?.map(({ payload, actor }) => [payload, actor]),
    [[7, 'role:counter@a']]
  )
})

t.test('role test applies only the events of a sample, and names each flaw', async t => {
  const one = { events: [{ type: 'counted', payload: 1 }] }
  const flaws = async (counter: Counter, sample: Partial<Sample> = one): Promise<string> =>
    (await conform(roleWith(counter, sample))).map(({ reason }) => reason).join('')
  const { apply, resume } = new Store()
  t.equal(await flaws({ apply, resume }), '')
  t.equal(await flaws({ apply }), '')
  t.match(await flaws({ apply, resume }), /begin each test with an empty store/)
  t.equal(await flaws({ apply, resume }, {}), '')
  t.match(await flaws({ apply, resume: () => null }), /numbers applies events twice/)
  t.match(
    await flaws({ apply }, { events: [{ type: 'cuonted', payload: 1 }] }),
    /no consumer declares the event cuonted/
  )
})
