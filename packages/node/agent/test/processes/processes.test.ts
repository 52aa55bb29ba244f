/**
 * Goal: processes of a node match the applied state over restarts of the agent, and none ever runs twice.
 * Method: the real supervisors around a state that the test writes, with small shell scripts as processes. Each script
 * appends its pid to a file when it starts, so the test knows how many started.
 */

import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { nodeId } from '@hivemind/base'
import type { Control, ProcessDefinition, Resource } from '@hivemind/control'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { type ProcessStatus, readStatus } from '../../src/processes/process-status.ts'
import { checkHealth } from '../../src/processes/process-supervisor.ts'
import { Processes } from '../../src/processes/processes.ts'
import { findByHome, HOME_VARIABLE, stopLeftovers, stopWithoutAgent } from '../../src/processes/saved-state.ts'

const root = mkdtempSync(join(tmpdir(), 'hm-processes-'))
const self = nodeId('a')
const log = { info() {}, warn() {} }

/** One node whose applied state the test writes. */
class TestNode {
  readonly resources = new Map<string, Resource>()
  readonly children = new Map([[self, new Set<string>()]])
  readonly facts = new Map<string, Uint8Array>()
  readonly directory = mkdtempSync(join(root, 'agent-'))
  #processes = this.#start()

  #start(): Processes {
    const { resources, children } = this
    const control = { resources, children, members: new Map([[self, { id: self, name: 'a' }]]) }
    return new Processes({
      self,
      dataDirectory: this.directory,
      log,
      control: () => control as unknown as Control,
      publish: facts => {
        for (const { key, value } of facts) {
          if (value === null) this.facts.delete(key)
          else this.facts.set(key, value)
        }
      }
    })
  }

  get processes(): Processes {
    return this.#processes
  }

  put(id: string, definition: ProcessDefinition): void {
    const version = (this.resources.get(id)?.version ?? 0) + 1
    this.resources.set(id, {
      id,
      kind: 'process',
      name: `a.${id}`,
      definition: { ...definition },
      tags: {},
      parent: self,
      keys: [],
      version,
      createdIndex: 1,
      createdAt: 0,
      changedIndex: 1,
      changedAt: 0
    } as unknown as Resource)
    this.children.get(self)?.add(id)
    this.#processes.reconcile()
  }

  want(id: string, wanted: 'online' | 'offline', over: Partial<ProcessDefinition> = {}): void {
    this.put(id, { ...(this.resources.get(id)?.definition as unknown as ProcessDefinition), wanted, ...over })
  }

  drop(id: string): void {
    this.resources.delete(id)
    this.children.get(self)?.delete(id)
    this.#processes.reconcile()
  }

  status(id: string): ProcessStatus | null {
    return readStatus(this.facts, id)
  }

  async becomes(id: string, state: ProcessStatus['state'] | null): Promise<ProcessStatus | null> {
    const version = this.resources.get(id)?.version
    const end = Date.now() + 60_000
    for (;;) {
      const status = this.status(id)
      if ((status?.state ?? null) === state && (state === null || status?.version === version)) return status
      if (Date.now() > end) throw new Error(`${id} is ${JSON.stringify(status)}, expected ${state}`)
      await new Promise(resolve => setTimeout(resolve, 10))
    }
  }

  /** Restart the agent. */
  restart(): void {
    this.#processes.stop()
    this.facts.clear()
    this.#processes = this.#start()
  }
}

const shell = (script: string, over: Partial<ProcessDefinition> = {}): ProcessDefinition => ({
  role: 'web',
  template: 'site',
  instance: 1,
  managed: true,
  wanted: 'online',
  command: ['/bin/sh', '-c', `echo $$ >> began; ${script}`],
  environment: { COLOUR: 'red' },
  endpoints: [{ name: 'http', port: 8_080 }],
  check: { type: 'none' },
  restarts: 1,
  stop: { signal: 'SIGTERM', ms: 5_000, kills: true },
  settings: {},
  ...over
})
const FOREVER = 'while :; do sleep 0.05; done'
const IGNORES_SIGTERM = `trap "" TERM; echo trapped; ${FOREVER}`

