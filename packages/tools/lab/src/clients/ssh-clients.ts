/**
 * Real ssh clients. Each looks up a node in the DNS of the cluster, forwards a connection through it, and stays until
 * it is told to leave.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import type { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

export interface SshClientsOptions {
  /** Asks the name servers of the cluster. */
  readonly resolver: Pick<Resolver, 'resolve4'>
  /** Name of the ssh proxies in DNS. */
  readonly host: string
  readonly port: number
  /** Address to which the clients connect through the proxy. */
  readonly targetHost: string
  readonly login: string
  readonly keyFile: string
  readonly knownHostsFile: string
}

export interface ClientFigures {
  readonly arrived: number
  readonly connected: number
  /** Clients that were told to leave. */
  readonly left: number
  /** Clients that found no node, or that no node let in. */
  readonly refused: number
  /** Connections that ended before their client wanted that. */
  readonly cut: number
  readonly mostConnected: number
  readonly mostOnOneMachine: number
  readonly longestWaitMs: number
  /** Why clients were refused or cut; the first few. */
  readonly problems: readonly string[]
}

const PROBLEMS_MAX = 10
const GREETING = 'hello\n'
const FAREWELL = 'bye\n'
/** A lookup or a connection that takes longer is refused. */
const CONNECT_SECONDS = 20

interface Session {
  readonly child: ChildProcess
  readonly address: string
  output: string
  isLeaving: boolean
}

export class SshClients {
  readonly #options: SshClientsOptions
  /** What the clients connect to: it greets, and returns what it gets. */
  readonly #target: Server
  readonly #sessions = new Set<Session>()
  readonly #children = new Set<ChildProcess>()
  readonly #problems: string[] = []
  #count = { arrived: 0, left: 0, refused: 0, cut: 0, mostConnected: 0, mostOnOneMachine: 0, longestWaitMs: 0 }
  #isStopped = false

  constructor(options: SshClientsOptions) {
    this.#options = options
    this.#target = createServer(socket => {
      socket.on('error', () => {}).write(GREETING)
      socket.pipe(socket)
    })
  }

  async listen(): Promise<void> {
    await once(this.#target.listen(0, this.#options.targetHost), 'listening')
  }

  get figures(): ClientFigures {
    return { ...this.#count, connected: this.#sessions.size, problems: this.#problems }
  }

  /** Another client comes. */
  arrive(): void {
    this.#count.arrived++
    const startedMs = performance.now()
    void this.#connect().then(
      () => {
        this.#count.longestWaitMs = Math.max(this.#count.longestWaitMs, Math.round(performance.now() - startedMs))
        this.#count.mostConnected = Math.max(this.#count.mostConnected, this.#sessions.size)
        const counts = [...Map.groupBy(this.#sessions, ({ address }) => address).values()].map(({ length }) => length)
        this.#count.mostOnOneMachine = Math.max(this.#count.mostOnOneMachine, ...counts)
      },
      (error: Error) => {
        this.#fail('refused', error.message)
      }
    )
  }

  /** The client that came first leaves. @returns false when nobody is connected */
  leave(): boolean {
    const session = [...this.#sessions].find(({ isLeaving }) => !isLeaving)
    if (session === undefined) return false
    this.#count.left++
    session.isLeaving = true
    session.child.stdin?.write(FAREWELL) // It comes back if the connection still works.
    return true
  }

  /** End all clients. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(
      [...this.#children].map(async child => {
        const ended = once(child, 'close')
        child.kill('SIGKILL')
        await ended
      })
    )
    this.#target.close()
  }

  /** Resolves when the connection works. */
  async #connect(): Promise<void> {
    const { resolver, host } = this.#options
    const [address] = await resolver.resolve4(host)
    if (address === undefined) throw new Error(`${host} has no address`)
    if (this.#isStopped) return
    const child = this.#spawnSsh(address)
    const session: Session = { child, address, output: '', isLeaving: false }
    let errors = ''
    child.stderr?.on('data', text => {
      errors = `${errors}${String(text)}`.slice(-500)
    })
    child.stdin?.on('error', () => {})
    await new Promise<void>((resolve, reject) => {
      child.stdout?.on('data', text => {
        session.output += String(text)
        if (session.output === GREETING) {
          this.#sessions.add(session)
          resolve()
        }
        if (session.output.endsWith(FAREWELL)) child.stdin?.end()
      })
      child.on('error', reject)
      child.on('close', code => {
        this.#children.delete(child)
        const problem = `${address}: ${errors.trim() || `ssh exited with ${code}`}`
        if (!this.#sessions.delete(session)) reject(new Error(problem))
        else if (!session.output.endsWith(FAREWELL)) this.#fail('cut', problem)
      })
    })
  }

  #spawnSsh(address: string): ChildProcess {
    const { port, targetHost, login, keyFile, knownHostsFile } = this.#options
    const { port: target } = this.#target.address() as { readonly port: number }
    const options = [
      'BatchMode=yes',
      'IdentitiesOnly=yes',
      `ConnectTimeout=${CONNECT_SECONDS}`,
      'StrictHostKeyChecking=yes',
      `UserKnownHostsFile="${knownHostsFile}"`,
      'GlobalKnownHostsFile=none',
      'LogLevel=ERROR'
    ]
    const words = ['-F', 'none', '-i', keyFile, '-p', String(port), ...options.flatMap(one => ['-o', one])]
    const child = spawn('ssh', [...words, '-W', `${targetHost}:${target}`, `${login}@${address}`], {
      // Ctrl-C ends the demo, which then ends its clients.
      detached: true
    })
    this.#children.add(child)
    return child
  }

  #fail(how: 'refused' | 'cut', message: string): void {
    if (this.#isStopped) return
    this.#count[how]++
    if (this.#problems.length < PROBLEMS_MAX) this.#problems.push(`${how}: ${message}`)
  }
}
