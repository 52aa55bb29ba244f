/**
 * The programs that the roles of this node run, such as a web server. The agent is their parent and restarts them; the
 * role decides when each starts and stops. They end when the role is released, unless they outlive that.
 * Each program of a role with a lease has a watchdog, so that it outlives neither the lease nor the agent.
 */
import { isAbsolute, join } from 'node:path'
import { canonical, failureLine, HivemindError } from '@hivemind/base'
import type { Role } from '@hivemind/control'
import {
  bootMs,
  type ProcessStatus,
  type ProgramRequest,
  programRequest,
  type ReleaseReason,
  roleErrorOf
} from '@hivemind/role/protocol'
import { accountFor } from '../../processes/account.ts'
import { readOutputLog } from '../../processes/output-log.ts'
import { ProcessSupervisor } from '../../processes/process-supervisor.ts'
import { findLeftover, homeOf, leftoverHomes, removeHome } from '../../processes/saved-state.ts'
import { Watchdog } from '../../processes/watchdog.ts'
import { RecordDirectory } from '../../storage/record-directory.ts'
import { type NodeServices, roleDirectory } from '../process/node-services.ts'
import type { RoleCaller } from '../requests/role-requests.ts'
import { type CrashLoop, ProgramExits } from './program-exits.ts'
import { loadProgram, type ProgramState, programFile, programId, supervisedProcess } from './program-file.ts'

/** Enough of a program's last lines for an error with its stack. */
const FAILURE_LINES = 40

export interface ProgramOutput {
  readonly name: string
  readonly lines: string[]
}

interface Program {
  state: ProgramState
  readonly supervisor: ProcessSupervisor
  readonly exits: ProgramExits
  lastExit: string
  watchdog: Watchdog | null
}

/** Lines of output that are shown of a program, as many as of the role itself. */
const OUTPUT_LINES = 20
const TICK_MS = 250
/** A program that does not stop in time is killed so long before the lease ends. */
const KILL_MS = 300
/** A request to follow a program is answered after this time, even if nothing happened. */
const WATCH_MS = 30_000
const OFFLINE: ProcessStatus = { state: 'OFFLINE', pid: null, ports: {}, exits: 0, lastExit: '' }

const processError = (message: string): HivemindError => new HivemindError(roleErrorOf('HIVE_ROLE_PROCESS', message))

export class Programs {
  readonly #node: NodeServices
  readonly #changed: () => void
  readonly #programs = new Map<string, Program>()
  /** End of the last lease of each role, by `bootMs`; `Infinity` for a role that needs none. */
  readonly #leaseEnds = new Map<string, number>()
  readonly #files: RecordDirectory
  readonly #waiting = new Set<() => void>()
  readonly #timer: NodeJS.Timeout

