/**
 * A machine on which the Debian package has just been installed. It has its own network, processes and system folders,
 * so nothing that a page does there outlives it. Creates namespaces as root.
 */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { BRIDGE, GATEWAY } from '../rig/hosts/network.ts'
import { runSystem, until } from '../rig/index.ts'
import { Shell } from './shell.ts'

const PROGRAM = join(import.meta.dirname, '../../packages/node/cli/bin/hivemind.js')
const LITE = join(import.meta.dirname, '../../packages/node/cli/bin/hivemind-lite.js')
const CERTIFICATES = '/etc/ssl/certs/ca-certificates.crt'
const PATIENCE_SECONDS = 60
/** The last byte of their addresses. */
const MACHINES: Readonly<Record<string, number>> = { a: 1, b: 2, c: 3, d: 4, laptop: 9 }

/** The machines to which commands log in. */
export const reachedBySsh = (code: string): string[] =>
  Object.keys(MACHINES).filter(name => code.includes(`root@10.0.0.${MACHINES[name]}`))

/** One key serves the reader and all hosts. */
const START_SSHD = `[ -e ~/ssh.key ] || ssh-keygen -q -t ed25519 -N '' -f ~/ssh.key
  echo "* $(cat ~/ssh.key.pub)" > ~/known_hosts
  mkdir -p /run/sshd
  [ -e /run/sshd.pid ] || /usr/sbin/sshd -f /dev/null -h ~/ssh.key -o AuthorizedKeysFile=$HOME/ssh.key.pub \\
    -o StrictModes=no -o "SetEnv=HOME=$HOME NODE_COMPILE_CACHE=$NODE_COMPILE_CACHE"
  until [ -e /run/sshd.pid ]; do sleep 0.1; done`
/** ssh does not look for its files in `$HOME`. */
const SSH = '#!/bin/sh\nexec /usr/bin/ssh -F none -i ~/ssh.key -o UserKnownHostsFile=$HOME/known_hosts "$@"\n'

/** The machines share a few cores and a disk with other tests, so a command may be slow. */
const wrapperOf = (program: string): string =>
  `#!/bin/sh\nexec '${process.execPath}' '${program}' --timeout ${PATIENCE_SECONDS}s "$@"\n`

export interface Surroundings {
  /** For its files. All machines there have the same home, which spares the reader's copying between them. */
  readonly directory: string
  /** The certificates of the authorities that it trusts. */
  readonly trusted: string
}

export class Machine {
  readonly #name: string
  readonly #folder: string
  readonly #env: NodeJS.ProcessEnv
  readonly #unshare: ChildProcessWithoutNullStreams
  #shell: Shell | null = null

  constructor(name: string, { directory, trusted }: Surroundings) {
    if (MACHINES[name] === undefined) throw new Error(`there is no machine ${name}`)
    this.#name = name
    this.#folder = join(directory, name)
    this.#env = {
      HOME: join(directory, 'home'),
      PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
      LANG: 'C.UTF-8',
      NODE_EXTRA_CA_CERTS: CERTIFICATES,
      NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE']
    }
    for (const folder of ['changes', 'disk', '../home'])
      mkdirSync(join(this.#folder, folder), { recursive: true, mode: 0o700 })
    this.#install('/etc/hosts', `127.0.0.1 localhost\n127.0.1.1 ${name}\n`)
    this.#install('/etc/resolv.conf', `nameserver ${GATEWAY}\n`)
    this.#install(CERTIFICATES, trusted)
    if (name === 'laptop') this.#install('/usr/local/bin/ssh', SSH)
    this.#install('/usr/local/bin/hivemind', wrapperOf(PROGRAM))
    this.#install('/usr/local/bin/hivemind-lite', wrapperOf(LITE))
    const spaces = ['--net', '--uts', '--pid', '--fork', '--kill-child', '--mount-proc', '--propagation=slave']
    const boot = [join(import.meta.dirname, 'boot.sh'), name, this.#folder]
    this.#unshare = spawn('unshare', [...spaces, ...boot], { env: this.#env, cwd: '/' })
    this.#unshare.stderr.pipe(process.stderr)
  }

  get #link(): string {
    return `to-${this.#unshare.pid}`
  }

  #install(path: string, text: string): void {
    const file = join(this.#folder, 'files', path)
    mkdirSync(dirname(file), { recursive: true })
    writeFileSync(file, text, { mode: 0o755 })
  }

  /** @returns what the commands print @throws {Error} when one fails */
  async type(code: string): Promise<string> {
    this.#shell ??= await this.#boot()
    return await this.#shell.type(code)
  }

  async startSshd(): Promise<void> {
    await this.type(START_SSHD)
  }

  async #boot(): Promise<Shell> {
    await until(`${this.#name} to boot`, async () => this.#unshare.stdout.read() !== null)
    const { pid } = this.#unshare
    const first = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim()
    const byte = MACHINES[this.#name]
    // The same MAC as its predecessor, which the gateway remembers.
    const peer = ['peer', 'name', 'eth0', 'address', `02:00:00:00:00:0${byte}`, 'netns', first]
    runSystem('ip', 'link', 'add', this.#link, 'up', 'master', BRIDGE, 'type', 'veth', ...peer)
    const shell = new Shell(['nsenter', '--target', first, '--net', '--uts', '--pid', '--mount'], this.#env)
    await shell.type(`ip link set lo up; ip link set eth0 up; ip address add 10.0.0.${byte}/24 dev eth0
      ip route add default via ${GATEWAY}`)
    this.#unshare.stdin.write('\n')
    if (this.#name !== 'laptop')
      await until(`the service of ${this.#name}`, async () => this.journal().includes('waiting for a cluster'))
    return shell
  }

  /** The end of its agent's log. */
  journal(): string {
    const file = join(this.#folder, 'disk/agent.log')
    return existsSync(file) ? readFileSync(file, 'utf8').split('\n').slice(-8).join('\n') : ''
  }

  /** The kernel ends all its processes, and with them its mounts and devices. */
  async powerOff(): Promise<void> {
    if (this.#unshare.exitCode !== null) return
    // Its network may outlive its processes for a while, and would refuse the connections to its successor.
    if (this.#shell !== null) runSystem('ip', 'link', 'delete', this.#link)
    this.#unshare.stdin.end()
    await once(this.#unshare, 'exit')
  }
}
