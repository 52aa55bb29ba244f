/** Calls leave no listener behind on the server's abort signal, which lives as long as the server. */
import { getEventListeners } from 'node:events'
import t from 'tap'
import { requestAnswer } from '../../src/http/call/write-commands.ts'
import { FakeNode } from './fixtures/fake-node.ts'

t.test('only calls in progress listen for the end of the server', async t => {
  const node = new FakeNode()
  const stopping = new AbortController()
  const call = {
    node,
    deadlineMs: 1_000,
    stopping: stopping.signal,
    request: { headers: {} }
  } as unknown as Parameters<typeof requestAnswer>[0]
  const held = Promise.withResolvers<void>()
  for (let nth = 0; nth < 20; nth++) await requestAnswer(call, { type: 'read-index' }, 'read-index')
  t.equal(getEventListeners(stopping.signal, 'abort').length, 0)
  node.before = () => held.promise
  const inProgress = requestAnswer(call, { type: 'read-index' }, 'read-index')
  t.equal(getEventListeners(stopping.signal, 'abort').length, 1)
  node.over = { phase: 'fenced' }
  stopping.abort()
  await t.rejects(inProgress, { code: 'HIVE_UNKNOWN_OUTCOME' })
  held.resolve()
})
