/**
 * The supervisor of one process performs what its state machine decides: it starts and signals the process, checks its
 * port or pid file, and reports its status.
 *
 * A process leads its own process group and shares nothing with the agent, so it goes on when the agent exits, and the
 * next agent finds it.
 */
import type { ChildProcess } from 'node:child_process'
import { closeSync, constants, existsSync, mkdirSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { isAbsolute, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { openPlaces } from '@hivemind/api/open-permissions'
import { environmentOf, type Process, type ProcessDefinition } from '@hivemind/control'
import { hasOthersInGroup, identityOf, isAlive, type ProcessIdentity, runProbe } from '@hivemind/system'
import type { Logger } from '../os/logging.ts'
import { RunningTime } from '../os/time.ts'
import type { Account } from './account.ts'
import { openOutputLog, outputLogOf, rotateOutputLog } from './output-log.ts'
import type { ProcessStatus } from './process-status.ts'
import {
  findByHome,
  HOME_VARIABLE,
  loadState,
  removeHome,
  saveState,
  signalGroup,
  signalProcess
} from './saved-state.ts'
import { SYSTEM_PATH, setChildPriority, spawnChild } from './spawn.ts'
import {
  type DesiredState,
  type Effect,
  type Input,
  initialLifecycle,
  isRunning,
  type Lifecycle,
  START_MS,
  step
} from './state-machine.ts'
import { takenPorts, takenText } from './taken-ports.ts'

interface ProcessSupervisorOptions {
  /** Name of this node. */
  readonly node: string
  /** Directory of the process. */
  readonly home: string
  /** The working directory; by default in a directory of its own below `home`. */
  readonly workingDirectory?: string
  readonly log: Pick<Logger, 'info' | 'warn'>
  /** Find an account and prepare the node for it. @throws when it cannot run the program in the directory */
  readonly account: (user: string, directory: string, program: string) => Promise<Account | null>
  /** Called when the status changed. */
  readonly changed: () => void
  /** Called after an exit that nobody has asked for. */
  readonly crashed?: (reason: string) => void
  /** Whether the children that the process leaves behind are stopped when it exits. */
  readonly endsChildren?: boolean
  /** Whether the check is repeated after it has passed. A role checks its own programs, in their protocol. */
  readonly keepsChecking?: boolean
  /** Whether a start looks for other programs on the ports of the process. */
  readonly checksPorts?: boolean
  /** How often `tick` is called. */
  readonly ticksEveryMs: number
}

/** A process of the log, or a program of a role. Each change makes a new `resource` with a higher version. */
export type SupervisedProcess = Pick<Process, 'definition'> & {
  readonly resource: Pick<Process['resource'], 'id' | 'name' | 'version'>
}

const PROBLEM_MAX = 120
const CLOSING_POLL_MS = 100

/** How long a start waits for children of the last run. It leaves the new process a third of its time to start. */
const closingMs = ({ stop }: DesiredState): number => Math.min(stop.ms + 1_000, (START_MS * 2) / 3)

const desiredStateOf = (
  { resource: { version }, definition: { wanted, restarted = 0, restarts, stop, check } }: SupervisedProcess,
  { keepsChecking = false }: ProcessSupervisorOptions
): DesiredState => ({ wanted, version, restarted, restarts, stop, checks: check.type !== 'none', keepsChecking })

export class ProcessSupervisor {
  readonly #options: ProcessSupervisorOptions
  readonly #time: RunningTime
  readonly #lifecycle: Lifecycle
  /** When the process started and when its state began by the wall clock: for people, and for the next agent. */
  #startedAt = Date.now()
  #since = this.#startedAt
  #process: SupervisedProcess
  #identity: ProcessIdentity | null = null
  #child: ChildProcess | null = null
  /** Identifies the start that is being prepared, so that the result of an outdated one is ignored. */
  #preparation: symbol | null = null
  /** Until this time, the children of the last run may hold its ports. */
  #closingUntilMs = 0
  /** Names a port that was taken when the process started; empty for none. */
  #portConflict = ''
  #isChecking = false
  #lastStatus = ''
  /** Null after a failure, so that each tick tries again. */
  #lastSaved: string | null = ''
  #detached = false

  constructor(options: ProcessSupervisorOptions, process: SupervisedProcess) {
    this.#options = options
    this.#process = process
    this.#time = new RunningTime(options.ticksEveryMs)
    this.#lifecycle = initialLifecycle(desiredStateOf(process, options), this.#time.ms)
    if (process.definition.managed) this.#resume()
    this.#input({ type: 'tick' })
  }

  update(process: SupervisedProcess): void {
    const { resource, definition } = this.#process
    if (process.resource === resource && process.definition.wanted === definition.wanted) return
    this.#process = process
    this.#input({ type: 'desired', desired: desiredStateOf(process, this.#options) })
  }

  /** Stop the process because it was removed from the log. @returns whether that is done */
  release(): boolean {
    const { desired, phase } = this.#lifecycle
    const isDone = desired.wanted === 'watched' || phase === 'stuck' || !isRunning(this.#lifecycle)
    if (!isDone && desired.wanted !== 'offline')
      this.#input({ type: 'desired', desired: { ...desired, wanted: 'offline', version: desired.version + 1 } })
    if (!isDone) return false
    this.#detached = true
    if (desired.wanted !== 'watched') removeHome(this.#options.home)
    return true
  }

  tick(): void {
    if (this.#identity !== null && this.#child === null && !isAlive(this.#identity)) this.#handleExit('it exited')
    if (isRunning(this.#lifecycle)) rotateOutputLog(this.#options.home)
    this.#input({ type: 'tick' })
  }

  /** Whether the process runs. One that cannot be stopped does not count, so that nothing waits for it for ever. */
  get isActive(): boolean {
    return isRunning(this.#lifecycle) && this.#lifecycle.phase !== 'stuck'
  }

  /** Whether the process exited by itself, and waits for a restart or is not started again. */
  get hasFailed(): boolean {
    return ['pausing', 'spent', 'stuck'].includes(this.#lifecycle.phase)
  }

  /** Send a signal to the process alone. @returns why that failed, or an empty string */
  sendSignal(name: NodeJS.Signals): string {
    if (this.#identity === null || !isAlive(this.#identity)) return 'it does not run'
    return signalProcess(this.#identity, name)
  }

  /** Stop supervising because the agent exits. The process goes on. */
  detach(): void {
    this.#detached = true
  }

  /** Null until it is known. */
  status(): ProcessStatus | null {
    const {
      state,
      desired: { version },
      ends,
      restarts,
      problem
    } = this.#lifecycle
    if (state === null) return null
    return {
      state,
      sinceMs: this.#since,
      version,
      pid: this.#identity?.pid ?? null,
      ends,
      restarts,
      problem: problem.slice(0, PROBLEM_MAX)
    }
  }

  /** Continue from the saved state of the last agent: adopt the process if it still runs, or handle its exit. */
  #resume(): void {
    const saved = loadState(this.#options.home)
    if (saved === null) return this.#resumeWithoutState()
    const { version, phase, ends, restarts, problem, startedVersion, born } = saved
    const lifecycle = this.#lifecycle
    const startedMs = this.#time.ms - Math.max(0, Date.now() - saved.startedMs)
    const stopSignal = saved.stop?.signal ?? lifecycle.stopSignal
    Object.assign(lifecycle, { ends, restarts, startedVersion, startedMs, stopSignal })
    this.#startedAt = saved.startedMs
    this.#since = saved.sinceMs
    const running = born === null ? findByHome(this.#options.home) : isAlive(born) ? born : null
    if (running !== null) {
      this.#identity = running
      this.#log('adopted, it has been running since before the agent started')
      // A process that was ready keeps its state. Any other must become ready, or stop, as if it had just started.
      if (phase === 'on') Object.assign(lifecycle, { phase, state: problem === '' ? 'ONLINE' : 'FAILED', problem })
      else this.#input({ type: 'found', startedMs })
    } else if (phase === 'spent' && version === lifecycle.desired.version) {
      Object.assign(lifecycle, { phase, state: 'FAILED', problem })
    } else if (isRunning({ phase }) && lifecycle.desired.wanted === 'online') {
      Object.assign(lifecycle, { phase: 'starting', state: 'STARTING' })
      this.#input({ type: 'exited', reason: 'it exited while the agent was not running' })
    }
  }

  /** An output log shows that the process was started before, so it may still run although its state is lost. */
  #resumeWithoutState(): void {
    const { home } = this.#options
    this.#identity = existsSync(outputLogOf(home)) ? findByHome(home) : null
    if (this.#identity === null) return
    this.#log('adopted, although its saved state is lost', 'warn')
    this.#input({ type: 'found', startedMs: this.#time.ms })
  }

  #input(input: Input): void {
    if (this.#detached) return
    const { state, startedMs } = this.#lifecycle
    const effects = step(this.#lifecycle, input, this.#time.ms)
    if (this.#lifecycle.state !== state) this.#since = Date.now()
    if (this.#lifecycle.startedMs !== startedMs) this.#startedAt = Date.now()
    this.#save(effects.some(({ type }) => type === 'start'))
    for (const effect of effects) this.#perform(effect)
    this.#reportStatus()
  }

  /** Saved before a start, without a pid: if the agent dies in between, the next one looks for the process. */
  #save(isStarting = false): void {
    const { desired, phase, ends, restarts, problem, startedVersion, stopSignal } = this.#lifecycle
    const { wanted, version, stop } = desired
    if (wanted === 'watched') return
    const born = isStarting ? null : this.#identity
    const state = {
      version,
      phase,
      ends,
      restarts,
      problem,
      startedMs: this.#startedAt,
      startedVersion,
      sinceMs: this.#since,
      born,
      stop: { ...stop, signal: stopSignal }
    }
    const text = JSON.stringify(state)
    if (text === this.#lastSaved) return
    try {
      saveState(this.#options.home, state)
      this.#lastSaved = text
    } catch (error) {
      if (this.#lastSaved !== null) this.#log(`cannot save the state of the process: ${String(error)}`, 'warn')
      this.#lastSaved = null
    }
  }

  #perform(effect: Effect): void {
    switch (effect.type) {
      case 'start':
        return this.#start()
      case 'check':
        return void this.#check()
      case 'signal':
        return this.#signal(effect.signal as NodeJS.Signals)
      case 'kill':
        return this.#signal('SIGKILL')
    }
  }

  #start(): void {
    const { definition } = this.#process
    const taken = this.#options.checksPorts === true ? takenPorts(definition) : []
    if (definition.user === undefined && taken.length === 0) return this.#spawn(null)
    const preparation = Symbol('start')
    const isWanted = (): boolean => this.#preparation === preparation && !this.#detached
    this.#preparation = preparation
    this.#prepare(taken, isWanted).then(
      account => {
        if (!isWanted()) return
        this.#preparation = null
        this.#spawn(account)
      },
      (error: Error) => {
        if (isWanted()) this.#handleExit(error.message)
      }
    )
  }

  /**
   * A program that would answer the check of the process prevents its start. Any other listener may use a different
   * address or protocol than the process, so it is only named if the process exits.
   *
   * @throws when the process cannot start
   */
  async #prepare(taken: readonly number[], isWanted: () => boolean): Promise<Account | null> {
    const { command, user, check } = this.#process.definition
    if (check.type === 'tcp' && taken.includes(check.port)) await this.#awaitFreePort(check.port, isWanted)
    const [other] = taken.length === 0 ? [] : takenPorts(this.#process.definition)
    if (other !== undefined && isWanted()) this.#portConflict = takenText(other)
    return user === undefined ? null : await this.#options.account(user, this.#workingDirectory, command[0] ?? '')
  }

  /** @throws when the port still accepts connections after the children of the last run have had their time to stop */
  async #awaitFreePort(port: number, isWanted: () => boolean): Promise<void> {
    while (isWanted() && (await checkTcp(port)).verdict === 'up') {
      if (performance.now() >= this.#closingUntilMs) throw new Error(takenText(port))
      await delay(CLOSING_POLL_MS, undefined, { ref: false })
    }
  }

  /** The agent's own files about the process are one level up, where its account cannot write. */
  get #workingDirectory(): string {
    return this.#options.workingDirectory ?? join(this.#options.home, 'work')
  }

  #spawn(account: Account | null): void {
    const { home, node } = this.#options
    const {
      definition: {
        command: [program = '', ...args]
      }
    } = this.#process
    const cwd = this.#workingDirectory
    const [user, ids] = account === null ? [{}, {}] : [{ USER: account.user }, { uid: account.uid, gid: account.gid }]
    const env = { PATH: SYSTEM_PATH, HOME: cwd, ...user, ...environmentOf(this.#process, node), [HOME_VARIABLE]: home }
    let child: ChildProcess
    try {
      mkdirSync(cwd, { recursive: true, mode: 0o700 })
      const output = openOutputLog(home)
      try {
        child = spawnChild(program, args, { cwd, env, ...ids, detached: true, stdio: ['ignore', output, output] })
      } finally {
        closeSync(output)
      }
    } catch (error) {
      return this.#exitLater(`it could not be started: ${String(error)}`)
    }
    setChildPriority(child.pid, 'normal')
    child.unref()
    this.#child = child
    child.on('error', error => {
      if (this.#child === child) this.#handleExit(`it could not be started: ${error.message}`)
    })
    child.on('exit', (code, name) => {
      if (this.#child === child)
        this.#handleExit(name === null ? `it exited with code ${code}` : `it was ended by ${name}`)
    })
    this.#identity = child.pid === undefined ? null : identityOf(child.pid)
    this.#log(`started, pid ${child.pid ?? 'none'}`)
    for (const place of isAbsolute(program) ? openPlaces(program, account?.uid) : [])
      this.#log(`other accounts can change ${place.path}, and so replace its program; run: ${place.remedy}`, 'warn')
    this.#save()
  }

  /** An exit that is known while an input is handled becomes the next input. */
  #exitLater(reason: string): void {
    setImmediate(() => this.#handleExit(reason))
  }

  #signal(name: NodeJS.Signals): void {
    if (this.#preparation !== null) {
      this.#preparation = null
      return this.#exitLater('it was stopped before it started')
    }
    if (this.#identity === null) return
    // The pid of a process that is not our child may belong to another process by now.
    if (this.#child === null && !isAlive(this.#identity)) return this.#exitLater('it exited')
    const problem = signalGroup(this.#identity, name)
    this.#log(problem === '' ? `sent ${name}` : problem)
  }

  async #check(): Promise<void> {
    // Before the process has started, only another program could pass the check.
    if (this.#isChecking || this.#preparation !== null) return
    this.#isChecking = true
    const { startedMs } = this.#lifecycle
    const result = await checkHealth(this.#process.definition.check)
    this.#isChecking = false
    // A result says nothing about a process that was started meanwhile.
    if (this.#lifecycle.startedMs === startedMs) this.#input({ type: 'checked', ...result })
  }

  /** The children get the time to stop that the process has: a script may have exited before the server that it ran. */
  #stopChildren(leader: Pick<ProcessIdentity, 'pid'>): void {
    const {
      phase,
      stopSignal,
      desired: {
        stop: { ms, kills }
      }
    } = this.#lifecycle
    // If a process has the leader's pid again, the group of that number is another one.
    const areLeft = (): boolean => {
      try {
        return identityOf(leader.pid) === null && hasOthersInGroup(leader.pid)
      } catch {
        return false
      } // Without a free file descriptor, the agent cannot tell whose group it is.
    }
    if (!areLeft()) return
    if (phase === 'starting' || phase === 'on') signalGroup(leader, stopSignal as NodeJS.Signals)
    if (kills)
      setTimeout(() => {
        if (areLeft()) signalGroup(leader, 'SIGKILL')
      }, ms).unref()
  }

  #handleExit(cause: string): void {
    const reason = this.#portConflict === '' ? cause : `${cause}; ${this.#portConflict}`
    // A quick script may have exited before its identity was read.
    const pid = this.#identity?.pid ?? this.#child?.pid
    if (this.#options.endsChildren === true && pid !== undefined) this.#stopChildren({ pid })
    if (pid !== undefined) this.#closingUntilMs = performance.now() + closingMs(this.#lifecycle.desired)
    this.#preparation = null
    this.#portConflict = ''
    this.#child = null
    this.#identity = null
    this.#log(reason)
    this.#input({ type: 'exited', reason })
    if (this.hasFailed) this.#options.crashed?.(reason)
  }

  #reportStatus(): void {
    const text = JSON.stringify(this.status())
    if (text === this.#lastStatus) return
    this.#lastStatus = text
    this.#options.changed()
  }

  #log(message: string, level: 'info' | 'warn' = 'info'): void {
    this.#options.log[level]({ process: this.#process.resource.name }, message)
  }
}

export interface CheckResult {
  readonly verdict: 'up' | 'down' | 'dead'
  readonly problem: string
}

const UP: CheckResult = { verdict: 'up', problem: '' }
const CONNECT_MS = 1_000
/** A pid file holds one number; a longer file is something else. */
const PID_BYTES_MAX = 64

/** Check whether the port of a process accepts a connection, or its pid file names a running process. */
export async function checkHealth(check: ProcessDefinition['check']): Promise<CheckResult> {
  switch (check.type) {
    case 'none':
      return UP
    case 'tcp':
      return await checkTcp(check.port)
    case 'pid-file':
      return await checkPidFile(check.path)
  }
}

async function checkTcp(port: number): Promise<CheckResult> {
  const { ok, reason } = await runProbe({ type: 'tcp', host: '127.0.0.1', port }, { timeoutMs: CONNECT_MS })
  return ok ? UP : { verdict: 'down', problem: `port ${port}: ${/\bE[A-Z]+\b/.exec(reason)?.[0] ?? reason}` }
}

/** Without a file, it stopped cleanly or never started. A file that names no running process is left from a crash. */
async function checkPidFile(path: string): Promise<CheckResult> {
  let text: string
  try {
    text = await readStart(path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    return { verdict: 'down', problem: code === 'ENOENT' ? '' : `${path}: ${code}` }
  }
  const pid = /^\d{1,10}$/.test(text) ? Number(text) : 0
  if (pid === 0) return { verdict: 'down', problem: `${path} contains no pid` }
  if (identityOf(pid) !== null) return UP
  return { verdict: 'dead', problem: `${path} contains pid ${pid}, which is not running` }
}

/** Read the start of a file without blocking, because the path may be a named pipe that has no writer. */
async function readStart(path: string): Promise<string> {
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK)
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(PID_BYTES_MAX), 0, PID_BYTES_MAX, null)
    return buffer.toString('utf8', 0, bytesRead).trim()
  } finally {
    await file.close()
  }
}