const homeOf = (node: TestNode, id: string): string => join(node.directory, 'processes', id)
const startedPids = (node: TestNode, id: string): string[] => {
  try {
    return readFileSync(join(homeOf(node, id), 'work', 'began'), 'utf8')
      .trim()
      .split('\n')
  } catch {
    return []
  }
}
const isRunning = (pid: number): boolean => {
  try {
    return !/\) Z/.test(readFileSync(`/proc/${pid}/stat`, 'utf8'))
  } catch {
    return false
  }
}

const nodes: TestNode[] = []
const startNode = (): TestNode => {
  const made = new TestNode()
  nodes.push(made)
  return made
}
t.teardown(async () => {
  for (const { processes, directory } of nodes) {
    processes.stop()
    await stopLeftovers(directory, log, 200)
  }
  rmSync(root, { recursive: true, force: true })
})

t.test('a process runs with its environment, survives agent restarts, and stops when it is not wanted', async t => {
  const node = startNode()
  node.put('p1', shell(`echo $COLOUR $PORT_HTTP $HIVEMIND_PROCESS; ${FOREVER}`))
  const first = await node.becomes('p1', 'ONLINE')
  t.same(startedPids(node, 'p1'), [String(first?.pid)])
  t.same(node.processes.outputLines('p1', 10), ['red 8080 a.p1'])
  t.throws(() => node.processes.outputLines('p9', 10), { code: 'HIVE_PROCESS_ELSEWHERE' })

  node.restart()
  t.same(await node.becomes('p1', 'ONLINE'), first, 'its status has not changed')
  // An agent that was killed before it saved the pid finds the process by its environment.
  node.processes.stop()
  const file = join(homeOf(node, 'p1'), 'process.json')
  const saved = JSON.parse(readFileSync(file, 'utf8')) as object
  writeFileSync(file, JSON.stringify({ ...saved, born: null, phase: 'starting' }))
  node.restart()
  t.equal((await node.becomes('p1', 'ONLINE'))?.pid, first?.pid)
  t.equal(startedPids(node, 'p1').length, 1, 'it was started once')
  t.match(readFileSync(`/proc/${first?.pid}/environ`, 'utf8'), HOME_VARIABLE)

  node.want('p1', 'offline')
  t.equal((await node.becomes('p1', 'OFFLINE'))?.pid, null)
  t.notOk(isRunning(Number(first?.pid)))
  node.restart()
  await node.becomes('p1', 'OFFLINE')
  node.want('p1', 'online')
  await node.becomes('p1', 'ONLINE')
  t.equal(startedPids(node, 'p1').length, 2)
  node.drop('p1')
  await node.becomes('p1', null)
  t.same(startedPids(node, 'p1'), [], 'the files of a removed process are deleted')
})

t.test('a process that exits is restarted, and is FAILED when it exits too often', async t => {
  const node = startNode()
  node.put('p1', shell('exit 3'))
  node.put('p2', shell('', { command: ['/nowhere/at/all'] }))
  t.match(await node.becomes('p1', 'FAILED'), { ends: 2, problem: /exited with code 3/ })
  t.match(await node.becomes('p2', 'FAILED'), { problem: /could not be started.*ENOENT/ })
  t.equal(startedPids(node, 'p1').length, 2)
  node.restart()
  await node.becomes('p1', 'FAILED')
  t.equal(startedPids(node, 'p1').length, 2, 'an agent restart does not retry it')
  node.want('p1', 'online')
  await node.becomes('p1', 'FAILED')
  t.equal(startedPids(node, 'p1').length, 4)
})