  /** @param changed - called when the state of a program has changed */
  constructor(node: NodeServices, changed: () => void) {
    this.#node = node
    this.#changed = changed
    this.#files = new RecordDirectory(homeOf(node.dataDirectory))
    this.#timer = setInterval(() => {
      for (const { supervisor } of this.#programs.values()) supervisor.tick()
    }, TICK_MS).unref()
    for (const home of leftoverHomes(node.dataDirectory)) {
      const state = loadProgram(home)
      if (state === null) continue
      if (findLeftover(home) === null)
        removeHome(home) // Its role starts it again when it is ready for that.
      else this.#add(state)
    }
  }

  /** Roles with programs on this node. */
  get roles(): readonly string[] {
    return [...new Set([...this.#programs.values()].map(({ state }) => state.role))]
  }

  /** The last lines that each program of a role has written. */
  outputOf(role: string): readonly ProgramOutput[] {
    return [...this.#programs]
      .filter(([, { state }]) => state.role === role)
      .map(
        ([
          id,
          {
            state: { name }
          }
        ]) => ({ name, lines: [...readOutputLog(this.#homeOf(id), OUTPUT_LINES)] })
      )
  }

  /** The first program of a role that should run, and keeps exiting; null for none. */
  crashLoopOf(role: string): CrashLoop | null {
    return (
      [...this.#programs.values()]
        .filter(({ state }) => state.role === role && state.wanted === 'online')
        .flatMap(({ state, exits }) => exits.crashLoop(state.name, performance.now()) ?? [])[0] ?? null
    )
  }

  /** The role begins anew. */
  forgetExits(role: string): void {
    for (const { state, exits } of this.#programs.values()) if (state.role === role) exits.reset()
  }

  isOnline(role: string, name: string): boolean {
    return this.#statusOf(programId({ role, name })).state === 'ONLINE'
  }

  /** Answer a request of a role. @throws {HivemindError} HIVE_ROLE_PROCESS */
  readonly answer = async ({ role }: RoleCaller, input: unknown): Promise<ProcessStatus> => {
    const request = programRequest.parse(input)
    const id = programId({ role: role.id, name: request.name })
    switch (request.action) {
      case 'status':
        break
      case 'start':
        return await this.#start(role, id, request)
      case 'restart': {
        const program = this.#require(id)
        const version = program.state.version + 1
        this.#set(program, { ...program.state, wanted: 'online', version, restarted: version })
        return await this.#ready(id)
      }
      case 'stop':
        await this.#stop(id)
        break
      case 'signal': {
        const problem = this.#require(id).supervisor.sendSignal(request.signal as NodeJS.Signals)
        if (problem !== '') throw processError(`cannot send ${request.signal} to ${id}: ${problem}`)
        break
      }
      case 'watch':
        await this.#until(() => this.#statusOf(id).pid !== request.pid, WATCH_MS)
    }
    return this.#statusOf(id)
  }

  /** @param untilMs - by `bootMs`; `Infinity` for a role without a lease */
  renewLease(role: string, untilMs: number): void {
    if (untilMs === this.#leaseEndOf(role)) return
    this.#leaseEnds.set(role, untilMs)
    for (const program of this.#programs.values()) if (program.state.role === role) this.#guard(program)
  }

  #leaseEndOf(role: string): number {
    return this.#leaseEnds.get(role) ?? Infinity
  }

  /** Keep a watchdog for the present process of a program, and end the children of the process before it. */
  #guard(program: Program): void {
    const pid = program.supervisor.status()?.pid ?? null
    const untilMs = this.#leaseEndOf(program.state.role)
    if (program.watchdog?.group !== pid) {
      void program.watchdog?.close()
      program.watchdog = pid === null || untilMs === Infinity ? null : new Watchdog(pid)
    }
    program.watchdog?.renew(untilMs)
  }

  /** The role was released: stop its programs, except for those that outlive that. Resolves when they have exited. */
  async release(role: string, reason: ReleaseReason): Promise<void> {
    const leftMs = this.#leaseEndOf(role) - bootMs() - KILL_MS
    const ending = [...this.#programs].filter(
      ([, { state }]) => state.role === role && !(state.spec.outlives as readonly string[]).includes(reason)
    )
    await Promise.all(
      ending.map(async ([id]) => {
        await this.#stop(id, leftMs)
        if (reason === 'removed' || reason === 'moved') this.#forget(id)
      })
    )
  }

  /** Stop the programs of a role that its present revision has not started. */
  stopOthers(role: string, revision: number): void {
    for (const [id, { state }] of this.#programs)
      if (state.role === role && state.revision !== revision)
        void this.#stop(id).then(() => {
          if (this.#programs.get(id)?.state.wanted === 'offline') this.#forget(id) // Otherwise it was started again.
        })
  }

  /** Stop supervising, because the agent exits. */
  stop(): void {
    clearInterval(this.#timer)
    for (const { supervisor } of this.#programs.values()) supervisor.detach()
  }

  async #start(
    role: Role,
    id: string,
    { name, spec, declared }: ProgramRequest & { readonly action: 'start' }
  ): Promise<ProcessStatus> {
    const isOld = ({
      state: {
        revision,
        spec: { outlives }
      }
    }: Program): boolean => revision !== role.revision && !outlives.includes('updating')
    const others = [...this.#programs].filter(
      ([other, one]) => other !== id && one.state.role === role.id && (isOld(one) || !declared.includes(one.state.name))
    )
    await Promise.all(others.map(async ([other]) => await this.#stop(other)))
    const user = role.user === undefined ? {} : { user: role.user }
    const before = this.#programs.get(id)
    const { version = 1, restarted = 0 } = before?.state ?? {}
    const state: ProgramState = {
      role: role.id,
      name,
      spec,
      revision: role.revision,
      ...user,
      wanted: 'online',
      version,
      restarted
    }
    if (before === undefined) this.#add(state)
    else if (isSame(before.state, state) && !isOld(before) && !before.supervisor.hasFailed) this.#set(before, state)
    else this.#set(before, { ...state, version: version + 1, restarted: version + 1 })
    return await this.#ready(id)
  }

  #add(state: ProgramState): void {
    const {
      self: { name: node },
      dataDirectory,
      log
    } = this.#node
    const id = programId(state)
    this.#files.write(programFile(id), state)
    const supervisor = new ProcessSupervisor(
      {
        node,
        home: this.#homeOf(id),
        workingDirectory: roleDirectory(this.#node, state.role),
        log,
        ticksEveryMs: TICK_MS,
        changed: () => this.#handleChange(id),
        crashed: reason => this.#handleCrash(id, reason),
        account: async (user, directory, program) =>
          await accountFor(user, {
            what: 'a process',
            dataDirectory,
            directory,
            reads: isAbsolute(program) ? [program] : []
          })
      },
      supervisedProcess(state)
    )
    const added: Program = { state, supervisor, exits: new ProgramExits(), lastExit: '', watchdog: null }
    this.#programs.set(id, added)
    this.#guard(added)
  }

  #homeOf(id: string): string {
    return join(homeOf(this.#node.dataDirectory), id)
  }

  /** Change its desired state. Only a higher version starts or restarts it. */
  #set(program: Program, state: ProgramState): void {
    this.#files.write(programFile(programId(state)), state)
    program.state = state
    program.supervisor.update(supervisedProcess(state))
  }

  #handleChange(id: string): void {
    const program = this.#programs.get(id)
    if (program === undefined) return // It is being added.
    this.#guard(program)
    const { state, problem = '' } = program.supervisor.status() ?? {}
    if (state === 'ONLINE') program.exits.online(performance.now())
    if (program.supervisor.hasFailed) program.lastExit = this.#withOutput(id, problem)
    for (const look of this.#waiting) look()
    this.#changed()
  }

  #handleCrash(id: string, reason: string): void {
    const program = this.#programs.get(id)
    if (program === undefined) return
    const { role, name } = program.state
    const count = program.exits.exited(reason, performance.now())
    this.#node.log.warn({ role }, `program ${name} exited (${count} in a row): ${this.#withOutput(id, reason)}`)
  }

  #withOutput(id: string, problem: string): string {
    const output = failureLine(readOutputLog(this.#homeOf(id), FAILURE_LINES)) ?? ''
    return output === '' ? problem : `${problem}; its last output: ${output.slice(0, 500)}`
  }

  #require(id: string): Program {
    const program = this.#programs.get(id)
    if (program === undefined) throw processError(`${id} was not started`)
    return program
  }

  #statusOf(id: string): ProcessStatus {
    const program = this.#programs.get(id)
    const status = program?.supervisor.status()
    if (program === undefined || status === null || status === undefined) return OFFLINE
    const { state, pid, ends: exits } = status
    return { state, pid, exits, ports: program.state.spec.ports, lastExit: program.lastExit }
  }

  /** @throws {HivemindError} HIVE_ROLE_PROCESS when it exits, or is stopped, before it is online */
  async #ready(id: string): Promise<ProcessStatus> {
    const hasEnded = (): boolean => {
      const program = this.#programs.get(id)
      return program === undefined || program.state.wanted === 'offline' || program.supervisor.hasFailed
    }
    await this.#until(() => this.#statusOf(id).state === 'ONLINE' || hasEnded())
    const status = this.#statusOf(id)
    if (status.state === 'ONLINE') return status
    throw processError(`${id} ${status.lastExit === '' ? 'was stopped' : `does not run: ${status.lastExit}`}`)
  }

  async #stop(id: string, leftMs = Infinity): Promise<void> {
    const program = this.#programs.get(id)
    if (program === undefined) return
    const { state } = program
    const { stop } = state.spec
    const ms = Math.max(0, Math.min(stop.ms, leftMs))
    if (state.wanted === 'online')
      this.#set(program, {
        ...state,
        wanted: 'offline',
        version: state.version + 1,
        spec: { ...state.spec, stop: { ...stop, ms } }
      })
    await this.#until(() => program.supervisor.status()?.pid === null || program.supervisor.hasFailed)
  }

  #forget(id: string): void {
    this.#programs.get(id)?.supervisor.detach()
    void this.#programs.get(id)?.watchdog?.close()
    this.#programs.delete(id)
    this.#files.remove(programFile(id))
    removeHome(this.#homeOf(id))
  }

  /** Resolves when the condition holds, or after the timeout. */
  async #until(condition: () => boolean, timeoutMs = Infinity): Promise<void> {
    if (condition()) return
    const { promise, resolve } = Promise.withResolvers<void>()
    const look = (): void => {
      if (condition()) resolve()
    }
    const timer = timeoutMs === Infinity ? undefined : setTimeout(resolve, timeoutMs)
    this.#waiting.add(look)
    try {
      await promise
    } finally {
      clearTimeout(timer)
      this.#waiting.delete(look)
    }
  }
}

/** Whether a running program can stay as it is under the other state. */
const isSame = (one: ProgramState, other: ProgramState): boolean => {
  const parts = ({ spec: { command, environment, ports }, user = '', wanted }: ProgramState): string =>
    canonical({ command, environment, ports, user, wanted })
  return parts(one) === parts(other)
}
