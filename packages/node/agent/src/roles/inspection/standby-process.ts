/**
 * Standby processes run a role's code on a node that does not hold the role. Such a process gets the state, but only
 * answers queries and checks resources before they are written. It ends after a minute without requests.
 */

import { HivemindError } from '@hivemind/base'
import type { Role } from '@hivemind/control'
import { type FromRole, roleErrorOf } from '@hivemind/role/protocol'
import type { ResolvedAddresses } from '../../addresses/host-names.ts'
import type { NodeServices } from '../process/node-services.ts'
import { PendingCalls } from '../process/pending-calls.ts'
import type { RoleProcess, RoleProcessOptions } from '../process/role-process.ts'
import { StateUpdates } from '../process/state-updates.ts'
import type { RoleRequests } from '../requests/role-requests.ts'

const IDLE_MS = 60_000
/** For so long a process that could not load its role is not started again. */
const FAILED_MS = 10_000

interface StandbyOptions extends Pick<NodeServices, 'control' | 'topics' | 'behindNat'> {
  readonly resolved: ResolvedAddresses
  /** Answers what a standby process may request: to read a resource, or the role's events. */
  readonly requests: Pick<RoleRequests, 'answer'>
  /** Start a process that loads the code of a role. */
  readonly start: (
    role: Role,
    events: Pick<RoleProcessOptions, 'received' | 'exited' | 'drained'>
  ) => Promise<RoleProcess>
}

export class StandbyProcesses {
  readonly #options: StandbyOptions
  readonly #processes = new Map<string, StandbyProcess>()

  constructor(options: StandbyOptions) {
    this.#options = options
  }

  /** @param withResources - whether its view contains resources */
  of(role: Role, withResources: boolean): Pick<StandbyProcess, 'ask'> {
    const key = `${role.id}@${role.revision} ${role.changedIndex} ${withResources}`
    const known = this.#processes.get(key)
    if (known !== undefined) return known
    const watches = withResources ? role.watches : { ...role.watches, resources: [] }
    const started = new StandbyProcess(role, watches, this.#options, () => this.#processes.delete(key))
    this.#processes.set(key, started)
    return started
  }

  stop(): void {
    for (const process of this.#processes.values()) process.stop()
  }
}

class StandbyProcess {
  readonly #role: Role
  readonly #watches: Role['watches']
  readonly #options: StandbyOptions
  readonly #calls = new PendingCalls()
  readonly #updates = new StateUpdates()
  readonly #process: Promise<RoleProcess>
  readonly #loaded = Promise.withResolvers<void>()
  readonly #timer: NodeJS.Timeout
  /** Requests send the state one after the other, so that each sees all of it. */
  #updating = this.#loaded.promise
  #isLoaded = false
  #notifyDrained = (): void => {}

  constructor(role: Role, watches: Role['watches'], options: StandbyOptions, ended: () => void) {
    this.#role = role
    this.#watches = watches
    this.#options = options
    const end = (reason: string): void => {
      if (this.#isLoaded) ended()
      else setTimeout(ended, FAILED_MS).unref()
      clearTimeout(this.#timer)
      this.#loaded.reject(new HivemindError(roleErrorOf('HIVE_ROLE_ENDED', reason)))
      this.#notifyDrained()
      this.#calls.failAll(reason)
    }
    this.#loaded.promise.then(
      () => {
        this.#isLoaded = true
      },
      () => {}
    ) // Each request reports a failure.
    this.#process = options.start(role, {
      received: message => this.#receive(message),
      drained: () => this.#notifyDrained(),
      exited: end
    })
    this.#process.catch((error: Error) => end(error.message))
    this.#timer = setTimeout(() => this.stop(), IDLE_MS).unref()
  }

  #receive(message: FromRole): void {
    if (message.type === 'hello') this.#loaded.resolve()
    else if (message.type === 'answered') this.#calls.answer(message)
    else if (message.type === 'unfit') this.stop()
    else if (message.type === 'request')
      void this.#options.requests
        .answer({ role: this.#role, fence: 0 }, message)
        .then(async reply => (await this.#process).send(reply))
  }

  /** @throws {HivemindError} as `PendingCalls.call` does, also when the role cannot be loaded */
  async ask(ask: string, input: unknown, readsOnly: boolean, deadlineMs: number): Promise<unknown> {
    if (this.#isLoaded) this.#timer.refresh()
    const updated = this.#updating.then(async () => await this.#sendUpdates(await this.#process))
    this.#updating = updated
    return await this.#calls.call(
      `role ${this.#role.id}`,
      id => {
        // Its time limit includes the start of the process.
        const message = {
          type: 'ask',
          id,
          ask,
          input,
          readsOnly,
          asker: { permission: 'viewer' },
          standby: true
        } as const
        updated.then(
          async () => (await this.#process).send(message),
          (error: Error) => this.#calls.failAll(error.message)
        )
      },
      deadlineMs
    )
  }

  async #sendUpdates(process: RoleProcess): Promise<void> {
    const { control, topics, behindNat, resolved } = this.#options
    for (;;) {
      const rows = this.#updates.next(control(), topics, this.#watches, behindNat(), resolved)
      if (rows === null) return
      process.send(rows)
      if (!process.keepsUp)
        await new Promise<void>(resolve => {
          this.#notifyDrained = resolve
        })
    }
  }

  stop(): void {
    void this.#process.then(
      process => process.kill('it is idle'),
      () => {}
    )
  }
}
