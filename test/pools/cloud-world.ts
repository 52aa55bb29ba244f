/** The role with the real client of a provider and a fake of its API, on a clock of the test. */
import { openServers } from '@hivemind/clouds'
import { CONNECTIONS, KEPT_DISKS } from '@hivemind/contracts'
import { harness } from '@hivemind/role/harness'
import { FleetHolder } from '../../packages/roles/fleet/src/holder.ts'
import { fleetRole } from '../../packages/roles/fleet/src/index.ts'
import { accountAt, type FakedName, FakeProvider } from '../../packages/sdk/clouds/test/fake-provider.ts'

type Row = Readonly<Record<string, unknown>>

export class CloudWorld implements AsyncDisposable {
  /** In the future, so that no timer of the harness fires. */
  #now = Date.UTC(2090, 5, 1)
  readonly #provider: FakedName
  readonly fake: FakeProvider
  readonly cluster: ReturnType<typeof harness>
  /** Whether the nodes of machines join. */
  boots = true
  /** Machines whose nodes run all the same, whose nodes do not, and whose nodes have guests, by name. */
  readonly booted = new Set<string>()
  readonly dead = new Set<string>()
  readonly withData = new Set<string>()
  /** Whether the nodes have the role `hypervisor`, and keep no disks. */
  areHypervisors = false
  /** What each machine reports; null for nothing. */
  load: Row | null = { active: 0, capacity: 10 }
  /** What nodes that are no machines report, by name. */
  readonly voters = new Map<string, Row>()

  private constructor(provider: FakedName, fake: FakeProvider) {
    this.#provider = provider
    this.fake = fake
    const openProvider = async () => await openServers(provider, accountAt(provider, fake))
    const holder = new FleetHolder({ now: () => this.#now, openProvider, notify: async () => false })
    this.cluster = harness(fleetRole(holder), {
      config: { providers: { [provider]: { url: fake.url } } },
      secrets: { 'fleet-user-data': '{{token}}' }
    })
  }

  static async start(provider: FakedName = 'hetzner'): Promise<CloudWorld> {
    const world = new CloudWorld(provider, await new FakeProvider(provider).listen())
    await world.cluster.apply({ resources: [] }).grant().settled()
    return world
  }

  /** Add the pool `px`, of one machine unless the settings differ. */
  async addPool(settings: Row = {}): Promise<unknown> {
    const answer = await this.cluster.ask('pool-add', {
      name: 'px',
      provider: this.#provider,
      region: 'ams3',
      size: 'small',
      image: '2136',
      minimum: 1,
      maximum: 1,
      connections: 10,
      freeLow: 5,
      freeHigh: 8,
      ...settings
    })
    await this.cluster.settled()
    return answer
  }

  async pass(seconds: number, stepSeconds = 5): Promise<void> {
    for (let passed = 0; passed < seconds; passed += stepSeconds) {
      this.#now += stepSeconds * 1_000
      const booted = [...this.fake.machines.values()]
        .map(({ body }) => String(body['name'] ?? body['label']))
        .filter(name => (this.boots || this.booted.has(name)) && !this.dead.has(name))
      const names = [...this.voters.keys(), ...booted]
      const gone = this.cluster.members.filter(({ name }) => !names.includes(name))
      this.cluster.apply({
        members: [
          ...gone.map(member => ({ ...member, reachable: false })),
          ...names.map(name => ({
            id: `M-${name}`,
            name,
            addresses: [],
            reachable: true,
            hasData: this.withData.has(name),
            ...(this.areHypervisors && { publishes: [KEPT_DISKS.name] })
          }))
        ],
        feeds: names.flatMap(name => {
          const said = { origin: `M-${name}`, boot: 1, seq: this.#now, at: 0 }
          const facts = this.voters.get(name) ?? this.load ?? {}
          return [
            ...(this.load === null ? [] : [{ ...said, topic: CONNECTIONS.name, facts }]),
            ...(this.areHypervisors ? [{ ...said, topic: KEPT_DISKS.name, facts: { node: {} } }] : [])
          ]
        })
      })
      this.cluster.setSecret('fleet-user-data', '{{token}}') // Reconciles again, as its timer does in production.
      await this.cluster.settled()
    }
  }

  async machines(): Promise<readonly Row[]> {
    return (await this.cluster.ask('list')) as readonly Row[]
  }

  async states(): Promise<readonly unknown[]> {
    return (await this.machines()).map(({ state }) => state).sort()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster.stop()
    await this.fake[Symbol.asyncDispose]()
  }
}
