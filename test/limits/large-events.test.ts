/**
 * Goal: neither large events nor readers that have stalled make an agent's memory grow with the log.
 * Method: a plain node appends 500 events of 1 MiB while 100 streams of a voter read nothing. A probe in each agent
 * collects the garbage, and tells what is left: during the appends, after a restart, and in a new voter.
 */
import { connect as dial, type Socket } from 'node:net'
import { join } from 'node:path'
import { LIMITS } from '@hivemind/base'
import t from 'tap'
import { Heaps } from '../rig/hosts/heaps.ts'
import { Cleanup, Site, until } from '../rig/index.ts'

const EVENTS = 500
const STREAMS = 100
const IN_FLIGHT = 4
const GROWTH_MB_MAX = 150
const TYPE = 'large'
const payload = 'x'.repeat(LIMITS.eventBytesMax - TYPE.length - '""'.length)

const cleanup = new Cleanup()
const heaps = new Heaps(cleanup)
const site = new Site()
const sockets: Socket[] = []
t.teardown(async () => {
  for (const socket of sockets) socket.destroy()
  await site.stop()
  cleanup.run()
})

async function retainedMb(name: string): Promise<number> {
  const { retainedBytes, bufferBytes } = await until(`the probe of ${name}`, () => heaps.of(site.node(name).pid))
  return (retainedBytes + bufferBytes) / 1e6
}

/** Each begins at another entry, so that they share no page. */
function openStalledStream(from: number): void {
  const socket = dial(join(site.a.dataDir, 'agent.sock')).on('error', () => {})
  socket.write(`GET /v1/log/follow?from=${from} HTTP/1.1\r\nhost: agent\r\n\r\n`)
  sockets.push(socket)
}

async function eventCountOf(name: string): Promise<number> {
  return Number((await site.node(name).client.call('state-export')).item.state['eventCount'])
}

t.test('agents stay small during and after 500 events of 1 MiB, and a new voter joins', async t => {
  await heaps.probing(async () => {
    await site.voters(3)
    await site.join('d', 'a')
  })
  const names = [...site.nodes.keys()]
  const before = new Map<string, number>()
  for (const name of names) before.set(name, await eventCountOf(name).then(() => retainedMb(name)))
  const expectSmall = async (when: string, nodes = names): Promise<void> => {
    const grown: number[] = []
    for (const name of nodes) grown.push(Math.round((await retainedMb(name)) - (before.get(name) ?? before.get('b')!)))
    t.ok(Math.max(...grown) <= GROWTH_MB_MAX, `${when}, ${nodes.join()} have grown by ${grown.join()} MB`)
  }

  const { client } = site.d
  let sent = 0
  const appending = Promise.all(
    Array.from({ length: IN_FLIGHT }, async () => {
      while (sent++ < EVENTS) {
        const { index } = await client.log.append(
          { type: TYPE, payload },
          { deadlineMs: 120_000, whileDegraded: 'wait' }
        )
        if (sockets.length < STREAMS) openStalledStream(index)
      }
    })
  )
  for (let count = 110; count < EVENTS; count += 110) {
    await until(`${count} events`, () => sent >= count, 600_000)
    await expectSmall(`after ${count} events`)
  }
  await appending
  await expectSmall('at the end')
  const tail = (await site.d.run('log tail -n 12 -o ndjson')).trim().split('\n')
  t.equal(tail.length, 12, 'log tail reads as many pages as it needs')

  for (const name of names) {
    await site.node(name).kill()
    await heaps.probing(() => site.node(name).start())
    await until(`all events on ${name}`, async () => (await eventCountOf(name)) === EVENTS)
  }
  await expectSmall('after a restart')

  await heaps.probing(() => site.join('e', 'a', ['--voter', '--timeout', '10m']))
  await until('the new voter', async () => (await site.node('e').client.status()).quorum.voters === 4)
  t.equal(await eventCountOf('e'), EVENTS)
  await expectSmall('after the join', [...names, 'e'])
})
