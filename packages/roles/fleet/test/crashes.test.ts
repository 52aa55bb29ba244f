/**
 * Goal: whenever the holder or the leader is killed, or the provider's answer is lost, no machine is left over, none is
 * created twice, none is deleted while somebody is connected, and no node is seen to fail. Method: the role on a
 * provider in memory, with random faults while a load comes and goes; then the faults end, and log and provider must
 * agree. The provider takes a while to delete a machine, and lists it until then.
 *
 * FLEET_SEEDS sets the number of runs, and FLEET_FIRST the first seed.
 */

import { ProviderError } from '@hivemind/clouds'
import { CONNECTIONS } from '@hivemind/contracts'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { FleetHolder } from '../src/holder.ts'
import { fleetRole } from '../src/index.ts'
import { MACHINES, type MachineDefinition } from '../src/pool.ts'
import { ProviderDouble } from './provider-double.ts'

const SEEDS = Number(process.env['FLEET_SEEDS'] ?? 10)
const FIRST = Number(process.env['FLEET_FIRST'] ?? 1)
const CAPACITY = 10
const USER_DATA = '#!/bin/sh\nhivemind join {{peers}} --name {{name}} --token {{token}}'
/** In the future, so that the timers of the harness do not fire: only `step` lets time pass. */
const START = Date.now() + 86_400_000
const POOL = {
  id: 'R1',
  kind: 'pool',
  name: 'px',
  tags: {},
  parent: '',
  keys: [],
  version: 1,
  changedIndex: 1,
  definition: {
    provider: 'hetzner',
    region: 'fsn1',
    size: 'cx22',
    image: 'debian-12',
    minimum: 1,
    maximum: 6,
    connections: CAPACITY,
    freeLow: 5,
    freeHigh: 8,
    idleSeconds: 30,
    drainSeconds: 15,
    price: 0,
    budget: 0
  }
}

/** Mulberry32. */
function randomFrom(seed: number): () => number {
  let state = seed
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296
  }
}

interface Row {
  readonly name: string
  readonly kind: string
  readonly definition: object
}

class World {
  now = START
  readonly provider = new ProviderDouble()
  readonly cluster: ReturnType<typeof harness>
  /** Connections by machine. */
  readonly active = new Map<string, number>()
  /** Resources that the role has written. */
  readonly #rows = new Map<string, Row>()
  #read = 0
  #reports = 0
  #disturb: (where: string) => void = () => {}
  crashes = 0
  leaders = 0
  lost = 0
  readonly deletedInUse: string[] = []
  /** Machines that were deleted while their node was a member, or forgotten while the provider had them. */
  readonly failed = new Set<string>()
  readonly forgotten = new Set<string>()
  /** Machines whose node has joined. A removed node does not join again. */
  readonly #joined = new Set<string>()

  constructor() {
    const { provider } = this
    const now = (): number => {
      this.#disturb('write')
      return this.now
    }
    const needs = { now, openProvider: async () => provider, notify: async () => false }
    this.cluster = harness(fleetRole(new FleetHolder(needs)), {
      config: { providers: { hetzner: { url: 'http://127.0.0.1:1' } } },
      secrets: { 'fleet-user-data': USER_DATA }
    })
    provider.interrupt = step => this.#disturb(step)
    provider.beforeDelete = name => {
      if ((this.active.get(name) ?? 0) > 0) this.deletedInUse.push(name)
      if (this.cluster.members.some(member => member.name === name)) this.failed.add(name)
    }
    provider.isSlow = true
    this.cluster.apply({ resources: [POOL] }).grant()
  }

  /** Kill holder and leader before writes and within requests, and lose answers; null for no more faults. */
  disturb(random: (() => number) | null): void {
    this.cluster.refuseWith(null)
    this.#disturb =
      random === null
        ? () => {}
        : where => {
            // A new leader: it is unknown whether the next write was committed.
            const isLeaderLost = random() < 0.01
            if (isLeaderLost) this.leaders++
            this.cluster.refuseWith(
              isLeaderLost ? { code: 'HIVE_TIMEOUT', message: 'no answer' } : null,
              random() < 0.5
            )
            const isKilled = random() < (where === 'write' ? 0.01 : 0.1)
            if (isKilled) {
              this.crashes++
              this.cluster.restart().grant()
            }
            if (where === 'write' || (!isKilled && random() > 0.1)) return
            this.lost++
            throw new ProviderError('no answer')
          }
  }

