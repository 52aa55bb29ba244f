/**
 * Goal: `hivemind agent run` is a process that a supervisor can rely on: it is alone, takes signals as a service does,
 * outlives the disk and the reader of its log, waits for its address, and ends when it must.
 * Method: real agents, started by the command; /dev/full, a pipe that nobody reads, a PID namespace.
 */
import { execFileSync, spawn } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { connect } from '@hivemind/api'
import t from 'tap'
import { freePort, run, until } from '../rig/index.ts'

const HIVEMIND = fileURLToPath(new URL('../../packages/node/cli/bin/hivemind.js', import.meta.url))
const root = mkdtempSync(join(tmpdir(), 'hm-process-'))
t.teardown(() => rmSync(root, { recursive: true, force: true }))

const quoted = (words: readonly string[]): string => words.map(word => `'${word}'`).join(' ')
let number = 0

/** A data directory with settings, and the command that runs its agent. */
async function configure(listen?: string): Promise<{ readonly dataDir: string; readonly command: string }> {
  const dataDir = join(root, `${++number}`)
  mkdirSync(dataDir)
  const start = { type: 'init', cluster: 'test' }
  const settings = { name: 'a', listen: [listen ?? `127.0.0.1:${await freePort()}`], start }
  writeFileSync(join(dataDir, 'agent.json'), JSON.stringify(settings))
  return { dataDir, command: `exec ${quoted([process.execPath, HIVEMIND, 'agent', 'run', '--data-dir', dataDir])}` }
}

interface Service {
  readonly pid: number
  readonly ended: Promise<number | NodeJS.Signals | null>
  readonly signal: (name: NodeJS.Signals) => void
}

/** Run a shell command as a supervisor does. */
function supervise(t: { teardown(undo: () => unknown): void }, command: string): Service {
  const child = spawn('/bin/sh', ['-c', command], { stdio: 'ignore' })
  t.teardown(() => child.kill('SIGKILL'))
  const ended = new Promise<number | NodeJS.Signals | null>(resolve => {
    child.on('exit', (code, signal) => resolve(signal ?? code))
  })
  return {
    pid: child.pid ?? 0,
    ended,
    signal: name => {
      child.kill(name)
    }
  }
}

async function answers(dataDir: string): Promise<number> {
  const client = connect({ dataDirectory: dataDir })
  try {
    return await until('the agent to answer', async () => (await client.status({ deadlineMs: 1_000 })).agent.pid)
  } finally {
    client.close()
  }
}

t.test('the agent is the process that was started, and kill -9 leaves nothing behind', async t => {
  const { dataDir, command } = await configure()
  const first = supervise(t, command)
  t.equal(await answers(dataDir), first.pid)
  first.signal('SIGKILL')
  t.equal(await first.ended, 'SIGKILL')
  const second = supervise(t, command)
  t.equal(await answers(dataDir), second.pid)
  second.signal('SIGTERM')
  t.equal(await second.ended, 0)
})

t.test('repeated SIGTERMs stop it cleanly once; SIGUSR1 opens no debugger', async t => {
  const { dataDir, command } = await configure()
  const agent = supervise(t, `${command} >'${dataDir}/out' 2>&1`)
  await answers(dataDir)
  agent.signal('SIGUSR1')
  await answers(dataDir)
  for (let count = 0; count < 5; count++) agent.signal('SIGTERM')
  t.equal(await agent.ended, 0)
  t.notMatch(readFileSync(join(dataDir, 'out'), 'utf8'), /Debugger listening/)
  t.notOk(existsSync(join(dataDir, 'agent.pid')), 'the shutdown was complete')
})

t.test('SIGHUP opens the log again after it was renamed', async t => {
  const { dataDir, command } = await configure()
  const log = join(dataDir, 'my.log')
  const agent = supervise(t, `${command} >>'${log}' 2>&1`)
  await answers(dataDir)
  renameSync(log, `${log}.old`)
  agent.signal('SIGHUP')
  await until('the new file', async () => existsSync(log))
  agent.signal('SIGTERM')
  t.equal(await agent.ended, 0)
  t.match(readFileSync(log, 'utf8'), /agent stops/)
})

