/**
 * The program that accepts connections on the role's port, and starts an sshd for each one (`sshd -i`, as inetd does).
 *
 * So it knows the user, the client and the process of every session, although all users share one account, and can end
 * those of one user. It goes on when the role's process or the agent restarts. SIGHUP makes it read its files again.
 *
 * This file must keep its path: the agent restarts a program whose command has changed, which ends all sessions.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { createHash, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createServer, type Server, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { replaceFileSync } from '@hivemind/system'
import { makeSessionDirectory, recordUser, sessionFile } from './ssh-proxy/accounting-files.ts'
import { endpointOf, SHELL, sessionArguments } from './ssh-proxy/accounting-session.ts'
import {
  type Connection,
  digestOf,
  endSession,
  FILES,
  type ListenerSettings,
  readState,
  startOf
} from './ssh-proxy/sessions.ts'

/** Clients that have not logged in yet; sshd limits them to the same number by default. */
const PENDING_MAX = 100
/** How often it looks whether connections of an earlier listener have ended, which it gets no event for. */
const ADOPTED_MS = 1_000

/** What sshd writes when a client has logged in. It escapes line ends in what clients send. */
const ACCEPTED = /^Accepted publickey for .+ ssh2: \S+ (SHA256:[A-Za-z0-9+/]{43})$/

/** Output of a program is kept by the agent. */
const log = (line: string): void => { process.stdout.write(`${line}\n`) }

/** Lines of authorized_keys by the fingerprint of their key. */
type Lines = ReadonlyMap<string, string>

/** @param before - the lines that were read last, since most stay as they are */
function readLines (text: string, before: Lines): Lines {
  const keys = new Map([...before].map(([key, line]) => [line, key]))
  const lines = text.split('\n').filter(line => line !== '')
  return new Map(lines.map(line => [keys.get(line) ?? fingerprintOf(line), line]))
}

function fingerprintOf (line: string): string {
  const digest = createHash('sha256').update(Buffer.from(line.split(' ')[2] ?? '', 'base64')).digest('base64')
  return `SHA256:${digest.replace(/=+$/, '')}`
}

/** Whether a line still permits a user all that an earlier one did. */
function permits (now: string | undefined, earlier: string): boolean {
  if (now === undefined || now.split(' ')[3] !== earlier.split(' ')[3]) return false
  const options = new Set(now.split(' ')[0]?.split(','))
  return earlier.split(' ')[0]?.split(',').every(option => options.has(option)) === true
}

class Listener {
  #settings: ListenerSettings = { port: 0, connectionsMax: 0 }
  #lines: Lines = new Map()
  #server: Server | null = null
  /** Those of the server. They differ from the wanted ones while there is a problem. */
  #served: ListenerSettings | null = null
  #applied = ''
  #problem = ''
  readonly #connections = new Map<number, Connection>()

