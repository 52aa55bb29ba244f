/**
 * Goal: whatever crashes, volumes that had a complete standby keep one until it is promoted, a switchover loses no
 * write, a service never runs on volumes of different moments, and a balancer never has two replicas. Method: the real
 * steps of the deployer and of `placement` in the model of rollouts. The content of a disk is the number of its writes.
 *
 * Roles: deployer, hypervisor.
 */
import { followsField, type Received, type RouteGroup, replacementSets } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { RELEASE } from '../../packages/roles/deployer/src/kinds.ts'
import type { Container, ModelNode } from '../../packages/roles/deployer/test/model/node.ts'
import { stepReplacements } from '../../packages/roles/hypervisor/src/placement/replacements/step.ts'
import { promotionOrder, promotionsFrom } from '../../packages/roles/hypervisor/src/placement/standbys/promotion.ts'
import { StandbyUpkeep } from '../../packages/roles/hypervisor/src/placement/standbys/upkeep.ts'
import { NAMES, PlacedModel, VOLUMES } from '../rig/fixtures/placed-model.ts'

const SEEDS = process.env['SWEEP'] === 'all' ? 1_000 : 25
const EVERY_SECONDS = 5

interface Disk {
  writes: number
  readonly received?: Received
}
interface Transfer {
  readonly from: string
  readonly copies: ReadonlyMap<string, Disk>
}

const followsOf = (row: ResourceRow | undefined) => followsField.optional().parse(row?.definition['follows'])

class StandbyModel extends PlacedModel {
  upkeep = new StandbyUpkeep()
  /** By the receiving node. */
  readonly transfers = new Map<string, Transfer>()
  areTransfersStuck = false
  /** The modes of the promotions that have taken effect, by their sets. */
  readonly promotions = new Map<string, string>()
  /** By the id of their resource. */
  readonly #disks = new Map<string, Disk>()
  readonly #mounts = new Map<Container, readonly string[]>()
  /** For each volume that a switchover has replaced, the writes that its standby had. */
  readonly #handedOver = new Map<string, number | undefined>()
  /** Ids of the volumes that have had a complete standby. */
  readonly #protected = new Set<string>()

  get home(): ModelNode {
    return this.node(this.volumes[0]?.parent || 'a')
  }
  get standbys(): readonly ResourceRow[] {
    return this.log.rows.filter(row => 'follows' in row.definition)
  }

  /** Whether one replica serves, and the standbys could be promoted. */
  get isSettled(): boolean {
    return (
      this.running.length === 1 &&
      this.replicas.some(({ definition }) => definition['ready'] === true) &&
      promotionsFrom(this.home.name, this.placementView).length === 1
    )
  }

  hasDisk({ id }: ResourceRow): boolean {
    return this.#disks.has(id)
  }

  /** As `volume promote` does. */
  promote(): void {
    const view = this.placementView
    const mode = this.home.member(this.now).reachable ? 'switchover' : 'failover'
    for (const one of promotionsFrom(this.home.name, view)) this.send(promotionOrder(one, view, this.now, mode))
  }

  #runDatabase(): void {
    for (const one of this.containers.filter(({ startedAt }) => startedAt !== null)) {
      // A node mounts only volumes that the log has put on it.
      const ids = this.#mounts.get(one) ?? this.volumes.filter(row => row.parent === one.row.parent).map(row => row.id)
      this.#mounts.set(one, ids)
      const disks = ids.flatMap(id => this.#disks.get(id) ?? [])
      if (disks.length < NAMES.length || new Set(disks.map(({ writes }) => writes)).size > 1)
        this.violations.push(`${one.row.name} has mixed or missing volumes`)
      for (const disk of disks) disk.writes++
    }
  }

  #beginTransfer({ name }: ModelNode): void {
    const own = this.standbys.filter(({ parent, definition }) => parent === name && definition['installed'] === true)
    const { group = [] } = followsOf(own.at(-1)) ?? {}
    const rows = own.filter(row => group.includes(followsOf(row)?.id ?? '') && this.log.get(followsOf(row)?.id ?? ''))
    const isDue = rows.some(row => {
      const { at = -Infinity, handover } = this.#disks.get(row.id)?.received ?? {}
      return this.now >= at + EVERY_SECONDS * 1_000 || handover !== followsOf(row)?.handover
    })
    if (!isDue || rows.length < group.length) return
    const copies = new Map(
      rows.map(row => {
        const { id = '', handover } = followsOf(row) ?? {}
        return [row.id, { writes: this.#disks.get(id)?.writes ?? 0, received: { at: this.now, handover } }]
      })
    )
    this.transfers.set(name, { from: this.log.get(group[0] ?? '')?.parent ?? '', copies })
  }

  #runNode(node: ModelNode): void {
    const { from, copies = new Map<string, Disk>() } = this.transfers.get(node.name) ?? {}
    if (from === undefined) this.#beginTransfer(node)
    else if (this.random() < 0.4 && !this.areTransfersStuck) {
      const isValid = this.node(from).downSince === null && [...copies.keys()].every(id => followsOf(this.log.get(id)))
      if (isValid && this.random() >= this.risk) for (const [id, disk] of copies) this.#disks.set(id, disk)
      this.transfers.delete(node.name)
    }
    for (const { id, name, parent, version, definition } of this.log.ofKind('vm')) {
      if (parent !== node.name || !name.startsWith('volume.')) continue
      if (definition['installed'] !== true) this.#disks.delete(id)
      const disk = this.#disks.get(id)
      const fact = {
        state: 'stopped',
        install: Number(disk !== undefined),
        problem: '',
        received: disk?.received,
        mayExpire: definition['removed'] === version
      }
      node.copies.set(id, fact)
    }
  }

