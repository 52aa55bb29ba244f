/**
 * The agent in the test harness: answers the requests of a role about programs, services, secrets, events and members.
 * It starts no real programs, and each one is ready at once.
 */
import { HivemindError } from '@hivemind/base'
import { type MembershipAnswer, membershipRequest, NEEDS_REQUEST } from '../context/membership.ts'
import { type ProcessStatus, type ProgramSpec, programRequest } from '../context/programs.ts'
import { type ServedInstance, serveRequest } from '../context/publishing.ts'
import { BACKUP_REQUESTS, eventsRequest, HISTORY_BYTES_MAX, type RoleEvent } from '../context/queries.ts'
import type { LocalHandlers, RequestInput, RequestName, RequestOutput } from '../context/requests.ts'
import type { Role } from '../definition/definition.ts'
import { errorFrom, errorOf } from '../errors.ts'
import type { MemberRow, RoleFact, RoleState } from '../state/state.ts'

/** A program as the role has started it. */
export interface SimulatedProcess extends ProcessStatus {
  readonly command: readonly string[]
  /** Signals that the role sent it, oldest first. */
  readonly signals: readonly string[]
}

const OFFLINE = { state: 'OFFLINE', pid: null, ports: {}, exits: 0, lastExit: '', command: [], signals: [] } as const
const FIRST_PID = 1_000

/** As with an agent, nothing happens while the role's code runs. */
const later =
  <Input, Output>(answer: (input: Input) => Output | Promise<Output>) =>
  async (input: Input): Promise<Output> => {
    await null
    return await answer(input)
  }

function refuse(name: RequestName): never {
  throw new HivemindError(errorOf('HIVE_ROLE_ASK', `a harness has no ${name}`))
}

export class AgentDouble {
  readonly processes = new Map<string, SimulatedProcess>()
  readonly served = new Map<string, ServedInstance>()
  #lastPid = FIRST_PID

  readonly handlers: Pick<LocalHandlers, 'process' | 'serve' | 'node-needs' | 'backup-save' | 'recovery-keys'> = {
    process: later(async input => await this.#control(programRequest.parse(input))),
    serve: later(input => {
      const { service, instance } = serveRequest.parse(input)
      if (instance === null) this.served.delete(service)
      else this.served.set(service, instance)
    }),
    [NEEDS_REQUEST]: later(() => ({ packages: [], ports: [], problems: [] })), // Its nodes have no roles.
    [BACKUP_REQUESTS.save]: later(() => refuse(BACKUP_REQUESTS.save)),
    [BACKUP_REQUESTS.recoveryKeys]: later(() => refuse(BACKUP_REQUESTS.recoveryKeys))
  }

  async #control(request: ReturnType<typeof programRequest.parse>): Promise<ProcessStatus> {
    const { name } = request
    const before = this.processes.get(name) ?? OFFLINE
    switch (request.action) {
      case 'start':
        if (before.pid === null || !isSame(before, request.spec)) this.#run(name, request.spec)
        break
      case 'restart':
        this.#run(name, before)
        break
      case 'stop':
        this.processes.set(name, { ...before, state: 'OFFLINE', pid: null })
        break
      case 'signal':
        this.processes.set(name, { ...before, signals: [...before.signals, request.signal] })
        break
      case 'watch':
        return await new Promise(() => {}) // It never exits by itself.
      case 'status':
    }
    return this.processes.get(name) ?? OFFLINE
  }

  #run(name: string, { command, ports }: Pick<ProgramSpec, 'command' | 'ports'> | SimulatedProcess): void {
    this.processes.set(name, { ...OFFLINE, state: 'ONLINE', pid: ++this.#lastPid, ports, command })
  }
}

const isSame = (before: SimulatedProcess, { command, ports }: ProgramSpec): boolean =>
  JSON.stringify([before.command, before.ports]) === JSON.stringify([command, ports])

/** The role without checks of its real programs. */
export const withoutReadiness = (role: Role): Role =>
  role.programs === undefined
    ? role
    : {
        ...role,
        programs: Object.fromEntries(
          Object.entries(role.programs).map(([name, program]) => [name, { ...program, isReady: null }])
        )
      }

export interface CauseAndReason {
  readonly cause?: string
  readonly reason?: string
}

/** The cause and reason of a write, without empty fields. */
export const causeAndReason = (cause: string, reason: string | undefined): CauseAndReason => ({
  ...(cause && { cause }),
  ...(reason && { reason })
})

/** The secrets of a test harness. */
export class SecretsDouble {
  readonly #values = new Map<string, Buffer>()

  constructor(values: Readonly<Record<string, string | Uint8Array>>) {
    for (const [name, value] of Object.entries(values)) this.set(name, value)
  }

  set(name: string, value: string | Uint8Array | null): void {
    if (value === null) this.#values.delete(name)
    else this.#values.set(name, Buffer.from(value))
  }

  get names(): readonly string[] {
    return [...this.#values.keys()]
  }

  write({ name, value }: RequestInput<'secret-write'>): void {
    this.set(name, value === null ? null : Buffer.from(value, 'base64'))
  }

  read({ name }: RequestInput<'secret'>): RequestOutput<'secret'> {
    const value = this.#values.get(name)
    if (value !== undefined) return { value: value.toString('base64') }
    throw new HivemindError(errorFrom('HIVE_SECRET_UNKNOWN', `there is no secret "${name}"`))
  }
}

/** Answers `context.history` from what the role has written. */
export function eventsIn(written: ReadonlyArray<{ readonly fact: RoleFact }>, input: unknown): readonly RoleEvent[] {
  const { event, limit } = eventsRequest.parse(input)
  const latest = written
    .flatMap(({ fact }, at) =>
      fact.type === 'event-appended' && fact.body.event === event
        ? [{ index: at + 1, at: 0, payload: fact.body.payload }]
        : []
    )
    .slice(-limit)
  let bytes = 0
  return latest.slice(
    1 +
      latest.findLastIndex(one => {
        bytes += Buffer.byteLength(JSON.stringify(one))
        return bytes > HISTORY_BYTES_MAX
      })
  )
}

/**
 * The answer of a test harness, and the members that are left. Its tokens are no real ones, and nodes have no roles.
 *
 * @throws {HivemindError} HIVE_MEMBER_REACHABLE, HIVE_MEMBER_IS_VOTER as an agent does
 */
export function answerMembership(
  input: unknown,
  { self, members, resources }: Pick<RoleState, 'self' | 'members' | 'resources'>
): { readonly members: readonly MemberRow[]; readonly answer: MembershipAnswer } {
  const request = membershipRequest.parse(input)
  if (request.event === null) return { members, answer: [] }
  if (request.event === 'token-revoked') return { members, answer: null }
  if (request.event === 'token-created') {
    const peers = members.filter(({ id }) => id === self.id).flatMap(({ addresses }) => addresses)
    return { members, answer: { id: 'test', token: 'hmj_test', peers, expiresAt: Date.now() + request.ttlMs } }
  }
  const found = members.find(({ id }) => id === request.member)
  const machine = resources.find(({ kind, name }) => kind === 'machine' && name === found?.name)
  if (
    found?.reachable === true &&
    !(request.retire && ['deleting', 'failed'].includes(String(machine?.definition['state'])))
  )
    throw new HivemindError(errorFrom('HIVE_MEMBER_REACHABLE', `"${found.name}" is not unreachable`))
  if (request.retire && found?.isVoter === true)
    throw new HivemindError(errorFrom('HIVE_MEMBER_IS_VOTER', `"${found.name}" is a voter`))
  return { members: members.filter(member => member !== found), answer: null }
}
