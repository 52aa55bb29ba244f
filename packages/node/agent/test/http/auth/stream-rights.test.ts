/** A stream lasts only as long as the permission with which it began. */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import type { Permission } from '@hivemind/control'
import fastify from 'fastify'
import t from 'tap'
import { ANONYMOUS, type Transport } from '../../../src/http/auth/authentication.ts'
import { guardRemoteCallers } from '../../../src/http/auth/remote-callers.ts'

/** Open a stream as an operator, and then change the token's permission. The stream ends after the first recheck. */
async function follow(transport: Transport, later: Permission | null, isRevoked = false): Promise<string> {
  const app = fastify()
  const checked = Promise.withResolvers<void>()
  app.decorateRequest('caller')
  app.addHook('onRequest', async request => {
    request.caller = { ...ANONYMOUS, permission: 'operator' }
  })
  guardRemoteCallers(app, {
    https: { recognise() {} },
    transportOf: () => transport,
    isRevoked: async () => isRevoked,
    callerOf() {
      checked.resolve()
      return { ...ANONYMOUS, permission: later }
    }
  })
  app.get('/', (_request, reply) => {
    reply.hijack().raw.write('begun')
    void checked.promise.then(() => setImmediate(() => reply.raw.end()))
  })
  const url = await app.listen({ host: '127.0.0.1', port: 0 })
  const [response] = (await once(get(url, { agent: false }), 'response')) as [IncomingMessage]
  return await text(response)
    .then(
      () => 'whole',
      () => 'cut'
    )
    .finally(async () => await app.close())
}

t.test('a stream is cut when its token ends or permits less, on both ports', async t => {
  const outcomes = await Promise.all([
    follow('https', null),
    follow('https', 'viewer'),
    follow('https', 'admin'),
    follow('tcp', null),
    follow('tcp', 'operator')
  ])
  t.same(outcomes, ['cut', 'cut', 'whole', 'cut', 'whole'])
})

t.test('a stream on a node that is behind is cut when the leader says that its token is revoked', async t => {
  t.equal(await follow('https', 'operator', true), 'cut')
})
