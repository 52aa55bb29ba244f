/** Long lists are made in slices, from one state, and have the JSON that they would have at once. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request } from 'node:http'
import { index, wallMs } from '@hivemind/base'
import * as fc from 'fast-check'
import t from 'tap'
import { EncodedAnswer, encodedIfLarge, withItems } from '../../src/http/routing/large-answers.ts'
import { FakeNode } from './fixtures/fake-node.ts'
import { startServer, type TestServer } from './fixtures/server.ts'

const COUNT = 20_000

const asker = (actor = 'ann', isWaiting = () => true) =>
  ({ route: 'resource-list', caller: { actor }, isWaiting }) as const

async function textOf(answer: unknown): Promise<string> {
  const encoded = await encodedIfLarge(asker(), async () => answer)
  return encoded instanceof EncodedAnswer ? Buffer.concat(encoded.pieces).toString() : JSON.stringify(encoded)
}

t.test('the text is that of JSON.stringify', async t => {
  const list = fc.array(fc.option(fc.jsonValue({ maxDepth: 1 }), { nil: undefined }), { maxLength: 200, size: 'max' })
  const nested = fc.dictionary(fc.string(), fc.oneof(list, fc.constant(undefined), fc.dictionary(fc.string(), list)), {
    maxKeys: 3
  })
  await fc.assert(
    fc.asyncProperty(nested, async value => (await textOf(value)) === JSON.stringify(value)),
    { numRuns: 30, seed: 1 }
  )
  for (const length of [0, 63, 64, 65, 128]) {
    const items = Array.from({ length }, (_, at) => at)
    t.equal(await textOf({ items: items.values(), meta: {} }), JSON.stringify({ items, meta: {} }))
    t.strictSame(await withItems(asker(), async () => ({ items: items.values() })), { items })
  }
})

t.test('the work ends when the caller has gone', async t => {
  let made = 0
  const items = Array.from({ length: COUNT })
    .values()
    .map(() => ++made)
  await t.rejects(
    encodedIfLarge(
      asker('ann', () => made < 1_000),
      async () => ({ items })
    ),
    { code: 'HIVE_CANCELLED' }
  )
  t.ok(made < 2_000)
})

t.test('a caller gets one table at a time, and keeps no other caller waiting', async t => {
  const begun: string[] = []
  const first = Promise.withResolvers<object>()
  const ask = (actor: string, answer: Promise<object>) =>
    encodedIfLarge(asker(actor), () => {
      begun.push(actor)
      return answer
    })
  const ofViewer = [ask('viewer', first.promise), ask('viewer', Promise.resolve({}))]
  await ask('admin', Promise.resolve({}))
  t.strictSame(begun, ['viewer', 'admin'])
  first.resolve({})
  await Promise.all(ofViewer)
  t.strictSame(begun, ['viewer', 'admin', 'viewer'])
})

/** A node with many children of one parent. `onRead` is called while a list is made, at each child. */
function nodeWithChildren(onRead: (node: FakeNode) => void): FakeNode {
  const node = new FakeNode()
  const { resources, idsByKind, keys } = node.control()
  const template = resources.get('R2') ?? assert.fail('the fixture has no R2')
  for (let at = 0; at < COUNT; at++) {
    const id = `C${at}`
    resources.set(id, {
      ...template,
      id,
      name: id,
      get tags() {
        onRead(node)
        return {}
      }
    })
    idsByKind.get('site')?.add(id)
    keys.set(`name-site/${id}`, { id: `name-site/${id}`, resource: id, holder: '', index: index(1), at: wallMs(0) })
  }
  return node
}

async function switchToRpc({ client, lines }: TestServer): Promise<void> {
  while (!/^[0-9a-f]{12}-\d+$/.test(String(lines.at(-1)?.fields['req']))) await client.status()
}

for (const way of ['HTTP', 'NDJSON RPC']) {
  t.test(`over ${way}, timers run during a list, and it shows none of the changes made meanwhile`, async t => {
    let reads = 0
    let readsAtChange = 0
    const node = nodeWithChildren(node => {
      if (++reads > 1) return
      setTimeout(() => {
        readsAtChange = reads
        node.control().resources.clear()
      })
    })
    const run = await startServer(t, { node })
    if (way !== 'HTTP') await switchToRpc(run)
    const query = { kind: 'site', selector: 'env=prod', inherited: 'true' } as const
    const { items } = await run.client.call('resource-list', { query }, { deadlineMs: 600_000 })
    t.ok(readsAtChange > 0 && readsAtChange < reads, 'the state has changed in the middle')
    t.equal(items.length, COUNT + 1)
    t.strictSame(new Set(items.map(({ parentName }) => parentName)), new Set(['vm/w1']))
  })
}

t.test('a list of keys names the holders of the state in which it began', async t => {
  const node = nodeWithChildren(node => node.control().resources.clear())
  const { client } = await startServer(t, { node })
  const { items } = await client.call('key-list', { query: { selector: '!env' } }, { deadlineMs: 600_000 })
  t.equal(items.filter(({ key, holder }) => key === `name-${holder}` && key.startsWith('name-site/C')).length, COUNT)
})

t.test('a list has its length in a header, so that a cut one is an error', async t => {
  const { socketPath } = await startServer(t, { node: nodeWithChildren(() => {}) })
  const [response] = await once(request({ socketPath, path: '/v1/resources', agent: false }).end(), 'response')
  const body = Buffer.concat(await response.toArray())
  t.equal(Number(response.headers['content-length']), body.length)
  t.match(response.headers['content-type'], 'application/json')
})
