/**
 * Goal: however `role dev` ends, its role cleans up and no process stays. Several run at once.
 * Method: a session for each way to end, all with the same home.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t, { type Test } from 'tap'
import { Desk, type DevSession } from '../rig/clients/role-dev.ts'
import { isAlive, until } from '../rig/index.ts'

const desk = new Desk()
t.teardown(async () => {
  await desk.clear()
})
desk.save(
  'keeper/index.ts',
  `
import { writeFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import * as z from 'zod'
export const role = defineRole({
  name: 'keeper', version: '1.0.0', holders: 'every', config: z.object({ file: z.string() }), select: () => null,
  processes: { idle: { lifetime: 'role', command: ['sleep', '600'] } },
  async reconcile (_, context) {
    const { pid } = await context.process('idle').start()
    context.log('info', 'pids ' + process.pid + ' ' + pid)
  },
  release (reason, { config }) { writeFileSync(config.file, reason) }
})`
)

interface Started {
  readonly dev: DevSession
  readonly pids: readonly number[]
  readonly file: string
}

async function start(name: string, on: 'pipe' | 'terminal' = 'pipe'): Promise<Started> {
  const file = join(desk.home, name)
  const dev = desk.develop('keeper', ['--set', `file=${file}`], on)
  const [, ...pids] = await dev.prints(/keeper: pids (\d+) (\d+)/)
  return { dev, pids: [dev.agentPid, ...pids.map(Number)], file }
}

function expectEnded(t: Test, { pids, file }: Started): void {
  t.strictSame(pids.filter(isAlive), [])
  t.equal(readFileSync(file, 'utf8'), 'removed')
}

const directoryOf = ({ dev }: Started): string => dirname(dev.dataDir)

t.test('two run at once, and Ctrl-C or SIGTERM ends only one', async t => {
  const [first, second] = await Promise.all([start('first'), start('second')])
  t.equal(await first.dev.end('SIGINT'), 0)
  expectEnded(t, first)
  t.strictSame(second.pids.filter(isAlive), second.pids)
  t.equal(await second.dev.end('SIGTERM'), 0)
  expectEnded(t, second)
  t.strictSame(readdirSync(join(desk.home, '.hivemind')), [])
})

t.test('a closed terminal ends it', async t => {
  const started = await start('closed', 'terminal')
  await started.dev.end('SIGKILL') // That of the program which holds the terminal.
  await until('the end of its directory', () => !existsSync(directoryOf(started)))
  expectEnded(t, started)
})

t.test('when it is killed, its agent ends by itself', async t => {
  const started = await start('killed')
  await started.dev.end('SIGKILL')
  await until('the end of its agent', () => !isAlive(started.pids[0] ?? 0))
  expectEnded(t, started)
})

t.test('when its agent is killed, it says so and ends the programs of the role', async t => {
  const started = await start('orphaned')
  process.kill(started.dev.agentPid, 'SIGKILL')
  await started.dev.command.ended
  t.match(started.dev.command.written(), /HIVE_CLI_AGENT_DIED/)
  t.strictSame([started.pids.filter(isAlive), existsSync(directoryOf(started))], [[], false])
})

t.test('it shows whether a preparing role would let a node serve, and tears its node down at the end', async t => {
  const save = (isReady: boolean) =>
    desk.save(
      'firewall/index.ts',
      `
import { writeFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
export const role = defineRole({
  name: 'firewall', version: '1.0.0', holders: 'every', prepares: true, ready: () => ${isReady},
  release: (reason, _context, { isNodeRemoved }) => writeFileSync('${join(desk.home, 'firewall')}.last', reason + isNodeRemoved)
})`
    )
  save(false)
  const dev = desk.develop('firewall')
  await dev.prints(/firewall is not ready, so a new node would wait/)
  save(true)
  await dev.prints(/firewall is ready, so a new node would serve/)
  t.equal(await dev.end('SIGINT'), 0)
  t.equal(readFileSync(join(desk.home, 'firewall.last'), 'utf8'), 'removedtrue')
})
