/**
 * When a role last got something that a command can have changed. A command waits only for the roles that have got
 * something since it began, so one role that hangs does not slow down all commands.
 */
import { SERVICES } from '@hivemind/role/protocol'
import { type DesiredState, type Rows, StateUpdates, type Topics } from '../process/state-updates.ts'

export class LastChange {
  #atMs = performance.now()
  /** Takes the rows in place of a process that does not. */
  #unsent: StateUpdates | null = null

  get agoMs(): number {
    return performance.now() - this.#atMs
  }

  touch(): void {
    this.#atMs = performance.now()
  }

  /** Other topics than the services are reports, which change without any command. */
  notice({ members, resources, feeds }: Rows): void {
    const services = [...feeds.put, ...feeds.drop].filter(({ topic }) => topic === SERVICES)
    if ([members.put, members.drop, resources.put, resources.drop, services].some(({ length }) => length > 0))
      this.touch()
  }

  /**
   * Look for changes since the last call. At the first one, all rows count as changed.
   *
   * @param desired - null while the role is sent its rows, which `notice` then sees
   */
  watch(desired: DesiredState | null, topics: Topics): void {
    this.#unsent = desired && (this.#unsent ?? new StateUpdates())
    const next = (): Rows | null | undefined =>
      desired && this.#unsent?.next(desired.control, topics, desired.role.watches)
    for (let rows = next(); rows; rows = next()) this.notice(rows)
  }
}
