/** A supervisor's entry to consumers. It loads their code when a version of the role first declares one. */
import type { NodeServices } from '../process/node-services.ts'
import type { ConsumerHost, ConsumerTerms, RoleConsumers } from './role-consumers.ts'

export class ConsumerLoader {
  readonly #node: NodeServices
  readonly #host: Omit<ConsumerHost, 'session'>
  #loading: Promise<void> | null = null
  #loaded: RoleConsumers | null = null
  #terms: ConsumerTerms | null = null
  #sessions = 0
  #isInSession = false

  constructor(node: NodeServices, host: Omit<ConsumerHost, 'session'>) {
    this.#node = node
    this.#host = host
  }

  get loaded(): RoleConsumers | null {
    return this.#loaded
  }

  /** Whether the role is applying events. */
  get isBusy(): boolean {
    return this.#loaded?.isBusy === true
  }

  /** Whether the writes of its batch may be waiting for space. */
  get mayAwaitSpace(): boolean {
    return this.isBusy && this.#node.votersShortOfSpace().length > 0
  }

  update(terms: ConsumerTerms): void {
    if (terms.fence !== this.#terms?.fence) this.#sessions++ // The role's stores must learn of the new fence.
    this.#terms = terms
    if (terms.role.consumes !== undefined) this.#loading ??= this.#load(terms)
    this.#loaded?.update(terms)
  }

  /** The role has reconciled, and so has prepared what its consumers need. */
  beginSession(): void {
    if (this.#isInSession) return
    this.#isInSession = true
    this.#sessions++
    if (this.#terms !== null) this.#loaded?.update(this.#terms)
  }

  /** The role takes no more calls. */
  endSession(): void {
    if (this.#isInSession) this.#loaded?.interrupt()
    this.#isInSession = false
  }

  async stop(): Promise<void> {
    await this.#loading
    await this.#loaded?.stop()
  }

  async #load(first: ConsumerTerms): Promise<void> {
    const { RoleConsumers } = await import('./role-consumers.ts')
    const session = (): number | null => (this.#isInSession ? this.#sessions : null)
    this.#loaded = new RoleConsumers(this.#node, { ...this.#host, session }, first)
    this.#loaded.update(this.#terms ?? first)
  }
}
