/**
 * The agent in the test harness: answers requests of a role about its programs and services. It starts no programs, and
 * each is ready at once.
 */
import { HivemindError } from '@hivemind/base'
import { NEEDS_REQUEST } from '../context/membership.ts'
import { type ServedInstance, serveRequest } from '../context/serve.ts'
import type { Role } from '../definition/definition.ts'
import { type ProcessStatus, type ProgramSpec, programRequest } from '../definition/program.ts'
import { errorOf } from '../errors.ts'

/** A program as the role has started it. */
export interface SimulatedProcess extends ProcessStatus {
  readonly command: readonly string[]
  /** Signals that the role sent it, oldest first. */
  readonly signals: readonly string[]
}

const OFFLINE = { state: 'OFFLINE', pid: null, ports: {}, exits: 0, lastExit: '', command: [], signals: [] } as const
const FIRST_PID = 1_000

export class AgentDouble {
  readonly processes = new Map<string, SimulatedProcess>()
  readonly served = new Map<string, ServedInstance>()
  #lastPid = FIRST_PID

  /** @throws {HivemindError} HIVE_ROLE_ASK for requests that it does not know */
  async answer (name: string, input: unknown): Promise<unknown> {
    await null // As with an agent, nothing happens while the role's code runs.
    if (name === 'process') return await this.#control(programRequest.parse(input))
    if (name === NEEDS_REQUEST) return { packages: [], ports: [], problems: [] } // Its nodes have no roles.
    if (name !== 'serve') throw new HivemindError(errorOf('HIVE_ROLE_ASK', `a harness has no ${name}`))
    const { service, instance } = serveRequest.parse(input)
    if (instance === null) this.served.delete(service)
    else this.served.set(service, instance)
    return null
  }

  async #control (request: ReturnType<typeof programRequest.parse>): Promise<ProcessStatus> {
    const { name } = request
    const before = this.processes.get(name) ?? OFFLINE
    switch (request.action) {
      case 'start':
        if (before.pid === null || !isSame(before, request.spec)) this.#run(name, request.spec)
        break
      case 'restart': this.#run(name, before); break
      case 'stop': this.processes.set(name, { ...before, state: 'OFFLINE', pid: null }); break
      case 'signal': this.processes.set(name, { ...before, signals: [...before.signals, request.signal] }); break
      case 'watch': return await new Promise(() => {}) // It never exits by itself.
      case 'status':
    }
    return this.processes.get(name) ?? OFFLINE
  }

  #run (name: string, { command, ports }: Pick<ProgramSpec, 'command' | 'ports'> | SimulatedProcess): void {
    this.processes.set(name, { ...OFFLINE, state: 'ONLINE', pid: ++this.#lastPid, ports, command })
  }
}

const isSame = (before: SimulatedProcess, { command, ports }: ProgramSpec): boolean =>
  JSON.stringify([before.command, before.ports]) === JSON.stringify([command, ports])

/** The role without checks of its real programs. */
export const withoutReadiness = (role: Role): Role => role.programs === undefined ? role : {
  ...role,
  programs: Object.fromEntries(Object.entries(role.programs).map(([name, program]) =>
    [name, { ...program, isReady: null }]))
}

export interface Grounds { readonly cause?: string, readonly reason?: string }

/** Only those that a write has. */
export const groundsOf = (cause: string, reason: string | undefined): Grounds =>
  ({ ...cause && { cause }, ...reason && { reason } })
