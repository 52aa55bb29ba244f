/** The processes of this node: one supervisor for each that the log lists, and their status on the node's feed. */
import { isAbsolute, join } from 'node:path'
import { HivemindError, type NodeId } from '@hivemind/base'
import { type Control, isInService, type Process, processesOf } from '@hivemind/control'
import type { Publication } from '@hivemind/feed'
import { errorOf } from '../errors.ts'
import type { Logger } from '../os/logging.ts'
import { accountFor } from './account.ts'
import { readOutputLog } from './output-log.ts'
import { statusKey } from './process-status.ts'
import { ProcessSupervisor } from './process-supervisor.ts'
import { homeOf } from './saved-state.ts'

interface ProcessesOptions {
  readonly self: NodeId
  readonly dataDirectory: string
  readonly control: () => Readonly<Pick<Control, 'resources' | 'children' | 'idsByKind' | 'members' | 'cluster'>>
  readonly publish: (facts: readonly Publication[]) => void
  readonly log: Pick<Logger, 'info' | 'warn'>
}

/** Interval of checks on processes that an earlier agent started. Exits of our own children are known at once. */
const TICK_MS = 250

/** A node that is preparing or leaving runs no process, whatever state the log wants for it. */
const keptOffline = (process: Process): Process =>
  process.definition.wanted === 'online'
    ? { ...process, definition: { ...process.definition, wanted: 'offline' } }
    : process

export class Processes {
  readonly #options: ProcessesOptions
  readonly #supervisors = new Map<string, ProcessSupervisor>()
  readonly #published = new Map<string, string>()
  readonly #home: string
  readonly #timer: NodeJS.Timeout
  #stopped = false

  constructor(options: ProcessesOptions) {
    this.#options = options
    this.#home = homeOf(options.dataDirectory)
    this.#timer = setInterval(() => this.#tick(), TICK_MS).unref()
    this.reconcile()
  }

  /** Start, update and release supervisors as the applied state requires. */
  reconcile(): void {
    const { self, control } = this.#options
    // Without the state of its cluster, a node does not know which processes it should run.
    if (this.#stopped || !control().members.has(self)) return
    const listed = processesOf(control(), self)
    const permitted = isInService(control(), self) ? listed : listed.map(keptOffline)
    const wanted = new Map(permitted.map(process => [process.resource.id, process]))
    for (const [id, process] of wanted) {
      const supervisor = this.#supervisors.get(id)
      if (supervisor === undefined) this.#supervisors.set(id, this.#supervisor(id, process))
      else supervisor.update(process)
    }
    for (const [id, supervisor] of this.#supervisors) {
      if (!wanted.has(id) && supervisor.release()) this.#supervisors.delete(id)
    }
    this.#publish()
  }

  get runsAny(): boolean {
    return this.#supervisors.values().some(supervisor => supervisor.isActive)
  }

  /** The last lines of a process's output. @throws {HivemindError} HIVE_PROCESS_ELSEWHERE */
  outputLines(id: string, lines: number): readonly string[] {
    if (this.#supervisors.has(id)) return readOutputLog(join(this.#home, id), lines)
    throw new HivemindError(errorOf('HIVE_PROCESS_ELSEWHERE', `process ${id} is not on this node`))
  }

  /** Stop supervising. Processes go on, and the next agent finds them. */
  stop(): void {
    this.#stopped = true
    clearInterval(this.#timer)
    for (const supervisor of this.#supervisors.values()) supervisor.detach()
  }

  #supervisor(id: string, process: Process): ProcessSupervisor {
    const { self, control, log, dataDirectory } = this.#options
    const node = control().members.get(self)?.name ?? ''
    return new ProcessSupervisor(
      {
        node,
        home: join(this.#home, id),
        log,
        changed: () => this.#publish(),
        ticksEveryMs: TICK_MS,
        endsChildren: true,
        keepsChecking: true,
        checksPorts: true,
        account: async (user, directory, program) =>
          await accountFor(user, {
            what: 'a process',
            dataDirectory,
            directory,
            reads: isAbsolute(program) ? [program] : []
          })
      },
      process
    )
  }

  #tick(): void {
    for (const supervisor of this.#supervisors.values()) supervisor.tick()
    this.reconcile()
  }

  /** Publish changed statuses, and withdraw those of removed processes. */
  #publish(): void {
    if (this.#stopped) return
    const publications: Publication[] = []
    for (const [id, supervisor] of this.#supervisors) {
      const text = JSON.stringify(supervisor.status())
      if (text === this.#published.get(id) || text === 'null') continue
      this.#published.set(id, text)
      publications.push({ key: statusKey(id), value: new Uint8Array(Buffer.from(text)) })
    }
    for (const id of [...this.#published.keys()]) {
      if (this.#supervisors.has(id)) continue
      this.#published.delete(id)
      publications.push({ key: statusKey(id), value: null })
    }
    if (publications.length > 0) this.#options.publish(publications)
  }
}
