/** What a command says when its HTTP proxy is set wrongly. The proxy is tinyproxy, and lets no request through. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { findProgram, runProbe } from '@hivemind/system'
import t, { type Test } from 'tap'
import { directory } from '../directory.ts'
import { ran } from '../running.ts'

const AGENT = 'https://agent.invalid:7443'
const skip = findProgram('tinyproxy') === undefined && 'needs tinyproxy'

async function closedPort(): Promise<number> {
  const server = createServer()
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}

async function startProxy(t: Test): Promise<string> {
  const port = await closedPort()
  const file = `${directory(t)}/tinyproxy.conf`
  writeFileSync(file, `Listen 127.0.0.1\nPort ${port}\nTimeout 600\nBasicAuth ann secret\n`)
  const proxy = spawn('tinyproxy', ['-d', '-c', file], { stdio: 'ignore' })
  t.teardown(() => proxy.kill('SIGKILL'))
  while (!(await runProbe({ type: 'tcp', host: '127.0.0.1', port }, { timeoutMs: 1_000 })).ok) await delay(20)
  return `127.0.0.1:${port}`
}

const errorWith = async (proxy: string, line: string): Promise<string> =>
  (await ran(line.split(' '), { env: { HIVEMIND_PROXY: proxy } })).err

t.test('a password with a bare % is an error of usage', async t => {
  const error = await errorWith('http://ann:%hunter2@proxy.invalid', `app list --addr ${AGENT}`)
  t.match(error, /^(?!.*hunter2).*HIVE_CLI_USAGE.*percent-encoded/s)
})

t.test('after a wrong scheme or password, the message and the hint name the proxy', { skip }, async t => {
  const host = await startProxy(t)
  const named = new RegExp(`^(?!.*hunter2).*through the proxy ${host}.*Check the proxy`, 's')
  t.match(await errorWith(`https://ann:hunter2@${host}`, `app list --addr ${AGENT} --timeout 50ms`), named)
  t.match(await errorWith(`http://ann:hunter2@${host}`, `context add far ${AGENT}`), named)
})

t.test('without a proxy, context add points at the host of the link', async t => {
  t.match(await errorWith('', `context add far https://127.0.0.1:${await closedPort()}`), /agent runs on 127.0.0.1/)
})
