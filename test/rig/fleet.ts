/**
 * A real cluster for tests: agent processes on loopback, started and controlled through the command line like a user's.
 *
 * Starts processes, and uses a temporary directory and 127.0.0.1.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import {
  appendFileSync,
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Client, connect } from '@hivemind/api'
import { agentEnvironment, HEAP_OPTIONS } from '../../packages/node/cli/src/agent/start.ts'
import { freePort } from './ports.ts'
import { until } from './until.ts'

export { until }

export const HIVEMIND = fileURLToPath(new URL('../../packages/node/cli/bin/hivemind.js', import.meta.url))
const LITE = fileURLToPath(new URL('../../packages/node/cli/bin/hivemind-lite.js', import.meta.url))
/** The program that users run; `scripts/testing/build.ts` builds it first. */
const AGENT = fileURLToPath(new URL('../../packages/node/agent/bundle/main.js', import.meta.url))

export interface CommandResult {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

/** Options besides the arguments of a command. */
export interface RunOptions {
  readonly input?: string | Uint8Array
  readonly env?: NodeJS.ProcessEnv
  /** Prefix of the command, such as `ip netns exec NAME`. */
  readonly prefix?: readonly string[]
}

function environment(more: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv {
  const { HIVEMIND_ADDR: _addr, HIVEMIND_DATA_DIR: _dir, NODE_EXTRA_CA_CERTS: _certs, ...env } = process.env
  return { ...env, NO_COLOR: '1', ...more }
}

/** Run a command to its end. */
export function run(words: readonly string[], binary = HIVEMIND, given: RunOptions = {}): Promise<CommandResult> {
  const [command = '', ...rest] = [...(given.prefix ?? []), process.execPath, binary, ...words]
  const child = spawn(command, rest, { stdio: ['pipe', 'pipe', 'pipe'], env: environment(given.env) })
  child.stdin.on('error', () => {}) // A command that reads no input may end before all of it is written.
  child.stdin.end(given.input ?? '')
  let stdout = ''
  let stderr = ''
  child.stdout.on('data', chunk => {
    stdout += String(chunk)
  })
  child.stderr.on('data', chunk => {
    stderr += String(chunk)
  })
  return new Promise(resolve => child.on('close', code => resolve({ code, stdout, stderr })))
}

export const lite = (words: readonly string[], given?: RunOptions): Promise<CommandResult> => run(words, LITE, given)

/** A command that keeps running: its output so far, and its end. */
export interface RunningCommand {
  readonly child: ChildProcess
  readonly written: () => string
  readonly ended: Promise<void>
}

/** Start a command and collect its output, optionally on a terminal (util-linux script). */
export function startCommand(words: readonly string[], on: 'pipe' | 'terminal' = 'pipe', env = {}): RunningCommand {
  const line = [process.execPath, HIVEMIND, ...words]
  const [command = '', ...rest] = on === 'pipe' ? line : ['script', '-qec', line.join(' '), '/dev/null']
  const look = on === 'pipe' ? {} : { NO_COLOR: '', TERM: 'xterm' }
  const child = spawn(command, rest, { stdio: ['pipe', 'pipe', 'pipe'], env: environment({ ...look, ...env }) })
  let written = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', chunk => {
      written += String(chunk)
    })
  return { child, written: () => written, ended: new Promise(resolve => child.on('close', () => resolve())) }
}

/** Where an agent runs; by default in a directory of the fleet and on 127.0.0.1. */
export interface AgentPlace {
  readonly dataDir?: string
  /** `host:port` to listen on. */
  readonly address?: string
  /** Prefix of every command that starts there. */
  readonly prefix?: readonly string[]
  /** The program `hivemind` that is installed there; by default that of this checkout. */
  readonly hivemind?: string
}

/** One agent of the fleet, running or not. */
export interface Agent {
  readonly name: string
  readonly dataDir: string
  readonly address: string
  readonly client: Client
  readonly prefix: readonly string[]
  readonly hivemind: string
  pid: number
}

/** Prefix (a command that becomes the agent) and arguments; `detached: false` keeps it in our session. */
interface LaunchOptions extends Omit<RunOptions, 'input'> {
  readonly more?: readonly string[]
  readonly detached?: boolean
  /** The agent's program; the bundle by default. */
  readonly program?: string
}

/** A started agent, and its exit code. */
export interface LaunchedAgent {
  readonly pid: number
  readonly ended: Promise<number | null>
}

