/** The real nginx as the client of an instance with TLS. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import t from 'tap'
import { FILES } from '../../src/files.ts'
import { instanceAt } from '../../src/routes/instance.ts'
import { createDefaultCertificate } from '../../src/secrets/https.ts'
import { Nginx, route, skip } from '../nginx.ts'

t.test('an instance may require TLS 1.3', { skip }, async t => {
  const nginx = new Nginx()
  t.teardown(async () => await nginx.stop())
  await nginx.start([route('app.test', '/', 'service:app', { tls: 'unchecked' })])
  createDefaultCertificate()
  const pair = { cert: readFileSync(FILES.defaultCertificate), key: readFileSync(FILES.defaultKey) }
  const server = createServer({ ...pair, minVersion: 'TLSv1.3' }, (_, answer) => answer.end('secure'))
  t.teardown(() => server.close().closeAllConnections())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  await nginx.putInstances({ 'service:app': [instanceAt('127.0.0.1', (server.address() as AddressInfo).port, 'a')] })
  t.equal((await nginx.ask('app.test', '/')).text, 'secure')
})
