/** One node of a site: its agent, the commands that are typed on it, and its faults. Starts and signals processes. */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Client, type ClusterProblem, connect } from '@hivemind/api'
import { agentEnvironment, HEAP_OPTIONS } from '../../packages/node/cli/src/agent/start.ts'
import { runSystem } from './cleanup.ts'
import { AGENT, type Command, type CommandResult, expectOk, HIVEMIND, parse, type RunOptions, run } from './commands.ts'
import { Clock } from './hosts/clock.ts'
import { Image } from './hosts/disk-image.ts'
import { hasClosedFiles } from './processes.ts'
import type { Site } from './site.ts'
import { until } from './until.ts'

/** By default, a node runs this checkout in a directory of its site, on 127.0.0.1 or on the host of its name. */
export interface NodeOptions {
  /** Whether `startSite` lets it vote; true by default. */
  readonly voter?: boolean
  /** The program `hivemind` of another release. */
  readonly hivemind?: string | undefined
  /** Keep its data on an ext4 of this size, which the faults of disks need. */
  readonly diskMiB?: number
  /** Give it a clock of its own, which is off by this much at first: `+0`, `-1h`. */
  readonly clock?: string
  /** Its host in the network of the site. */
  readonly host?: string
  readonly dataDir?: string
  /** `host:port` to listen on. */
  readonly address?: string
  /** Prefix of each command that starts its agent. */
  readonly prefix?: readonly string[]
}

/** `prefix` is a command that becomes the agent, and `detached: false` keeps the agent in our session. */
export interface LaunchOptions extends Omit<RunOptions, 'input'> {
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

export class Node {
  readonly name: string
  readonly dataDir: string
  readonly address: string
  readonly client: Client
  /** The program that runs its commands. An upgrade replaces it. */
  hivemind: string
  /** Of its agent; 0 while none runs. */
  pid = 0
  readonly #site: Site
  readonly #host: string
  readonly #prefix: readonly string[]
  readonly #disk: Image | undefined
  readonly #clock: Clock | undefined
  /** Gives programs the boot ID that the node got when it last lost its power. */
  #bootPrefix: readonly string[] = []

