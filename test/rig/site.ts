/**
 * A real cluster for scenarios, torture runs and benches. Its agents are started and controlled through the command
 * line, like a user's. What only one subject does with a site belongs in a function that takes the site.
 *
 * Starts processes, and uses a temporary directory and 127.0.0.1. A network and disks need root.
 */
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { sendSignal } from '@hivemind/system'
import { Cleanup } from './cleanup.ts'
import { type Command, type CommandResult, expectOk, run } from './commands.ts'
import type { Router } from './hosts/nat-router.ts'
import { Network } from './hosts/network.ts'
import { Node, type NodeOptions } from './node.ts'
import { freePort } from './ports.ts'
import { agentsOf, containersBelow, endContainers, isAlive, unmountBelow } from './processes.ts'
import { until } from './until.ts'

export interface NetworkOptions {
  /** The nodes, and other machines such as clients. */
  readonly hosts: readonly string[]
  /** The host on which this process runs, after `enterOwnNetwork`. */
  readonly own?: string | undefined
  /** Put some hosts behind NAT. */
  readonly routers?: readonly Router[] | undefined
}

type NodeClass<Kind> = new (...given: ConstructorParameters<typeof Node>) => Kind

export interface SiteOptions<Kind extends Node = Node> {
  /** The site ends with this test. */
  readonly t?: { teardown: (step: () => unknown) => unknown }
  /** The site ends at this step of a longer run. */
  readonly cleanup?: Cleanup
  /** The options of a node, by its name; also for nodes that join later. */
  readonly each?: (name: string) => NodeOptions
  /** Give each node a network namespace of its own. */
  readonly network?: NetworkOptions
  /** Variables of all agents. */
  readonly env?: NodeJS.ProcessEnv
  /** The `--timeout` of each command that has none. */
  readonly timeout?: string
  /** The class of its nodes, such as `Machine`. */
  readonly kind?: NodeClass<Kind>
  /** Use this directory, and leave it in place for whoever looks into a failure. */
  readonly directory?: string
}

export interface StartOptions extends SiteOptions {
  /** Their names, one letter each, or their options by name. The first one creates the cluster; `a` by default. */
  readonly nodes?: string | Readonly<Record<string, NodeOptions>>
  /** What follows `role enable` for each role. */
  readonly roles?: readonly string[]
}

/** Start a cluster. Use `new Site` to form one step by step. */
export async function startSite({ nodes = 'a', roles = [], ...options }: StartOptions = {}): Promise<Site> {
  const given = typeof nodes === 'string' ? {} : nodes
  const [first = 'a', ...others] = typeof nodes === 'string' ? nodes : Object.keys(nodes)
  const each = (name: string): NodeOptions => ({ ...options.each?.(name), ...given[name] })
  const site = new Site({ ...options, each })
  await site.init(first)
  for (const name of others) await site.join(name, first, each(name).voter === false ? [] : ['--voter'])
  for (const role of roles) await site.run(`role enable ${role}`)
  return site
}

export class Site<Kind extends Node = Node> implements AsyncDisposable {
  readonly directory: string
  readonly nodes = new Map<string, Kind>()
  /** Its steps run when the site ends, and on Ctrl-C. */
  readonly cleanup: Cleanup
  /** For disks, which can be unmounted only after the processes of the nodes have ended. */
  readonly disks: Cleanup
  readonly env: NodeJS.ProcessEnv
  /** Variables of the commands that are typed on nodes. */
  readonly commandEnv: NodeJS.ProcessEnv = {}
  readonly timeout: string | undefined
  /** The one that `init` has shown; empty if its release shows none. */
  recoveryKey = ''
  readonly #each: (name: string) => NodeOptions
  readonly #kind: NodeClass<Kind>
  readonly #keepsDirectory: boolean
  readonly #network: Network | undefined
  /** Also those that are still starting, or have failed to join. */
  readonly #created: Kind[] = []

