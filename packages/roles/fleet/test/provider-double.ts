/** A provider in memory, which can lose its answers, create late, and refuse. */
import type { Instance, Order, Provider } from '@hivemind/clouds'

export class ProviderDouble implements Provider {
  readonly instances = new Map<string, Instance & { readonly cluster: string }>()
  /** All that were ever created, by machine. */
  readonly created: string[] = []
  readonly deleted: string[] = []
  /** Called at each step of a request; it may throw, so that the answer is lost. */
  interrupt: (step: string) => void = () => {}
  beforeDelete: (machine: string) => void = () => {}
  /** Whether a deleted machine stays listed until `finishDeletions`. */
  isSlow = false
  readonly #deleting = new Set<string>()

  finishDeletions(): void {
    for (const id of this.#deleting) if (this.instances.delete(id)) this.deleted.push(id)
    this.#deleting.clear()
  }

  readonly list = async (cluster: string): Promise<readonly Instance[]> => {
    await this.#step('list')
    return [...this.instances.values()].filter(instance => instance.cluster === cluster)
  }

  readonly create = async ({ cluster, machine }: Order): Promise<Instance> => {
    await this.#step('before create')
    const instance = { id: `i-${this.created.length + 1}`, machine, cluster }
    this.instances.set(instance.id, instance)
    this.created.push(machine)
    await this.#step('after create')
    return instance
  }

  readonly delete = async (id: string): Promise<void> => {
    await this.#step('before delete')
    const instance = this.instances.get(id)
    if (instance !== undefined) this.beforeDelete(instance.machine)
    this.#deleting.add(id)
    if (!this.isSlow) this.finishDeletions()
    await this.#step('after delete')
  }

  async #step(step: string): Promise<void> {
    await null
    this.interrupt(step)
  }
}
