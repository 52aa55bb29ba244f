/**
 * The service registry of a node: keeps registered services on disk, runs their health checks, and publishes changes.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { type Context, notFound, SERVICES } from '@hivemind/role'
import { runProbe, SerialQueue } from '@hivemind/system'
import {
  FLAPPING,
  fullName,
  type Health,
  type InstanceName,
  initialHealth,
  isFlapping,
  nextHealth,
  SERVICES_MAX,
  type Service
} from './service.ts'
import { readServices, writeServices } from './services-file.ts'
import { arePublishable, factsOf, LARGE_TOPIC_PENDING, type View } from './stored.ts'

interface RegisteredService {
  readonly service: Service
  readonly cancel: AbortController
  health: Health
  /** The last times at which it went from passing to failing, by the monotonic clock. */
  failedAtMs: readonly number[]
}

type RegistryContext = Pick<Context<unknown, View>, 'view' | 'publish' | 'report' | 'signal' | 'log'>

/** A check that hangs must not keep the node's other services unpublished for longer. */
const FIRST_CHECKS_MS = 3_000

class ServiceRegistry {
  /** By their full names. */
  readonly #services = new Map<string, RegisteredService>()
  readonly #context: RegistryContext
  readonly #writes = new SerialQueue()
  /**
   * Set while the first checks run. The agent keeps what the last process has published, and publishing "unknown"
   * instead would take healthy services out of DNS.
   */
  #firstChecks: PromiseWithResolvers<void> | null = null

  private constructor(context: RegistryContext) {
    this.#context = context
  }

  /** Load the services, and check them until the signal of the context is aborted. */
  static async start(context: RegistryContext): Promise<ServiceRegistry> {
    const registry = new ServiceRegistry(context)
    const services = await readServices()
    context.signal.throwIfAborted() // The role was revoked in the meantime.
    for (const service of services) registry.#start(service)
    context.signal.addEventListener('abort', () => registry.#stop(), { once: true })
    await registry.#publishWhenChecked()
    context.signal.throwIfAborted()
    return registry
  }

  async #publishWhenChecked(): Promise<void> {
    this.#firstChecks = Promise.withResolvers()
    const timer = setTimeout(this.#firstChecks.resolve, FIRST_CHECKS_MS)
    this.publish()
    await this.#firstChecks.promise
    clearTimeout(timer)
    this.#firstChecks = null
    this.publish()
  }

  /** All services with their health. */
  list(): ReadonlyArray<{ readonly service: Service; readonly health: Health }> {
    return [...this.#services.values()].map(({ service, health }) => ({ service, health }))
  }

  get flapping(): readonly Service[] {
    return [...this.#services.values()]
      .filter(({ failedAtMs }) => isFlapping(failedAtMs, performance.now()))
      .map(({ service }) => service)
  }

  /**
   * Register a service, or replace it.
   *
   * @returns the registration that it replaces
   */
  async register(service: Service): Promise<Service | undefined> {
    const key = fullName(service)
    const before = this.#services.get(key)?.service
    // The limits are checked against the file, because several registrations may be waiting to be written.
    await this.#write(all => {
      const others = all.filter(one => fullName(one) !== key)
      if (others.length === all.length && all.length >= SERVICES_MAX)
        throw new Error(`this node already has the maximum of ${SERVICES_MAX} services`)
      requireOwnEndpoint(service, others)
      if (!arePublishable([...others, service], this.#context.view)) throw new Error(LARGE_TOPIC_PENDING)
      return [...others, service]
    })
    this.#services.get(key)?.cancel.abort()
    this.#start(service)
    this.publish()
    return before
  }

  /** @throws when there is no such service */
  async deregister(instance: InstanceName): Promise<void> {
    const key = fullName(instance)
    const registered = this.#services.get(key)
    if (registered === undefined) {
      const others = this.list()
        .map(({ service }) => service)
        .filter(({ name }) => name === instance.name)
      const advice = others.length === 0 ? '' : `, only ${others.map(fullName).join(', ')}; --id selects an instance`
      throw notFound(`there is no service "${key}" on this node${advice}`)
    }
    await this.#write(all => all.filter(one => fullName(one) !== key))
    registered.cancel.abort()
    this.#services.delete(key)
    this.publish()
  }

  #write(change: (all: readonly Service[]) => readonly Service[]): Promise<void> {
    return this.#writes.run(async () => {
      await writeServices(change(await readServices()))
    })
  }

  #start(service: Service): void {
    const health = initialHealth(service, Date.now())
    const registered: RegisteredService = { service, health, failedAtMs: [], cancel: new AbortController() }
    this.#services.set(fullName(service), registered)
    if (service.check !== null) void this.#check(registered, service.check)
  }

  async #check(registered: RegisteredService, check: NonNullable<Service['check']>): Promise<void> {
    const {
      service,
      cancel: { signal }
    } = registered
    while (!signal.aborted) {
      const result = await runProbe(check, { timeoutMs: service.timeoutMs, signal })
      if (signal.aborted) return
      const before = registered.health.state
      registered.health = nextHealth(registered.health, result, service, Date.now())
      if (before === 'passing' && registered.health.state === 'failing')
        registered.failedAtMs = [...registered.failedAtMs, performance.now()].slice(-FLAPPING.failures)
      if (registered.health.state !== before) this.#logChange(registered, before)
      await pause(service.intervalMs, undefined, { signal }).catch(() => {})
    }
  }

  #logChange({ service, health: { state, reason } }: RegisteredService, before: Health['state']): void {
    const name = fullName(service)
    const level = state === 'failing' ? 'warn' : 'info'
    this.#context.log(level, `service ${name} is ${state}`, { service: name, before, reason })
    this.publish()
  }

  publish(): void {
    const rows = this.list()
    if (this.#firstChecks !== null) {
      if (rows.every(({ health }) => health.state !== 'unknown')) this.#firstChecks.resolve()
      return
    }
    this.#context.publish(SERVICES, factsOf(rows, this.#context.view))
    const passing = rows.filter(({ health }) => health.state === 'passing').length
    this.#context.report(`${rows.length} services, ${passing} passing`)
  }

  #stop(): void {
    for (const { cancel } of this.#services.values()) cancel.abort()
    this.#firstChecks?.resolve()
  }
}

/** Balancers know an instance by its address and port, so they could not tell two with the same ones apart. */
function requireOwnEndpoint({ name, address, port, protocol }: Service, others: readonly Service[]): void {
  const same = others.find(
    one => one.name === name && one.address === address && one.port === port && one.protocol === protocol
  )
  if (same !== undefined)
    throw new Error(`${fullName(same)} already uses port ${port} on this node; deregister it, or choose another port`)
}

/** Keeps the registry for as long as this node holds the role. */
export class RegistryHolder {
  #registry: ServiceRegistry | null = null

  async reconcile(context: RegistryContext): Promise<void> {
    if (this.#registry !== null) return this.#registry.publish()
    this.#registry = await ServiceRegistry.start(context)
    context.signal.addEventListener(
      'abort',
      () => {
        this.#registry = null
      },
      { once: true }
    )
  }

  /** The list is empty until the services are loaded. */
  get services(): ReturnType<ServiceRegistry['list']> {
    return this.#registry?.list() ?? []
  }

  get flapping(): readonly Service[] {
    return this.#registry?.flapping ?? []
  }

  /** @throws until the services are loaded */
  get registry(): ServiceRegistry {
    if (this.#registry === null) throw new Error('the services of this node are being loaded; try again in a moment')
    return this.#registry
  }
}