  constructor({ t, cleanup, each = () => ({}), network, env = {}, timeout, kind, directory }: SiteOptions<Kind> = {}) {
    this.directory = directory ?? mkdtempSync(join(tmpdir(), 'hm-'))
    this.#keepsDirectory = directory !== undefined
    this.#kind = kind ?? (Node as NodeClass<Kind>)
    this.env = env
    this.timeout = timeout
    this.#each = each
    t?.teardown(() => this.stop())
    this.cleanup = new Cleanup(cleanup)
    this.disks = new Cleanup(this.cleanup)
    this.#network = network && new Network(this.cleanup, network.hosts, network.own, network.routers)
    this.cleanup.add(() => this.#end())
  }

  get hasNetwork(): boolean {
    return this.#network !== undefined
  }

  get network(): Network {
    if (this.#network === undefined) throw new Error('the site needs the option network')
    return this.#network
  }

  node(name: string): Kind {
    const found = this.nodes.get(name)
    if (found === undefined) throw new Error(`the site has no node "${name}"`)
    return found
  }

  get a(): Kind {
    return this.node('a')
  }

  get b(): Kind {
    return this.node('b')
  }

  get c(): Kind {
    return this.node('c')
  }

  get d(): Kind {
    return this.node('d')
  }

  /** The first node whose agent runs. `try`, `run` and `json` of the site type their commands there. */
  get living(): Kind {
    const found = [...this.nodes.values()].find(({ pid }) => pid !== 0)
    if (found === undefined) throw new Error('no agent runs')
    return found
  }

  async try(...command: Command): Promise<CommandResult> {
    return await this.living.try(...command)
  }

  async run(...command: Command): Promise<string> {
    return await this.living.run(...command)
  }

  async json<Output = ReturnType<typeof JSON.parse>>(...command: Command): Promise<Output> {
    return await this.living.json<Output>(...command)
  }

  /** Wait until all running agents agree on a leader. */
  async leader(): Promise<Kind> {
    return await until('a leader that all living voters agree on', async () => {
      const alive = [...this.nodes.values()].filter(({ pid }) => pid !== 0)
      const seen = await Promise.all(alive.map(({ client }) => client.status({ deadlineMs: 2_000 })))
      const name = seen[0]?.leader?.name
      // The other agents may not have noticed its end yet.
      const leads = name !== undefined && this.node(name).pid !== 0
      return leads && seen.every(status => status.leader?.name === name) ? this.node(name) : null
    })
  }

  /** Wait until a node whose agent runs holds the lease of a role. */
  async holder(role: string): Promise<Kind> {
    return await until(`a holder of ${role}`, async () => {
      const { item } = await this.living.client.call('role-show', { params: { name: role } })
      return item.holding.map(({ name }) => this.node(name)).find(({ pid }) => pid !== 0)
    })
  }

  path(name: string): string {
    return join(this.directory, name)
  }

  /** Write a file below the directory of the site. @returns its path */
  write(name: string, content: string | Uint8Array, mode = 0o666): string {
    mkdirSync(dirname(this.path(name)), { recursive: true })
    writeFileSync(this.path(name), content, { mode })
    return this.path(name)
  }

  /** Add a node that belongs to no cluster yet, and runs no agent. */
  async add(name: string): Promise<Kind> {
    return this.#keep(await this.#create(name))
  }

  async init(name = 'a'): Promise<Kind> {
    const node = await this.#create(name)
    const { stdout } = expectOk(await this.#startWith(node, ['init'], ['--cluster', 'test']))
    this.recoveryKey = /hmr_\S+/.exec(stdout)?.[0] ?? ''
    return this.#keep(node.adoptAgent())
  }

  /** Create a join token on the first node, with the program of this checkout. */
  async token(words: readonly string[] = []): Promise<string> {
    const via = [...this.nodes.values()][0]?.dataDir ?? ''
    const made = expectOk(await run(['join-token', 'create', ...words, '--data-dir', via, '-o', 'json']))
    return (JSON.parse(made.stdout) as { item: { token: string } }).item.token
  }

  /** Join through a member. @param words - arguments such as `--voter`; without a token one is created */
  async join(name: string, via: string, words: readonly string[] = []): Promise<Kind> {
    const voter = words.filter(word => word === '--voter')
    const token = words.includes('--token') ? [] : ['--token', await this.token(voter)]
    const { node, result } = await this.tryJoin(name, via, [...words, ...token])
    expectOk(result)
    return node
  }

  /** The node becomes part of the site only if it has joined. */
  async tryJoin(
    name: string,
    via: string,
    words: readonly string[]
  ): Promise<{ readonly node: Kind; readonly result: CommandResult }> {
    const node = await this.#create(name)
    const result = await this.#startWith(node, ['join', this.node(via).address], words)
    if (result.code === 0) this.#keep(node.adoptAgent())
    return { node, result }
  }

  /** Form a cluster of the voters a, b, c ... */
  async voters(count: number): Promise<readonly Kind[]> {
    const names = Array.from({ length: count }, (_, at) => String.fromCharCode(97 + at))
    await this.init(names[0])
    for (const name of names.slice(1)) await this.join(name, 'a', ['--voter'])
    return names.map(name => this.node(name))
  }

  /** Stop the agents together with nginx, sshd and the other programs that would outlive them. */
  async stopProcesses(): Promise<void> {
    for (const node of this.nodes.values()) await node.try('agent stop --processes')
  }

  /** Kill the agents, wait for their end, and remove what the site has made. */
  async stop(): Promise<void> {
    const pids = this.#created.flatMap(agentsOf)
    this.cleanup.run()
    await until('the end of all agents', () => !pids.some(isAlive))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }

  async #create(name: string): Promise<Kind> {
    const options = this.#each(name)
    const address = options.address ?? this.#network?.address(options.host ?? name) ?? `127.0.0.1:${await freePort()}`
    const node = new this.#kind(this, name, { ...options, address })
    this.#created.push(node)
    return node
  }

  #keep(node: Kind): Kind {
    this.nodes.set(node.name, node)
    return node
  }

  #startWith(node: Node, command: readonly string[], more: readonly string[]): Promise<CommandResult> {
    const { name, dataDir, address, hivemind, prefix } = node
    const defaults = { '--name': name, '--data-dir': dataDir, '--listen': address }
    const own = Object.entries(defaults)
      .filter(([option]) => !more.includes(option))
      .flat()
    return run([...command, ...own, ...more], hivemind, { prefix, env: this.env })
  }

  /** It does not wait, because it also runs in exit handlers. */
  #end(): void {
    for (const node of this.#created) {
      node.client.close()
      for (const pid of agentsOf(node)) sendSignal(pid, 'SIGKILL')
      node.pid = 0
    }
    if (this.#network !== undefined) {
      endContainers(containersBelow(this.directory))
      this.#network.killProcesses()
      unmountBelow(this.directory)
    }
    this.#reportRoles()
    // The roles of a killed agent may write a last time.
    if (!this.#keepsDirectory) rmSync(this.directory, { recursive: true, force: true, maxRetries: 10 })
  }

  /** The runner compares the roles that have run with those that the test declares. Each has left its home. */
  #reportRoles(): void {
    const report = process.env['TEST_USED_ROLES']
    const names = this.#created
      .map(({ dataDir }) => join(dataDir, 'roles'))
      .filter(homes => existsSync(homes))
      .flatMap(homes => readdirSync(homes))
    if (report !== undefined) appendFileSync(report, `${names.join('\n')}\n`)
  }
}
