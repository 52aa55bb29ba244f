/**
 * One process of a role: starts it, exchanges messages with it, logs its output, checks that it responds, and ends it.
 *
 * A process that breaks the protocol, floods the agent, uses too much memory or stops responding is killed. Its
 * environment holds little more than its name, its home and a plain PATH.
 *
 * It leads a process group, which its children share. If the role has a lease or declares `endsChildren`, a watchdog
 * ends that group with the process, the lease or the agent.
 */
import type { ChildProcess } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import type { Duplex, Readable } from 'node:stream'
import { StringDecoder } from 'node:string_decoder'
import { isNestedTooDeeply, MALLOC_SETTINGS } from '@hivemind/base'
import type { StateAge } from '@hivemind/role/protocol'
import {
  type Activity,
  clockOffsetOf,
  DEFAULT_LIMITS,
  EACH_GRACE_MS,
  type FromAgent,
  type FromRole,
  NdjsonStream,
  type ProcessLimits,
  type ReleaseReason,
  ROLE_LINE_MAX,
  readFromRole,
  TEARDOWN_MS
} from '@hivemind/role/protocol'
import { hasOthersInGroup } from '@hivemind/system'
import { applyLine } from '../../events/unparsed-events.ts'
import type { Logger } from '../../os/logging.ts'
import { RunningTime } from '../../os/time.ts'
import type { Account } from '../../processes/account.ts'
import { SYSTEM_PATH, setChildPriority, spawnChild } from '../../processes/spawn.ts'
import { Watchdog, type WatchdogOutcome } from '../../processes/watchdog.ts'
import { failureFields } from './failure-fields.ts'
import { HangDetector, threadStateOf } from './hang-detector.ts'

export interface RoleProcessOptions {
  readonly role: string
  /** The program that role processes run. */
  readonly main: string
  /** Its working directory. */
  readonly directory: string
  /** The account it runs as; null for the agent's own. */
  readonly account: Account | null
  /** Only a shipped role learns of the proxy, whose URL may contain a password. */
  readonly isShipped?: boolean
  readonly hasConsumers?: boolean
  readonly limits?: ProcessLimits
  /** Where it accepts a debugger, on loopback. It may then rest at a breakpoint, so it never counts as hanging. */
  readonly inspectorPort?: number | null
  /** Replaces `spawnChild`. */
  readonly spawn?: typeof spawnChild | undefined
  readonly log: Pick<Logger, 'info' | 'warn'>
  /** The agent's wall clock. Without it, the role has only the system's. */
  readonly now?: () => number
  /** Each ping tells the role the age of the state, which it otherwise takes for current. */
  readonly stateAge?: () => StateAge
  readonly received: (message: FromRole) => void
  /** Called when a process that lagged has read all its messages. */
  readonly drained?: () => void
  /** @param reason - why it exited, as text */
  readonly exited: (reason: string) => void
}

export const ROLE_TIMES = {
  /** Interval of health checks (ping). */
  pingMs: 2_000,
  /** Time to stop work after the role is revoked, before the process is killed. */
  revokeMs: 2_000
} as const

/** Of the heap, the part for new objects. Each megabyte of it costs two to three in every role, for little speed. */
const SEMI_SPACE_MB = 1
/** A batch of events must fit, or the collector copies each event while the role still works on it. */
const CONSUMER_SEMI_SPACE_MB = 4
/** A consumer catches up faster if its collector does not compete with the agent for a second core. */
const SERIAL_SCAVENGE = '--no-parallel-scavenge'
/** Each of V8's compiling threads keeps the memory of its largest job: up to 10 MB. Node would start four. */
const ONE_COMPILER = '--v8-pool-size=1'
/** At that signal Node would open an inspector, through which every local account could act as the role. */
const NO_SIGUSR1 = '--disable-sigusr1'
const CLOCK_DRIFT_MS_MAX = 100
const MIB = 1024 * 1024
/** A role that sends more messages than this in a second is flooding the agent, unless it waits for their answers. */
const MESSAGES_PER_SECOND = 2_000

const KILL_REASONS: Readonly<Record<WatchdogOutcome, string>> = {
  expired:
    'its lease expired: the agent did not confirm it with a quorum in time, because the node is cut off or ' +
    'overloaded',
  failed: 'its watchdog was killed or could not be started; the watchdog needs bash or BusyBox',
  closed: 'it was ended by SIGKILL, and not by the agent; the kernel may have run out of memory'
}

