/** `hivemind status --all-contexts`, with mock agents. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { join } from 'node:path'
import type { Status } from '@hivemind/api'
import { changeContexts } from '@hivemind/command'
import t, { type Test } from 'tap'
import { answering, status } from '../answering.ts'
import { directory } from '../directory.ts'
import { ran } from '../running.ts'

const WORDS = ['status', '--all-contexts', '--timeout', '10m']
const GONE = 'unix:///nonexistent/agent.sock'

async function cluster(t: Test, over: Partial<Status> = {}): Promise<string> {
  const agent = await answering({ status: () => ({ item: status(over) }) })
  t.teardown(agent.close)
  return agent.addr
}

/** A machine without an agent that knows these clusters. */
function laptop(t: Test, addresses: Readonly<Record<string, string>>): Record<string, string> {
  const home = directory(t)
  const env = { HOME: home, HIVEMIND_DATA_DIR: home }
  const contexts = Object.fromEntries(Object.entries(addresses).map(([name, addr]) => [name, { addr, token: name }]))
  changeContexts(env, () => ({ current: null, contexts }))
  return env
}

async function silentAgent(t: Test, path: string) {
  const server = createServer()
  t.teardown(() => server.close().closeAllConnections())
  await once(server.listen(path), 'listening')
  return { asked: once(server, 'request') as Promise<[IncomingMessage, ServerResponse]> }
}

t.test('each cluster has a line, and the exit code is that of the worst', async t => {
  const eu = await cluster(t)
  const us = await cluster(t, { leader: null })
  const { exit, out } = await ran(WORDS, { env: laptop(t, { us, eu, asia: GONE }) })
  t.equal(exit, 7)
  t.match(out, /^CONTEXT {2}HEALTH {5}NODES {6}VOTERS {2}VERSION {2}NOTE\n/)
  t.match(out, /^eu {7}HEALTHY {4}4\/4 {8}3\/3 {5}0\.1\.0$/m)
  t.match(out, /^us +DEGRADED .* no leader$/m)
  t.match(out, /^asia +UNKNOWN .* HIVE_AGENT_UNREACHABLE/m)
  const exitFor = async (addresses: Record<string, string>): Promise<number> =>
    (await ran(WORDS, { env: laptop(t, addresses) })).exit
  t.same([await exitFor({ eu }), await exitFor({ eu, asia: GONE }), await exitFor({ asia: GONE })], [0, 10, 3])
})

t.test('JSON has the status or the error of each cluster', async t => {
  const { out } = await ran([...WORDS, '-o', 'json'], { env: laptop(t, { eu: await cluster(t), asia: GONE }) })
  t.has(JSON.parse(out), {
    kind: 'ClusterList',
    items: [
      { context: 'asia', health: 'unknown', exit: 3, status: null, error: { code: 'HIVE_AGENT_UNREACHABLE' } },
      { context: 'eu', health: 'healthy', exit: 0, status: { name: 'a' }, error: null }
    ]
  })
})

t.test('a cluster that hangs holds up no other, and gets only its own token', async t => {
  const path = join(directory(t), 'agent.sock')
  const { asked } = await silentAgent(t, path)
  const env = { ...laptop(t, { asia: `unix://${path}`, eu: await cluster(t) }), HIVEMIND_TOKEN: 'of-another' }
  const shown = Promise.withResolvers<string>()
  const stop = new AbortController()
  const running = ran(WORDS, { env, onOut: shown.resolve, stop: stop.signal })
  t.match(await shown.promise, /^eu +HEALTHY/m)
  t.equal((await asked)[0].headers.authorization, 'Bearer asia')
  stop.abort()
  t.match(await running, { exit: 130 })
})

t.test('--all-contexts needs a known cluster, and excludes the options that select one', async t => {
  t.match(await ran(WORDS, { env: laptop(t, {}) }), { exit: 2, err: /there is no context/ })
  t.match(await ran([...WORDS, '--context', 'eu'], { env: laptop(t, { eu: GONE }) }), {
    exit: 2,
    err: /cannot be used with/
  })
})