t.test('a process that exits takes its children with it, even those that ignore its stop signal', async t => {
  const node = startNode()
  const script = 'sleep 600 & echo $! >> began; trap "" TERM; sleep 600 & echo $! >> began'
  node.put('p1', shell(script, { restarts: 0, stop: { signal: 'SIGTERM', ms: 100, kills: true } }))
  await node.becomes('p1', 'FAILED')
  const pids = startedPids(node, 'p1').map(Number)
  t.equal(pids.length, 3)
  await until('the end of the children', () => !pids.some(isRunning))
})

t.test('a restart replaces the process once, even when the agent restarts in between', async t => {
  const node = startNode()
  node.put('p1', shell(FOREVER))
  const first = await node.becomes('p1', 'ONLINE')
  node.want('p1', 'online', { restarted: 2 })
  const second = await node.becomes('p1', 'ONLINE')
  t.not(second?.pid, first?.pid)
  t.notOk(isRunning(Number(first?.pid)))
  t.equal(second?.ends, 0, 'the restart does not count as an exit')

  node.processes.stop()
  node.want('p1', 'online', { restarted: 3 })
  t.ok(isRunning(Number(second?.pid)))
  node.restart()
  const third = await node.becomes('p1', 'ONLINE')
  t.not(third?.pid, second?.pid)
  t.equal(startedPids(node, 'p1').length, 3)
  node.restart()
  t.same(await node.becomes('p1', 'ONLINE'), third, 'it is restarted once for each request')
})

t.test('an updated process is stopped with the signal of its old template, also by the next agent', async t => {
  const node = startNode()
  const script = `for name in TERM HUP; do trap "echo $name; exit" $name; done; echo trapped; ${FOREVER}`
  const lines = (): string[] => node.processes.outputLines('p1', 20).filter(line => /^(trapped|TERM|HUP)$/.test(line))
  node.put('p1', shell(script))
  await until('it has trapped the signals', () => lines().length === 1)
  node.processes.stop()
  node.want('p1', 'online', { restarted: 2, stop: { signal: 'SIGHUP', ms: 5_000, kills: true } })
  node.restart()
  await until('the new version', () => lines().length === 3)
  node.want('p1', 'offline')
  await node.becomes('p1', 'OFFLINE')
  t.same(lines(), ['trapped', 'TERM', 'trapped', 'HUP'])
})

t.test('a process that exited while no agent ran is started again', async t => {
  const node = startNode()
  node.put('p1', shell(FOREVER))
  const before = await node.becomes('p1', 'ONLINE')
  node.processes.stop()
  process.kill(Number(before?.pid), 'SIGKILL')
  await until('it has exited', () => !isRunning(Number(before?.pid)))
  node.restart()
  const after = await node.becomes('p1', 'ONLINE')
  t.not(after?.pid, before?.pid)
  t.equal(startedPids(node, 'p1').length, 2)
})

t.test('a process that ignores its signal is killed, or is FAILED where killing is not allowed', async t => {
  const node = startNode()
  node.put('p1', shell(IGNORES_SIGTERM, { stop: { signal: 'SIGTERM', ms: 100, kills: true } }))
  node.put('p2', shell(IGNORES_SIGTERM, { stop: { signal: 'SIGTERM', ms: 100, kills: false } }))
  for (const id of ['p1', 'p2']) {
    await node.becomes(id, 'ONLINE')
    await until('it has trapped the signal', () => node.processes.outputLines(id, 1).includes('trapped'))
    node.want(id, 'offline')
  }
  t.match(await node.becomes('p1', 'OFFLINE'), { problem: /was killed/ })
  const left = await node.becomes('p2', 'FAILED')
  t.match(left, { problem: /killing it is not allowed/ })
  t.ok(isRunning(Number(left?.pid)), 'it still runs')
  node.drop('p2')
  await node.becomes('p2', null)
  process.kill(-Number(left?.pid), 'SIGKILL')
})

t.test('a process with a tcp check becomes ONLINE when its port answers', async t => {
  const port = await freePort()
  const node = startNode()
  node.put('p1', shell(FOREVER, { check: { type: 'tcp', port } }))
  await until('its status names the port', () => node.status('p1')?.problem.includes(`port ${port}`) === true)
  t.equal(node.status('p1')?.state, 'STARTING')
  const server = await occupy(port, '127.0.0.1')
  await node.becomes('p1', 'ONLINE')
  server.close()
})

