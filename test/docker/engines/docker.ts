/**
 * Debian's Docker Engine with conda-forge's Docker Compose as an `Engine`. Call `enterOwnNetwork` first.
 *
 * The daemon has namespaces, a control group, a folder and a socket of its own, so a Docker of the machine is not used.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { get, type IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { json } from 'node:stream/consumers'
import { ProgramError, run } from '@hivemind/system'
import { Network } from '../../rig/hosts/network.ts'
import { type Cleanup, type CommandResult, expectOk, runSystem, unavailable, until } from '../../rig/index.ts'
import { CACHE, unpackPackages } from '../../rig/programs/debian-packages.ts'
import { type Container, type Engine, HOST, type Project } from './engine.ts'

const COMPOSE_VERSION = '5.5.1'
const COMPOSE = join(CACHE, `compose-${COMPOSE_VERSION}`)

/** `storage_opt.size` needs btrfs. Docker's own unit of systemd also raises the soft limit of files to the hard one. */
const DAEMON = `set -e; exec > daemon.log 2>&1
  # This namespace has copies of the mounts of other tests, which would keep their disks busy.
  findmnt --list --noheadings --output TARGET | grep -E '^(/var)?/tmp/' | sort -r | while read -r point; do
    case $PWD in "$point"/*) ;; *) umount --lazy "$point" || true; esac
  done
  mkdir -p /etc/docker data
  for folder in /run /etc/docker; do mount -t tmpfs tmpfs $folder; done
  if $2 && [ ! -e disk ]; then truncate --size 32G disk && mkfs.btrfs --quiet disk; fi
  if $2; then mount -o loop disk data; fi
  ulimit -n "$(ulimit -Hn)"
  exec tini-static -- dockerd --data-root "$PWD/data" --storage-driver "$1" \
    --cgroup-parent "/$0" --host "$DOCKER_HOST"`

interface DockerOptions {
  /** The folder with the engine. */
  readonly root?: string
  readonly storage?: 'btrfs' | 'overlay2'
  /** If false, its files are directly on the machine's disk, and not on a btrfs in a sparse file. */
  readonly hasOwnDisk?: boolean
  /** By default, it runs on the host of this process, in a new network. */
  readonly host?: { readonly network: Network; readonly name: string }
}

interface Listed {
  readonly Service: string
  readonly State: string
  readonly ExitCode: number
}

/** Downloads what the cache lacks, so call it before `enterOwnNetwork`. @returns the folder with the engine */
export function installDocker(): string {
  const lack = unavailable('iptables', 'runc', 'mkfs.btrfs', 'micromamba')
  if (lack !== false) throw new Error(`Docker ${lack}`)
  // These also run on Debian 12, whose own Docker 20.10 refuses system calls that later ones allow.
  const root = unpackPackages('trixie', ['docker.io', 'docker-cli', 'containerd', 'tini'])
  if (!existsSync(COMPOSE))
    runSystem('micromamba', 'create', '-y', '-p', COMPOSE, '-c', 'conda-forge', `docker-compose=${COMPOSE_VERSION}`)
  return root
}

export class Docker implements Engine {
  readonly directory: string
  readonly #env: NodeJS.ProcessEnv
  readonly #commandLine: readonly string[]
  #pid: number | undefined

  private constructor(directory: string, env: NodeJS.ProcessEnv, commandLine: readonly string[]) {
    this.directory = directory
    this.#env = env
    this.#commandLine = commandLine
  }

  static async start(cleanup: Cleanup, options: DockerOptions = {}): Promise<Docker> {
    const { root = installDocker(), storage = 'btrfs', hasOwnDisk = true, host } = options
    const directory = mkdtempSync(join(tmpdir(), 'hm-docker-'))
    const env = {
      PATH: `${root}/usr/bin:${root}/usr/sbin:${COMPOSE}/bin:/usr/sbin:/usr/bin`,
      HOME: directory,
      DOCKER_HOST: `unix://${directory}/docker.sock`,
      DOCKER_BUILDKIT: '0'
    }
    cleanup.add(() => rmSync(directory, { recursive: true }))
    cleanup.add(() => removeControlGroups(basename(directory)))
    const { network, name } = host ?? { network: new Network(cleanup, [HOST.name], HOST.name), name: HOST.name }
    cleanup.add(() => network.killProcesses([name])) // The containers end with process 1 of the daemon's namespace.
    const daemon = ['sh', '-c', DAEMON, basename(directory), storage, String(hasOwnDisk)]
    const unshare = ['unshare', '--pid', '--fork', '--mount-proc', '--propagation=slave']
    const commandLine = [...network.prefix(name), ...unshare, ...daemon]
    const docker = new Docker(directory, env, commandLine)
    await docker.startDaemon()
    return docker
  }