  #notePromotions(): void {
    for (const { id, phase, isTentative, promotion = '', members } of replacementSets(this.log.rows)) {
      if (phase !== 'switching' || isTentative || this.promotions.has(id)) continue
      this.promotions.set(id, promotion)
      for (const { row } of promotion === 'switchover' ? members : [])
        this.#handedOver.set(followsOf(row)?.id ?? '', this.#disks.get(row.id)?.writes)
    }
  }

  #check(): void {
    for (const { id, name } of this.volumes) {
      const hasStandby = this.standbys.some(
        row =>
          followsOf(row)?.id === id &&
          this.hasDisk(row) &&
          row.definition['installed'] === true &&
          row.definition['made'] === 1
      )
      if (hasStandby) this.#protected.add(id)
      else if (this.#protected.has(id)) this.violations.push(`${name} has lost its last complete standby`)
    }
    for (const [id, writes] of this.#handedOver)
      if (this.#disks.get(id)?.writes !== writes) this.violations.push('a switchover has lost writes')
    const listed = this.balancer.routes
      .flatMap(({ definition }) => definition['groups'] as RouteGroup[])
      .flatMap(({ weight, instances = [] }) => (weight > 0 ? instances : []))
    if (this.containers.filter(one => one.answers(this.now) && listed.includes(one.row.id.toLowerCase())).length > 1)
      this.violations.push('two replicas get traffic')
  }

  override async tick(): Promise<void> {
    for (const { id, definition } of this.volumes)
      if (!('replaced' in definition) && !this.#disks.has(id)) this.#disks.set(id, { writes: 0 })
    for (const node of this.nodes) if (node.downSince === null && this.random() < 0.7) this.#runNode(node)
    this.deliverLateWrites()
    const view = this.placementView
    for (const { fact } of [...stepReplacements(view, this.now), ...this.upkeep.step(view, this.now, () => {})])
      this.send(fact)
    this.#notePromotions()
    await super.tick()
    this.#runDatabase()
    this.#check()
  }
}

function disturb(model: StandbyModel): void {
  const node = model.pick([model.home, ...model.nodes])
  model.pick([
    () => model.promote(),
    () => model.promote(),
    () => {
      node.isDraining = !node.isDraining
    },
    () => {
      for (const one of model.nodes) one.isDraining = one === node
    },
    () => node.cutPower(model.now),
    () => {
      node.downSince ??= model.now
    },
    () => {
      for (const one of model.nodes) one.downSince = null
    },
    () => model.transfers.clear(),
    () => {
      model.upkeep = new StandbyUpkeep()
    }
  ])()
}

async function serving(seed: number): Promise<StandbyModel> {
  const model = new StandbyModel(seed)
  const volumes = VOLUMES.map(name => ({ name, path: `/${name}` }))
  model.client.apply({ db: { volumes, routes: [{ host: 'db.example.com', port: 80 }] } })
  const standbys = Object.fromEntries(VOLUMES.map(name => [name, EVERY_SECONDS]))
  for (const row of model.log.ofKind(RELEASE.name)) model.log.change(row, { standbys })
  await model.reach('done')
  await model.until(() => model.isSettled)
  return model
}

t.test('standbys and promotions keep their promises, whatever crashes', async t => {
  const modes = new Set<string>()
  for (let seed = 1; seed <= SEEDS; seed++) {
    const model = await serving(seed)
    model.beginCrashes()
    for (let round = 0; round < 14; round++) {
      disturb(model)
      await model.wait(12_000 * model.random() ** 2)
    }
    for (const node of model.nodes) Object.assign(node, { downSince: null, isDraining: false })
    await model.wait(10_000)
    await model.until(() => model.isSettled && model.standbys.length === NAMES.length)
    // At last the node is cut off, and goes on running its replica until it returns.
    const lost = model.home
    lost.downSince = model.now
    await model.until(() => {
      if (model.home === lost) model.promote()
      return model.running.length > 0 && model.replicas.some(row => row.parent !== lost.name && row.definition['ready'])
    })
    lost.downSince = null
    await model.until(() => model.isSettled)
    t.same([...new Set(model.violations)], [], `seed ${seed}`)
    for (const mode of model.promotions.values()) modes.add(mode)
  }
  t.same([...modes].sort(), ['failover', 'switchover'])
})

t.test('a drain leaves nothing on its node, and the volumes get new standbys', async t => {
  const model = await serving(1)
  const { home } = model
  home.isDraining = true
  await model.until(() => model.home !== home && model.isSettled)
  t.same([...model.promotions.values()], ['switchover'])
  t.same([...model.log.rows.filter(({ parent }) => parent === home.name), ...model.violations], [])
})

t.test('a service starts again where it was if the last transfer of a drain hangs', async t => {
  const model = await serving(1)
  const { volumes, home } = model
  home.isDraining = true
  await model.until(() => model.running.length === 0)
  model.areTransfersStuck = true
  await model.until(() => model.isSettled)
  t.same(
    model.volumes.map(({ id }) => id),
    volumes.map(({ id }) => id)
  )
  t.match(model.standbys.map(({ definition }) => definition['problem']).join(), /last transfer has not ended/)
})

t.test('the standbys of volumes that are removed while their node is lost keep their disks', async t => {
  const model = await serving(1)
  const { standbys } = model
  model.home.cutPower(model.now)
  for (const row of model.volumes) model.log.remove(row)
  await model.until(() => model.standbys.length === 0)
  t.same(
    standbys.map(row => model.hasDisk(row)),
    [true, true, true]
  )
})
