/**
 * Goal: an agent that must stop serves nothing and has closed its connections within a second, though its disk hangs
 * or fails, and its process ends. Method: strace delays or fails every sync of a running member. Then another member
 * removes it, or it gets SIGTERM.
 */
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import { unavailable } from '../support/cleanup.ts'
import { type Agent, expectOk, Fleet, isAlive, until } from '../support/fleet.ts'
import { isServed } from '../support/ports.ts'

const fleet = new Fleet()
t.teardown(() => fleet.stop())

/** Change all further syncs of a running agent. */
async function spoilSyncs(t: { teardown(undo: () => unknown): void }, pid: number, fault: string): Promise<void> {
  const calls = 'fsync,fdatasync'
  const words = ['-f', '-qq', '-o', '/dev/null', '-p', `${pid}`]
  words.push('-e', `trace=${calls}`, '-e', `inject=${calls}:${fault}`)
  const strace = spawn('strace', words, { stdio: 'ignore' })
  t.teardown(() => strace.kill('SIGKILL'))
  const isTraced = (thread: string): boolean =>
    !/^TracerPid:\s+0$/m.test(readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8'))
  await until('strace to attach', async () => readdirSync(`/proc/${pid}/task`).every(isTraced))
}

const HANGS = 'delay_enter=60000000'
const FAILS = 'error=EIO'
const CASES: ReadonlyArray<readonly [title: string, fault: string, act: (agent: Agent) => unknown]> = [
  [
    'is removed while its disk hangs',
    HANGS,
    async ({ name }) => {
      expectOk(await fleet.run('a', ['node', 'remove', name, '--yes']))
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
      expectOk(await fleet.run('a', ['log', 'append', '--type', 'test.event', '1']))
    }
  ]
]

t.test('a member that must stop', { skip: unavailable('strace') }, async t => {
  await fleet.init('a')
  for (const [at, [title, fault, act]] of CASES.entries()) {
    await t.test(title, async t => {
      const agent = await fleet.join(`b${at}`, 'a')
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
