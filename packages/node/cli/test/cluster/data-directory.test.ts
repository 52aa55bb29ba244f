/** The data directory of an agent, and signals to its process. The processes here only look like agents. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import {
  type AgentSettings,
  isAgentOf,
  lastError,
  removeSettings,
  runningPid,
  stopAgents,
  writeSettings
} from '@hivemind/command/local-agent'
import { Progress } from '@hivemind/command/output'
import t from 'tap'
import { presentName } from '../../src/agent/first-start.ts'
import { answering, status } from '../answering.ts'
import { directory } from '../directory.ts'
import { ran } from '../running.ts'

const SETTINGS: AgentSettings = {
  name: 'a',
  listen: ['127.0.0.1:0'],
  start: { type: 'join', peers: ['127.0.0.1:1'], voter: false, tokenFile: 'join-token' }
}

/** Start a process with the command line of an agent, and wait until it runs. */
async function agentLike(
  t: { teardown: (end: () => unknown) => unknown },
  dataDir: string,
  body = ''
): Promise<number> {
  const child = spawn(
    process.execPath,
    ['-e', `${body};setInterval(() => {}, 1000);console.log('up')`, 'run', '--data-dir', dataDir],
    { stdio: ['ignore', 'pipe', 'inherit'] }
  )
  t.teardown(() => child.kill('SIGKILL'))
  await once(child.stdout, 'data')
  return child.pid ?? 0
}

t.test('settings and token are readable by the owner only', async t => {
  const dir = join(directory(t), 'new')
  writeSettings(dir, SETTINGS, 'hmj_x')
  t.strictSame(JSON.parse(readFileSync(join(dir, 'agent.json'), 'utf8')), SETTINGS)
  for (const name of ['agent.json', 'join-token']) t.equal(statSync(join(dir, name)).mode & 0o777, 0o600, name)
  t.equal(statSync(dir).mode & 0o777, 0o700)
})

t.test('a directory with settings or a former member is in use', async t => {
  const dir = directory(t)
  writeSettings(dir, SETTINGS, null)
  t.throws(() => writeSettings(dir, SETTINGS, null), { code: 'HIVE_CLI_TAKEN' })
  writeFileSync(join(dir, 'last-error.json'), JSON.stringify({ code: 'HIVE_JOIN_DENIED', message: 'no', exit: 9 }))
  t.doesNotThrow(() => writeSettings(dir, SETTINGS, null), 'a rejected join can be retried')
  writeFileSync(join(dir, 'member.json'), '{}')
  writeFileSync(join(dir, 'last-error.json'), JSON.stringify({ code: 'HIVE_REMOVED', message: 'no', exit: 79 }))
  t.throws(() => writeSettings(dir, SETTINGS, null), { code: 'HIVE_CLI_TAKEN' })
  removeSettings(dir)
  t.ok(existsSync(join(dir, 'agent.json')), 'the settings of a member are never deleted')
})

t.test('an agent that left or was removed cannot be started', async t => {
  const dir = directory(t)
  writeSettings(dir, SETTINGS, null)
  writeFileSync(join(dir, 'member.json'), '{}')
  for (const code of ['HIVE_MEMBER_LEFT', 'HIVE_MEMBER_CUT']) {
    const word = JSON.stringify({ code, message: '"a" is gone', hint: 'none', exit: 79 })
    writeFileSync(join(dir, 'last-error.json'), word)
    for (const words of [
      ['agent', 'start'],
      ['agent', 'run']
    ]) {
      const { exit, err } = await ran([...words, '--data-dir', dir])
      t.equal(exit, 79, words.join(' '))
      t.match(err, new RegExp(`${code}: "a" is gone[\\s\\S]*hivemind join ADDR`))
    }
    t.equal(readFileSync(join(dir, 'last-error.json'), 'utf8'), word, 'the error is kept')
    t.notOk(existsSync(join(dir, 'agent.log')), 'nothing was started')
  }
})