const LISTEN = `${process.execPath} -e "net.createServer().listen(process.env.PORT_HTTP, '127.0.0.1')"`
const listening = (port: number, script = `exec ${LISTEN}`, over: Partial<ProcessDefinition> = {}): ProcessDefinition =>
  shell(script, { endpoints: [{ name: 'http', port }], check: { type: 'tcp', port }, restarts: 0, ...over })

async function occupy(port: number, host: string): Promise<Server> {
  const server = createServer().unref()
  await once(server.listen(port, host), 'listening')
  return server
}

async function freePort(): Promise<number> {
  const server = await occupy(0, '127.0.0.1')
  const { port } = server.address() as { port: number }
  await once(server.close(), 'close')
  return port
}

t.test('a process whose port is taken fails with that cause, and starts when the port is free', async t => {
  const port = await freePort()
  const other = await occupy(port, '127.0.0.1')
  const taken = `port ${port} is taken by .+ \\(pid ${process.pid}\\)`
  const node = startNode()
  node.put('p1', listening(port))
  t.match((await node.becomes('p1', 'FAILED'))?.problem, new RegExp(`^${taken}`))
  t.same(startedPids(node, 'p1'), [])
  node.put('p2', listening(port, `exec ${LISTEN}`, { check: { type: 'none' } }))
  t.match(
    (await node.becomes('p2', 'FAILED'))?.problem,
    new RegExp(`^it exited with code 1; ${taken}`),
    'without a check'
  )
  await once(other.close(), 'close')
  node.want('p1', 'online')
  const online = await node.becomes('p1', 'ONLINE')
  node.restart()
  t.same(await node.becomes('p1', 'ONLINE'), online, 'the port of an adopted process is its own')
})

t.test('a program on another address does not take the port', async t => {
  const port = await freePort()
  const other = await occupy(port, '127.0.0.2')
  const node = startNode()
  node.put('p1', listening(port))
  t.equal((await node.becomes('p1', 'ONLINE'))?.problem, '')
  other.close()
})

t.test('a restart waits until the children of the last run have closed the port', async t => {
  const node = startNode()
  const lingers = LISTEN.replace('"net', `"process.on('SIGTERM', () => setTimeout(process.exit, 1000)); net`)
  node.put('p1', listening(await freePort(), `${lingers} & echo $! >> began; wait`))
  await node.becomes('p1', 'ONLINE')
  const [, child] = startedPids(node, 'p1')
  node.want('p1', 'online', { restarted: 2 })
  t.equal((await node.becomes('p1', 'ONLINE'))?.ends, 0)
  t.notOk(isRunning(Number(child)), 'the old child has not passed the check')
})

t.test('an unmanaged process is watched by its pid file, and never started or signalled', async t => {
  const node = startNode()
  const path = join(root, 'own.pid')
  const check = { type: 'pid-file', path } as const
  const own = shell('', { managed: false, wanted: 'watched', command: [], endpoints: [], check })
  node.put('p1', own)
  await node.becomes('p1', 'OFFLINE')
  writeFileSync(path, `${process.pid}\n`)
  await node.becomes('p1', 'ONLINE')
  node.drop('p1')
  await node.becomes('p1', null)
  node.put('p1', own)
  await node.becomes('p1', 'ONLINE')
  writeFileSync(path, '4194305\n') // Beyond the highest pid there is (proc_sys_kernel(5)).
  t.match(await node.becomes('p1', 'FAILED'), { problem: /contains pid 4194305, which is not running/ })
  await stopLeftovers(node.directory, log)
})

t.test('a named pipe as pid file does not stop the checks', async t => {
  const path = join(root, 'pipe.pid')
  execFileSync('mkfifo', [path])
  t.match(await checkHealth({ type: 'pid-file', path }), { verdict: 'down', problem: /contains no pid/ })
})

