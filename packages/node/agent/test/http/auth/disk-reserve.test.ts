/** While the voters are nearly full, only admins write resources. A write must also fit into an entry. */
import t from 'tap'
import { draft, proposeOne } from '../../../src/http/call/write-commands.ts'
import { FakeNode } from '../fixtures/fake-node.ts'

const NOTE = { id: 'n', kind: 'note', name: 'n', definition: {}, tags: {}, parent: '', keys: [] }

function callAs(permission: string, shortOfSpace: string[] = []) {
  const node = Object.assign(new FakeNode(), { votersShortOfSpace: () => shortOfSpace })
  const caller = { permission, actor: 'token:x' }
  return { node, caller, request: { headers: {} }, deadlineMs: 1_000, stopping: new AbortController().signal }
}

async function create(call: ReturnType<typeof callAs>, definition = {}): Promise<unknown> {
  return await proposeOne(call as never, draft(call as never, 'resource-created', { ...NOTE, definition }))
}

t.test("an operator's resource is refused before it is sent, and an admin's is written", async t => {
  const operator = callAs('operator', ['a'])
  await t.rejects(create(operator), { code: 'HIVE_LOW_SPACE', message: /voter a is nearly full/ })
  t.same(operator.node.asked, [])
  await t.resolves(create(callAs('admin', ['a'])))
  await t.resolves(create(callAs('operator')))
})

t.test('a definition that no frame can carry to the leader is refused at once', async t => {
  const call = callAs('admin')
  const definition = { deep: JSON.parse(`${'['.repeat(100)}${']'.repeat(100)}`) }
  await t.rejects(create(call, definition), { code: 'HIVE_FACT_MALFORMED', message: /8 levels/ })
  t.same(call.node.asked, [])
})
