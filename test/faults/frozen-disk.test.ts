/**
 * Goal: an agent that must stop serves nothing within a second, though its file system is frozen, as for a snapshot of
 * its volume, and any write to it blocks. Its process ends when the disk answers again.
 * Method: fsfreeze(8) on the file system of a member, which then gets SIGTERM, or is removed while the log grows.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { imagesUnavailable } from '../rig/hosts/disk-image.ts'
import { isAlive, type Node, Site, unavailable, until } from '../rig/index.ts'
import { isServed } from '../rig/ports.ts'

const MEGABYTES = 64

const CASES: ReadonlyArray<readonly [title: string, stop: (agent: Node, site: Site) => unknown, commits?: number]> = [
  [
    'is removed',
    async ({ name }, site) => {
      await site.a.run(`node remove ${name} --force --reason disk --yes`)
    }
  ],
  [
    'gets SIGTERM',
    ({ pid }) => {
      process.kill(pid, 'SIGTERM')
    }
  ],
  [
    'gets SIGTERM while its log is busy',
    ({ pid }) => {
      process.kill(pid, 'SIGTERM')
    },
    300
  ]
]

const skip = unavailable('fsfreeze') || imagesUnavailable('ext4')

t.test('a member with a frozen file system', { skip }, async t => {
  const site = new Site({ t, each: name => (name === 'a' ? {} : { diskMiB: MEGABYTES }) })
  await site.init('a')
  for (const [at, [title, stop, commits = 0]] of CASES.entries()) {
    await t.test(title, async t => {
      const agent = await site.join(`b${at}`, 'a')
      const { address, dataDir, pid } = agent
      await until('it to save that it has joined', async () =>
        ['member.json', 'peers.json'].every(name => existsSync(join(dataDir, name)))
      )
      // Enough commits for the log to start its own thread, which then hangs in the frozen file system.
      for (let count = 0; count < commits; count++)
        await agent.client.log.append({ type: 'test.event', payload: count })
      const thaw = agent.hangDisk()
      try {
        await site.a.run('log append --type test.event 1')
        await stop(agent, site)
        const startedMs = performance.now()
        await until('it to serve nothing', async () => !(await isServed(address)), 20_000)
        const tookMs = Math.round(performance.now() - startedMs)
        t.ok(tookMs < 1_000, `disconnected after ${tookMs} ms`)
      } finally {
        thaw()
      }
      await until('its end', async () => !isAlive(pid))
      agent.pid = 0
    })
  }
})