  /** The folder with its files, which may be mounted only in the daemon's namespace. */
  get dataRoot(): string {
    return `/proc/${this.#pid}/cwd/data`
  }

  /** A daemon that starts again finds its files, and an empty `/run`. */
  async startDaemon(): Promise<void> {
    const [program = '', ...words] = this.#commandLine
    const child = spawn(program, words, { cwd: this.directory, env: this.#env, stdio: 'ignore' })
    child.unref()
    this.#pid = child.pid
    await until('Docker', async () => await this.version()).catch(() => {
      throw new Error(`Docker does not start:\n${readFileSync(join(this.directory, 'daemon.log'), 'utf8')}`)
    })
  }

  async version(): Promise<string> {
    const engine = await this.command('version', '--format', '{{.Server.Version}}')
    return `Docker Engine ${/[\d.]+/.exec(engine)?.[0]} with Docker Compose ${COMPOSE_VERSION}`
  }

  async up(project: Project): Promise<CommandResult> {
    return await this.#compose(project, ['--progress=quiet', 'up', '--detach'])
  }

  async restart(project: Project, service: string): Promise<void> {
    expectOk(await this.#compose(project, ['restart', service]))
  }

  async down(project: Project): Promise<void> {
    expectOk(await this.#compose(project, ['down']))
  }

  async deleteVolumes(project: Project): Promise<void> {
    expectOk(await this.#compose(project, ['down', '--volumes']))
  }

  async containers(project: Project): Promise<readonly Container[]> {
    const { stdout } = expectOk(await this.#compose(project, ['ps', '--all', '--format', 'json']))
    return stdout
      .trim()
      .split('\n')
      .map(line => JSON.parse(line) as Listed)
      .map(listed => ({
        service: listed.Service,
        exitCode: listed.State === 'exited' ? listed.ExitCode : undefined
      }))
  }

  async isUnhealthy(project: Project, service: string): Promise<boolean> {
    return expectOk(await this.#compose(project, ['ps', service])).stdout.includes('(unhealthy)')
  }

  async logs(project: Project): Promise<readonly string[]> {
    // The command "logs" of Compose loses a last line without a newline.
    const ids = expectOk(await this.#compose(project, ['ps', '--all', '--quiet'])).stdout.match(/\w+/g) ?? []
    const logs = await Promise.all(ids.map(async id => await run('docker', ['logs', id], { env: this.#env })))
    return logs.flatMap(({ stdout, stderr }) => `${stdout}\n${stderr}`.split('\n'))
  }

  async exec(project: Project, service: string, command: readonly string[], input = ''): Promise<CommandResult> {
    return await this.#compose(project, ['exec', '-T', service, ...command], input)
  }

  async importImage(name: string, archive: string): Promise<void> {
    const loaded = await this.command('load', '--quiet', '--input', archive)
    await this.command('tag', /sha256:\w+/.exec(loaded)?.[0] ?? loaded, name)
  }

  /** Runs the command `docker`. @returns its output */
  async command(...words: readonly string[]): Promise<string> {
    return (await run('docker', words, { env: this.#env })).stdout
  }

  /** Asks the API of the engine, which costs much less than a command. */
  async get(path: string): Promise<unknown> {
    const socketPath = this.#env['DOCKER_HOST']?.slice('unix://'.length)
    const [response] = (await once(get({ socketPath, path }), 'response')) as [IncomingMessage]
    return await json(response)
  }

  async #compose({ name, file, variables }: Project, words: readonly string[], input = ''): Promise<CommandResult> {
    const env = { ...variables, ...this.#env }
    try {
      return { code: 0, ...(await run('docker-compose', ['-p', name, '-f', file, ...words], { env, input })) }
    } catch (error) {
      if (!(error instanceof ProgramError)) throw error
      return { code: error.exitCode, stdout: error.stdout, stderr: error.stderr }
    }
  }
}

/** A group is busy until its killed processes have ended. */
function removeControlGroups(name: string): void {
  const remove = 'until find "$0" -type d -delete; do sleep 0.2; done'
  for (const hierarchy of ['', ...readdirSync('/sys/fs/cgroup')]) {
    const group = join('/sys/fs/cgroup', hierarchy, name)
    if (existsSync(group)) runSystem('timeout', '60', 'sh', '-c', remove, group)
  }
}