t.test('a node that was removed from the cluster stops its processes', async t => {
  const node = startNode()
  node.put('p1', shell(FOREVER))
  node.put('p2', shell(IGNORES_SIGTERM))
  const statuses = [await node.becomes('p1', 'ONLINE'), await node.becomes('p2', 'ONLINE')]
  const pids = statuses.map(status => Number(status?.pid))
  node.processes.stop()
  await stopLeftovers(node.directory, log, 200)
  await until('both have exited', () => !pids.some(isRunning))
  t.same(startedPids(node, 'p1'), [])
})

t.test('processes stop without an agent as their templates say, and the next agent starts them', async t => {
  const node = startNode()
  const dies = { signal: 'SIGTERM', ms: 5_000, kills: true }
  node.put('p1', shell(FOREVER, { stop: dies, restarts: 0 }))
  node.put('p2', shell(IGNORES_SIGTERM, { stop: { signal: 'SIGTERM', ms: 100, kills: false } }))
  const first = await node.becomes('p1', 'ONLINE')
  const second = await node.becomes('p2', 'ONLINE')
  node.processes.stop()
  t.same(await stopWithoutAgent(node.directory), { stopped: [first?.pid], running: [second?.pid] })
  node.restart()
  await until('p1 to run again', () => startedPids(node, 'p1').length === 2)
  await stopLeftovers(node.directory, log, 200)
})

t.test('an unreadable saved state counts as a missing one', async t => {
  const node = startNode()
  const home = homeOf(node, 'p1')
  mkdirSync(home, { recursive: true })
  appendFileSync(join(home, 'process.json'), '{"pid":')
  node.put('p1', shell(FOREVER))
  await node.becomes('p1', 'ONLINE')
  t.equal(startedPids(node, 'p1').length, 1)
})

t.test('a process that has lost its environment and its saved state is adopted', async t => {
  const node = startNode()
  node.put('p1', shell('exec env -i sleep 600'))
  const pid = (await node.becomes('p1', 'ONLINE'))?.pid
  await until('an empty environment', () => readFileSync(`/proc/${pid}/environ`, 'utf8') === '')
  node.processes.stop()
  writeFileSync(join(homeOf(node, 'p1'), 'process.json'), '')
  node.restart()
  t.equal((await node.becomes('p1', 'ONLINE'))?.pid, pid)
})

t.test('a process that has restarted while its state could not be saved is adopted', async t => {
  const node = startNode()
  node.put('p1', shell(FOREVER))
  const first = Number((await node.becomes('p1', 'ONLINE'))?.pid)
  await until('its start', () => startedPids(node, 'p1').length === 1)
  const file = join(homeOf(node, 'p1'), 'process.json')
  mkdirSync(`${file}.new`) // Each save fails, as on a full disk.
  process.kill(first, 'SIGKILL')
  await until('its restart', () => startedPids(node, 'p1').length === 2)
  node.restart()
  const pid = (await node.becomes('p1', 'ONLINE'))?.pid
  t.same(startedPids(node, 'p1'), [first, pid].map(String))
  rmSync(`${file}.new`, { recursive: true })
  await until('the saved state', () => existsSync(file))
  t.equal(JSON.parse(readFileSync(file, 'utf8')).born.pid, pid)
})

t.test('only a process of the right account is found', { skip: process.getuid?.() !== 0 && 'needs root' }, async t => {
  const home = join(root, 'processes/web.server')
  const work = join(root, 'roles/web')
  for (const path of [home, work]) mkdirSync(path, { recursive: true })
  const child = spawn('sleep', ['600'], { uid: 65_534, cwd: '/', detached: true, env: { [HOME_VARIABLE]: home } })
  t.teardown(() => child.kill())
  await until('its environment', () => readFileSync(`/proc/${child.pid}/environ`, 'utf8').includes(home))
  t.equal(findByHome(home), null)
  execFileSync('chown', ['65534', work])
  t.equal(findByHome(home)?.pid, child.pid)
})
