/**
 * Asks the roles that watch a kind whether they can use a resource, before it is written.
 *
 * A role that does not work on this node is asked in a standby process.
 * When nobody can be asked, the resource is written unchecked: the log only checks its form.
 *
 * That includes a role whose first `reconcile` fails, or that does not answer within 5 seconds. Above 10,000 resources,
 * nodes without the role skip comparisons with other resources.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { HivemindError } from '@hivemind/base'
import type { Control, Role } from '@hivemind/control'
import { CHECK_RESOURCE, type ResourceRow, type ResourceVerdict, type ResourceWrite } from '@hivemind/role/protocol'
import type { StandbyProcesses } from './standby-process.ts'

const CHECK_MS = 5_000
const BUSY_MS = 5
/** With more resources, a process that only checks does not compare a new one with them. */
const COMPARED_MAX = 10_000

type Ask = (ask: string, input: unknown, readsOnly: boolean, deadlineMs: number) => Promise<unknown>

export interface ResourceChecksNeeds {
  readonly control: () => Readonly<Control>
  /** The role's process on this node; undefined when the role does not run here. */
  readonly present: (role: string) => { readonly ask: Ask } | undefined
  readonly standby: Pick<StandbyProcesses, 'of'>
}

/** A role that only watches a kind must not get to write it with the rights of a caller. */
const ownsKind = ({ kinds = [], proposes }: Role, name: string): boolean =>
  kinds.some(({ kind }) => kind === name) && proposes.resources.includes(name)

export class ResourceChecks {
  readonly #needs: ResourceChecksNeeds
  /** Roles, with their revision, whose code checks no resources. */
  readonly #withoutCheck = new Set<string>()

  constructor (needs: ResourceChecksNeeds) { this.#needs = needs }

  /** @returns why a role could not use it, or the definition to write */
  async check (resource: ResourceRow, isAdmin: boolean): Promise<string | ResourceRow['definition']> {
    const write = { isAdmin, before: this.#needs.control().resources.get(resource.id)?.definition }
    let { definition } = resource
    for (const role of this.#needs.control().roles.values()) {
      const key = `${role.id}@${role.revision}`
      if (!role.watches.resources.includes(resource.kind) || this.#withoutCheck.has(key)) continue
      const verdict = await this.#ask(role, { ...resource, definition, write }).catch(() => null)
      if (typeof verdict === 'string') return `${role.id}: ${verdict}`
      if (verdict === false) this.#withoutCheck.add(key)
      else if (ownsKind(role, resource.kind)) definition = verdict?.definition ?? definition
    }
    return definition
  }

  async #ask (role: Role, resource: ResourceRow & { readonly write: ResourceWrite }): Promise<ResourceVerdict | false> {
    const { control, present, standby } = this.#needs
    const end = performance.now() + CHECK_MS
    for (;;) {
      const asked = present(role.id) ?? standby.of(role, control().resources.size <= COMPARED_MAX)
      try {
        return await asked.ask(CHECK_RESOURCE, resource, true, CHECK_MS) as ResourceVerdict | false
      } catch (error) {
        const isBusy = error instanceof HivemindError && error.code === 'HIVE_BUSY'
        if (!isBusy || performance.now() > end) throw error
        await sleep(BUSY_MS)
      }
    }
  }
}