  /** Continue with the connections of a listener that crashed. Those without a user could not be followed. */
  adopt (): void {
    for (const connection of readState()?.connections ?? []) {
      if (startOf(connection.pid) !== connection.start) continue
      this.#connections.set(connection.pid, connection)
      if (connection.user === '') this.#end(connection, 'the listener restarted before the login')
    }
    if (this.#connections.size > 0) setInterval(() => this.#dropEnded(), ADOPTED_MS).unref()
  }

  /** Read the files, end what they do not permit any more, and listen where they say. */
  apply (): void {
    const keys = readFileSync(FILES.authorizedKeys, 'utf8')
    const settings = readFileSync(FILES.settings, 'utf8')
    this.#lines = readLines(keys, this.#lines)
    for (const connection of this.#connections.values())
      if (connection.user !== '' && !permits(this.#lines.get(connection.key), connection.line))
        this.#end(connection, 'access was withdrawn')
    this.#applied = digestOf(keys, settings)
    this.#settings = JSON.parse(settings) as ListenerSettings
    const { port, address } = this.#settings
    if (port !== this.#served?.port || address !== this.#served.address) return this.#listen(this.#settings)
    this.#problem = ''
    this.#save()
  }

  /** End all connections. */
  stop (): void {
    for (const connection of this.#connections.values()) this.#end(connection, 'the proxy stops')
  }

  /**
   * The present server goes on until the new one listens. On the same port it may have to end first, if one of them has
   * all addresses; it returns if the new one fails nevertheless.
   *
   * @param before - where to listen if that fails
   * @param problem - why this is not where the settings say
   */
  #listen (settings: ListenerSettings, before: ListenerSettings | null = null, problem = ''): void {
    const { port, address } = settings
    const server = createServer({ pauseOnConnect: true }, socket => this.#accept(socket))
    server.on('error', (error: NodeJS.ErrnoException) => {
      const served = this.#served
      if (error.code === 'EADDRINUSE' && served?.port === port) {
        this.#close()
        return this.#listen(settings, served)
      }
      const found = `cannot listen on port ${port}: ${error.message}`
      log(found)
      if (before !== null) return this.#listen(before, null, found)
      if (this.#server === null) process.exit(1) // The agent starts it again.
      this.#problem = found
      this.#save()
    })
    server.listen({ port, ...address === undefined ? {} : { host: address } }, () => {
      this.#close()
      this.#server = server
      this.#served = settings
      this.#problem = problem
      this.#save()
    })
  }

  /** Accept no more connections. The present ones go on. */
  #close (): void {
    this.#server?.close()
    this.#server = this.#served = null
  }

  /** The socket is passed on before anything is read from it. */
  #accept (socket: Socket): void {
    const pending = [...this.#connections.values()].filter(({ user }) => user === '').length
    const { size } = this.#connections
    const from = socket.remoteAddress ?? ''
    if (size >= this.#settings.connectionsMax || pending >= PENDING_MAX) {
      log(`refused ${from}: ${size} connections, ${pending} of them without a login`)
      socket.destroy()
      return
    }
    const id = randomUUID()
    const local = endpointOf(socket.localAddress ?? '', socket.localPort ?? 0)
    const remote = endpointOf(from, socket.remotePort ?? 0)
    // A process group of its own, which gets the signal that ends the session.
    const session = spawn(SHELL, sessionArguments(FILES.sshd, FILES.sshdConfig, sessionFile(id)), {
      stdio: [socket, socket, 'pipe'], detached: true, env: { PATH: process.env['PATH'] }
    })
    socket.destroy()
    session.on('error', error => log(`cannot start ${SHELL}: ${error.message}`))
    if (session.pid === undefined) return
    const { pid } = session
    const start = startOf(pid) ?? ''
    this.#follow(session, { id, pid, start, from, local, remote, since: Date.now(), user: '', key: '', line: '' })
  }

  #follow (session: ChildProcess, connection: Connection): void {
    const { pid } = connection
    const lines = this.#lines // It may read older ones than those at the time of the login.
    this.#connections.set(pid, connection)
    this.#save()
    session.on('close', () => { // After the last line of its output.
      this.#connections.delete(pid)
      this.#save()
    })
    if (session.stderr === null) return
    createInterface({ input: session.stderr }).on('line', text => {
      log(`${pid}: ${text}`)
      const [, key] = ACCEPTED.exec(text.trimEnd()) ?? []
      if (key !== undefined && this.#connections.has(pid)) this.#admit(connection, key, lines.get(key))
    })
  }

  #admit (connection: Connection, key: string, earlier: string | undefined): void {
    if (!this.#lines.has(key)) this.#lines = readLines(readFileSync(FILES.authorizedKeys, 'utf8'), this.#lines)
    const now = this.#lines.get(key)
    const line = earlier ?? now
    if (line === undefined || !permits(now, line)) return this.#end(connection, 'access was withdrawn during the login')
    const user = line.split(' ')[3] ?? ''
    recordUser(connection.id, user)
    this.#connections.set(connection.pid, { ...connection, user, key, line })
    this.#save()
  }

  #end (connection: Connection, reason: string): void {
    const { pid, user } = connection
    if (endSession(connection)) log(`ended ${pid}${user === '' ? '' : ` of ${user}`}: ${reason}`)
  }

  #dropEnded (): void {
    const ended = [...this.#connections.values()].filter(({ pid, start }) => startOf(pid) !== start)
    for (const { pid } of ended) this.#connections.delete(pid)
    if (ended.length > 0) this.#save()
  }

  #save (): void {
    const state = {
      pid: process.pid, applied: this.#applied, problem: this.#problem, connections: [...this.#connections.values()]
    }
    replaceFileSync(FILES.state, JSON.stringify(state), { durable: false })
  }
}

const listener = new Listener()
process.on('SIGHUP', () => listener.apply())
process.on('SIGTERM', () => {
  listener.stop()
  process.exit()
})
makeSessionDirectory()
listener.adopt()
listener.apply()
