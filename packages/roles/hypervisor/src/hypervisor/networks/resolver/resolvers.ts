/**
 * Runs a dnsmasq for each scope of this node. Like guests, they go on when the role or the agent ends, and are found
 * again by their files.
 *
 * Virtual machines learn the address of their resolver at their first boot, and containers at each start. A guest that
 * starts while there is none gets the name servers of its network (`--dns`) directly, if that has any.
 */
import { createHash } from 'node:crypto'
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { commandLineOf, findProgram, type ProgramError, replaceFileSync, run, sendSignal } from '@hivemind/system'
import { closeResolverDirectory } from '../../../stored.ts'
import { localDomainOptions, RESOLVER_PORTS, resolverOptions, type Scope, visitingApplication } from './scopes.ts'

/** The files are not in the data directory, which dnsmasq cannot read after it has dropped its rights. */
const RESOLVERS_DIRECTORY = '/run/hivemind-resolvers'
/**
 * Only this group enters the directory of a resolver, whose files name the guests of its networks. Every Linux has the
 * group, and no person is in it. The group `root` would also open the socket of the agent.
 */
const GROUP = 'daemon'
const START_MS = 10_000
/** The exit code of dnsmasq when it cannot listen. */
const NETWORK_FAILURE = 2
const NO_PROGRAM = 'dnsmasq is not installed on this node: apt install dnsmasq-base'

export interface Resolver {
  readonly scope: Scope
  readonly directory: string
  readonly port: number
  readonly pid: number
}

const readText = (file: string): string => (existsSync(file) ? readFileSync(file, 'utf8') : '')
const pidIn = (directory: string): number => Number(readText(join(directory, 'pid')))
const pidOption = (directory: string): string => `--pid-file=${join(directory, 'pid')}`

/** The resolver with this directory; null if it does not run. */
function findProcess(directory: string): { readonly pid: number; readonly port: number } | null {
  const pid = pidIn(directory)
  const words = commandLineOf(pid)
  const port = words.find(word => word.startsWith('--port='))?.slice('--port='.length)
  return words.includes(pidOption(directory)) ? { pid, port: Number(port) } : null
}

export class Resolvers {
  #running: readonly Resolver[] = []
  #failures: ReadonlyMap<Scope, string> = new Map()
  #awaited: readonly Scope[] = []

  get running(): readonly Resolver[] {
    return this.#running
  }
  /** Why a scope has no running resolver. */
  get failures(): ReadonlyMap<Scope, string> {
    return this.#failures
  }

  /** Whether the resolver of a guest has failed although dnsmasq is installed, so that a repair may bring it back. */
  isAwaitedBy(address: string): boolean {
    return this.#awaited.some(({ clients }) => clients.includes(address))
  }

  /** Run the resolvers of exactly these scopes. @param owner - tells the nodes of one machine apart */
  async keep(owner: string, scopes: readonly Scope[], hostsOf: (scope: Scope) => string): Promise<void> {
    const wanted = new Map(
      scopes.map(scope => {
        const ids = scope.networks.map(({ id }) => id)
        const text = JSON.stringify([ids, resolverOptions(scope), ...visitingApplication(scope)])
        return [`${owner}-${createHash('sha256').update(text).digest('hex').slice(0, 12)}`, scope]
      })
    )
    const present = existsSync(RESOLVERS_DIRECTORY) ? readdirSync(RESOLVERS_DIRECTORY) : []
    for (const name of present) if (name.startsWith(`${owner}-`) && !wanted.has(name)) stop(name)
    const running: Resolver[] = []
    const failures = new Map<Scope, string>()
    const awaited: Scope[] = []
    for (const [name, scope] of wanted) {
      const directory = join(RESOLVERS_DIRECTORY, name)
      try {
        writeHosts(directory, hostsOf(scope))
        const found = findProcess(directory)
        if (found !== null) closeResolverDirectory(directory, found.pid)
        const port = found?.port ?? (await start(directory, scope))
        running.push({ scope, directory, port, pid: pidIn(directory) })
      } catch (error) {
        const isInstalled = findProgram('dnsmasq') !== undefined
        failures.set(scope, `its guests have no resolver: ${isInstalled ? (error as Error).message : NO_PROGRAM}`)
        if (isInstalled) awaited.push(scope)
      }
    }
    this.#running = running
    this.#failures = failures
    this.#awaited = awaited
  }

  /** Give the running resolvers their new names. */
  updateHosts(hostsOf: (scope: Scope) => string): void {
    for (const { scope, directory } of this.#running) writeHosts(directory, hostsOf(scope))
  }
}

function writeHosts(directory: string, text: string): void {
  const file = join(directory, 'hosts')
  if (existsSync(file) && readText(file) === text) return
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  chmodSync(RESOLVERS_DIRECTORY, 0o755)
  replaceFileSync(file, text, { durable: false, mode: 0o644 })
  const found = findProcess(directory)
  if (found !== null) sendSignal(found.pid, 'SIGHUP')
}

/** dnsmasq goes into the background when it listens. @returns the first port that was free */
async function start(directory: string, scope: Scope): Promise<number> {
  await run('chgrp', [GROUP, directory])
  chmodSync(directory, 0o750)
  const options = [
    ...resolverOptions(scope),
    ...localDomainOptions(scope),
    pidOption(directory),
    `--addn-hosts=${join(directory, 'hosts')}`,
    `--group=${GROUP}`
  ]
  const [first, last] = RESOLVER_PORTS
  for (let port: number = first; ; port++) {
    try {
      await run('dnsmasq', [...options, `--port=${port}`], { timeoutMs: START_MS })
      return port
    } catch (error) {
      if ((error as ProgramError).exitCode !== NETWORK_FAILURE || port === last) throw error
    }
  }
}

function stop(name: string): void {
  const directory = join(RESOLVERS_DIRECTORY, name)
  const found = findProcess(directory)
  if (found !== null) sendSignal(found.pid, 'SIGTERM')
  rmSync(directory, { recursive: true, force: true })
}
