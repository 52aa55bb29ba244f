/** The relations between the services of a project: their dependencies, their networks, and their names there. */
import { containerSpec, type ServiceDraft, sharedNetworkName } from '@hivemind/contracts'
import { type Definitions, externalNameOf, isExternal, labelsOf } from './definitions.ts'
import type { NetworkOptions } from './runtime.ts'
import type { Value } from './value.ts'

const CONDITIONS = {
  service_started: 'started',
  service_healthy: 'healthy',
  service_completed_successfully: 'completed'
} as const

/** A service that names no network is in `default`. */
function membershipsOf(service: Value): ReadonlyArray<readonly [string, Value]> {
  const named = service.get('networks').entries()
  return named.length > 0 ? named : [['default', service.get('networks')]]
}

const DNS_LABEL_MAX = 63

const withText = (value: Value): readonly [string, Value] => [value.text() ?? '', value]

const networkOwnerOf = (service: Value): string | undefined =>
  /^service:(.*)/.exec(service.get('network_mode').text() ?? '')?.[1]

const hasNoNetworks = (service: Value): boolean =>
  /^(none$|host$|service:)/.test(service.get('network_mode').text() ?? '')

function externalOf(key: string, definition: Value | undefined): Pick<ServiceDraft['networks'][number], 'external'> {
  if (definition === undefined || !isExternal(definition)) return {}
  const name = definition.checked(sharedNetworkName, externalNameOf(key, definition))
  if (name === undefined) return {}
  definition
    .get('external')
    .note(
      `this is the network of another application that has "name: ${name}"; ` +
        'if it was for a proxy, give the service a route under x-hivemind instead'
    )
  return { external: { name } }
}

export class Relations {
  /** The names in the cluster of the services that run. */
  readonly labels: ReadonlyMap<string, string>
  readonly #all: ReadonlySet<string>
  readonly #dependencies = new Map<string, ServiceDraft['dependsOn']>()
  readonly #awaited = new Set<string>()
  /** The services whose network namespace another one uses. */
  readonly #networkOwners = new Set<string>()
  readonly #linkNames = new Map<string, Array<readonly [string, Value]>>()
  readonly #networks: Definitions
  readonly #networkLabels: ReadonlyMap<string, string>

  /** @param all - the names of all services, also of those that profiles leave out */
  constructor(services: ReadonlyMap<string, Value>, all: ReadonlySet<string>, networks: Definitions) {
    this.labels = labelsOf(services)
    this.#all = all
    this.#networks = networks
    this.#networkLabels = labelsOf(new Map([...services.values()].flatMap(membershipsOf)))
    for (const [name, service] of services) this.#dependencies.set(name, this.#readDependencies(service))
  }

  dependenciesOf(name: string): ServiceDraft['dependsOn'] {
    return this.#dependencies.get(name) ?? []
  }

  /** Whether another service waits for its end. */
  isAwaited(name: string): boolean {
    return this.#awaited.has(name)
  }

  #readDependencies(service: Value): ServiceDraft['dependsOn'] {
    const conditions = new Map<string, Omit<ServiceDraft['dependsOn'][number], 'service'>>()
    const owner = networkOwnerOf(service)
    if (owner !== undefined && this.#runs(owner, service.get('network_mode'), true)) {
      conditions.set(owner, { condition: 'started' })
      this.#networkOwners.add(owner)
    }
    for (const link of service.get('links').items()) {
      const [name = '', alias] = link.text()?.split(':') ?? []
      if (!this.#runs(name, link, true)) continue
      conditions.set(name, { condition: 'started' })
      const names = this.#linkNames.get(name) ?? []
      if (alias !== undefined) names.push([alias, link])
      this.#linkNames.set(name, names)
    }
    for (const [name, value] of service.get('depends_on').entries()) {
      const condition = value.get('condition').choice(CONDITIONS) ?? 'started'
      const restart = value.get('restart').flag() === true
      if (!this.#runs(name, value, value.get('required').flag() ?? true)) continue
      conditions.set(name, { condition, ...(restart && { restart }) })
      if (condition === 'completed') this.#awaited.add(name)
    }
    return [...conditions]
      .map(([name, terms]) => ({ service: this.labels.get(name) ?? name, ...terms }))
      .sort((one, other) => (one.service < other.service ? -1 : 1))
  }

  #runs(name: string, from: Value, isRequired: boolean): boolean {
    if (this.labels.has(name)) return true
    const reason = this.#all.has(name) ? 'this service does not run' : `there is no service ${name.slice(0, 80)}`
    if (isRequired) from.reject(reason)
    else from.ignore(`not used: ${reason}`)
    return false
  }

