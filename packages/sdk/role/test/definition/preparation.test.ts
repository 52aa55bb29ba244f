/** A role that prepares nodes: its definition, and its setup and teardown in the harness and the conformance suite. */
import t from 'tap'
import { harness } from '../../src/harness.ts'
import { defineRole, NODE_LEFT } from '../../src/index.ts'
import { conform } from '../../src/suite.ts'

const BASE = { name: 'firewall', version: '1.0.0', holders: 'every', prepares: true } as const

t.test('a preparing role must run on every node, and define ready', async t => {
  t.throws(() => defineRole(BASE), { code: 'HIVE_ROLE_MANIFEST', message: /^ready: / })
  t.throws(() => defineRole({ ...BASE, holders: 'one', ready: () => true }), { message: /^prepares: / })
})

t.test('a preparing role that is not ready reconciles again by itself', async t => {
  const { promise, resolve } = Promise.withResolvers<void>()
  let checks = 0
  const cluster = harness(
    defineRole({
      ...BASE,
      ready() {
        if (++checks > 1) resolve()
        return checks > 1
      }
    })
  ).grant()
  await cluster.settled()
  t.equal(cluster.isPrepared, false)
  await promise
  await cluster.settled()
  t.equal(cluster.isPrepared, true)
  await cluster.stop()
})

t.test('a teardown may write, is tried again after it has thrown, and is undone by a grant', async t => {
  const calls: string[] = []
  const role = defineRole({
    ...BASE,
    proposes: { events: ['gone'] },
    reconcile: () => void calls.push('setup'),
    ready: () => true,
    async release(reason, { propose }, { isNodeRemoved }) {
      if (calls.push(`${reason} ${isNodeRemoved}`) === 2) throw new Error('503')
      if (isNodeRemoved) await propose({ type: 'event-appended', body: { event: 'gone', payload: null } })
    }
  })
  const cluster = harness(role).grant()
  await cluster.settled()
  await t.rejects(cluster.leave(), { message: '503' })
  await cluster.leave()
  t.strictSame(
    [calls, cluster.written.length, cluster.isPrepared],
    [['setup', 'removed true', 'removed true'], 1, false]
  )
  await cluster.grant().settled()
  t.strictSame([calls.at(-1), cluster.isPrepared], ['setup', true])
  await cluster.stop()
})

t.test('the suite finds a teardown that cannot be repeated', async t => {
  let isLoaded = false
  const role = defineRole({
    ...BASE,
    reconcile() {
      isLoaded = true
    },
    ready: () => isLoaded,
    release(_reason, _context, { isNodeRemoved }) {
      if (isNodeRemoved && !isLoaded) throw new Error('no such table')
      isLoaded = false
    }
  })
  const failed = (await conform(role)).filter(({ ok }) => !ok).map(({ check }) => check)
  t.strictSame(failed, ['its teardown succeeds, and can be repeated'])
})

t.test('an event about a node is valid with and without its addresses and tags', async t => {
  for (const payload of [
    { id: '1', name: 'b' },
    { id: '1', name: 'b', addresses: ['b:7400'], tags: { ssd: '' } }
  ])
    t.strictSame(NODE_LEFT.schema.parse(payload), payload)
})