  constructor(site: Site, name: string, options: NodeOptions & { readonly address: string }) {
    const { host = name, prefix = [], diskMiB, clock } = options
    this.#site = site
    this.#host = host
    this.#disk = diskMiB === undefined ? undefined : new Image(site.disks, 'ext4', diskMiB)
    this.#clock = clock === undefined ? undefined : new Clock(site.path(`${name}.clock`), clock)
    this.#prefix = [...(site.hasNetwork ? site.network.prefix(host) : []), ...(this.#clock?.prefix ?? []), ...prefix]
    this.name = name
    this.address = options.address
    this.hivemind = options.hivemind ?? HIVEMIND
    this.dataDir = options.dataDir ?? join(this.#disk?.path ?? site.directory, name)
    this.client = connect({ dataDirectory: this.dataDir })
  }

  /** Runs a program where the agent runs, with the network and the clock of the node. */
  get prefix(): readonly string[] {
    return [...this.#prefix, ...this.#bootPrefix]
  }

  /** Type a command, which may fail. */
  try(...command: Command): Promise<CommandResult> {
    const { words, options } = parse(command)
    const { timeout, commandEnv } = this.#site
    // After `--` they would be no options, and the command would turn to the agent of this machine.
    const end = words.includes('--') ? words.indexOf('--') : words.length
    const patience = timeout === undefined || words.slice(0, end).includes('--timeout') ? [] : ['--timeout', timeout]
    const all = words.toSpliced(end, 0, ...patience, '--data-dir', this.dataDir)
    return run(all, this.hivemind, { ...options, env: { ...commandEnv, ...options.env } })
  }

  /** Type a command. @returns its standard output @throws when it fails */
  async run(...command: Command): Promise<string> {
    return expectOk(await this.try(...command)).stdout
  }

  /** Type a command with `-o json`. @returns what it prints, parsed @throws when it fails */
  async json<Output = ReturnType<typeof JSON.parse>>(...command: Command): Promise<Output> {
    const { words, options } = parse(command)
    return JSON.parse(await this.run([...words, '-o', 'json'], options))
  }

  /** The problems that this node lists; with a type, only those. */
  async problems(type?: string): Promise<readonly ClusterProblem[]> {
    const { items } = await this.client.call('problem-list')
    return items.filter(problem => type === undefined || problem.type === type)
  }

  /** Take note of an agent that a command has started. */
  adoptAgent(): this {
    this.pid = Number(readFileSync(join(this.dataDir, 'agent.pid'), 'utf8'))
    return this
  }

  /** Start the agent again, and wait until it answers. */
  async start(options: LaunchOptions = {}): Promise<void> {
    const { ended } = this.launch(options)
    await Promise.race([
      until(`${this.name} to answer`, () => this.client.status({ deadlineMs: 1_000 })),
      ended.then(code => {
        throw new Error(`${this.name} exited with ${code} before it answered`)
      })
    ])
  }

  /** Start the agent without waiting. */
  launch({ prefix = [], more = [], env: own, detached = true, program = AGENT }: LaunchOptions = {}): LaunchedAgent {
    const log = openSync(join(this.dataDir, 'agent.log'), 'a')
    const agent = [process.execPath, ...HEAP_OPTIONS, program, 'run', '--data-dir', this.dataDir, ...more]
    const [command = '', ...rest] = [...this.prefix, ...prefix, ...agent]
    const env = { ...agentEnvironment(this.dataDir), ...this.#site.env, ...own }
    const child = spawn(command, rest, { stdio: ['ignore', log, log], detached, env })
    closeSync(log)
    child.unref()
    const ended = new Promise<number | null>((resolve, reject) => {
      child.on('exit', resolve).on('error', reject)
    })
    this.pid = child.pid ?? 0
    return { pid: this.pid, ended }
  }

  /** Start the agent in the foreground, and wait for its end. */
  runToEnd(): Promise<CommandResult> {
    return run(['run', '--data-dir', this.dataDir], AGENT)
  }

  /** kill -9 the agent, and wait until it is gone. */
  async kill(): Promise<void> {
    const pid = this.#signal('SIGKILL')
    this.pid = 0
    await until(`the end of ${this.name}`, () => hasClosedFiles(pid))
  }

  async restart(options: LaunchOptions = {}): Promise<void> {
    await this.kill()
    await this.start(options)
  }

  /** Suspend the agent, like a paused virtual machine. Its roles go on. */
  freeze(): void {
    this.#signal('SIGSTOP')
  }

  thaw(): void {
    this.#signal('SIGCONT')
  }

  /** The clock follows within a second. @param offset - such as `+1h` */
  setClock(offset: string): void {
    if (this.#clock === undefined) throw new Error(`${this.name} needs the option clock`)
    this.#clock.set(offset)
  }

  get disk(): Image {
    if (this.#disk === undefined) throw new Error(`${this.name} needs the option diskMiB`)
    return this.#disk
  }

  /** Like a runaway log, this also takes the blocks that deleted files give back. @returns how to free the space */
  fillDisk(): () => void {
    return this.#site.cleanup.add(this.disk.keepFull())
  }

  /** Every write to the disk waits. @returns how to end that */
  hangDisk(): () => void {
    const { path } = this.disk
    runSystem('fsfreeze', '--freeze', path)
    return this.#site.cleanup.add(() => runSystem('fsfreeze', '--unfreeze', path))
  }

  /** The node loses its processes and its unsynced writes, and has a new boot ID at `start`. It needs a network. */
  async cutPower(): Promise<void> {
    this.disk.cutPower()
    await this.#site.network.resetHost(this.#host)
    this.pid = 0
    this.disk.restore()
    const bootId = this.#site.path(`${this.name}.boot-id`)
    writeFileSync(bootId, `${randomUUID()}\n`)
    const script = 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"'
    this.#bootPrefix = ['unshare', '--mount', '--propagation=slave', 'sh', '-c', script, bootId]
  }

  #signal(signal: NodeJS.Signals): number {
    if (this.pid === 0) throw new Error(`the agent of ${this.name} does not run`) // For kill(2), 0 is our own group.
    process.kill(this.pid, signal)
    return this.pid
  }
}
