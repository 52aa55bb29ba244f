/**
 * The access control of the listener, for the whole life of a connection.
 *
 * `accept` applies the connection limits and starts an sshd. When that sshd logs a login, `#admit` checks the key and
 * the session limits. `connect` decides each forward of a guarded session (`guard.ts`), and `apply` ends the sessions
 * that new keys or settings no longer permit. A user who meets a session limit loses her dead sessions (`liveness.ts`).
 *
 * The rules for destinations are in `targets.ts`. This file supplies the machine's addresses, and resolves names.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { lookup } from 'node:dns/promises'
import { readFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { networkInterfaces } from 'node:os'
import { createInterface } from 'node:readline'
import type { AdminNetwork } from '@hivemind/contracts'
import { readIfAny } from '@hivemind/system'
import { matchesFromOption, plainAddress, sourceOf } from '../../shared/address-ranges.ts'
import { recordUser, sessionFile } from '../accounting/journal.ts'
import { endpointOf, SHELL, sessionArguments } from '../accounting/socket-counters.ts'
import {
  type Client,
  DEFAULT_LIMITS,
  decideConnection,
  isLoggedIn,
  type Limits,
  limitsSessions,
  sessionRefusal
} from '../limits.ts'
import {
  type Connection,
  endOrphans,
  endSession,
  FILES,
  type ListenerSettings,
  makeRuntimeDirectory,
  startTimeOf
} from '../sessions.ts'
import { asksListener, explainsRefusals, type PamService } from '../system-accounts/pam.ts'
import type { RequestHandlers } from './control-socket.ts'
import { GUARD_COMMAND } from './guard.ts'
import { grantOf, hasPatterns, type Lines, readLines, remarkOn } from './key-lines.ts'
import { findDead } from './liveness.ts'
import { hasAuthenticated } from './login-proof.ts'
import { logForward, logLogin } from './logs.ts'
import { isQuestion, ToldState } from './node-state.ts'
import {
  denies,
  hasManyHosts,
  hasPort,
  isPattern,
  lostTargets,
  parseTarget,
  permits,
  sshdPermitsAnyHost,
  type Target
} from './targets.ts'

/** The sessions of an earlier listener are not child processes, so their end is detected by polling this often. */
const ADOPTED_MS = 1_000

/**
 * What sshd logs after a login. sshd does not escape line ends in what clients send, so a client can forge this line.
 * But it cannot suppress the real line, which comes before any forwarding.
 */
const ACCEPTED = /^Accepted publickey for .+ ssh2: \S+ (SHA256:[A-Za-z0-9+/]{43})$/

/**
 * What sshd logs before it verifies a signature. PAM is not told the key, so this line selects the text of a refusal.
 */
const FOUND = /^Accepted key \S+ (SHA256:[A-Za-z0-9+/]{43}) found at /

const ASKED = 'it only checked whether this proxy is up to date'
const BEHIND = 'this node is behind the cluster, and another proxy is up to date'
const NO_ROOM = 'the disk has no room to record the session'

/** Output of a program is kept by the agent. */
export const log = (line: string): void => {
  process.stdout.write(`${line}\n`)
}

interface Session extends Connection, Client {
  /** Whether a guard checks where it connects to. */
  readonly isGuarded?: boolean
  /** The fingerprint of the last known key that the client has offered. */
  offered?: string | undefined
  /** Whether PAM has asked about it, which sshd lets it do only after a valid signature. */
  isProven?: boolean
  /** The user whom PAM has let in. That takes her place within the limits until sshd logs the login. */
  approvedUser?: string
  /** How many logins its sshd has logged. More than one means that the client has forged some. */
  reportedLogins?: number
}

