/**
 * A node with its own disk, processes, mounts, boot ID and clock, so that it can lose its power or freeze as a whole.
 * Its agent's log is outside the disk, and survives every fault. A site with `kind: Machine` and a network has such
 * nodes: `add` one, `bootFirst`, and type `init` or `join` on it.
 *
 * Creates namespaces and a disk image as root.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { commandLineOf, processIds, readIfAny, sendSignal, statOf } from '@hivemind/system'
import { removeGroup } from '../../../../packages/roles/hypervisor/src/hypervisor/os/cgroups.ts'
import { runSystem } from '../../cleanup.ts'
import { type Command, type CommandResult, parse, run } from '../../commands.ts'
import { Node, type NodeOptions } from '../../node.ts'
import type { Site } from '../../site.ts'
import { until } from '../../until.ts'
import type { Network } from '../network.ts'

const UNSHARE = ['unshare', '--pid', '--uts', '--mount-proc', '--kill-child']
/** Most of it is only reserved, which takes no room in the image. */
const DISK_MIB = 16_384
const PATIENCE_SECONDS = 300
const UNIT_SECONDS: Readonly<Record<string, number>> = { m: 60, h: 3_600, d: 86_400, y: 365 * 86_400 }

/** Machines that boot after this have a clock that can be set. */
export function buildClock(folder: string): void {
  runSystem('cc', '-shared', '-fPIC', '-O1', '-o', join(folder, 'clock.so'), join(import.meta.dirname, 'clock.c'))
}

function descendantsOf(ancestor: number): readonly number[] {
  const children = Map.groupBy(processIds(), pid => statOf(pid)?.parent)
  const below = (pid: number): number[] => (children.get(pid) ?? []).flatMap(child => [child, ...below(child)])
  return below(ancestor)
}

/** The control group of a process, if it is in a container. */
function containerOf(pid: number): string | undefined {
  try {
    return /:(\/hivemind\/.+)/.exec(readFileSync(`/proc/${pid}/cgroup`, 'utf8'))?.[1]
  } catch {
    return undefined
  }
}

/** Its `pid` is that of its first process, which starts the agent as systemd would, and 0 while it is off. */
export class Machine extends Node {
  readonly #folder: string
  readonly #network: Network