export class RoleProcess {
  readonly #options: RoleProcessOptions
  readonly #child: ChildProcess
  readonly #lines: NdjsonStream
  readonly #memoryMiB: number
  readonly #output: Output
  readonly #timer: NodeJS.Timeout
  /** Measures the silence of the process, without the pauses of the agent itself. */
  readonly #time = new RunningTime(ROLE_TIMES.pingMs)
  readonly #hangs = new HangDetector()
  #watchdog: Watchdog | null = null
  #messages = 0
  #secondAt = 0
  /** How long the agent's event loop had been busy at the last message. */
  #agentBusyMs = performance.eventLoopUtilization().active
  #nextPing = 0
  #answeredPing = 0
  #clockOffsetMs = Infinity
  #killReason: string | null = null
  #exited = false
  #reconcilingMs = 0
  /** What its `reconcile` did at the last health check. */
  activity: Activity | undefined
  /** System packages that the role needs and this node lacks. */
  missingPackages: readonly string[] = []
  /** Time that the role may need to clean up. */
  #releaseMs = 0
  #revokeTimer: NodeJS.Timeout | undefined
  #revokedFor: ReleaseReason | null = null
  /** Whether the last revocation was for the teardown of the node, until the role begins that. */
  #mayTearDown = false
  /** Why its last `release` has failed; empty if it has not. */
  releaseProblem = ''
  #leaseMs = Infinity
  #hasLapsed = false
  #isDismissed = false

