/**
 * Restores what other programs of the node take from running containers: their control groups, and the AppArmor
 * profile, without which runc starts no health check in them. `ContainerWatch` reports what stays lost.
 */
import { join } from 'node:path'
import { declared, isContainer, type Vm } from '../../shared/vm.ts'
import { cgroupOf } from '../drivers/container/cgroup-paths.ts'
import { appArmor, profileOf } from '../drivers/container/spec/apparmor.ts'
import { holdControllers, maySystemdMoveProcesses, returnProcesses } from '../os/systemd-cgroups.ts'

export const CONFINE_MS = 2_000
const RETRY_MS = 60_000

export class Confinement {
  readonly #warn: (message: string) => void
  #retryAtMs = 0

  constructor(warn: (message: string) => void) {
    this.#warn = warn
  }

  /** @param guests - the directory of the node's guests */
  async restore(running: readonly Vm[], guests: string): Promise<void> {
    const containers = running.filter(isContainer)
    if (containers.length === 0) return
    if (performance.now() >= this.#retryAtMs) await this.#prepareNode(containers)
    if (!maySystemdMoveProcesses()) return
    for (const vm of containers) returnProcesses(cgroupOf({ vm: declared(vm), directory: join(guests, vm.id) }))
  }

  async #prepareNode(containers: readonly Vm[]): Promise<void> {
    if (maySystemdMoveProcesses())
      await holdControllers().catch((error: Error) => this.#fail(`systemd holds no controllers: ${error.message}`))
    if (!appArmor.isEnabled || containers.every(({ replica }) => profileOf(replica) === undefined)) return
    const failure = await appArmor.load()
    if (failure !== '') this.#fail(`the AppArmor profile cannot be loaded: ${failure}`)
  }

  #fail(message: string): void {
    this.#retryAtMs = performance.now() + RETRY_MS
    this.#warn(message)
  }
}