export class Gate implements RequestHandlers {
  readonly node = new ToldState()
  #limits: Limits = { ...DEFAULT_LIMITS, connectionsMax: 0 }
  #sshd: PamService = FILES.sshd
  #guards = false
  #canGuard = false
  /** Whether an admin has limited the sessions of a user or a source. */
  #hasSessionLimit = false
  #denied: readonly Target[] = []
  #logsForwards = false
  #networks: readonly AdminNetwork[] = []
  /** Whether PAM has ever reached this listener. Where it cannot, waiting for it would keep everybody out. */
  #hasPamAsked = false
  #keys = ''
  #lines: Lines = new Map()
  readonly #sessions = new Map<number, Session>()
  /** For connections without a login, each version of authorized_keys that their sshd may have read. */
  readonly #versions = new Map<number, Lines[]>()
  /** Connections that were refused or displaced, until their processes have ended. */
  readonly #dismissed = new Set<number>()
  /** The sockets of the sessions that this listener has started. It never reads them, and only has them probed. */
  readonly #sockets = new Map<number, Socket>()
  /** The running searches for dead sessions, by user. Logins that arrive meanwhile share one. */
  readonly #searches = new Map<string, Promise<readonly Session[]>>()
  readonly #changed: () => boolean

  /** @param changed - saves the connections, and returns whether it could */
  constructor(changed: () => boolean) {
    this.#changed = changed
  }

  get connections(): readonly Connection[] {
    return [...this.#sessions.values()]
  }

  /** Only a guard sees where a session connects to. */
  get #needsGuards(): boolean {
    return this.#denied.length > 0 || this.#logsForwards
  }

