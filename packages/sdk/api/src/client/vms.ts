/**
 * `client.vms`: virtual machines and containers as objects, as in `const vm = await client.vms.get('web')`.
 *
 * Both are called guests here. Every method sends an ask to the role `placement`, or to the role `hypervisor` on the
 * guest's node.
 */
import { HivemindError } from '@hivemind/base'
import { errorIn } from './response-errors.ts'
import type { RoleReply, RoleRequest } from './role-asks.ts'

/** What the cluster knows of a guest. */
export interface VmStatus {
  readonly name: string
  /**
   * `running`, `stopped`, or what happens to it, such as `starting` or `migrating`. `unknown`: its node is unreachable,
   * and the guest may run. `placing`: no node is found yet. `invalid`: its definition cannot be used.
   */
  readonly state: string
  /** Name of its node; empty for none. */
  readonly node: string
  /** Its addresses, with spaces between them; empty for none. */
  readonly address: string
  /** Why the guest is not in its desired state; empty if it is. */
  readonly problem: string
}

/** What the guest's node has observed about it. Observations are not stored in the log. */
export interface VmMetadata extends Omit<VmStatus, 'name'> {
  /** When the guest entered its present state. */
  readonly since: string | null
  /** Whether its definition has changed since it was started. */
  readonly changed: boolean
  /** Absent without a health check. */
  readonly health?: 'starting' | 'healthy' | 'unhealthy'
  /** 100 percent are one CPU. */
  readonly usage?: { readonly cpuPercent?: number; readonly memoryMiB: number }
  /** How the main process of a container last exited. */
  readonly exit?: { readonly code: number; readonly outcome: 'finished' | 'failed' | 'out-of-memory' | 'asked' }
}

/** The desired configuration of a guest. docs/reference/kinds.md describes all fields. */
export interface VmDefinition {
  readonly driver: string
  readonly image: string
  readonly cpus: number
  readonly memoryMiB: number
  readonly disks: ReadonlyArray<{ readonly name: string; readonly sizeMiB: number }>
  readonly networks: ReadonlyArray<{ readonly network: string; readonly address: string; readonly mac: string }>
  readonly command: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  readonly [field: string]: unknown
}

/** The options of `hivemind vm define`. Those that are left out stay as they are. */
export interface VmOptions {
  readonly driver?: string
  readonly image?: string
  readonly cpus?: number
  /** Sizes, such as `2G`. */
  readonly memory?: string
  readonly disk?: string
  /** More disks, each as for `--data-disk`. */
  readonly dataDisk?: readonly string[]
  /** Names of networks, or `NETWORK:ADDRESS`. */
  readonly network?: readonly string[]
  readonly command?: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
  readonly tags?: Readonly<Record<string, string>>
  /** The content of the user data, and not the path of a file. */
  readonly userData?: string
  readonly nodeTags?: string
  readonly whenLost?: 'wait' | 'restart'
  /** All others, as `hivemind vm define --help` lists them, in camel case. A time is a number: `stopTimeoutSeconds`. */
  readonly [option: string]: unknown
}

/** A node that runs guests. Its sizes are null until it has reported them. */
export interface Hypervisor {
  readonly id: string
  readonly name: string
  readonly state: 'ready' | 'drained' | 'unreachable' | 'unknown'
  readonly guests: number
  readonly cpus: number | null
  readonly memoryMiB: number | null
  readonly freeMemoryMiB: number | null
  readonly drivers: readonly string[]
  /** How it runs virtual machines; null if it runs none, or does not say. */
  readonly virtualization?: 'kvm' | 'emulated' | null
}

export interface VmSnapshot {
  readonly name: string
  readonly createdAt: string
  readonly sizeMiB: number
}

export interface VmFilter {
  /** A name, in which * stands for any characters. */
  readonly name?: string
  readonly state?: string
  /** Name or id of a node. */
  readonly node?: string
  /** A selector, such as `service=web`. */
  readonly tags?: string
}

export interface OrderOptions {
  /** How long to wait for the desired state; 10 minutes by default. A timeout does not cancel the operation. */
  readonly waitMs?: number
  /** Stops the wait, but does not cancel the operation. */
  readonly signal?: AbortSignal
}

