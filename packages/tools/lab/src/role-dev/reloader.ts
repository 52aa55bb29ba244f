/**
 * Loads the code of a role into its cluster, as `role enable --in-place` does. The agent checks the new code before it
 * replaces the old, so a refused save changes nothing. Stacks and breakpoints have the author's own paths.
 */
import type { Client, Role } from '@hivemind/api'
import { canonical, HivemindError } from '@hivemind/base'

type Settings = Role['config']

export interface Loaded {
  readonly name: string
  readonly version: string
  readonly revision: number
  /** Settings that were given, and that this code does not have. */
  readonly unknown: readonly string[]
  /** Each completes "this ...". */
  readonly warnings: readonly string[]
}

/** The agent loads the code first, which takes long on a busy machine. */
const LOADING_MS = 60_000

const DECLARATION_CONFLICTS: readonly string[] = ['HIVE_EVENT_TYPE_NARROWED', 'HIVE_EVENT_TYPE_TAKEN']

export class Reloader {
  readonly #client: Client
  readonly #source: Role['source']
  /** What the user has set. The log also has the defaults, which must follow the code. */
  #given: Settings
  /** The role as the last save has enabled it. */
  #enabled: { readonly name: string; readonly config: Settings } | null = null
  /** All names that the role has had in this session. */
  readonly #names = new Set<string>()
  /** The types whose declarations were removed since the last load. */
  readonly #replaced = new Set<string>()
  readonly #withdrawn: (reason: string) => void
  readonly #accept: string[]

  /**
   * @param accepted - the losses that the user has accepted
   * @param withdrawn - called when the role was disabled, so that it can declare a type of events anew
   */
  constructor(
    client: Client,
    path: string,
    given: Settings,
    accepted: Iterable<string>,
    withdrawn: (reason: string) => void
  ) {
    this.#withdrawn = withdrawn
    this.#accept = [...accepted]
    this.#client = client
    this.#source = { type: 'path', at: path }
    this.#given = given
  }

  /** @throws {HivemindError} why the cluster refuses the code */
  async load(): Promise<Loaded> {
    const { items } = await this.#client.call('role-list')
    const before = items.find(({ name }) => name === this.#enabled?.name)
    if (before !== undefined) this.#keepChanges(before.config)
    const loaded = await this.#enableAnew()
    if (before === undefined || before.name === loaded.name) return loaded
    // The code has another name now. It starts again when the old role has freed its ports.
    await this.#disable(before.name)
    return { ...(await this.#enable()), warnings: loaded.warnings }
  }

  /** An author may narrow a schema or rename its role at will, so the declarations of earlier saves must give way. */
  async #enableAnew(): Promise<Loaded> {
    try {
      return await this.#enable()
    } catch (error) {
      if (!(error instanceof HivemindError) || !DECLARATION_CONFLICTS.includes(error.code)) throw error
      const { items } = await this.#client.call('event-type-list')
      const named = /(?:schema of|declares) ([^\s,]+)/.exec(error.message)?.[1]
      const declared = items.find(({ type, role }) => type === named && this.#names.has(role))
      if (declared === undefined) throw error
      await this.#disable(declared.role)
      await this.#client.call('event-type-remove', { params: { type: declared.type }, query: {} })
      this.#replaced.add(declared.type)
      this.#withdrawn(error.message)
      return await this.#enableAnew()
    }
  }

  async #disable(name: string): Promise<void> {
    const { items } = await this.#client.call('role-list')
    if (items.some(role => role.name === name)) await this.#client.call('role-disable', { params: { name }, query: {} })
  }

  /** Take over what `role update --set` has changed since the last save. */
  #keepChanges(present: Settings): void {
    const written = this.#enabled?.config ?? {}
    const isChanged = (key: string): boolean => canonical(present[key] ?? null) !== canonical(written[key] ?? null)
    this.#given = Object.fromEntries([
      ...Object.entries(this.#given).filter(([key]) => !isChanged(key)),
      ...Object.entries(present).filter(([key]) => isChanged(key))
    ])
  }

  async #enable(): Promise<Loaded> {
    const body = { source: this.#source, config: this.#given, reset: ['settings' as const], accept: this.#accept }
    const {
      item: { role, index }
    } = await this.#client.call('role-enable', { body }, { deadlineMs: LOADING_MS })
    const { name, version, revision, config = {}, consumers = [], warnings = [] } = role
    this.#names.add(name)
    this.#enabled = { name, config }
    // Events from before a new declaration may not fit it, and would stop their consumers.
    for (const consumer of consumers.filter(({ events }) => events.some(type => this.#replaced.has(type))))
      await this.#client.call('role-seek', { params: { name }, body: { consumer: consumer.name, to: index } })
    this.#replaced.clear()
    const unknown = Object.keys(this.#given).filter(key => !Object.hasOwn(config, key))
    return { name, version, revision, unknown, warnings }
  }
}