  /** Take over the sessions of an earlier listener. Pending logins are ended, because their output cannot be read. */
  adopt(connections: readonly Connection[]): void {
    endOrphans(connections)
    for (const connection of connections) {
      if (startTimeOf(connection.pid) !== connection.start) continue
      this.#sessions.set(connection.pid, { ...connection, source: sourceOf(connection.from) })
      if (!isLoggedIn(connection)) this.#end(connection, 'the listener restarted before the login')
    }
    if (this.#sessions.size > 0) setInterval(() => this.#dropEnded(), ADOPTED_MS).unref()
  }

  /** End what authorized_keys does not permit any more. Lower limits end no session. */
  apply(keys: string, settings: ListenerSettings): void {
    this.#limits = { ...DEFAULT_LIMITS, ...settings }
    this.#sshd = settings.sshd ?? FILES.sshd
    this.#denied = settings.deny?.map(parseTarget) ?? []
    this.#logsForwards = settings.forwardLogDays !== undefined
    this.#canGuard = settings.canGuard !== false
    this.#guards = this.#needsGuards || hasPatterns(keys)
    this.#hasSessionLimit = limitsSessions(settings)
    this.#networks = settings.adminNetworks ?? []
    const before = this.#lines
    this.#keys = keys
    this.#lines = readLines(keys, before)
    for (const versions of this.#versions.values()) versions.push(this.#lines)
    for (const session of this.#sessions.values()) {
      const line = this.#lines.get(session.key)
      if (this.#needsGuards && session.isGuarded !== true) this.#end(session, 'its forwards cannot be checked')
      else if (isLoggedIn(session) && (line === undefined || line !== before.get(session.key)))
        this.#endIfWithdrawn(session)
    }
  }

  stop(): void {
    for (const session of this.#sessions.values()) this.#end(session, 'the proxy stops')
  }

  /** The socket is passed on before anything is read from it. */
  accept(socket: Socket): void {
    const from = socket.remoteAddress
    const isWelcome =
      from !== undefined && this.#takesLogins(from) && this.#applyConnectionLimits(from) && this.#canRecord(from)
    const pid = isWelcome ? this.#start(socket, from) : undefined
    if (pid === undefined) socket.destroy()
    else this.#sockets.set(pid, socket)
  }

  /**
   * Answer the PAM rule of a session. It shows the client a reason, and makes it wait while dead sessions are found.
   */
  readonly login = async (pid: number): Promise<string | null> => {
    const session = this.#sessions.get(pid)
    if (session === undefined) return null
    session.isProven = this.#hasPamAsked = true
    const { offered } = session
    if (offered === undefined) return null
    // sshd logs the signed key last, but that line may not have been read yet.
    await this.#endDeadSessions(session, this.#lineOf(offered), () => session.offered === offered)
    if (!this.#sessions.has(pid) || this.#dismissed.has(pid)) return null
    const key = session.offered ?? offered
    const line = this.#lineOf(key)
    const refusal =
      line === undefined ? remarkOnRefused(key) : (this.#keyRefusal(session, line) ?? this.#limitRefusal(session, line))
    if (refusal === null) {
      session.approvedUser = grantOf(line ?? '').user
      return null
    }
    this.#refuse(session, line === undefined ? refusal : aboutUser(line, refusal))
    return `Access refused: ${refusal}.\n`
  }

  /** Answer the guard of a session. If forwards are logged, one that cannot be logged is refused. */
  readonly connect = async (pid: number, to: Target): Promise<boolean> => {
    const session = this.#sessions.get(pid)
    if (session === undefined || !isLoggedIn(session) || this.#dismissed.has(pid)) return false
    const refusal =
      (await this.#forwardRefusal(session, to)) ?? (this.#logsForwards ? logForward(session, to, Date.now()) : null)
    if (refusal !== null) log(`${pid}: ${session.user} may not connect to ${to.host} port ${to.port}: ${refusal}`)
    return refusal === null
  }

  async #forwardRefusal({ line, key }: Session, to: Target): Promise<string | null> {
    if (denies(this.#denied, to)) return 'the setting "deny" names it'
    // Unless a pattern covers this port, sshd itself has already matched the destination against the key's targets.
    if (!sshdPermitsAnyHost(grantOf(line).targets, to.port)) return null
    const { targets } = grantOf(this.#lines.get(key) ?? '')
    return (await mayConnect(targets, to, this.#networks)) ? null : 'no target names it'
  }

  #clients(): readonly Session[] {
    return [...this.#sessions.values()].filter(({ pid }) => !this.#dismissed.has(pid))
  }

  #takesLogins(from: string): boolean {
    const isAside = this.node.state === 'aside'
    if (isAside) logLogin('refused', from, BEHIND)
    return !isAside
  }

  #applyConnectionLimits(from: string): boolean {
    const decision = decideConnection(sourceOf(from), this.#clients(), this.#limits)
    if ('refusal' in decision) logLogin('refused', from, decision.refusal)
    else if (decision.displaces !== null) this.#dismiss(decision.displaces, 'too many pending connections')
    return !('refusal' in decision)
  }

  /** `#admit` would be too late for this check: sshd forwards bytes, uncounted, before its log has been read. */
  #canRecord(from: string): boolean {
    const isSaved = this.#changed()
    if (!isSaved) logLogin('refused', from, NO_ROOM)
    return isSaved
  }

  /** @returns the pid of the session, if it has started */
  #start(socket: Socket, from: string): number | undefined {
    const id = randomUUID()
    const local = endpointOf(socket.localAddress ?? '', socket.localPort ?? 0)
    const remote = endpointOf(from, socket.remotePort ?? 0)
    // Without PAM, only a guard can keep a login above a limit from forwarding before its sshd is ended.
    const isGuarded = this.#canGuard && (this.#guards || (this.#hasSessionLimit && !asksListener(this.#sshd)))
    makeRuntimeDirectory()
    const words = sessionArguments(isGuarded ? GUARD_COMMAND : [], this.#sshd, FILES.sshdConfig, sessionFile(id))
    // A process group of its own, which gets the signal that ends the session.
    const child = spawn(SHELL, [...words, ...this.node.sshdOptions], {
      stdio: [socket, socket, 'pipe'],
      detached: true,
      env: { PATH: process.env['PATH'] }
    })
    child.on('error', error => log(`cannot start ${SHELL}: ${error.message}`))
    const { pid } = child
    if (pid === undefined) return undefined
    this.#follow(child, {
      id,
      pid,
      start: startTimeOf(pid) ?? '',
      from,
      source: sourceOf(from),
      local,
      remote,
      since: Date.now(),
      isGuarded,
      user: '',
      key: '',
      line: ''
    })
    return pid
  }

  #follow(child: ChildProcess, session: Session): void {
    const { pid } = session
    this.#versions.set(pid, [this.#lines])
    this.#sessions.set(pid, session)
    this.#changed()
    child.on('exit', (_code, signal) => endOrphans(signal === null ? [] : [session]))
    child.on('close', () => {
      // This event comes after the last line of output.
      if (!this.#dismissed.delete(pid) && this.#sessions.get(pid)?.user === '')
        logLogin('failed', session.from, 'closed without a login')
      this.#sessions.delete(pid)
      this.#versions.delete(pid)
      this.#sockets.get(pid)?.destroy()
      this.#sockets.delete(pid)
      this.#changed()
    })
    if (child.stderr === null) return
    let lines = 0
    createInterface({ input: child.stderr }).on('line', text => {
      log(`${pid}: ${text}`)
      if (isQuestion(text, ++lines, Date.now() - session.since)) this.#refuse(session, ASKED)
      session.offered = FOUND.exec(text)?.[1] ?? session.offered
      const [, key] = ACCEPTED.exec(text.trimEnd()) ?? []
      if (key === undefined) return
      session.reportedLogins = (session.reportedLogins ?? 0) + 1
      if (this.#sessions.has(pid) && !this.#dismissed.has(pid)) this.#admit(session, key)
    })
  }

  /** The line of a key in the file on disk, which sshd may have read before the listener was told to reload. */
  #lineOf(key: string): string | undefined {
    const keys = readFileSync(FILES.authorizedKeys, 'utf8')
    return (keys === this.#keys ? this.#lines : readLines(keys, this.#lines)).get(key)
  }

  #keyRefusal(session: Session, line: string): string | null {
    const { targets, from } = grantOf(line)
    if (from !== null && !matchesFromOption(from, session.from)) return 'this key may not be used from your address'
    if (session.isGuarded !== true && (this.#needsGuards || targets.some(isPattern)))
      return 'this proxy cannot check your targets'
    return null
  }

  #limitRefusal({ pid, source }: Session, line: string): string | null {
    const others = this.#clients()
      .filter(one => one.pid !== pid)
      .map(one => ({ source: one.source, user: one.user || (one.approvedUser ?? '') }))
    return sessionRefusal({ source, user: grantOf(line).user }, others, this.#limits)
  }

  /**
   * If only a session limit keeps a login out, end the dead sessions of its user.
   *
   * @param ownsKey - whether the client has proved this key. It is asked after the search, when sshd's log is complete
   */
  async #endDeadSessions(login: Session, line: string | undefined, ownsKey: () => boolean): Promise<void> {
    if (line === undefined || this.#keyRefusal(login, line) !== null || this.#limitRefusal(login, line) === null) return
    const { user } = grantOf(line)
    const search = this.#searches.get(user) ?? this.#search(user).finally(() => this.#searches.delete(user))
    this.#searches.set(user, search)
    const dead = await search
    if (!ownsKey()) return
    for (const session of this.#clients().filter(one => dead.includes(one))) {
      this.#dismissed.add(session.pid)
      this.#end(session, `its client does not answer, and the user has logged in from ${plainAddress(login.from)}`)
    }
  }

  async #search(user: string): Promise<readonly Session[]> {
    try {
      return await findDead(
        this.#clients().filter(one => one.user === user),
        this.#sockets
      )
    } catch (error) {
      log(`cannot probe the sessions of ${user}: ${(error as Error).message}`)
      return []
    }
  }

  /** Without PAM a login cannot wait. It lives until it is proved, and then makes room for the next one. */
  async #dismissAtLimit(pending: Session, line: string, refusal: string): Promise<void> {
    this.#refuse(pending, aboutUser(line, refusal))
    const isAuthenticated = await hasAuthenticated(pending.pid)
    endSession(pending)
    if (isAuthenticated) await this.#endDeadSessions(pending, line, () => pending.reportedLogins === 1)
  }

  /** Accept or end a session whose sshd has logged a login. PAM only explains refusals; they are enforced here. */
  #admit(pending: Session, key: string): void {
    const versions = this.#versions.get(pending.pid)
    this.#versions.delete(pending.pid)
    if (versions === undefined) return this.#dismiss(pending, 'a second login was reported, so one is forged')
    if (pending.isProven !== true && this.#hasPamAsked && explainsRefusals(this.#sshd))
      return this.#dismiss(pending, 'the reported login did not go through PAM')
    const line = this.#lineOf(key)
    if (line === undefined) return this.#dismiss(pending, remarkOnRefused(key))
    // sshd enforces the line that it has read, and there is no telling which version of the file that was.
    if (versions.some(lines => (lines.get(key) ?? line) !== line))
      return this.#dismiss(pending, aboutUser(line, 'the access of this key changed during the login'))
    const refusal = this.#keyRefusal(pending, line)
    const limit = this.#limitRefusal(pending, line)
    if (refusal !== null) return this.#dismiss(pending, aboutUser(line, refusal))
    // While the proof is awaited, a session without a guard forwards. That is tolerated only where no guard works.
    if (limit !== null && this.#canGuard && !pending.isGuarded) return this.#dismiss(pending, aboutUser(line, limit))
    if (limit !== null) return void this.#dismissAtLimit(pending, line, limit)
    const session = { ...pending, user: grantOf(line).user, key, line }
    try {
      recordUser(session.id, session.user)
    } catch (error) {
      return this.#dismiss(pending, aboutUser(line, `the traffic cannot be counted: ${(error as Error).message}`))
    }
    this.#sessions.set(session.pid, session)
    // Neither the role nor the next listener could end a session that is not in the saved state.
    if (!this.#changed()) return this.#dismiss(session, aboutUser(line, NO_ROOM))
    logLogin('accepted', session.from, session.user)
  }

  /** End a session unless its key still permits all that it did at the login. */
  #endIfWithdrawn(session: Session): void {
    const line = this.#lines.get(session.key)
    if (line === session.line) return
    const withdraw = (): void => this.#end(session, 'access was withdrawn')
    const { user, targets, from } = grantOf(line ?? '')
    if (user !== session.user || (from !== null && !matchesFromOption(from, session.from))) return withdraw()
    const lost = lostTargets(targets, grantOf(session.line).targets, ownAddresses(), this.#networks)
    if (lost.length === 0) return
    if (lost.some(hasManyHosts) || !targets.some(isPattern)) return withdraw()
    void coverNames(targets, lost, this.#networks).then(isCovered => {
      if (!isCovered) withdraw()
    })
  }

  #refuse({ pid, from }: Session, reason: string): void {
    this.#dismissed.add(pid)
    logLogin('refused', from, reason)
    log(`refused ${pid} from ${plainAddress(from)}: ${reason}`)
  }

  #dismiss(session: Session, reason: string): void {
    this.#refuse(session, reason)
    endSession(session)
  }

  #end(connection: Connection, reason: string): void {
    const { pid, user } = connection
    if (endSession(connection)) log(`ended ${pid}${user === '' ? '' : ` of ${user}`}: ${reason}`)
  }

  #dropEnded(): void {
    const ended = this.connections.filter(({ pid, start }) => startTimeOf(pid) !== start)
    endOrphans(ended)
    for (const { pid } of ended) {
      this.#sessions.delete(pid)
      if (!this.#sockets.has(pid)) this.#dismissed.delete(pid)
    }
    if (ended.length > 0) this.#changed()
  }
}

const aboutUser = (line: string, reason: string): string => `user ${grantOf(line).user}: ${reason}`

/** Why a key is not in authorized_keys. The remark names its user. */
const remarkOnRefused = (key: string): string =>
  remarkOn(key, readIfAny(FILES.refusedKeys) ?? '') ?? 'this key has no access'

export const ownAddresses = (): readonly string[] =>
  Object.values(networkInterfaces()).flatMap(addresses => addresses?.map(({ address }) => address) ?? [])

/** With getaddrinfo(3), as sshd does. */
const resolved = async ({ host, port }: Target): Promise<readonly Target[]> =>
  (await lookup(host, { all: true }).catch(() => [])).map(({ address }) => ({ host: address, port }))

/** Whether the targets permit an address, either directly or because one of their names resolves to it. */
async function mayConnect(targets: readonly Target[], to: Target, networks: readonly AdminNetwork[]): Promise<boolean> {
  if (permits(targets, to, ownAddresses(), networks)) return true
  const named = targets.filter(target => !hasManyHosts(target) && hasPort(target, to.port))
  return permits((await Promise.all(named.map(resolved))).flat(), to, [])
}

/** Whether the patterns among targets permit all addresses of some names. */
async function coverNames(
  targets: readonly Target[],
  names: readonly Target[],
  networks: readonly AdminNetwork[]
): Promise<boolean> {
  const found = await Promise.all(names.map(resolved))
  const own = ownAddresses()
  return found.every(addresses => addresses.length > 0 && addresses.every(to => permits(targets, to, own, networks)))
}