  constructor(options: RoleProcessOptions) {
    this.#options = options
    const { role, main, directory, account, log, limits = DEFAULT_LIMITS, inspectorPort, spawn = spawnChild } = options
    this.#memoryMiB = limits.memoryMiB
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    const conditions = process.execArgv.filter(word => word.startsWith('--conditions'))
    const semiSpaceMb = options.hasConsumers ? CONSUMER_SEMI_SPACE_MB : SEMI_SPACE_MB
    // With everything around the heap, a process needs up to about twice as much.
    const heap = [`--max-old-space-size=${Math.floor(limits.memoryMiB / 2)}`, `--max-semi-space-size=${semiSpaceMb}`]
    if (options.hasConsumers) heap.push(SERIAL_SCAVENGE)
    const inspector = inspectorPort == null ? [] : [`--inspect=127.0.0.1:${inspectorPort}`]
    this.#child = spawn(process.execPath, [...conditions, ...inspector, ...heap, ONE_COMPILER, NO_SIGUSR1, main], {
      cwd: directory,
      env: {
        HIVEMIND_ROLE: role,
        PATH: SYSTEM_PATH,
        HOME: directory,
        ...MALLOC_SETTINGS,
        // Of the agent's environment, a role gets only the proxy, the authorities to trust, and Node's cache.
        ...(options.isShipped &&
          process.env['HIVEMIND_PROXY'] && {
            HIVEMIND_PROXY: process.env['HIVEMIND_PROXY'],
            NO_PROXY: process.env['NO_PROXY'] || process.env['no_proxy']
          }),
        NODE_EXTRA_CA_CERTS: process.env['NODE_EXTRA_CA_CERTS'],
        NODE_USE_SYSTEM_CA: process.env['NODE_USE_SYSTEM_CA'],
        // The agent runs the compiled code in that folder, so it is only for roles of the same account.
        ...(account === null ? { NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] } : { USER: account.user })
      },
      ...(account === null ? {} : { uid: account.uid, gid: account.gid }),
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe', 'pipe']
    })
    setChildPriority(this.#child.pid, limits)
    this.#output = new Output((stream, line) => log.info({ role, stream }, line))
    this.#output.read('stdout', this.#child.stdout as Readable)
    this.#output.read('stderr', this.#child.stderr as Readable)
    const stream = this.#child.stdio[3] as unknown as Duplex
    stream.on('drain', () => options.drained?.())
    this.#lines = new NdjsonStream({
      stream,
      lineMax: ROLE_LINE_MAX,
      read: value => this.#read(value),
      broken: reason => this.kill(`it sent an invalid message: ${reason}`)
    })
    this.#child.on('error', error => this.#exit(`it could not be started: ${error.message}`))
    this.#child.on('exit', (code, signal) => void this.#handleExit(code, signal))
    this.#timer = setInterval(() => this.#checkHealth(), ROLE_TIMES.pingMs).unref()
    this.#sendClock()
  }

  get pid(): number {
    return this.#child.pid ?? 0
  }
  /** Whether a debugger may hold it. */
  get mayRest(): boolean {
    return this.#options.inspectorPort != null
  }
  /** How long its `reconcile` had been running at the last health check; 0 for none. */
  get reconcilingMs(): number {
    return this.#reconcilingMs
  }
  /** Its last lines of output, oldest first. */
  get lastLines(): readonly string[] {
    return this.#output.last
  }
  /** Whether the process reads its messages fast enough. While it lags, it is sent no more state. */
  get keepsUp(): boolean {
    return this.#lines.waiting < ROLE_LINE_MAX
  }

  send(message: FromAgent): void {
    const isServed = (message.type === 'answer' || message.type === 'reply') && message.refusal === null
    if (isServed) this.#messages-- // The agent paces served requests, so they do not count as a flood.
    if (message.type === 'consume') this.#messages-- // Nor does the one answer to this call.
    if (message.type === 'consume' && message.call.type === 'apply') this.#lines.writeLine(applyLine(message.call))
    else this.#lines.write(message)
  }

  /** Tell the process how long it may work, by `bootMs`; `Infinity` for a role without a lease. */
  renewLease(untilMs: number): void {
    if (untilMs !== Infinity) this.#startWatchdog()
    this.#watchdog?.renew(untilMs)
    if (untilMs === this.#leaseMs) return
    this.#leaseMs = untilMs
    this.send({ type: 'lease', untilMs: untilMs === Infinity ? null : untilMs })
  }

  #startWatchdog(): void {
    const { pid, exitCode, signalCode } = this.#child
    if (pid !== undefined && (exitCode ?? signalCode) === null) this.#watchdog ??= new Watchdog(pid)
  }

  /** The reason of the last revocation. */
  get revokedFor(): ReleaseReason | null {
    return this.#revokedFor
  }

  /** Whether the role has a `release` function. */
  get cleansUp(): boolean {
    return this.#releaseMs > 0
  }

  /**
   * Tell it to stop its work and clean up. It is killed if it does not answer `revoked` in time.
   *
   * @param after - the fence of an earlier process that did not clean up
   */
  revoke(reason: ReleaseReason, after?: number, isNodeRemoved = false): void {
    this.#revokedFor = reason
    this.#mayTearDown = isNodeRemoved && reason === 'removed'
    this.send({
      type: 'revoke',
      reason,
      ...(after !== undefined && { after }),
      ...(this.#mayTearDown && { isNodeRemoved })
    })
    const timeoutMs = ROLE_TIMES.revokeMs + this.#releaseMs + (this.#options.hasConsumers ? EACH_GRACE_MS : 0)
    this.#revokeTimer = setTimeout(() => this.kill('it did not stop when it was revoked'), timeoutMs).unref()
  }

  /** The role has stopped its work, and gets more time for the teardown of its node. */
  #extendForTeardown(): void {
    if (!this.#mayTearDown) return
    this.#mayTearDown = false
    clearTimeout(this.#revokeTimer)
    this.#revokeTimer = setTimeout(() => {
      this.releaseProblem = `its teardown did not end within ${TEARDOWN_MS / 60_000} minutes`
      this.kill(this.releaseProblem)
    }, TEARDOWN_MS + ROLE_TIMES.revokeMs).unref()
  }

  /** A role that has stopped its work may wait for a quorum beyond its lease, unless it has left children running. */
  #handleRevoked(problem: string | undefined): void {
    this.releaseProblem = problem === undefined ? '' : problem || 'it threw an error'
    clearTimeout(this.#revokeTimer)
    if (this.#revokedFor === 'degraded' && this.#leaseMs !== Infinity && !hasOthersInGroup(this.pid))
      this.#watchdog?.renew(Infinity)
  }

  /** Whether it was killed because its lease expired, which does not count as a crash. */
  get hasLapsed(): boolean {
    return this.#hasLapsed
  }

  /** Kill it at once. @param reason - reported as the reason of its exit */
  kill(reason: string): void {
    this.#killReason ??= reason
    this.#child.kill('SIGKILL')
  }

  /** Kill it although nothing is wrong with it. */
  dismiss(): void {
    this.#isDismissed ||= this.#killReason === null
    this.kill('it is no longer needed')
  }

  /** Whether it was dismissed before anything else killed it. */
  get isDismissed(): boolean {
    return this.#isDismissed
  }

  /** Resident memory in bytes; 0 when the process is gone. */
  rssBytes(): number {
    try {
      const pages = Number(readFileSync(`/proc/${this.pid}/statm`, 'utf8').split(' ')[1] ?? 0)
      return pages * 4_096
    } catch {
      return 0
    }
  }

  #read(value: unknown): void {
    if (this.#exited) return
    const now = this.#time.ms
    this.#hangs.heard(now)
    if (this.#isFlooding(now)) return this.kill(`it sent more than ${MESSAGES_PER_SECOND} messages in a second`)
    if (isNestedTooDeeply(value)) return this.kill('it sent a message that is nested too deeply')
    const message = readFromRole(value)
    if (message === null) return this.kill(`it sent an invalid message: ${JSON.stringify(value)?.slice(0, 120)}`)
    if (message.type === 'answered') this.#messages-- // There are no more than the agent asked for.
    if (message.type === 'hello') this.#releaseMs = message.releaseMs ?? 0
    if (message.type === 'hello' && message.endsChildren === true) this.#startWatchdog()
    if (message.type === 'revoked') this.#handleRevoked(message.problem)
    if (message.type === 'tearing-down') return this.#extendForTeardown()
    if (message.type === 'hello' || message.type === 'pong') this.missingPackages = message.missingPackages ?? []
    // The manifest of the previous version may still be in the pipe, and would be taken for that of the next one.
    if (message.type === 'hello' && this.#isDismissed) return
    if (message.type !== 'pong') return this.#options.received(message)
    this.#answeredPing = message.id
    this.#reconcilingMs = message.reconcilingMs ?? 0
    this.activity = message.activity
  }

  /** Count a message. Those that piled up while the agent was busy arrive together, and count for that time. */
  #isFlooding(now: number): boolean {
    if (now - this.#secondAt >= 1_000) [this.#secondAt, this.#messages] = [now, 0]
    const { active } = performance.eventLoopUtilization()
    const stalledSeconds = Math.floor((active - this.#agentBusyMs) / 1_000)
    this.#agentBusyMs = active
    this.#messages += 1 - stalledSeconds * MESSAGES_PER_SECOND
    return this.#messages > MESSAGES_PER_SECOND
  }

  /** The children are killed before the exit is reported, because that report lets the lease pass on. */
  async #handleExit(code: number | null, signal: string | null): Promise<void> {
    const outcome = (await this.#watchdog?.close()) ?? 'closed'
    this.#hasLapsed = outcome === 'expired'
    if (signal === 'SIGKILL') this.#exit(KILL_REASONS[outcome])
    else this.#exit(signal === null ? `it exited with code ${code}` : `it was ended by ${signal}`)
  }

  #checkHealth(): void {
    const rss = this.rssBytes()
    if (rss > this.#memoryMiB * MIB)
      return this.kill(`it used ${Math.round(rss / MIB)} MiB of memory, at most ${this.#memoryMiB} are allowed`)
    const hang = this.mayRest ? null : this.#hangs.check(this.#time.ms, threadStateOf(this.pid))
    if (hang !== null) return this.kill(hang)
    // After a long rest, the answers to all pings would be a flood.
    if (!this.mayRest || this.#answeredPing === this.#nextPing)
      this.send({ type: 'ping', id: ++this.#nextPing, age: this.#options.stateAge?.() })
    this.#sendClock()
  }

  /** The role's alarm and schedules then look at the time again. */
  tellClockStep(): void {
    this.#clockOffsetMs = Infinity
    this.#sendClock()
  }

  #sendClock(): void {
    if (this.#options.now === undefined) return
    const offsetMs = clockOffsetOf(this.#options.now())
    if (Math.abs(offsetMs - this.#clockOffsetMs) <= CLOCK_DRIFT_MS_MAX) return
    this.#clockOffsetMs = offsetMs
    this.send({ type: 'clock', offsetMs })
  }

  #exit(reason: string): void {
    if (this.#exited) return
    this.#exited = true
    clearInterval(this.#timer)
    clearTimeout(this.#revokeTimer)
    this.#options.exited(this.#killReason ?? reason)
  }
}

const LINE_MAX = 1_000
const LINES_PER_SECOND = 100
/** Lines that are kept for `hivemind role show`. */
const LINES_KEPT = 20

/** Passes the output of a role on to the agent's log, with limits on the length and the rate of lines. */
export class Output {
  readonly last: string[] = []
  readonly #write: (stream: string, line: string) => void
  #secondAt = 0
  #count = 0

  constructor(write: (stream: string, line: string) => void) {
    this.#write = write
  }

  read(name: string, stream: Readable): void {
    const decoder = new StringDecoder('utf8')
    let rest = ''
    stream.on('data', (chunk: Buffer) => {
      const lines = (rest + decoder.write(chunk)).split('\n')
      rest = (lines.pop() ?? '').slice(0, LINE_MAX)
      for (const line of lines) this.#line(name, line)
    })
    stream.on('end', () => {
      if (rest !== '') this.#line(name, rest)
    })
    stream.on('error', () => {}) // The process exited, which is handled elsewhere.
  }

  #line(name: string, line: string): void {
    const now = performance.now()
    if (now - this.#secondAt >= 1_000) {
      const over = this.#count - LINES_PER_SECOND
      if (over > 0) this.#write(name, `(${over} more lines were dropped in the same second)`)
      ;[this.#secondAt, this.#count] = [now, 0]
    }
    const text = line.slice(0, LINE_MAX)
    this.last.push(text)
    if (this.last.length > LINES_KEPT) this.last.shift()
    if (++this.#count <= LINES_PER_SECOND) this.#write(name, text)
  }
}

export function logMessage(
  log: Pick<Logger, 'info' | 'warn'>,
  role: string,
  { level, message, fields, stack }: FromRole & { readonly type: 'log' }
): void {
  const write = level === 'warn' || level === 'error' ? log.warn : log.info
  write.call(log, { ...fields, role, ...failureFields({ stack, isError: level === 'error' }) }, message)
}
