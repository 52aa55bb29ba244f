/**
 * Facts that the roles of this node publish on topics, and the instances of services that they offer (`context.serve`).
 * A topic has one set of facts for each node, so those of all its roles are merged here.
 *
 * Instances are saved, so that they stay in DNS while an agent that was killed starts again. After a boot they count as
 * failing until their roles offer them again.
 */
import { readFileSync } from 'node:fs'
import { HivemindError } from '@hivemind/base'
import { roleErrorOf, SERVICES, type ServedInstance, serveRequest } from '@hivemind/role/protocol'
import { replaceFileSync } from '@hivemind/system'
import type { Logger } from '../../os/logging.ts'
import type { RoleCaller } from '../requests/role-requests.ts'
import { type Facts, mergeFacts, NOT_CHECKED, type SavedInstances } from './saved-instances.ts'

/** Nobody checks the saved instances of a role that does not start, so they are withdrawn after this time. */
const INHERITED_MS = 60_000

interface RoleFactsOptions {
  /** Where the offers of `context.serve` are saved. */
  readonly file: string
  readonly saved: SavedInstances
  /** Replace all facts of this node on a topic. */
  readonly publish: (topic: string, facts: Facts) => void
  /** Whether a program of a role is ready. */
  readonly isOnline: (role: string, program: string) => boolean
  readonly log: Pick<Logger, 'warn'>
}

interface Served {
  readonly role: string
  /** Revision of the role that offered it last. */
  readonly revision: number
  readonly instance: ServedInstance
  /** The boot of the machine in which it was offered. Release 0.1.6 saved none. */
  readonly bootId?: string
  /** Why the instance gets no traffic; empty when it does. */
  readonly reason: string
  /** When that began, in wall-clock milliseconds. */
  readonly since: number
}

const keyOf = (service: string): string => `service/${service}`

export class RoleFacts {
  readonly #options: RoleFactsOptions
  /** By topic and role. */
  readonly #facts = new Map<string, Map<string, Facts>>()
  readonly #served: Map<string, Served>
  /** Whether instances of the last agent were not published yet. */
  #isRestored: boolean
  /** The roles whose instances are still those that the last agent saved. */
  readonly #inherited: Set<string>