export class Fleet {
  readonly directory = mkdtempSync(join(tmpdir(), 'hm-'))
  readonly agents = new Map<string, Agent>()
  /** The one that `init` has shown; empty if its release shows none. */
  recoveryKey = ''
  readonly #env: NodeJS.ProcessEnv
  readonly #ground: (name: string) => AgentPlace
  /** All data directories with possible agents, including those that are still starting. */
  readonly #directories: string[] = []

  /**
   * @param env - environment variables for every agent
   * @param ground - where each agent runs, by its name
   */
  constructor(env: NodeJS.ProcessEnv = {}, ground: (name: string) => AgentPlace = () => ({})) {
    this.#env = env
    this.#ground = ground
  }

  agent(name: string): Agent {
    const found = this.agents.get(name)
    if (found === undefined) throw new Error(`the fleet has no agent "${name}"`)
    return found
  }

  /** Add an agent that belongs to no cluster yet. */
  async addAgent(name: string): Promise<Agent> {
    const agent = await this.#place(name)
    this.agents.set(name, agent)
    return agent
  }

  async #place(name: string): Promise<Agent> {
    const { dataDir = join(this.directory, name), address, prefix = [], hivemind = HIVEMIND } = this.#ground(name)
    this.#directories.push(dataDir)
    const listen = address ?? `127.0.0.1:${await freePort()}`
    return { name, dataDir, address: listen, client: connect({ dataDirectory: dataDir }), prefix, hivemind, pid: 0 }
  }

  /** Register an agent that a command has started. */
  started(name: string): Agent {
    return this.#took(this.agent(name))
  }

  #took(agent: Agent): Agent {
    agent.pid = Number(readFileSync(join(agent.dataDir, 'agent.pid'), 'utf8'))
    this.agents.set(agent.name, agent)
    return agent
  }

  async init(name = 'a'): Promise<Agent> {
    const agent = await this.#place(name)
    const words = ['--name', name, '--data-dir', agent.dataDir, '--listen', agent.address, '--cluster', 'test']
    const { stdout } = expectOk(await run(['init', ...words], agent.hivemind, { prefix: agent.prefix, env: this.#env }))
    this.recoveryKey = /hmr_\S+/.exec(stdout)?.[0] ?? ''
    return this.#took(agent)
  }

  async token(words: readonly string[] = []): Promise<string> {
    const via = [...this.agents.values()][0]?.dataDir ?? ''
    const made = expectOk(await run(['join-token', 'create', ...words, '--data-dir', via, '-o', 'json']))
    return (JSON.parse(made.stdout) as { item: { token: string } }).item.token
  }

  /** Join a cluster through a member. @param words - arguments such as `--voter`; without a token one is created */
  async join(name: string, via: string, words: readonly string[] = []): Promise<Agent> {
    const voter = words.filter(word => word === '--voter')
    const token = words.includes('--token') ? [] : ['--token', await this.token(voter)]
    const { agent, result } = await this.tryJoin(name, via, [...words, ...token])
    expectOk(result)
    return this.#took(agent)
  }

  /** Join and return the result. The agent is added to the fleet only if it worked. */
  async tryJoin(
    name: string,
    via: string,
    words: readonly string[]
  ): Promise<{ readonly agent: Agent; readonly result: CommandResult }> {
    const agent = await this.#place(name)
    const { address, dataDir, prefix, hivemind } = agent
    const own = ['--name', name, '--data-dir', dataDir, '--listen', address]
    const result = await run(['join', this.agent(via).address, ...own, ...words], hivemind, { prefix, env: this.#env })
    if (result.code === 0) this.#took(agent)
    return { agent, result }
  }

  /** A cluster of the voters a, b, c ... */
  async voters(count: number): Promise<readonly Agent[]> {
    const names = Array.from({ length: count }, (_, at) => String.fromCharCode(97 + at))
    await this.init(names[0])
    for (const name of names.slice(1)) await this.join(name, 'a', ['--voter'])
    return names.map(name => this.agent(name))
  }

  async leader(): Promise<Agent> {
    return await until('a leader that all living voters agree on', async () => {
      const alive = [...this.agents.values()].filter(agent => agent.pid !== 0)
      const seen = await Promise.all(alive.map(agent => agent.client.status({ deadlineMs: 2_000 })))
      const name = seen[0]?.leader?.name
      // The other agents may not have noticed its end yet.
      const leads = name !== undefined && this.agent(name).pid !== 0
      return leads && seen.every(status => status.leader?.name === name) ? this.agent(name) : null
    })
  }

  /** Run a command against an agent. */
  run(name: string, words: readonly string[], given: RunOptions = {}): Promise<CommandResult> {
    const { dataDir, hivemind } = this.agent(name)
    // After `--` it would be no option, and the command would turn to the agent of this machine.
    const end = words.includes('--') ? words.indexOf('--') : words.length
    return run(words.toSpliced(end, 0, '--data-dir', dataDir), hivemind, given)
  }

  /** kill -9, and wait until the process is gone. */
  async kill(name: string): Promise<void> {
    const agent = this.agent(name)
    const { pid } = agent
    if (pid === 0) throw new Error(`the agent of ${name} does not run`) // For kill(2), 0 is the group of the test.
    process.kill(pid, 'SIGKILL')
    agent.pid = 0
    await until(`the end of ${name}`, () => hasClosedFiles(pid))
  }

  /** Start the agent of a data directory again, and wait until it answers. */
  async start(name: string, around: LaunchOptions = {}): Promise<void> {
    const { ended } = await this.launch(name, around)
    const answers = until(`${name} to answer`, () => this.agent(name).client.status({ deadlineMs: 1_000 }))
    await Promise.race([
      answers,
      ended.then(code => {
        throw new Error(`${name} exited with ${code} before it answered`)
      })
    ])
  }

  /** Start the agent of a data directory without waiting. */
  async launch(name: string, options: LaunchOptions): Promise<LaunchedAgent> {
    const { prefix = [], more = [], env: own = {}, detached = true, program = AGENT } = options
    const agent = this.agent(name)
    const log = openSync(join(agent.dataDir, 'agent.log'), 'a')
    const node = [process.execPath, ...HEAP_OPTIONS, program, 'run']
    const [command = '', ...rest] = [...agent.prefix, ...prefix, ...node, '--data-dir', agent.dataDir, ...more]
    const env = { ...agentEnvironment(agent.dataDir), ...this.#env, ...own }
    const child = spawn(command, rest, { stdio: ['ignore', log, log], detached, env })
    closeSync(log)
    child.unref()
    const ended = new Promise<number | null>((resolve, reject) => {
      child.on('exit', resolve).on('error', reject)
    })
    agent.pid = child.pid ?? 0
    return { pid: agent.pid, ended }
  }

  /** Start the agent in the foreground and wait for its end. */
  runToEnd(name: string): Promise<CommandResult> {
    return run(['run', '--data-dir', this.agent(name).dataDir], AGENT)
  }

  /** Roles of a killed agent may write a last time. */
  #remove(): void {
    this.#reportRoles()
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 10 })
  }

  /** The runner compares the roles that have run with those that the test declares. Each has left its home. */
  #reportRoles(): void {
    const report = process.env['TEST_USED_ROLES']
    const names = this.#directories
      .map(directory => join(directory, 'roles'))
      .filter(homes => existsSync(homes))
      .flatMap(homes => readdirSync(homes))
    if (report !== undefined) appendFileSync(report, `${names.join('\n')}\n`)
  }

  /** Kill every agent without waiting, for exit handlers. */
  killAll(): void {
    for (const { pid } of this.agents.values()) if (pid !== 0 && isAlive(pid)) process.kill(pid, 'SIGKILL')
    for (const directory of this.#directories) {
      const path = join(directory, 'agent.pid')
      try {
        process.kill(Number(readFileSync(path, 'utf8')), 'SIGKILL')
      } catch {
        /* No agent runs there. */
      }
    }
    this.#remove()
  }

  async stop(): Promise<void> {
    for (const agent of this.agents.values()) {
      agent.client.close()
      if (agent.pid !== 0 && isAlive(agent.pid)) process.kill(agent.pid, 'SIGKILL')
    }
    await until('the end of all agents', async () =>
      [...this.agents.values()].every(({ pid }) => pid === 0 || !isAlive(pid))
    )
    this.#remove()
  }
}

/** A zombie process counts as gone. */
export function isAlive(pid: number): boolean {
  try {
    return !/^State:\s+[ZX]/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))
  } catch {
    return false
  }
}

/** A process is a zombie once its main thread has ended, but it keeps its ports and locks until the last one has. */
export function hasClosedFiles(pid: number): boolean {
  try {
    return !isAlive(pid) && readdirSync(`/proc/${pid}/task`).length <= 1
  } catch {
    return true
  }
}

/** @throws when the command failed, with its output */
export function expectOk(result: CommandResult): CommandResult {
  if (result.code !== 0) throw new Error(`exit ${result.code}\n${result.stdout}${result.stderr}`)
  return result
}
