/** Every route refuses a request with too many JSON values. */
import type { RouteName } from '@hivemind/api'
import { PATHS, permissionOf } from '@hivemind/api/internal'
import t from 'tap'
import { raw, startServer } from './fixtures/server.ts'

const objects = (count: number): Array<Record<string, never>> => Array(count).fill({})

t.test('every route with a body refuses one value too many', async t => {
  const server = await startServer(t)
  for (const [name, { method, path }] of Object.entries(PATHS)) {
    if (method === 'GET' || permissionOf(name as RouteName) === 'none') continue // Those take only 4 KiB.
    const body = JSON.stringify(objects(name === 'log-append' ? 600_000 : 150_000))
    const headers = { 'content-length': String(body.length) }
    const { text } = await raw(server, method, path.replace(/\{\w+\}/g, 'x'), { body, headers })
    t.equal(JSON.parse(text).code, 'HIVE_API_TOO_LARGE', name)
  }
})

t.test('the largest event fits, however small its values are', async t => {
  const { client } = await startServer(t)
  await t.resolves(client.call('log-append', { body: { events: [{ type: 'x', payload: Array(524_000).fill(0) }] } }))
})