  get machines(): ReadonlyArray<MachineDefinition & { readonly name: string }> {
    for (const { fact } of this.cluster.written.slice(this.#read)) {
      if (fact.type === 'resource-created') this.#rows.set(fact.body.id, fact.body)
      const before = this.#rows.get(fact.type === 'resource-changed' ? fact.body.id : '')
      if (fact.type === 'resource-changed' && before !== undefined)
        this.#rows.set(fact.body.id, { ...before, ...fact.body })
      if (fact.type === 'resource-removed') this.#rows.delete(fact.body.id)
    }
    this.#read = this.cluster.written.length
    return [...this.#rows.values()].map(({ name, definition }) => ({ name, ...MACHINES.schema.parse(definition) }))
  }

  /** Five seconds pass: machines boot, users come to those that are ready and leave the others, and all report. */
  async step(load: number): Promise<void> {
    this.now += 5_000
    const existing = [...this.provider.instances.values()].map(({ machine }) => machine)
    const recorded = this.machines.map(({ name }) => name)
    for (const name of existing) if (!recorded.includes(name)) this.forgotten.add(name)
    if (this.#reports % 4 === 0) this.provider.finishDeletions()
    const members = this.cluster.members.map(({ name }) => name)
    const present = [...this.provider.instances.values()]
      .map(({ machine }) => machine)
      .filter(name => members.includes(name) || !this.#joined.has(name))
    for (const name of present) this.#joined.add(name)
    for (const name of this.active.keys()) if (!present.includes(name)) this.active.delete(name)
    const ready = new Set(this.machines.filter(({ state }) => state === 'ready').map(({ name }) => name))
    let left = load
    for (const name of present) {
      const active = ready.has(name) ? Math.min(left, CAPACITY) : Math.max(0, (this.active.get(name) ?? 0) - 2)
      left = Math.max(0, left - active)
      this.active.set(name, active)
    }
    this.#reports++
    const gone = this.cluster.members.filter(({ name }) => !present.includes(name))
    this.cluster.apply({
      members: [
        ...gone.map(member => ({ ...member, reachable: false })),
        ...present.map(name => ({ id: `M-${name}`, name, addresses: [], reachable: true }))
      ],
      feeds: present.map(name => ({
        topic: CONNECTIONS.name,
        origin: `M-${name}`,
        boot: 1,
        seq: this.#reports,
        at: 0,
        facts: { active: this.active.get(name) ?? 0, capacity: CAPACITY }
      }))
    })
    this.cluster.setSecret('fleet-user-data', USER_DATA) // Reconciles again, as its timer does in production.
    await this.cluster.settled()
  }
}

const count = { crashes: 0, leaders: 0, lost: 0, created: 0, deleted: 0 }

async function run(seed: number): Promise<string | null> {
  const random = randomFrom(seed)
  const world = new World()
  world.disturb(random)
  let load = 0
  for (let step = 0; step < 60; step++) {
    if (step % 10 === 0) load = Math.floor(random() * 50)
    await world.step(load)
  }
  world.disturb(null)
  // Long enough to give up a machine that never appeared, and to shrink to the minimum.
  for (let step = 0; step < 300; step++) await world.step(0)
  await world.cluster.stop()
  const { provider, machines } = world
  count.crashes += world.crashes
  count.lost += world.lost
  count.leaders += world.leaders
  count.created += provider.created.length
  count.deleted += provider.deleted.length
  const twice = provider.created.filter((name, at) => provider.created.indexOf(name) !== at)
  const orphans = [...provider.instances.values()].filter(({ id }) => !machines.some(({ instance }) => instance === id))
  if (twice.length > 0) return `created twice: ${twice.join(', ')}`
  if (orphans.length > 0) return `orphans: ${orphans.map(({ machine }) => machine).join(', ')}`
  if (world.deletedInUse.length > 0) return `deleted in use: ${world.deletedInUse.join(', ')}`
  if (world.failed.size > 0) return `deleted before their node had left: ${[...world.failed].join(', ')}`
  if (world.forgotten.size > 0) return `forgotten before they were gone: ${[...world.forgotten].join(', ')}`
  const nodes = world.cluster.members.filter(({ reachable }) => !reachable).map(({ name }) => name)
  if (nodes.length > 0) return `nodes without a machine: ${nodes.join(', ')}`
  const left = machines.map(({ state }) => state).join(', ')
  return left === 'ready' ? null : `one ready machine should be left, found: ${left}`
}

t.test('crashes and lost answers leave no orphan, no duplicate, and cut no connection', { timeout: 0 }, async t => {
  const failures: string[] = []
  for (let seed = FIRST; seed < FIRST + SEEDS; seed++) {
    const problem = await run(seed)
    if (problem !== null) failures.push(`seed ${seed}: ${problem}`)
  }
  t.same(failures, [])
  t.ok(
    [count.crashes, count.leaders, count.lost, count.deleted].every(times => times > SEEDS),
    'faults happen'
  )
  t.comment(JSON.stringify(count))
})
