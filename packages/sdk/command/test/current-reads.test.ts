/** The reads of a command that changes something, against an agent that lags or is of release 0.1.8. */
import type { Client } from '@hivemind/api'
import { errorOf, PATHS } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import t from 'tap'
import { withCurrentReads } from '../src/current-reads.ts'

type Refusals = Readonly<Record<string, Parameters<typeof errorOf>[0]>>

/** An agent that applies the log only when it is told to catch up. */
async function open(refusals: Refusals = {}): Promise<{ readonly client: Client; readonly routes: string[] }> {
  const routes: string[] = []
  let committed = 5
  let applied = 0
  async function call(route: string): Promise<unknown> {
    routes.push(route)
    const code = refusals[route]
    if (code !== undefined) throw new HivemindError(errorOf(code, 'no'))
    if (route === 'access-show' || route === 'log-read') applied = committed
    return { item: route === 'upgrade-finish' ? { index: ++committed } : {}, meta: { index: applied } }
  }
  return { client: await withCurrentReads({ call } as Client, { PATHS }, new AbortController().signal), routes }
}

t.test("a read has all earlier entries, and the command's own writes", async t => {
  const { client, routes } = await open()
  t.equal((await client.call('status')).meta.index, 5)
  await client.call('upgrade-finish', { body: {} })
  t.equal((await client.call('status')).meta.index, 6)
  t.strictSame(routes, ['access-show', 'status', 'upgrade-finish', 'status', 'access-show', 'status'])
})

t.test('an agent of 0.1.8 catches up through a read of its log', async t => {
  const { client } = await open({ 'access-show': 'HIVE_API_BAD_REQUEST' })
  t.equal((await client.call('status')).meta.index, 5)
})

t.test('a timeout of the wait has changed nothing', async t => {
  await t.rejects(open({ 'access-show': 'HIVE_TIMEOUT' }), { code: 'HIVE_TIMEOUT', details: { changed: 'no' } })
})
