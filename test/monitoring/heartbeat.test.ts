/**
 * Goal: an outside monitor gets the heartbeat only while the cluster has a quorum, and its refusal is a problem.
 * Method: three voters, and a web server as the monitor.
 *
 * Roles: notifier.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { type CommandResult, expectOk, startSite, until } from '../rig/index.ts'

/** Longer than the period of the heartbeat and the timer of the role together. */
const SILENCE_MS = 55_000

const monitor = { status: 404, calls: [] as string[] }
const server = createServer(({ method, url }, response) => {
  monitor.calls.push(`${method} ${url}`)
  response.writeHead(monitor.status, { connection: 'close' }).end()
}).listen(0, '127.0.0.1')
t.teardown(() => server.close())
await once(server, 'listening')

const site = await startSite({ t, nodes: 'abc' })
const PUSH = '/api/push/KEY?status=up&msg=OK&ping=' // As Uptime Kuma shows it.
const page = readFileSync(new URL('../../docs/how-to/monitoring.md', import.meta.url), 'utf8')
const [line = ''] = /^echo .* hivemind-heartbeat .*$/m.exec(page) ?? []
const { port } = server.address() as AddressInfo
const typed = line.replace('https://hc-ping.com/KEY', `http://127.0.0.1:${port}${PUSH}`)
const inShell = async (script: string): Promise<CommandResult> =>
  await site.a.try([], {
    prefix: [
      'sh',
      '-c',
      `node=$1 main=$2 data=$4; hivemind () { "$node" "$main" "$@" --data-dir "$data"; }; ${script}`,
      'sh'
    ]
  })
expectOk(await inShell(typed))
await site.a.run('role enable hivemind-notifier --on a')

async function failure(): Promise<string | undefined> {
  const { items } = await site.a.client.call('problem-list')
  return items.find(({ type }) => type === 'heartbeat-fails')?.cause
}

t.test('a URL that the shell has torn apart is refused, with the advice to quote it', async t => {
  t.match(await inShell(typed.replaceAll("'", '')), { code: 2, stderr: /is empty.*quote\s+a\s+value/s })
})

t.test('a refused heartbeat is a problem until the monitor accepts one', async t => {
  t.equal(await until('the problem', failure), 'the heartbeat cannot be sent: the monitor answered 404')
  monitor.status = 200
  await until('the end of the problem', async () => (await failure()) === undefined)
})

t.test('the heartbeat stops without a quorum, and returns with it', async t => {
  for (const node of ['b', 'c']) await site.node(node).kill()
  monitor.calls = []
  await delay(SILENCE_MS)
  t.strictSame(monitor.calls, [])
  await site.b.start()
  t.equal(await until('a heartbeat', () => monitor.calls[0]), `GET ${PUSH}`)
})
