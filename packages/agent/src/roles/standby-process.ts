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
  #updating = Promise.resolve()
  #notifyDrained = (): void => {}

  constructor (role: Role, watches: Role['watches'], needs: StandbyNeeds, ended: () => void) {
    this.#role = role
    this.#watches = watches
    this.#needs = needs
    const end = (reason: string): void => {
      ended()
      clearTimeout(this.#timer)
      this.#loaded.reject(new HivemindError(roleErrorOf('HIVE_ROLE_ENDED', reason)))
      this.#notifyDrained()
      this.#calls.failAll()
    }
    this.#loaded.promise.catch(() => {}) // Each request reports it.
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

  async ask (ask: string, input: unknown, readsOnly: boolean, deadlineMs: number): Promise<unknown> {
    this.#timer.refresh()
    await this.#loaded.promise
    const process = await this.#process
    this.#updating = this.#updating.then(async () => await this.#sendUpdates(process))
    await this.#updating
    return await this.#calls.call(`role ${this.#role.id}`, id =>
      process.send({ type: 'ask', id, ask, input, readsOnly, right: 'none', standby: true }), deadlineMs)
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