  optionsOf(name: string, service: Value): NetworkOptions {
    if (service.get('network_mode').text() === 'host') return { hostNetwork: true }
    const owner = networkOwnerOf(service) ?? (this.#networkOwners.has(name) ? name : undefined)
    return {
      networkOf: owner && this.labels.get(owner),
      aliasNetworks: this.#aliasNetworksOf(name, service),
      networkNames: hasNoNetworks(service) ? undefined : this.#networkNamesOf(service)
    }
  }

  #networkNamesOf(service: Value): NetworkOptions['networkNames'] {
    const names = membershipsOf(service).flatMap(([key, value]) => {
      const definition = this.#networks.has(key) ? this.#networks.use(key, value) : undefined
      const name = definition === undefined || isExternal(definition) ? undefined : definition.get('name')
      if (name?.isGiven !== true) return []
      if (sharedNetworkName.safeParse(name.text()).success) return [[this.#networkLabels.get(key), name.text()]]
      name.note(
        'not used: other applications can only join a network whose name consists of letters, digits, ".", "-" and "_"'
      )
      return []
    })
    return names.length === 0 ? undefined : Object.fromEntries(names)
  }

  #aliasNetworksOf(name: string, service: Value): NetworkOptions['aliasNetworks'] {
    const memberships = service.get('networks').entries()
    const everywhere = [this.labels.get(name), ...this.#namesOf(name, service).map(([alias]) => alias.toLowerCase())]
    const networks = new Map<string, Set<string>>()
    for (const [network, value] of memberships) {
      for (const alias of value
        .get('aliases')
        .texts()
        .map(text => text.toLowerCase()))
        networks.set(alias, (networks.get(alias) ?? new Set<string>()).add(this.#networkLabels.get(network) ?? network))
    }
    const partial = [...networks].filter(
      ([alias, { size }]) => size < memberships.length && !everywhere.includes(alias)
    )
    return partial.length === 0
      ? undefined
      : Object.fromEntries(partial.map(([alias, some]) => [alias, [...some].sort()]))
  }

  /** The names that a service has in all its networks, each with its place in the file. */
  #namesOf(name: string, service: Value): ReadonlyArray<readonly [string, Value]> {
    const own = name.length > DNS_LABEL_MAX ? '' : name // No resolver could ask for it.
    const named = [service.get('container_name'), service.get('hostname')].map(withText)
    return [[own, service], ...named, ...(this.#linkNames.get(name) ?? [])]
  }

  networksOf(service: Value): ServiceDraft['networks'] {
    const mode = service.get('network_mode')
    if (mode.isGiven && service.get('networks').entries().length > 0) mode.reject('expected it or "networks"')
    else if (hasNoNetworks(service)) return []
    else if (/^(bridge|default)$/.test(mode.text() ?? ''))
      mode.ignore('not used: the service runs in the application network')
    else if (mode.isGiven) mode.reject('expected bridge, none, host or service:NAME')
    return membershipsOf(service)
      .map(([name, value]) => {
        const definition = name === 'default' && !this.#networks.has(name) ? undefined : this.#networks.use(name, value)
        const driver = definition?.get('driver')
        if (!/^(bridge|overlay|default)$/.test(driver?.text() ?? 'bridge'))
          driver?.reject("an application's networks are private to it and span all nodes; expected bridge or overlay")
        const internal = definition?.get('internal').flag() ?? false
        return { name: this.#networkLabels.get(name) ?? 'default', internal, ...externalOf(name, definition) }
      })
      .sort((one, other) => (one.name < other.name ? -1 : 1))
  }

  /** All names by which Docker would find a service, besides its label. */
  aliasesOf(name: string, service: Value): readonly string[] {
    const listed = service
      .get('networks')
      .entries()
      .flatMap(([, network]) => network.get('aliases').items())
    const aliases = [...this.#namesOf(name, service), ...listed.map(withText)].flatMap(([alias, value]) =>
      alias === '' ? [] : (value.checked(containerSpec.shape.aliases, [alias.toLowerCase()]) ?? [])
    )
    return [...new Set(aliases)].filter(alias => alias !== this.labels.get(name)).sort()
  }
}
