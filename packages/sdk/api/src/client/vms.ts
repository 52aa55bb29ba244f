/** Virtual machines and containers, as objects: `const vm = await client.vms.get('web'); await vm.start()`. */
import { HivemindError } from '@hivemind/base'
import { errorIn } from './response-errors.ts'
import type { RoleReply, RoleRequest } from './role-answers.ts'
import type {
  Hypervisor, OrderOptions, VmDefinition, VmFilter, VmLogOptions, VmMetadata, VmOptions, VmSnapshot, VmStatus
} from './vm-types.ts'

const ROLE = 'placement'
const WAIT_MS = 600_000

/** Fields of `vm show` that are no part of a definition. */
const OBSERVED =
  ['state', 'node', 'address', 'problem', 'since', 'changed', 'health', 'usage', 'exit', 'virtualization']
const IDENTITY = ['id', 'name', 'nodeId', 'tags']

export interface Vms {
  /** @throws {HivemindError} HIVE_ROLE_DECLINED when there is none of that name or id */
  get (name: string): Promise<Vm>
  /** All guests, or some, by name. */
  list (filter?: VmFilter): Promise<readonly VmStatus[]>
  /** Define a guest, or change its definition. That does not start it. */
  define (name: string, options?: VmOptions): Promise<Vm>
  /** The nodes that run guests, by name. */
  hypervisors (): Promise<readonly Hypervisor[]>
}

type Ask = (request: RoleRequest) => Promise<RoleReply>

export function vmsOf (ask: Ask): Vms {
  const get = async (name: string): Promise<Vm> => new Vm(ask, await query(ask, 'vm-show', { name }) as ShownVm)
  return {
    get,
    list: async (filter = {}) => await query(ask, 'vm-list', filter) as readonly VmStatus[],
    async define (name, options = {}) {
      await ask({ role: ROLE, ask: 'vm-define', input: { ...inputOf(options), name } })
      return await get(name)
    },
    hypervisors: async () => await query(ask, 'vm-nodes', {}) as readonly Hypervisor[]
  }
}

/** As the command line sends them. What is undefined is left out. */
function inputOf ({ environment, tags, userData, nodeTags, whenLost, dataDisk, ...rest }: VmOptions): object {
  const words = (pairs: VmOptions['tags']) => pairs && Object.entries(pairs).map(pair => pair.join('='))
  return {
    environment: words(environment), tags: words(tags), 'user-data': userData, 'node-tags': nodeTags,
    'when-lost': whenLost, 'data-disk': dataDisk, ...rest
  }
}

interface ShownVm extends VmStatus {
  readonly id: string
  readonly nodeId?: string
  readonly tags: Readonly<Record<string, string>>
}

/**
 * A guest. Its fields are as of the last call. Each order resolves when the guest is as ordered, and throws
 * HIVE_ROLE_INCOMPLETE when it is not.
 */
export class Vm implements VmStatus {
  readonly #ask: Ask
  #shown: ShownVm

  constructor (ask: Ask, shown: ShownVm) {
    this.#ask = ask
    this.#shown = shown
  }