export interface VmLogOptions {
  /** The number of lines to return from the end of the output. */
  readonly tail?: number
  /** Go on with new lines until `signal` aborts. */
  readonly follow?: boolean
  readonly signal?: AbortSignal
}

const ROLE = 'placement'
const WAIT_MS = 600_000

/** Fields of `vm show` that are no part of a definition. */
const OBSERVED = [
  'state',
  'node',
  'address',
  'problem',
  'since',
  'changed',
  'health',
  'usage',
  'exit',
  'virtualization'
]
const IDENTITY = ['id', 'name', 'nodeId', 'tags']

export interface Vms {
  /** @throws {HivemindError} HIVE_ROLE_DECLINED when there is none of that name or id */
  get(name: string): Promise<Vm>
  /** All guests, or some, by name. */
  list(filter?: VmFilter): Promise<readonly VmStatus[]>
  /** Define a guest, or change its definition. That does not start it. */
  define(name: string, options?: VmOptions): Promise<Vm>
  /** The nodes that run guests, by name. */
  hypervisors(): Promise<readonly Hypervisor[]>
}

type Ask = (request: RoleRequest) => Promise<RoleReply>

export function vmsOf(ask: Ask): Vms {
  const get = async (name: string): Promise<Vm> => new Vm(ask, (await query(ask, 'vm-show', { name })) as ShownVm)
  return {
    get,
    list: async (filter = {}) => (await query(ask, 'vm-list', filter)) as readonly VmStatus[],
    async define(name, options = {}) {
      await ask({ role: ROLE, ask: 'vm-define', input: { ...inputOf(options), name } })
      return await get(name)
    },
    hypervisors: async () => (await query(ask, 'vm-nodes', {})) as readonly Hypervisor[]
  }
}

/** Convert options to the input that `hivemind vm define` sends. Undefined fields disappear in JSON. */
function inputOf({ environment, tags, userData, nodeTags, whenLost, dataDisk, ...rest }: VmOptions): object {
  const words = (pairs: VmOptions['tags']) => pairs && Object.entries(pairs).map(pair => pair.join('='))
  return {
    environment: words(environment),
    tags: words(tags),
    'user-data': userData,
    'node-tags': nodeTags,
    'when-lost': whenLost,
    'data-disk': dataDisk,
    ...rest
  }
}

interface ShownVm extends VmStatus {
  readonly id: string
  readonly nodeId?: string
  readonly tags: Readonly<Record<string, string>>
}

/**
 * A guest. Its fields show the state that the latest method call has read. A method such as `start` resolves when the
 * guest has reached the desired state, and throws HIVE_ROLE_INCOMPLETE if it does not reach it.
 */
export class Vm implements VmStatus {
  readonly #ask: Ask
  #shown: ShownVm

  constructor(ask: Ask, shown: ShownVm) {
    this.#ask = ask
    this.#shown = shown
  }

  get id(): string {
    return this.#shown.id
  }
  get name(): string {
    return this.#shown.name
  }
  get state(): string {
    return this.#shown.state
  }
  get node(): string {
    return this.#shown.node
  }
  get address(): string {
    return this.#shown.address
  }
  get problem(): string {
    return this.#shown.problem
  }
  get tags(): Readonly<Record<string, string>> {
    return this.#shown.tags
  }
  /** Its node; null for none. */
  get parent(): { readonly id: string; readonly name: string } | null {
    const { nodeId: id = '', node: name } = this.#shown
    return id === '' && name === '' ? null : { id, name }
  }

  get definition(): VmDefinition {
    return this.#select(name => !OBSERVED.includes(name) && !IDENTITY.includes(name)) as VmDefinition
  }

