/**
 * A machine with a kernel of its own, on a network that has only its admin's computer besides. All its state is in one
 * folder, so a later process can go on with it. Starts the emulator, in namespaces of its own, and ssh.
 */
import { execFile, spawn } from 'node:child_process'
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { commandLineOf, sendSignal } from '@hivemind/system'
import { GATEWAY } from '../../rig/hosts/network.ts'
import { type CommandResult, expectOk, runSystem, until } from '../../rig/index.ts'
import type { Emulator } from './emulators.ts'
import { ADDRESS, type Image } from './images.ts'

/** How long anything may take on an emulated machine. */
export const PATIENCE_MS = 1_200_000

const PROGRAM = join(import.meta.dirname, '../../../packages/node/cli/bin/hivemind.js')
/**
 * The shell stays the first process of the namespace, whose end takes all processes of user-mode Linux with it. That
 * kernel drops frames with several segments, which would make an upload take hours.
 */
const POWER_ON = `ip tuntap add tap0 mode tap; ip address add ${GATEWAY}/24 dev tap0
  ip link set tap0 gso_max_segs 1 up; ip link set lo up; : > connected; "$@"; exit`
const SSH_OPTIONS = [
  'BatchMode=yes',
  'LogLevel=error',
  'StrictHostKeyChecking=accept-new',
  'UserKnownHostsFile=known_hosts',
  'ControlPath=ssh.sock',
  'StreamLocalBindUnlink=yes',
  'KexAlgorithms=curve25519-sha256'
].map(option => `-o${option}`)

type Input = string | Uint8Array

export class Machine {
  /** Has the disk and `console.log`, and is the admin's home and working directory. */
  readonly folder: string
  readonly #image: Image
  readonly #emulator: Emulator
  /** Ends the commands that are under way, which would otherwise go on after the next boot. */
  #power = new AbortController()

  constructor(folder: string, image: Image, emulator: Emulator) {
    this.folder = folder
    this.#image = image
    this.#emulator = emulator
  }

  get exists(): boolean {
    return existsSync(this.#path('disk.img'))
  }

  get isOn(): boolean {
    return existsSync(this.#path('pid')) && commandLineOf(this.#pid).includes(this.folder)
  }

  /** The agent's socket, which ssh forwards. */
  get socket(): string {
    return this.#path('agent.sock')
  }

  /** Replace whatever is there by a new machine that is turned off. */
  async create(): Promise<void> {
    await this.remove()
    mkdirSync(this.#path('bin'), { recursive: true })
    // The ssh that hivemind starts takes no configuration from HOME.
    const ssh = `#!/bin/sh\nexec /usr/bin/ssh -F none -i '${this.#image.key}' ${SSH_OPTIONS.join(' ')} "$@"\n`
    writeFileSync(this.#path('bin/ssh'), ssh, { mode: 0o755 })
    runSystem('cp', '--sparse=always', this.#image.disk, this.#path('disk.img'))
  }

  /** Returns when sshd answers, which may be before the agent does. */
  async boot(): Promise<void> {
    for (const name of ['connected', 'ssh.sock']) rmSync(this.#path(name), { force: true })
    const namespaces = ['--net', '--pid', '--kill-child', '--mount-proc']
    const words = [...namespaces, 'sh', '-ec', POWER_ON, this.folder, ...this.#emulator(this.#image, this.folder)]
    const log = openSync(this.#path('console.log'), 'a')
    const child = spawn('unshare', words, { cwd: this.folder, detached: true, stdio: ['ignore', log, log] })
    child.unref()
    closeSync(log)
    writeFileSync(this.#path('pid'), String(child.pid))
    // Until then, the process may still be in the network of the host.
    await until('the network of the machine', () => existsSync(this.#path('connected')))
    const master = ['-fNM', '-oControlPersist=yes', '-L', `${this.socket}:/var/lib/hivemind/agent.sock`]
    await until('sshd', async () => !this.isOn || expectOk(await this.outside(this.#ssh(master))), PATIENCE_MS)
    if (!this.isOn) throw new Error(`the machine did not boot; see ${this.#path('console.log')}`)
  }

  /** Run a script as root on the machine. It ends at the first command that fails. */
  async try(script: string, input: Input = ''): Promise<CommandResult> {
    return await this.outside(this.#ssh([`set -e\n${script}`]), input)
  }

  /** @returns its output, trimmed @throws when it fails */
  async run(script: string, input: Input = ''): Promise<string> {
    return expectOk(await this.try(script, input)).stdout.trim()
  }

  async install(debianPackage: string): Promise<void> {
    await this.run(
      'cat > hivemind.deb; DEBIAN_FRONTEND=noninteractive dpkg -i hivemind.deb',
      readFileSync(debianPackage)
    )
  }

  /** Run a program on the admin's computer, which reaches the machine at `ADDRESS`. */
  async outside(words: readonly string[], input: Input = ''): Promise<CommandResult> {
    if (!this.isOn) return { code: null, stdout: '', stderr: 'the machine is turned off' }
    const PATH = `${this.#path('bin')}:${process.env['PATH']}`
    const env = { HOME: this.folder, PATH, HIVEMIND_ADDR: `unix://${this.socket}` }
    const options = { env, cwd: this.folder, timeout: PATIENCE_MS, maxBuffer: 2 ** 26 }
    const { signal } = this.#power
    const network = ['--net', `--target=${this.#pid}`]
    return await new Promise(resolve => {
      const child = execFile('nsenter', [...network, ...words], { ...options, signal }, (_error, stdout, stderr) =>
        resolve({ code: child.exitCode, stdout, stderr })
      )
      child.stdin?.on('error', () => {}).end(input) // A program may end before it has read all.
    })
  }

  /** Type a command of hivemind on the admin's computer, where it starts much sooner than on the machine. */
  async tryHivemind(...words: readonly string[]): Promise<CommandResult> {
    return await this.outside([process.execPath, PROGRAM, '--timeout', '10m', ...words])
  }

  /** @returns its output, trimmed @throws when it fails */
  async hivemind(...words: readonly string[]): Promise<string> {
    return expectOk(await this.tryHivemind(...words)).stdout.trim()
  }

  /** Only under QEMU. */
  async reboot(): Promise<void> {
    await this.run('systemd-run --on-active=1 --timer-property=AccuracySec=1ms systemctl reboot')
    await this.outside(this.#ssh(['-O', 'exit']))
    await until('the shutdown', () => !this.isOn, PATIENCE_MS)
    await this.boot()
  }

  /** The machine loses its page cache, but no sector is torn. Commands that are under way fail. */
  async cutPower(): Promise<void> {
    if (this.isOn) {
      const children = readFileSync(`/proc/${this.#pid}/task/${this.#pid}/children`, 'utf8')
      sendSignal(Number.parseInt(children, 10) || this.#pid, 'SIGKILL')
      await until('the end of the emulator', () => !this.isOn)
    }
    this.#power.abort()
    this.#power = new AbortController()
    if (existsSync(this.#path('ssh.sock')))
      await new Promise(resolve => execFile('env', this.#ssh(['-O', 'exit']), { cwd: this.folder }, resolve))
  }

  async remove(): Promise<void> {
    await this.cutPower()
    rmSync(this.folder, { recursive: true, force: true })
  }

  get #pid(): number {
    return Number(readFileSync(this.#path('pid'), 'utf8'))
  }

  #path(name: string): string {
    return join(this.folder, name)
  }

  #ssh(words: readonly string[]): string[] {
    return ['ssh', '-F', 'none', '-i', this.#image.key, ...SSH_OPTIONS, `root@${ADDRESS}`, ...words]
  }
}
