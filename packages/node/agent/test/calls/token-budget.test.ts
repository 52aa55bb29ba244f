/** One token leaves a part of each limit to the others, and gets its budget back. */
import fastify from 'fastify'
import t from 'tap'
import { admitCall, limitLoad, openStream } from '../../src/http/routing/load-limits.ts'
import { StreamedAnswer } from '../../src/roles/process/pending-calls.ts'
import { roleCallHandlers } from '../../src/roles/reach/handlers.ts'

const BUSY = { code: 'HIVE_BUSY' }

t.test('a token has half of the calls, bytes and streams of an agent', async t => {
  const limits = { calls: 4, bodyBytes: 100, streams: 2 }
  const load = limitLoad(fastify(), limits, new AbortController().signal)
  const end = admitCall(load, limits, 'token:ci', 50)
  t.throws(() => admitCall(load, limits, 'token:ci', 1), BUSY)
  admitCall(load, limits, 'token:ci', 0)
  t.throws(() => admitCall(load, limits, 'token:ci', 0), BUSY)
  admitCall(load, limits, 'person:ann', 50)
  end()
  admitCall(load, limits, 'token:ci', 50)
  openStream(load, limits, 'token:ci')
  t.throws(() => openStream(load, limits, 'token:ci'), BUSY)
  openStream(load, limits, 'person:ann')
})

t.test('a token has 24 streams of a role, and those that it has left do not count', async t => {
  const { 'role-ask': ask } = roleCallHandlers({
    self: 'a', control: () => ({ voters: ['a'], members: new Map() }),
    roles: async () => ({ ask: async () => new StreamedAnswer(1, false) })
  } as never)
  const open = async (author: string): Promise<AbortController> => {
    const caller = new AbortController()
    await ask?.({ role: 'shop', ask: 'logs', deadlineMs: 1_000, author }, 'a' as never, caller.signal).next()
    return caller
  }
  for (let round = 0; round < 2; round++) {
    const callers = await Promise.all(Array.from({ length: 24 }, () => open('token:ci')))
    await t.rejects(open('token:ci'), BUSY)
    await t.resolves(open('person:ann'))
    for (const caller of callers) caller.abort()
  }
})
