/**
 * Goal: an outside monitor gets the heartbeat only while the cluster has a quorum, and its refusal is a problem.
 * Method: three voters, and a web server as the monitor.
 *
 * Roles: notifier.
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { expectOk, Fleet, until } from '../support/fleet.ts'

/** Longer than the period of the heartbeat and the timer of the role together. */
const SILENCE_MS = 55_000

const monitor = { status: 404, calls: [] as string[] }
const server = createServer(({ method, url }, response) => {
  monitor.calls.push(`${method} ${url}`)
  response.writeHead(monitor.status, { connection: 'close' }).end()
}).listen(0, '127.0.0.1')
t.teardown(() => server.close())
await once(server, 'listening')

const fleet = new Fleet()
t.teardown(async () => await fleet.stop())
await fleet.voters(3)
const input = `http://127.0.0.1:${(server.address() as AddressInfo).port}/KEY\n`
expectOk(await fleet.run('a', ['secret', 'set', 'hivemind-heartbeat', '--roles', 'hivemind-notifier'], { input }))
expectOk(await fleet.run('a', ['role', 'enable', 'hivemind-notifier', '--on', 'a']))

async function failure (): Promise<string | undefined> {
  const { items } = await fleet.agent('a').client.call('problem-list')
  return items.find(({ type }) => type === 'heartbeat-fails')?.cause
}

t.test('a refused heartbeat is a problem until the monitor accepts one', async t => {
  t.equal(await until('the problem', failure), 'the heartbeat cannot be sent: the monitor answered 404')
  monitor.status = 200
  await until('the end of the problem', async () => await failure() === undefined)
})

t.test('the heartbeat stops without a quorum, and returns with it', async t => {
  for (const node of ['b', 'c']) await fleet.kill(node)
  monitor.calls = []
  await delay(SILENCE_MS)
  t.strictSame(monitor.calls, [])
  await fleet.start('b')
  t.equal(await until('a heartbeat', () => monitor.calls[0]), 'GET /KEY')
})
