/**
 * Debian in a container that boots systemd. Needs root, `mmdebstrap` and `systemd-nspawn`. The root file system is
 * built once, which takes a minute, and kept in `node_modules/.cache`.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { until } from './fleet.ts'

export const CACHED = join(import.meta.dirname, '../../node_modules/.cache/hivemind-bookworm')
const ENVIRONMENT = ['PATH=/usr/sbin:/usr/bin:/sbin:/bin', 'HOME=/root', 'DEBIAN_FRONTEND=noninteractive']
const BUILD_MS = 900_000
const PACKAGES = 'iproute2,systemd,systemd-sysv'
/** The network of a container has no connection to that of this machine. */
const OPTIONS = ['--register=no', '--keep-unit', '--private-network']

/** Build the root file system if necessary. @returns why no container can run here, or false */
export function prepareContainers (): string | false {
  if (process.getuid?.() !== 0) return 'needs root'
  const missing = ['mmdebstrap', 'systemd-nspawn', 'nsenter', 'dpkg-deb'].filter(name =>
    spawnSync('sh', ['-c', `command -v ${name}`]).status !== 0)
  if (missing.length > 0) return `${missing.join(', ')} not installed`
  const problem = buildRoot()
  if (problem !== false) return problem
  const tried = spawnSync('systemd-nspawn', ['-q', ...OPTIONS, '-D', CACHED, 'true'], { encoding: 'utf8' })
  return tried.status !== 0 && `systemd-nspawn does not work here: ${tried.stderr.trim()}`
}

/** Test files run side by side: one builds, and the others wait for it. */
const BUILD = `test -e "$0" && exit
  rm -rf "$0.new" && mmdebstrap --quiet --variant=minbase --include=${PACKAGES} bookworm "$0.new" && mv "$0.new" "$0"`

function buildRoot (): string | false {
  mkdirSync(dirname(CACHED), { recursive: true })
  const words = [`${CACHED}.lock`, 'sh', '-c', BUILD, CACHED]
  const { status, stderr, signal } = spawnSync('flock', words, { encoding: 'utf8', timeout: BUILD_MS })
  if (signal !== null) return 'mmdebstrap did not finish in 15 minutes'
  return status !== 0 && `mmdebstrap failed: ${stderr.slice(-500)}`
}

export class Container {
  readonly #root = mkdtempSync(join(tmpdir(), 'hm-'))
  #nspawn: ChildProcess | null = null
  /** Pid of systemd in the container. */
  #init = 0

  constructor () {
    spawnSync('cp', ['-a', '--reflink=auto', `${CACHED}/.`, this.#root])
  }

  /** Boot, and wait until commands can run. */
  async boot (): Promise<void> {
    const nspawn = spawn('systemd-nspawn', ['-q', ...OPTIONS, '-b', '-D', this.#root], { stdio: 'ignore' })
    this.#nspawn = nspawn
    await until('systemd', async () => {
      const children = readFileSync(`/proc/${nspawn.pid}/task/${nspawn.pid}/children`, 'utf8')
      this.#init = Number(children.split(' ')[0])
      return this.#init !== 0 && /^(\d+\s)?(running|degraded|starting)/m.test(this.try('systemctl is-system-running'))
    })
  }

  /** Run a shell command, and return what it prints, whether it works or not. */
  try (command: string): string {
    const words = ['-t', String(this.#init), '-a', 'env', '-i', ...ENVIRONMENT, 'sh', '-c', command]
    const { stdout, stderr } = spawnSync('nsenter', words, { encoding: 'utf8' })
    return `${stdout}${stderr}`.trim()
  }

  /** Run a shell command. @throws {Error} when it fails */
  run (command: string): string {
    const output = this.try(`(${command}\n) 2>&1; echo "exit $?"`)
    const [, text = '', code] = /^(.*?)\n?exit (\d+)$/s.exec(output) ?? []
    if (code !== '0') throw new Error(`${command}: ${output}`)
    return text
  }

  copyIn (path: string): string {
    cpSync(path, join(this.#root, 'root', basename(path)), { recursive: true })
    return `/root/${basename(path)}`
  }

  /** Copy programs and folders of this machine, which has the same Debian, with the libraries that they need. */
  lend (...paths: readonly string[]): void {
    const { stdout } = spawnSync('ldd', paths, { encoding: 'utf8' })
    const libraries = [...stdout.matchAll(/=> (\/\S+)/g)].flatMap(([, path]) => path ?? [])
    for (const path of new Set([...paths, ...libraries])) {
      const to = join(this.#root, path)
      if (!existsSync(to)) cpSync(path, to, { recursive: true, dereference: true })
    }
  }

  /** End everything at once. What was written stays, since the kernel goes on. */
  async cutPower (): Promise<void> {
    const nspawn = this.#nspawn
    if (nspawn === null) return
    const ended = new Promise(resolve => { nspawn.on('exit', resolve) })
    process.kill(this.#init, 'SIGKILL')
    await ended
    this.#nspawn = null
  }

  /** Shut down as `systemctl poweroff` does. */
  async powerOff (): Promise<void> {
    const nspawn = this.#nspawn
    if (nspawn === null) return
    const ended = new Promise(resolve => { nspawn.on('exit', resolve) })
    this.try('systemctl poweroff')
    await ended
    this.#nspawn = null
  }

  async remove (): Promise<void> {
    await this.powerOff()
    rmSync(this.#root, { recursive: true, force: true })
  }
}