t.test('it outlives a full disk and a pipe that nobody reads, and stops cleanly', async t => {
  const { dataDir, command } = await configure()
  const pipe = join(dataDir, 'pipe')
  execFileSync('mkfifo', [pipe])
  const fullPipe = `exec 3<>'${pipe}'; head -c 65536 /dev/zero >&3; exec >&3 2>&3`
  for (const output of ['exec >/dev/full 2>&1', fullPipe]) {
    const agent = supervise(t, `${output}; ${command}`)
    await answers(dataDir)
    agent.signal('SIGTERM')
    t.equal(await agent.ended, 0, output)
  }
})

t.test('it waits for a port in use, says so, and goes on when the port is free', async t => {
  const holder = createServer()
  const port = await freePort()
  await new Promise<void>(resolve => holder.listen(port, '127.0.0.1', resolve))
  const { dataDir, command } = await configure(`127.0.0.1:${port}`)
  const agent = supervise(t, `${command} >'${dataDir}/out' 2>&1`)
  const status = await until('the reason in the status', async () => {
    const result = await run(['status', '--data-dir', dataDir])
    return /HIVE_NET_LISTEN/.test(result.stderr) ? result : null
  })
  t.match(status, {
    code: 3,
    stderr: /is running, pid \d+, but is waiting: cannot listen on 127.0.0.1:\d+: .*EADDRINUSE/
  })
  t.match(readFileSync(join(dataDir, 'out'), 'utf8'), /EADDRINUSE.*the agent is waiting to retry/)
  holder.close()
  t.equal(await answers(dataDir), agent.pid)
  t.notOk(existsSync(join(dataDir, 'last-error.json')))
  agent.signal('SIGTERM')
  t.equal(await agent.ended, 0)
})

t.test('it tells systemd when it answers and when it stops', async t => {
  const { dataDir, command } = await configure()
  const sent = join(dataDir, 'sent')
  writeFileSync(join(dataDir, 'systemd-notify'), `#!/bin/sh\necho "$@" >>'${sent}'\n`, { mode: 0o755 })
  const agent = supervise(t, `export NOTIFY_SOCKET=/run/none PATH='${dataDir}':$PATH; ${command}`)
  await until('it to be ready', async () => existsSync(sent))
  await answers(dataDir)
  agent.signal('SIGTERM')
  t.equal(await agent.ended, 0)
  await until('both messages', async () => readFileSync(sent, 'utf8') === 'READY=1 STATUS=running\nSTOPPING=1\n')
})

t.test('it stops while it waits for an address', async t => {
  const { dataDir, command } = await configure('192.0.2.1:7400') // RFC 5737: no node has it.
  const agent = supervise(t, command)
  await until('the agent to wait', async () => existsSync(join(dataDir, 'last-error.json')))
  agent.signal('SIGTERM')
  t.equal(await agent.ended, 0)
  t.notOk(existsSync(join(dataDir, 'last-error.json')))
})

t.test(
  'as the first process of a container it leaves no zombies',
  {
    skip: process.getuid?.() === 0 ? false : 'needs root for a PID namespace'
  },
  async t => {
    const { dataDir, command } = await configure()
    const namespace = supervise(t, `exec unshare -p -f --propagation slave --mount-proc /bin/sh -c "${command}"`)
    await answers(dataDir)
    const first = childrenOf(namespace.pid)[0] ?? 0
    const orphans = 'for i in 1 2 3 4 5; do (sleep 0.1 & echo $!); done'
    execFileSync('nsenter', ['-t', `${first}`, '-p', '-m', '/bin/sh', '-c', orphans], { stdio: 'ignore' })
    await until('the orphans to end', async () => childrenOf(first).length === 1)
    process.kill(first, 'SIGTERM')
    t.equal(await namespace.ended, 0)
  }
)

/** Child processes, including zombies. */
const childrenOf = (pid: number): readonly number[] =>
  readdirSync('/proc')
    .filter(name => {
      try {
        return (
          readFileSync(`/proc/${name}/stat`, 'latin1')
            .replace(/^.*\) /s, '')
            .split(' ')[1] === `${pid}`
        )
      } catch {
        return false
      }
    })
    .map(Number)