  get id (): string { return this.#shown.id }
  get name (): string { return this.#shown.name }
  get state (): string { return this.#shown.state }
  get node (): string { return this.#shown.node }
  get address (): string { return this.#shown.address }
  get problem (): string { return this.#shown.problem }
  get tags (): Readonly<Record<string, string>> { return this.#shown.tags }
  /** Its node; null for none. */
  get parent (): { readonly id: string, readonly name: string } | null {
    const { nodeId: id = '', node: name } = this.#shown
    return id === '' && name === '' ? null : { id, name }
  }

  get definition (): VmDefinition {
    return this.#select(name => !OBSERVED.includes(name) && !IDENTITY.includes(name)) as VmDefinition
  }

  get metadata (): VmMetadata { return this.#select(name => OBSERVED.includes(name)) as VmMetadata }
  /** Its definition and everything else that is known. */
  get details (): Readonly<Record<string, unknown>> { return { ...this.#shown } }

  /** Start it. One without a node gets the best one, and one without disks is installed. */
  async start (options?: OrderOptions): Promise<void> { await this.#order('vm-start', {}, options) }
  /** Stop it at once, as if its power was cut. */
  async stop (options?: OrderOptions): Promise<void> { await this.#order('vm-stop', {}, options) }
  /** Ask it to shut down. */
  async shutdown (options?: OrderOptions): Promise<void> { await this.#order('vm-shutdown', {}, options) }
  async reboot (options?: OrderOptions): Promise<void> { await this.#order('vm-reboot', {}, options) }
  /** @param to - name or id of the next node; by default the best one */
  async migrate (to?: string, options?: OrderOptions): Promise<void> {
    await this.#order('vm-migrate', to === undefined ? {} : { to }, options)
  }

  /** Take a snapshot of all its disks, also while it runs. */
  async snapshot (name: string): Promise<void> { await this.#changeSnapshot('snapshot', name) }
  /** Make the disks of a stopped guest as they were in a snapshot. */
  async restore (name: string): Promise<void> { await this.#changeSnapshot('restore', name) }
  async removeSnapshot (name: string): Promise<void> { await this.#changeSnapshot('snapshot-remove', name) }
  async snapshots (): Promise<readonly VmSnapshot[]> {
    const request = await this.#locate('vm-snapshots', { guest: this.id })
    return answerIn(await this.#ask({ ...request, ask: 'snapshots', reads: true })) as readonly VmSnapshot[]
  }

  /** The lines that it has printed on its node. */
  async * logs ({ signal, ...options }: VmLogOptions = {}): AsyncGenerator<string, void, void> {
    const request = await this.#locate('vm-logs', { name: this.id, ...options })
    const reply = await this.#ask({ ...request, ask: 'logs', reads: true, ...signal && { signal } })
    for await (const line of valuesIn(reply)) yield (line as { readonly text: string }).text
  }

  /** For `JSON.stringify`. */
  toJSON (): Readonly<Record<string, unknown>> { return this.details }

  /** For `console.log`, which shows neither private fields nor getters. */
  [Symbol.for('nodejs.util.inspect.custom')] (
    _depth: number, options: object, inspect: (value: unknown, options: object) => string
  ): string {
    const { name, state, node, address, problem } = this
    return `Vm ${inspect({ name, state, node, address, problem }, options)}`
  }

  /** Read its state again. */
  async refresh (): Promise<void> { this.#shown = await query(this.#ask, 'vm-show', { name: this.id }) as ShownVm }

  async #order (ask: string, input: object, { waitMs = WAIT_MS, signal }: OrderOptions = {}): Promise<void> {
    const wait = `${Math.max(1, Math.ceil(waitMs / 1_000))}s`
    const reply = await this.#ask({
      role: ROLE, ask, input: { ...input, names: [this.id], wait }, ...signal === undefined ? {} : { signal }
    })
    try {
      await drain(reply)
      signal?.throwIfAborted()
    } catch (error) {
      await this.refresh().catch(() => {}) // The first error says more.
      throw error
    }
    await this.refresh()
  }

  #select (isWanted: (name: string) => boolean): object {
    return Object.fromEntries(Object.entries(this.#shown).filter(([name]) => isWanted(name)))
  }

  /** `placement` says what to ask the role `hypervisor`, and on which node. */
  async #locate (ask: string, given: object): Promise<Pick<RoleRequest, 'role' | 'on' | 'input'>> {
    const { on, ...input } = await query(this.#ask, ask, given) as { readonly on: string }
    return { role: 'hypervisor', on, input }
  }

  async #changeSnapshot (ask: string, snapshot: string): Promise<void> {
    const request = await this.#locate('vm-snapshot', { guest: this.id, snapshot })
    await drain(await this.#ask({ ...request, ask }))
  }
}

const query = async (ask: Ask, name: string, input: object): Promise<unknown> =>
  answerIn(await ask({ role: ROLE, ask: name, input, reads: true }))

function answerIn (reply: RoleReply): unknown {
  if (reply.type === 'reply') return reply.reply.item.answer
  throw new TypeError('a query was answered with a stream')
}

/** A voter of 0.1.1 that passes a stream on makes a list of it. */
async function * valuesIn (reply: RoleReply): AsyncGenerator<unknown, void, void> {
  if (reply.type === 'reply') return yield * [reply.reply.item.answer].flat()
  for await (const { value, problem } of reply.rows) {
    if (problem !== undefined) throw new HivemindError(errorIn(problem))
    yield value
  }
}

async function drain (reply: RoleReply): Promise<void> {
  for await (const _step of valuesIn(reply)) { /* Only its end matters. */ }
}
