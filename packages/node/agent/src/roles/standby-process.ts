/**
 * Standby processes: a role's code on a node that does not hold it. One gets the state, and only checks resources and
 * answers from the log. It ends after a minute without requests.
 */
import { HivemindError } from '@hivemind/base'
import type { Control, Role } from '@hivemind/control'
import { type FromRole, roleErrorOf } from '@hivemind/role/protocol'
import { PendingCalls } from './pending-calls.ts'
import type { RoleProcess, RoleProcessNeeds } from './role-process.ts'
import type { RoleRequests } from './role-requests.ts'
import { StateUpdates, type Topics } from './state-updates.ts'

const IDLE_MS = 60_000
/** For so long a process that could not load its role is not started again. */
const FAILED_MS = 10_000

export interface StandbyNeeds {
  readonly control: () => Readonly<Control>
  readonly topics: Topics
  /** Answers what a standby process may request: to read a resource, or the role's events. */
  readonly requests: Pick<RoleRequests, 'answer'>
  /** Start a process that loads the code of a role. */
  readonly start: (
    role: Role, events: Pick<RoleProcessNeeds, 'received' | 'exited' | 'drained'>
  ) => Promise<RoleProcess>
}

export class StandbyProcesses {
  readonly #needs: StandbyNeeds
  readonly #processes = new Map<string, StandbyProcess>()

  constructor (needs: StandbyNeeds) { this.#needs = needs }

  /** @param withResources - whether its view contains resources */
  of (role: Role, withResources: boolean): Pick<StandbyProcess, 'ask'> {
    const key = `${role.id}@${role.revision} ${role.changedIndex} ${withResources}`
    const known = this.#processes.get(key)
    if (known !== undefined) return known
    const watches = withResources ? role.watches : { ...role.watches, resources: [] }
    const started = new StandbyProcess(role, watches, this.#needs, () => this.#processes.delete(key))
    this.#processes.set(key, started)
    return started
  }

  stop (): void { for (const process of this.#processes.values()) process.stop() }
}

class StandbyProcess {
  readonly #role: Role
  readonly #watches: Role['watches']
  readonly #needs: StandbyNeeds
  readonly #calls = new PendingCalls()
  readonly #updates = new StateUpdates()
  readonly #process: Promise<RoleProcess>
  readonly #loaded = Promise.withResolvers<void>()
  readonly #timer: NodeJS.Timeout
  /** Requests send the state one after the other, so that each sees all of it. */
  #updating = this.#loaded.promise
  #isLoaded = false
  #notifyDrained = (): void => {}

  constructor (role: Role, watches: Role['watches'], needs: StandbyNeeds, ended: () => void) {
    this.#role = role
    this.#watches = watches
    this.#needs = needs
    const end = (reason: string): void => {
      if (this.#isLoaded) ended()
      else setTimeout(ended, FAILED_MS).unref()
      clearTimeout(this.#timer)
      this.#loaded.reject(new HivemindError(roleErrorOf('HIVE_ROLE_ENDED', reason)))
      this.#notifyDrained()
      this.#calls.failAll(reason)
    }
    this.#loaded.promise.then(() => { this.#isLoaded = true }, () => {}) // Each request reports a failure.
    this.#process = needs.start(role, {
      received: message => this.#receive(message), drained: () => this.#notifyDrained(), exited: end
    })
    this.#process.catch((error: Error) => end(error.message))
    this.#timer = setTimeout(() => this.stop(), IDLE_MS).unref()
  }

  #receive (message: FromRole): void {
    if (message.type === 'hello') this.#loaded.resolve()
    else if (message.type === 'answered') this.#calls.answer(message)
    else if (message.type === 'unfit') this.stop()
    else if (message.type === 'request')
      void this.#needs.requests.answer({ role: this.#role, fence: 0 }, message)
        .then(async reply => (await this.#process).send(reply))
  }

  /** @throws {HivemindError} as `PendingCalls.call` does, also when the role cannot be loaded */
  async ask (ask: string, input: unknown, readsOnly: boolean, deadlineMs: number): Promise<unknown> {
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

  async #sendUpdates (process: RoleProcess): Promise<void> {
    const { control, topics } = this.#needs
    for (;;) {
      const rows = this.#updates.next(control(), topics, this.#watches)
      if (rows === null) return
      process.send(rows)
      if (!process.keepsUp) await new Promise<void>(resolve => { this.#notifyDrained = resolve })
    }
  }

  stop (): void { void this.#process.then(process => process.kill('nobody asks it any more'), () => {}) }
}
