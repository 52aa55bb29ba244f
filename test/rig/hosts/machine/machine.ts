/**
 * A node with its own disk, processes, mounts, boot ID and clock, so that it can lose its power or freeze as a whole.
 * Its agent's log is outside the disk, and survives every fault.
 *
 * Creates namespaces and a disk image as root.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Client, connect } from '@hivemind/api'
import { commandLineOf, processIds, readIfAny, sendSignal, statOf } from '@hivemind/system'
import { removeGroup } from '../../../../packages/roles/hypervisor/src/hypervisor/os/cgroups.ts'
import { type Cleanup, runSystem } from '../../cleanup.ts'
import { type CommandResult, run } from '../../commands.ts'
import type { Node } from '../../node.ts'
import { until } from '../../until.ts'
import { Image } from '../disk-image.ts'
import type { Network } from '../network.ts'

const HIVEMIND = join(import.meta.dirname, '../../../../packages/node/cli/bin/hivemind.js')
const UNSHARE = ['unshare', '--pid', '--uts', '--mount-proc', '--kill-child']
/** Most of it is only reserved, which takes no room in the image. */
const DISK_MIB = 16_384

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

export class Machine {
  readonly name: string
  readonly client: Client
  readonly #program: string
  readonly #folder: string
  readonly #network: Network
  readonly #disk: Image
  readonly #dataDir: string
  /** Its first process; null while it is off. */
  #init: number | null = null

  constructor(cleanup: Cleanup, network: Network, folder: string, name: string, program = HIVEMIND) {
    this.name = name
    this.#program = program
    this.#folder = folder
    this.#network = network
    this.#disk = new Image(cleanup, 'ext4', DISK_MIB)
    this.#dataDir = join(this.#disk.path, 'data')
    this.client = connect({ dataDirectory: this.#dataDir })
    writeFileSync(this.#file('clock'), BigInt64Array.of(0n))
    cleanup.add(() => {
      this.client.close()
      this.#halt()
    })
  }

  /** Its running agent, as this process sees it. */
  get agent(): Pick<Node, 'name' | 'client' | 'dataDir' | 'prefix' | 'pid'> {
    const inner = readFileSync(`/proc/${this.#init}/root/run/agent.pid`, 'utf8').trim()
    const isAgent = new RegExp(`^NSpid:.*\\t${inner}$`, 'm')
    const pid = this.#processes().find(pid => isAgent.test(readIfAny(`/proc/${pid}/status`) ?? ''))
    if (pid === undefined) throw new Error(`the agent of ${this.name} does not run`)
    return { name: this.name, client: this.client, dataDir: this.#dataDir, prefix: this.#inside(), pid }
  }

  async boot(): Promise<void> {
    if (this.#init !== null) return
    this.#network.configure(this.name, 'link set eth0 up')
    const [command = '', ...words] = [
      ...this.#network.prefix(this.name),
      ...UNSHARE,
      'bash',
      join(import.meta.dirname, 'boot.sh'),
      this.name,
      this.#folder,
      this.#disk.path,
      process.execPath,
      this.#program,
      'agent',
      'run',
      '--standby',
      '--data-dir',
      this.#dataDir
    ]
    const log = openSync(this.#file('log'), 'a')
    const child = spawn(command, words, { stdio: ['pipe', 'pipe', log], detached: true })
    closeSync(log)
    await Promise.race([child.stdout && once(child.stdout, 'data'), once(child, 'exit')])
    this.#init = descendantsOf(child.pid ?? -1)[0] ?? null
    if (this.#init === null) throw new Error(`${this.name} does not boot: see ${this.#file('log')}`)
  }

  /** Boot with an empty disk, and wait until the agent is ready for `init` or `join`. */
  async bootFirst(): Promise<void> {
    await this.boot()
    await until(`the agent of ${this.name}`, () => existsSync(join(this.#dataDir, 'agent.pid')))
  }

  /** Type a command of hivemind, and press Ctrl-C if it takes too long. */
  async type(words: readonly string[], patienceSeconds: number): Promise<CommandResult> {
    const prefix = [...this.#inside(), 'timeout', '--signal=INT', '--kill-after=10', String(patienceSeconds)]
    return await run([...words, '--data-dir', this.#dataDir], this.#program, { prefix })
  }

  /** How many containers have a process whose command line begins so. */
  countContainers(command = ''): number {
    const processes = this.#processes().filter(pid => commandLineOf(pid).join(' ').startsWith(command))
    return new Set(processes.flatMap(pid => containerOf(pid) ?? [])).size
  }

  /** It stays down until `releaseAgent`. */
  killAgent(): void {
    writeFileSync(this.#file('held'), '')
    if (this.#init !== null) runSystem(...this.#inside(), 'sh', '-c', 'kill -KILL $(cat /run/agent.pid) || true')
  }

  releaseAgent(): void {
    rmSync(this.#file('held'), { force: true })
  }

  /** Start an agent that was told to stop. */
  startAgent(): void {
    runSystem(...this.#inside(), 'timeout', '60', 'sh', '-c', 'echo > /run/start')
  }

  freeze(): void {
    const stopped = new Set<number>()
    // A process may have started another since it was listed.
    for (let found = this.#processes(); found.length > 0; found = this.#processes().filter(pid => !stopped.has(pid))) {
      for (const pid of found) {
        sendSignal(pid, 'SIGSTOP')
        stopped.add(pid)
      }
    }
  }

  thaw(): void {
    for (const pid of this.#processes()) sendSignal(pid, 'SIGCONT')
  }

  /** Unsynced writes are lost, and no peer is told that a connection has ended. */
  cutPower(): void {
    this.freeze()
    this.#network.configure(this.name, 'link set eth0 down')
    this.#disk.cutPower()
    this.#halt()
    this.#disk.mount()
    this.#network.replaceHost(this.name)
    this.#network.configure(this.name, 'link set eth0 down')
  }

  /** @returns a function that frees the space */
  fillDisk(): () => void {
    const path = join(this.#disk.path, 'filler')
    spawnSync('fallocate', ['--length', `${DISK_MIB}M`, path]) // It fails, and keeps what it got.
    const freeRest = this.#disk.fill(0)
    return () => {
      rmSync(path, { force: true })
      freeRest()
    }
  }

  /** The file is written in place, because processes have mapped it. */
  setClock(offsetSeconds: number): void {
    writeFileSync(this.#file('clock'), BigInt64Array.of(BigInt(offsetSeconds)), { flag: 'r+' })
  }

  #file(extension: string): string {
    return join(this.#folder, `${this.name}.${extension}`)
  }

  #processes(): readonly number[] {
    return this.#init === null ? [] : descendantsOf(this.#init)
  }

  #inside(): readonly string[] {
    if (this.#init === null) throw new Error(`${this.name} is off`)
    return ['nsenter', `--target=${this.#init}`, '--pid', '--mount', '--net', '--uts']
  }

  /** The disk is free only when all processes have ended, and their control groups are empty then. */
  #halt(): void {
    const groups = new Set(this.#processes().flatMap(pid => containerOf(pid) ?? []))
    if (this.#init !== null) sendSignal(this.#init, 'SIGKILL')
    this.#init = null
    this.#disk.unmount()
    for (const group of groups) removeGroup(group)
  }
}
