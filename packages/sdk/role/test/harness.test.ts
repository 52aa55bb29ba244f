/** The harness applies what a role writes, and refuses what the agent and the log refuse. */
import t from 'tap'
import { z } from 'zod'
import { harness } from '../src/harness.ts'
import { type Context, defineRole, type RoleFact } from '../src/index.ts'
import { site } from './fixtures/roles.ts'

const { version: _version, ...fields } = site('a')
const { id, kind: _kind, ...wanted } = fields

/** A role that does one thing in its first `reconcile`. */
const doing = (work: (context: Context<unknown>) => unknown) => {
  let done = false
  return defineRole({
    name: 'writer',
    version: '1.0.0',
    holders: 'one',
    watches: { resources: ['site'] },
    publishes: ['t'],
    proposes: { events: ['greeted'], resources: ['site', 'hidden'], keys: ['ip'] },
    config: z.object({}),
    select: ({ resources }) => resources.map(({ name, version }) => `${name}@${version}`),
    async reconcile(_, context) {
      if (done) return
      done = true
      await work(context)
    }
  })
}

t.test('a role sees the resources that it has written', async t => {
  const views: unknown[] = []
  const role = defineRole({
    name: 'keeper',
    version: '1.0.0',
    holders: 'one',
    watches: { resources: ['site'] },
    proposes: { resources: ['site'] },
    config: z.object({}),
    select: ({ resources }) => resources.map(({ name, version }) => `${name}@${version}`),
    async reconcile(view, { propose }) {
      views.push(view)
      if (view.length === 0) await propose({ type: 'resource-created', body: fields })
      if (view[0] === 'a@1') await propose({ type: 'resource-changed', body: { id, from: 1, ...wanted } })
      if (view[0] === 'a@2') await propose({ type: 'resource-changed', body: { id, from: 2, ...wanted, name: 'b' } })
    }
  })
  const cluster = harness(role).grant()
  await cluster.settled()
  t.same(views, [[], ['a@1'], ['a@2'], ['b@3']])
  await cluster.stop()
})

const REFUSED: ReadonlyArray<readonly [fact: RoleFact, code: string]> = [
  [{ type: 'event-appended', body: { event: 'other', payload: 1 } }, 'HIVE_ROLE_UNDECLARED'],
  [{ type: 'event-appended', body: { event: 'no event', payload: 1 } }, 'HIVE_FACT_MALFORMED'],
  [{ type: 'resource-created', body: { ...fields, kind: 'vm' } }, 'HIVE_ROLE_UNDECLARED'],
  [{ type: 'resource-created', body: fields }, 'HIVE_RESOURCE_TAKEN'],
  [{ type: 'resource-created', body: { ...fields, id: 'R-2' } }, 'HIVE_KEY_TAKEN'],
  [{ type: 'resource-created', body: { ...fields, id: 'R-2', name: 'no name' } }, 'HIVE_FACT_MALFORMED'],
  [{ type: 'resource-changed', body: { id, from: 7, ...wanted } }, 'HIVE_RESOURCE_CHANGED'],
  [{ type: 'resource-removed', body: { id: 'R-3', from: 1 } }, 'HIVE_ROLE_UNDECLARED'],
  [{ type: 'key-released', body: { key: 'ip-10.0.0.1', holder: 'me' } }, 'HIVE_KEY_UNKNOWN']
]
for (const [fact, code] of REFUSED) {
  t.test(`${fact.type} ${JSON.stringify(fact.body)} is refused with ${code}`, async t => {
    let refusal: unknown
    const role = doing(async ({ propose }) => {
      refusal = await propose(fact).catch((error: unknown) => error)
    })
    const cluster = harness(role)
      .apply({ resources: [site('a')] })
      .grant()
    await cluster.settled()
    t.match(refusal, { code })
    t.same(cluster.written, [])
    await cluster.stop()
  })
}

t.test('a fact with an invalid name is refused by name, and none is published', async t => {
  const cluster = harness(doing(({ publish }) => publish('t', { good: 1, 'Upper/Case': 1 }))).grant()
  await cluster.settled()
  t.match(cluster.failures, [/"Upper\/Case", expected/])
  t.equal(cluster.published.size, 0)
  await cluster.stop()
})

t.test('a part of the wrong type is refused by name', async t => {
  const whole = { name: 'a', version: '1.0.0', holders: 'one', config: z.object({}), select: () => 0, reconcile() {} }
  for (const field of ['config', 'select', 'reconcile'])
    t.throws(() => defineRole({ ...whole, [field]: 5 } as never), {
      code: 'HIVE_ROLE_MANIFEST',
      message: field
    })
})
