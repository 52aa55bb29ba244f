/**
 * Loads the code of a role into its cluster, as `role enable --in-place` does. The agent checks the new code before it
 * replaces the old, so a refused save changes nothing. Stacks and breakpoints have the author's own paths.
 */
import type { Client, Role } from '@hivemind/api'
import { canonical } from '@hivemind/base'

type Settings = Role['config']

export interface Loaded {
  readonly name: string
  readonly version: string
  readonly revision: number
  /** Settings that were given, and that this code does not have. */
  readonly unknown: readonly string[]
}

/** The agent loads the code first, which takes long on a busy machine. */
const LOADING_MS = 60_000

export class Reloader {
  readonly #client: Client
  readonly #source: Role['source']
  /** What the user has set. The log also has the defaults, which must follow the code. */
  #given: Settings
  /** The role as the last save has enabled it. */
  #enabled: { readonly name: string, readonly config: Settings } | null = null

  constructor (client: Client, path: string, given: Settings) {
    this.#client = client
    this.#source = { type: 'path', at: path }
    this.#given = given
  }

  /** @throws {HivemindError} why the cluster refuses the code */
  async load (): Promise<Loaded> {
    const { items } = await this.#client.call('role-list')
    const before = items.find(({ name }) => name === this.#enabled?.name)
    if (before !== undefined) this.#keepChanges(before.config)
    const loaded = await this.#enable()
    if (before === undefined || before.name === loaded.name) return loaded
    // The code has another name now. It starts again when the old role has freed its ports.
    await this.#client.call('role-disable', { params: { name: before.name }, query: {} })
    return await this.#enable()
  }

  /** Take over what `role update --set` has changed since the last save. */
  #keepChanges (present: Settings): void {
    const written = this.#enabled?.config ?? {}
    const isChanged = (key: string): boolean => canonical(present[key] ?? null) !== canonical(written[key] ?? null)
    this.#given = Object.fromEntries([
      ...Object.entries(this.#given).filter(([key]) => !isChanged(key)),
      ...Object.entries(present).filter(([key]) => isChanged(key))
    ])
  }

  async #enable (): Promise<Loaded> {
    const body = { source: this.#source, config: this.#given }
    const { item: { role } } = await this.#client.call('role-enable', { body }, { deadlineMs: LOADING_MS })
    const { name, version, revision, config = {} } = role
    this.#enabled = { name, config }
    return { name, version, revision, unknown: Object.keys(this.#given).filter(key => !Object.hasOwn(config, key)) }
  }
}
