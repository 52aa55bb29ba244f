/** Finds the machines that cost money without being in the log, as after the restore of an older backup. */
import type { Instance } from '@hivemind/clouds'
import type { Problem } from '@hivemind/role'
import type { MachineRow } from '../pool.ts'
import { problem } from '../problem-types.ts'

/** When a provider without pools and machines is asked again: soon at first or while it has orphans, else seldom. */
const UNUSED_MS = { soon: 60_000, seldom: 3_600_000 } as const

/** Machines at the provider with the label of the cluster that no resource describes. The role leaves them alone. */
export const orphansOf = (instances: readonly Instance[], machines: readonly MachineRow[]): readonly Instance[] =>
  instances.filter(
    ({ id, machine }) =>
      !machines.some(({ name, instance }) => name === machine && (instance === '' || instance === id))
  )

/** The orphans at one provider. */
export class OrphanWatch {
  #orphans: readonly Instance[] = []
  #dueAt: number | null = null

  /** Take the listing that provisioning has made anyway. */
  observe(instances: readonly Instance[], machines: readonly MachineRow[]): void {
    this.#orphans = orphansOf(instances, machines)
    this.#dueAt = null
  }

  /** Ask a provider at which the log has nothing, if that is due. @throws what `list` throws */
  async searchUnused(list: () => Promise<readonly Instance[]>, machines: readonly MachineRow[], now: number) {
    this.#dueAt ??= now + UNUSED_MS.soon
    if (now < this.#dueAt) return
    try {
      this.#orphans = orphansOf(await list(), machines)
    } finally {
      this.#dueAt = now + (this.#orphans.length > 0 ? UNUSED_MS.soon : UNUSED_MS.seldom)
    }
  }

  problems(provider: string): readonly Problem[] {
    const [machine, ...others] = this.#orphans.map(({ id, machine }) => machine || id).sort()
    if (machine === undefined) return []
    return [problem('machine-orphaned', `provider/${provider}`, { provider, machine, others: others.length })]
  }
}