  constructor(options: RoleFactsOptions) {
    this.#options = options
    this.#served = new Map(loadServed(options.file))
    const { published } = options.saved.read()
    this.#facts.set(SERVICES, new Map(Object.entries(published)))
    this.#inherited = new Set(Object.keys(published))
    this.#isRestored = this.#served.size > 0
    setTimeout(() => this.#withdrawInherited(), INHERITED_MS).unref()
  }

  #withdrawInherited(): void {
    for (const role of this.#inherited) this.publish(role, SERVICES, {})
  }

  /** Roles that offer services. */
  get roles(): readonly string[] {
    return [...Array.from(this.#served.values(), ({ role }) => role), ...this.#inherited]
  }

  /**
   * The instances of a role that balancers should send traffic to, as soon as their programs run. An instance with
   * `yields` is left out, because routes to that name are meant for another role's instance.
   */
  offered(role: string): ReadonlyArray<{ readonly service: string; readonly port: number }> {
    return [...this.#served].flatMap(([service, { role: owner, instance }]) => {
      const { accepting, standby, yields, protocol, port } = instance
      return owner === role && accepting && !standby && yields !== true && protocol === 'tcp' ? [{ service, port }] : []
    })
  }

  /** Replace the facts of a role on a topic. */
  publish(role: string, topic: string, facts: Facts): void {
    const roles = this.#facts.getOrInsertComputed(topic, () => new Map<string, Facts>())
    if (topic === SERVICES) this.#inherited.delete(role)
    if (Object.keys(facts).length === 0) roles.delete(role)
    else roles.set(role, facts)
    this.#publishTopic(topic)
  }

  /** Answer a request of a role. @throws {HivemindError} HIVE_ROLE_FACTS when another role offers the service */
  readonly serve = ({ role }: RoleCaller, input: unknown): void => {
    const { service, instance } = serveRequest.parse(input)
    if (role.publishes?.includes(SERVICES) !== true) {
      const undeclared = `role ${role.id} does not declare "${SERVICES}" in "publishes"`
      throw new HivemindError(roleErrorOf('HIVE_ROLE_FACTS', undeclared))
    }
    const owner = instance?.yields === true ? this.#served.get(service)?.role : this.#ownerOf(service)
    if (owner !== undefined && owner !== role.id) {
      const message = `role ${owner} already offers service ${service} on this node; choose another name`
      throw new HivemindError(roleErrorOf('HIVE_ROLE_FACTS', message))
    }
    const before = this.#served.get(service)
    if (instance === null) this.#served.delete(service)
    else
      this.#served.set(
        service,
        this.#withHealth({
          role: role.id,
          revision: role.revision,
          instance,
          bootId: this.#options.saved.bootId,
          reason: before?.reason ?? '',
          since: before?.since ?? Date.now()
        })
      )
    this.#change()
  }

  /** The state of programs may have changed, and with it which instances get traffic. */
  update(): void {
    const before = [...this.#served]
    for (const [service, served] of before) this.#served.set(service, this.#withHealth(served))
    if (this.#isRestored || before.some(([service, served]) => this.#served.get(service) !== served)) this.#change()
  }

  /** Withdraw the services of a role, except for those that this revision of it offers. */
  withdrawServices(role: string, except = 0): void {
    const served = [...this.#served].filter(([, one]) => one.role === role && one.revision !== except)
    for (const [service] of served) this.#served.delete(service)
    if (served.length > 0) this.#change()
  }

  /** Withdraw all that a role has published and offers. */
  withdraw(role: string): void {
    this.withdrawServices(role)
    for (const [topic, roles] of this.#facts) if (roles.has(role)) this.publish(role, topic, {})
  }

  #ownerOf(service: string): string | undefined {
    return this.#served.get(service)?.role ?? this.#publisherOf(service)
  }

  #publisherOf(service: string): string | undefined {
    return [...(this.#facts.get(SERVICES) ?? [])].find(([, facts]) => Object.hasOwn(facts, keyOf(service)))?.[0]
  }

  /** @returns the same object when nothing changed */
  #withHealth(served: Served): Served {
    const reason = this.#reasonOf(served)
    return reason === served.reason ? served : { ...served, reason, since: Date.now() }
  }

  #reasonOf({ role, bootId, instance: { accepting, process } }: Served): string {
    const { saved, isOnline } = this.#options
    if (bootId !== undefined && bootId !== saved.bootId) return NOT_CHECKED
    if (process !== undefined && !isOnline(role, process)) return `its process ${process} is not online`
    return accepting ? '' : 'it accepts no new work'
  }

  #change(): void {
    this.#isRestored = false
    this.#publishTopic(SERVICES)
    const { file, log } = this.#options
    try {
      replaceFileSync(file, JSON.stringify([...this.#served]), { durable: false })
    } catch (error) {
      log.warn({ file }, `cannot save the services of this node: ${String(error)}`)
    }
  }

  #servedFacts(): ReadonlyArray<readonly [string, unknown]> {
    return [...this.#served]
      .filter(([service, { instance }]) => instance.yields !== true || this.#publisherOf(service) === undefined)
      .map(([service, served]) => factOf([service, this.#withHealth(served)]))
  }

  #publishTopic(topic: string): void {
    const { publish, saved, log } = this.#options
    const served = Object.fromEntries(topic === SERVICES ? this.#servedFacts() : [])
    const published = Object.fromEntries(this.#facts.get(topic) ?? [])
    publish(
      topic,
      mergeFacts({ served, published }, (role, key) =>
        log.warn({ role, topic, key }, 'the fact is left out, since another role publishes it')
      )
    )
    if (topic === SERVICES) saved.save({ served, published })
  }
}

/** The fact of one instance, in the form that `publishedServices` of the SDK reads. */
const factOf = ([service, { instance, reason, since }]: readonly [string, Served]): readonly [string, unknown] => {
  const { port, protocol, tags, address, standby } = instance
  return [
    keyOf(service),
    {
      port,
      protocol,
      tags,
      ...(address === undefined ? {} : { address }),
      ...(standby ? { standby } : {}),
      health: reason === '' ? 'passing' : 'failing',
      since,
      ...(reason === '' ? {} : { reason })
    }
  ]
}

function loadServed(file: string): ReadonlyArray<readonly [string, Served]> {
  try {
    const all = JSON.parse(readFileSync(file, 'utf8')) as ReadonlyArray<readonly [string, Served]>
    return all.filter(([service, { instance }]) => serveRequest.safeParse({ service, instance }).success)
  } catch {
    return []
  }
}
