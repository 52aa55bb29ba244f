/** The watchdog of a process group, with each of its shells that is installed. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { bootMs } from '@hivemind/role/protocol'
import { commandLineOf, findProgram, hasOthersInGroup, processIds } from '@hivemind/system'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { Watchdog } from '../../src/processes/watchdog.ts'

const SHELLS = [
  ['bash', '--norc'],
  ['busybox', 'sh']
].filter(([name = '']) => findProgram(name) !== undefined)

/** Start a script with a child, and its watchdog. `ended` resolves when both are gone. */
async function startGroup(shell: readonly string[]) {
  const script = spawn('sh', ['-c', 'sleep 600 & echo started; wait'], { detached: true })
  await once(script.stdout, 'data')
  return { ended: once(script, 'close'), watchdog: new Watchdog(Number(script.pid), shell) }
}

const pidOf = async ({ group }: Watchdog): Promise<number> =>
  await until(() => processIds().find(pid => commandLineOf(pid).slice(-2).join() === `hivemind-watchdog,${group}`))

for (const shell of SHELLS) {
  t.test(`${shell[0]} kills a frozen group at its deadline, and a late renewal does not hide why`, async t => {
    const { ended, watchdog } = await startGroup(shell)
    const deadlineMs = bootMs() + 300
    watchdog.renew(deadlineMs)
    process.kill(-watchdog.group, 'SIGSTOP')
    await ended
    t.ok(bootMs() >= deadlineMs)
    watchdog.renew(bootMs() + 600_000)
    t.equal(await watchdog.close(), 'expired')
  })

  t.test(`${shell[0]} reads all waiting renewals before it judges`, async t => {
    for (const lastMs of [bootMs() + 600_000, Infinity]) {
      const { ended, watchdog } = await startGroup(shell)
      const pid = await pidOf(watchdog)
      process.kill(pid, 'SIGSTOP')
      for (const deadlineMs of [1, 2, lastMs]) watchdog.renew(deadlineMs)
      process.kill(pid, 'SIGCONT')
      const judgedMs = bootMs() + 300
      await until(() => bootMs() > judgedMs)
      t.ok(hasOthersInGroup(watchdog.group))
      t.equal(await watchdog.close(), 'closed')
      await ended
    }
  })
}

t.test('a group ends when its watchdog is killed, or cannot be started', async t => {
  const killed = await startGroup(['bash', '--norc'])
  const missing = await startGroup(['/nowhere/sh'])
  process.kill(await pidOf(killed.watchdog), 'SIGKILL')
  for (const { ended, watchdog } of [killed, missing]) {
    await ended
    t.equal(await watchdog.close(), 'failed')
  }
})
