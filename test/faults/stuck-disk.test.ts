/**
 * Goal: an agent that must stop serves nothing and has closed its connections within a second, though its disk hangs
 * or fails, and its process ends. Method: strace delays or fails every sync of a running member. Then another member
 * removes it, or it gets SIGTERM.
 */
import t from 'tap'
import { FAILS, HANGS, spoilSyncs } from '../rig/hosts/spoiled-syncs.ts'
import { isAlive, type Node, Site, unavailable, until } from '../rig/index.ts'
import { isServed } from '../rig/ports.ts'

const site = new Site({ t })

const CASES: ReadonlyArray<readonly [title: string, fault: string, act: (agent: Node) => unknown]> = [
  [
    'is removed while its disk hangs',
    HANGS,
    async ({ name }) => {
      await site.a.run(`node remove ${name} --force --reason disk --yes`)
    }
  ],
  [
    'gets SIGTERM while its disk hangs',
    HANGS,
    ({ pid }) => {
      process.kill(pid, 'SIGTERM')
    }
  ],
  [
    'has a disk that fails',
    FAILS,
    async () => {
      await site.a.run('log append --type test.event 1')
    }
  ]
]

t.test('a member that must stop', { skip: unavailable('strace') }, async t => {
  await site.init('a')
  for (const [at, [title, fault, act]] of CASES.entries()) {
    await t.test(title, async t => {
      const agent = await site.join(`b${at}`, 'a')
      const { address, pid } = agent
      await spoilSyncs(t, pid, fault)
      await act(agent)
      const startedMs = performance.now()
      await until('it to serve nothing', async () => !(await isServed(address)))
      const tookMs = Math.round(performance.now() - startedMs)
      t.ok(tookMs < 1_000, `disconnected after ${tookMs} ms`)
      await until('its end', async () => !isAlive(pid))
      t.comment(`ended after ${Math.round(performance.now() - startedMs)} ms`)
      agent.pid = 0
    })
  }
})