  get metadata(): VmMetadata {
    return this.#select(name => OBSERVED.includes(name)) as VmMetadata
  }
  /** Its definition and everything else that is known. */
  get details(): Readonly<Record<string, unknown>> {
    return { ...this.#shown }
  }

  /** Start the guest. If it has no node, it is placed on the best one; if it has no disks, it is installed first. */
  async start(options?: OrderOptions): Promise<void> {
    await this.#order('vm-start', {}, options)
  }
  /** Stop it at once, as if its power was cut. */
  async stop(options?: OrderOptions): Promise<void> {
    await this.#order('vm-stop', {}, options)
  }
  /** Ask it to shut down. */
  async shutdown(options?: OrderOptions): Promise<void> {
    await this.#order('vm-shutdown', {}, options)
  }
  async reboot(options?: OrderOptions): Promise<void> {
    await this.#order('vm-reboot', {}, options)
  }
  /** @param to - name or id of the next node; by default the best one */
  async migrate(to?: string, options?: OrderOptions): Promise<void> {
    await this.#order('vm-migrate', to === undefined ? {} : { to }, options)
  }

  /** Take a snapshot of all its disks, also while it runs. */
  async snapshot(name: string): Promise<void> {
    await this.#changeSnapshot('snapshot', name)
  }
  /** Make the disks of a stopped guest as they were in a snapshot. */
  async restore(name: string): Promise<void> {
    await this.#changeSnapshot('restore', name)
  }
  async removeSnapshot(name: string): Promise<void> {
    await this.#changeSnapshot('snapshot-remove', name)
  }
  async snapshots(): Promise<readonly VmSnapshot[]> {
    const request = await this.#locate('vm-snapshots', { guest: this.id })
    return answerIn(await this.#ask({ ...request, ask: 'snapshots', reads: true })) as readonly VmSnapshot[]
  }

  /** The lines that it has printed on its node. */
  async *logs({ signal, ...options }: VmLogOptions = {}): AsyncGenerator<string, void, void> {
    const request = await this.#locate('vm-logs', { name: this.id, ...options })
    const reply = await this.#ask({ ...request, ask: 'logs', reads: true, ...(signal && { signal }) })
    for await (const line of valuesIn(reply)) yield (line as { readonly text: string }).text
  }

  /** For `JSON.stringify`. */
  toJSON(): Readonly<Record<string, unknown>> {
    return this.details
  }

  /** For `console.log`, which shows neither private fields nor getters. */
  [Symbol.for('nodejs.util.inspect.custom')](
    _depth: number,
    options: object,
    inspect: (value: unknown, options: object) => string
  ): string {
    const { name, state, node, address, problem } = this
    return `Vm ${inspect({ name, state, node, address, problem }, options)}`
  }

  /** Read its state again. */
  async refresh(): Promise<void> {
    this.#shown = (await query(this.#ask, 'vm-show', { name: this.id })) as ShownVm
  }

  async #order(ask: string, input: object, { waitMs = WAIT_MS, signal }: OrderOptions = {}): Promise<void> {
    const wait = `${Math.max(1, Math.ceil(waitMs / 1_000))}s`
    const reply = await this.#ask({
      role: ROLE,
      ask,
      input: { ...input, names: [this.id], wait },
      ...(signal === undefined ? {} : { signal })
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

  #select(isWanted: (name: string) => boolean): object {
    return Object.fromEntries(Object.entries(this.#shown).filter(([name]) => isWanted(name)))
  }

  /** `placement` says what to ask the role `hypervisor`, and on which node. */
  async #locate(ask: string, given: object): Promise<Pick<RoleRequest, 'role' | 'on' | 'input'>> {
    const { on, ...input } = (await query(this.#ask, ask, given)) as { readonly on: string }
    return { role: 'hypervisor', on, input }
  }

  async #changeSnapshot(ask: string, snapshot: string): Promise<void> {
    const request = await this.#locate('vm-snapshot', { guest: this.id, snapshot })
    await drain(await this.#ask({ ...request, ask }))
  }
}

const query = async (ask: Ask, name: string, input: object): Promise<unknown> =>
  answerIn(await ask({ role: ROLE, ask: name, input, reads: true }))

function answerIn(reply: RoleReply): unknown {
  if (reply.type === 'reply') return reply.reply.item.answer
  throw new TypeError('a query was answered with a stream')
}

/** The values of a streamed answer. An answer that is not streamed has them in one list. */
async function* valuesIn(reply: RoleReply): AsyncGenerator<unknown, void, void> {
  if (reply.type === 'reply') return yield* [reply.reply.item.answer].flat()
  for await (const { value, problem } of reply.rows) {
    if (problem !== undefined) throw new HivemindError(errorIn(problem))
    yield value
  }
}

async function drain(reply: RoleReply): Promise<void> {
  for await (const _step of valuesIn(reply)) {
    /* Only its end matters. */
  }
}