t.test('init in a directory that is in use exits 6 and changes nothing', async t => {
  const dir = directory(t)
  writeFileSync(join(dir, 'agent.json'), '{}')
  const { exit, err } = await ran(['init', '--name', 'a', '--data-dir', dir, '--listen', '127.0.0.1:0'])
  t.equal(exit, 6)
  t.match(err, /HIVE_CLI_TAKEN/)
  t.equal(readFileSync(join(dir, 'agent.json'), 'utf8'), '{}')
})

t.test('a path that is too long for a socket is rejected before anything is written', async t => {
  const dir = join(directory(t), 'x'.repeat(100))
  t.throws(() => writeSettings(dir, SETTINGS, null), { code: 'HIVE_CLI_USAGE' })
  t.notOk(existsSync(dir))
})

t.test('agent run without settings exits 78', async t => {
  const { exit, err } = await ran(['agent', 'run', '--data-dir', directory(t)])
  t.equal(exit, 78)
  t.match(err, /HIVE_CLI_CONFIGURATION/)
})

t.test('a pid is accepted only for an agent of the same directory', async t => {
  const dir = directory(t)
  const other = `${dir}-other`
  const pid = await agentLike(t, dir)
  t.ok(isAgentOf(dir, pid))
  t.notOk(isAgentOf(other, pid), 'another directory')
  t.notOk(isAgentOf(dir, process.pid), 'another program')
  t.equal(runningPid(dir), null, 'no pid file')
  writeFileSync(join(dir, 'agent.pid'), `${pid}\n`)
  t.equal(runningPid(dir), pid)
  writeFileSync(join(dir, 'agent.pid'), `${process.pid}\n`)
  t.equal(runningPid(dir), null, 'a reused pid')
  for (const text of ['', 'x', '0', '-1', '1']) {
    writeFileSync(join(dir, 'agent.pid'), text)
    t.equal(runningPid(dir), null, `"${text}"`)
  }
})

const progress = new Progress({ write: () => true }, 'table', { colour: false, width: null, ascii: true })

t.test('agents get SIGTERM, and SIGKILL only if requested', async t => {
  const dir = directory(t)
  const gentle = await agentLike(t, dir)
  await stopAgents({ progress }, [{ dataDir: dir, pid: gentle }], 5_000, 'fail')
  t.notOk(isAgentOf(dir, gentle))
  const deaf = await agentLike(t, dir, 'process.on("SIGTERM", () => {})')
  await t.rejects(stopAgents({ progress }, [{ dataDir: dir, pid: deaf }], 100, 'fail'), { code: 'HIVE_CLI_WAIT_OVER' })
  t.ok(isAgentOf(dir, deaf))
  await stopAgents({ progress }, [{ dataDir: dir, pid: deaf }], 100, 'kill')
  t.notOk(isAgentOf(dir, deaf))
})

t.test('agent stop stops a running agent and succeeds when there is none', async t => {
  const dir = directory(t)
  const pid = await agentLike(t, dir)
  writeFileSync(join(dir, 'agent.pid'), `${pid}\n`)
  t.match(await ran(['agent', 'stop', '--data-dir', dir]), { exit: 0, out: `agent stopped, pid ${pid}\n` })
  t.match(await ran(['agent', 'stop', '--data-dir', dir]), { exit: 0, out: /no agent runs in/ })
})

t.test('the last error of an agent is read, and invalid files are ignored', async t => {
  const dir = directory(t)
  t.equal(lastError(dir), null)
  writeFileSync(join(dir, 'last-error.json'), '{"code":')
  t.equal(lastError(dir), null)
  writeFileSync(join(dir, 'last-error.json'), JSON.stringify({ code: 'HIVE_X', message: 'why', exit: 78 }))
  t.match(lastError(dir), { code: 'HIVE_X', message: 'why', exit: 78 })
})

t.test('the present name of a node comes from its agent, whose absence is no error', async t => {
  const agent = await answering({ status: () => ({ item: status({ name: 'depot' }) }) })
  t.teardown(agent.close)
  t.equal(await presentName(dirname(agent.addr.replace('unix://', ''))), 'depot')
  t.equal(await presentName(directory(t)), null)
})
