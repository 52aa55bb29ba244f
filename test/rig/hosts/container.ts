/**
 * Debian in a container that boots systemd. Needs root, `mmdebstrap` and `systemd-nspawn`. The root file system is
 * built once, which takes a minute, and kept in `node_modules/.cache`.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { until } from '../until.ts'

/** Debian 12 and 13. */
export type Suite = 'bookworm' | 'trixie'

export const rootOf = (suite: Suite): string =>
  join(import.meta.dirname, `../../../node_modules/.cache/hivemind-${suite}`)
export const CACHED = rootOf('bookworm')
const ENVIRONMENT = ['PATH=/usr/sbin:/usr/bin:/sbin:/bin', 'HOME=/root', 'DEBIAN_FRONTEND=noninteractive']
const CGROUPS = '/sys/fs/cgroup'
/** A new cpuset of version 1 has no processors and no memory. */
const ENTER_GROUP = '{ [ ! -e cpuset.cpus ] || cp ../cpuset.cpus ../cpuset.mems .; echo $$ > cgroup.procs; cd /; }'
const BUILD_MS = 900_000
const PACKAGES = 'iproute2,libatomic1,systemd,systemd-sysv'
/** The network of a container has no connection to that of this machine. */
const OPTIONS = ['--register=no', '--keep-unit', '--private-network']

/** Build the root file system if necessary. @returns why no container can run here, or false */
export function prepareContainers(suite: Suite = 'bookworm'): string | false {
  if (process.getuid?.() !== 0) return 'needs root'
  const missing = ['mmdebstrap', 'systemd-nspawn', 'nsenter', 'dpkg-deb'].filter(
    name => spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0
  )
  if (missing.length > 0) return `${missing.join(', ')} not installed`
  const problem = buildRoot(
    rootOf(suite),
    `mmdebstrap --quiet --variant=minbase --include=${PACKAGES} ${suite} "$0.new"`
  )
  if (problem !== false) return problem
  // nspawn refuses a root that another test file is trying.
  const words = [`${rootOf(suite)}.lock`, 'systemd-nspawn', '-q', ...OPTIONS, '-D', rootOf(suite), 'true']
  const tried = spawnSync('flock', words, { encoding: 'utf8' })
  return tried.status !== 0 && `systemd-nspawn does not work here: ${tried.stderr.trim()}`
}

/** Test files run side by side: one builds, and the others wait for it. @param script - fills the folder `$0.new` */
export function buildRoot(root: string, script: string): string | false {
  mkdirSync(dirname(root), { recursive: true })
  const once = `test -e "$0" && exit; rm -rf "$0.new" && ${script} && mv "$0.new" "$0"`
  // mmdebstrap may fail to unmount /proc, and each copy of the root would then fill the disk from it.
  const words = [`${root}.lock`, 'unshare', '--mount', 'sh', '-c', once, root]
  const { status, stderr, signal } = spawnSync('flock', words, { encoding: 'utf8', timeout: BUILD_MS })
  if (signal !== null) return `${basename(root)} was not built in 15 minutes`
  return status !== 0 && `${basename(root)} cannot be built: ${stderr.slice(-500)}`
}

/** The folders of this process's control groups. */
const ownGroups = (): string[] =>
  readFileSync('/proc/self/cgroup', 'utf8')
    .trim()
    .split('\n')
    .flatMap(line => {
      const [, names = '', path = ''] = line.split(':')
      const hierarchy = names.replace('name=', '') || (existsSync(`${CGROUPS}/unified`) ? 'unified' : '')
      return [join(CGROUPS, hierarchy, path)].filter(existsSync)
    })

export class Container {
  readonly #root = mkdtempSync(join(tmpdir(), 'hm-'))
  /** In the same control groups, the systemd of one container would take the services of another for its own. */
  readonly #groups = ownGroups().map(group => join(group, basename(this.#root)))
  readonly #options: readonly string[]
  #nspawn: ChildProcess | null = null
  /** Pid of systemd in the container. */
  #init = 0

  /** @param options - more options of systemd-nspawn */
  constructor(from = CACHED, options: readonly string[] = []) {
    this.#options = options
    spawnSync('cp', ['-a', '--reflink=auto', `${from}/.`, this.#root])
  }

  get pid(): number {
    return this.#init
  }

  write(path: string, text: string): void {
    mkdirSync(dirname(join(this.#root, path)), { recursive: true })
    writeFileSync(join(this.#root, path), text)
  }

  /** Boot, and wait until commands can run. */
  async boot(): Promise<void> {
    const enter = this.#groups.map(group => `mkdir -p '${group}' && cd '${group}' && ${ENTER_GROUP};`).join(' ')
    const words = ['-q', ...OPTIONS, ...this.#options, '-b', '-D', this.#root]
    const nspawn = spawn('sh', ['-c', `${enter} exec systemd-nspawn "$@"`, 'sh', ...words], { stdio: 'ignore' })
    this.#nspawn = nspawn
    await until('systemd', async () => {
      const children = readFileSync(`/proc/${nspawn.pid}/task/${nspawn.pid}/children`, 'utf8')
      this.#init = Number(children.split(' ')[0])
      return this.#init !== 0 && /^(\d+\s)?(running|degraded|starting)/m.test(this.try('systemctl is-system-running'))
    })
  }

  /** Run a shell command, and return what it prints, whether it works or not. */
  try(command: string): string {
    const words = ['-t', String(this.#init), '-a', 'env', '-i', ...ENVIRONMENT, 'sh', '-c', command]
    const { stdout, stderr } = spawnSync('nsenter', words, { encoding: 'utf8' })
    return `${stdout}${stderr}`.trim()
  }

  /** Run a shell command. @throws {Error} when it fails */
  run(command: string): string {
    const output = this.try(`(${command}\n) 2>&1; echo "exit $?"`)
    const [, text = '', code] = /^(.*?)\n?exit (\d+)$/s.exec(output) ?? []
    if (code !== '0') throw new Error(`${command}: ${output}`)
    return text
  }

  copyIn(path: string): string {
    cpSync(path, join(this.#root, 'root', basename(path)), { recursive: true })
    return `/root/${basename(path)}`
  }

  /** Copy programs and folders of this machine, which has the same Debian, with the libraries that they need. */
  lend(...paths: readonly string[]): void {
    const { stdout } = spawnSync('ldd', paths, { encoding: 'utf8' })
    const libraries = [...stdout.matchAll(/=> (\/\S+)/g)].flatMap(([, path]) => path ?? [])
    for (const path of new Set([...paths, ...libraries])) {
      const to = join(this.#root, path)
      if (!existsSync(to)) cpSync(path, to, { recursive: true, dereference: true })
    }
  }

  /** End everything at once. What was written stays, since the kernel goes on. */
  async cutPower(): Promise<void> {
    const nspawn = this.#nspawn
    if (nspawn === null) return
    const ended = new Promise(resolve => {
      nspawn.on('exit', resolve)
    })
    process.kill(this.#init, 'SIGKILL')
    await ended
    this.#nspawn = null
  }

  /** Shut down as `systemctl poweroff` does. */
  async powerOff(): Promise<void> {
    const nspawn = this.#nspawn
    if (nspawn === null) return
    const ended = new Promise(resolve => {
      nspawn.on('exit', resolve)
    })
    this.try('systemctl poweroff')
    await ended
    this.#nspawn = null
  }

  async remove(): Promise<void> {
    await this.powerOff()
    for (const group of this.#groups) spawnSync('find', [group, '-depth', '-type', 'd', '-delete'])
    rmSync(this.#root, { recursive: true, force: true })
  }
}