  constructor(site: Site, name: string, { clock = '+0', ...options }: NodeOptions & { readonly address: string }) {
    super(site, name, { ...options, diskMiB: DISK_MIB })
    this.#folder = site.directory
    this.#network = site.network
    writeFileSync(this.#file('clock'), '')
    this.setClock(clock)
    site.cleanup.add(() => this.#halt())
  }

  override get prefix(): readonly string[] {
    if (this.pid === 0) throw new Error(`${this.name} is off`)
    return ['nsenter', `--target=${this.pid}`, '--pid', '--mount', '--net', '--uts']
  }

  /** Its running agent, as this process sees it. */
  get agent(): Pick<Node, 'name' | 'client' | 'dataDir' | 'prefix' | 'pid'> {
    const inner = readFileSync(`/proc/${this.pid}/root/run/agent.pid`, 'utf8').trim()
    const isAgent = new RegExp(`^NSpid:.*\\t${inner}$`, 'm')
    const pid = this.#processes().find(pid => isAgent.test(readIfAny(`/proc/${pid}/status`) ?? ''))
    if (pid === undefined) throw new Error(`the agent of ${this.name} does not run`)
    return { name: this.name, client: this.client, dataDir: this.dataDir, prefix: this.prefix, pid }
  }

  async boot(): Promise<void> {
    if (this.pid !== 0) return
    this.#network.configure(this.name, 'link set eth0 up')
    const [command = '', ...words] = [
      ...this.#network.prefix(this.name),
      ...UNSHARE,
      'bash',
      join(import.meta.dirname, 'boot.sh'),
      this.name,
      this.#folder,
      this.disk.path,
      process.execPath,
      this.hivemind,
      'agent',
      'run',
      '--standby',
      '--data-dir',
      this.dataDir
    ]
    const log = openSync(this.#file('log'), 'a')
    const child = spawn(command, words, { stdio: ['pipe', 'pipe', log], detached: true })
    closeSync(log)
    await Promise.race([child.stdout && once(child.stdout, 'data'), once(child, 'exit')])
    this.pid = descendantsOf(child.pid ?? -1)[0] ?? 0
    if (this.pid === 0) throw new Error(`${this.name} does not boot: see ${this.#file('log')}`)
  }

  /** Boot with an empty disk, and wait until the agent is ready for `init` or `join`. */
  async bootFirst(): Promise<void> {
    await this.boot()
    await until(`the agent of ${this.name}`, () => existsSync(join(this.dataDir, 'agent.pid')))
  }

  override try(...command: Command): Promise<CommandResult> {
    const { words, options } = parse(command)
    return super.try(words, { ...options, prefix: this.#interruptAfter(PATIENCE_SECONDS) })
  }

  /** Type exactly these words, without the `timeout` of the site, and press Ctrl-C if the command takes too long. */
  async type(words: readonly string[], patienceSeconds: number): Promise<CommandResult> {
    const prefix = this.#interruptAfter(patienceSeconds)
    return await run([...words, '--data-dir', this.dataDir], this.hivemind, { prefix })
  }

  /** How many containers have a process whose command line begins so. */
  countContainers(command = ''): number {
    const processes = this.#processes().filter(pid => commandLineOf(pid).join(' ').startsWith(command))
    return new Set(processes.flatMap(pid => containerOf(pid) ?? [])).size
  }

  /** The agent stays down until `releaseAgent` or `start`. */
  override async kill(): Promise<void> {
    writeFileSync(this.#file('held'), '')
    if (this.pid !== 0) runSystem(...this.prefix, 'sh', '-c', 'kill -KILL $(cat /run/agent.pid) || true')
  }

  override async start(): Promise<void> {
    this.releaseAgent()
    await this.boot()
    await until(`${this.name} to answer`, () => this.client.status({ deadlineMs: 1_000 }))
  }

  releaseAgent(): void {
    rmSync(this.#file('held'), { force: true })
  }

  /** Start an agent that was told to stop. */
  startAgent(): void {
    runSystem(...this.prefix, 'timeout', '60', 'sh', '-c', 'echo > /run/start')
  }

  override freeze(): void {
    const stopped = new Set<number>()
    // A process may have started another since it was listed.
    for (let found = this.#processes(); found.length > 0; found = this.#processes().filter(pid => !stopped.has(pid))) {
      for (const pid of found) {
        sendSignal(pid, 'SIGSTOP')
        stopped.add(pid)
      }
    }
  }

  override thaw(): void {
    for (const pid of this.#processes()) sendSignal(pid, 'SIGCONT')
  }

  /** Unsynced writes are lost, and no peer is told that a connection has ended. */
  override async cutPower(): Promise<void> {
    this.freeze()
    this.#network.configure(this.name, 'link set eth0 down')
    this.disk.cutPower()
    this.#halt()
    this.disk.mount()
    this.#network.replaceHost(this.name)
    this.#network.configure(this.name, 'link set eth0 down')
  }

  /** @returns a function that frees the space */
  override fillDisk(): () => void {
    const path = join(this.disk.path, 'filler')
    spawnSync('fallocate', ['--length', `${DISK_MIB}M`, path]) // It fails, and keeps what it got.
    const freeRest = this.disk.fill(0)
    return () => {
      rmSync(path, { force: true })
      freeRest()
    }
  }

  /** The file is written in place, because processes have mapped it. @param offset - seconds, or such as `+1h` */
  override setClock(offset: string): void {
    const seconds = Number.parseInt(offset, 10) * (UNIT_SECONDS[offset.slice(-1)] ?? 1)
    writeFileSync(this.#file('clock'), BigInt64Array.of(BigInt(seconds)), { flag: 'r+' })
  }

  #interruptAfter(seconds: number): readonly string[] {
    return [...this.prefix, 'timeout', '--signal=INT', '--kill-after=10', String(seconds)]
  }

  #file(extension: string): string {
    return join(this.#folder, `${this.name}.${extension}`)
  }

  #processes(): readonly number[] {
    return this.pid === 0 ? [] : descendantsOf(this.pid)
  }

  /** The disk is free only when all processes have ended, and their control groups are empty then. */
  #halt(): void {
    const groups = new Set(this.#processes().flatMap(pid => containerOf(pid) ?? []))
    if (this.pid !== 0) sendSignal(this.pid, 'SIGKILL')
    this.pid = 0
    this.disk.unmount()
    for (const group of groups) removeGroup(group)
  }
}
