/** Probes of ports, URLs and programs. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import t from 'tap'
import { parseProbe, runProbe } from '../src/index.ts'

const timeoutMs = 60_000

t.test('all spellings of a TCP probe mean the same', async t => {
  for (const text of ['tcp:80', 'tcp:127.0.0.1:80', 'tcp://127.0.0.1:80', 'tcp://127.0.0.1:80/'])
    t.same(parseProbe(text), { type: 'tcp', host: '127.0.0.1', port: 80 }, text)
  t.same(parseProbe('tcp:[::1]:80'), { type: 'tcp', host: '::1', port: 80 })
  for (const text of ['', 'tcp:', 'tcp://host', 'tcp:host:0', 'tcp:65536', 'udp:host:53', 'http://'])
    t.throws(() => parseProbe(text), SyntaxError, text)
})

t.test('a probe passes while its server answers', async t => {
  const server = createServer((asked, answer) => {
    if (asked.url !== '/silent') answer.writeHead(Number(asked.url?.slice(1))).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const at = `127.0.0.1:${(server.address() as AddressInfo).port}`
  t.same(await runProbe(parseProbe(`tcp:${at}`), { timeoutMs }), { ok: true, reason: `connected to ${at}` })
  t.same(await runProbe(parseProbe(`http://${at}/204`), { timeoutMs }), { ok: true, reason: 'HTTP 204' })
  t.same(await runProbe(parseProbe(`http://${at}/404`), { timeoutMs }), { ok: false, reason: 'HTTP 404' })
  t.ok((await runProbe(parseProbe(`http://${at}/404`), { timeoutMs, accepts: status => status < 500 })).ok)
  t.same(await runProbe(parseProbe(`http://${at}/silent`), { timeoutMs: 20 }), {
    ok: false,
    reason: 'no answer in 20 ms'
  })
  server.close().closeAllConnections()
  t.match(await runProbe(parseProbe(`tcp:${at}`), { timeoutMs }), { ok: false, reason: /ECONNREFUSED/ })
})

t.test('a probe that is aborted before it begins fails', async t => {
  t.notOk((await runProbe({ type: 'script', argv: ['true'] }, { timeoutMs, signal: AbortSignal.abort() })).ok)
})
