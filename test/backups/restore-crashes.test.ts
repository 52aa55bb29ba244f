/**
 * Goal: whatever crashes during a restore, a service never starts on empty, incomplete or mixed volumes, no old disk is
 * given up, and in the end one replica runs. Method: the real steps of the deployer and of `placement` in the model of
 * rollouts. Writes are lost or arrive late, holders and nodes die, and orders are interrupted, repeated and cancelled.
 *
 * Roles: deployer, hypervisor.
 */
import {
  APPLICATION_TAG,
  cancelledReplacement,
  replacedIn,
  replacementRows,
  replacementSets,
  volumeLike
} from '@hivemind/contracts'
import t from 'tap'
import { stepReplacements } from '../../packages/roles/hypervisor/src/placement/replacements/step.ts'
import { NAMES, PlacedModel, VOLUMES } from '../rig/fixtures/placed-model.ts'

const SEEDS = process.env['SWEEP'] === 'all' ? 1_000 : 40

class RestoreModel extends PlacedModel {
  #orders = 0
  /** Ids of the resources that have had the name of a volume, and a disk. */
  readonly #served = new Set<string>()

  /** The restores from which the volumes come. */
  get origins(): readonly string[] {
    return [...new Set(this.volumes.map(row => replacedIn(row)?.set ?? 'first'))]
  }

  /** Those that are neither in the log nor among the predecessors that it names. */
  get forgotten(): readonly string[] {
    const known = this.volumes.flatMap(row => [row.id, ...(replacedIn(row)?.ids ?? [])])
    return [...this.#served].filter(id => !known.includes(id))
  }

  /** @param written - how many of its resources reach the log. @returns the id of its set */
  order(written = NAMES.length): string {
    const set = String(++this.#orders)
    const drafts = NAMES.map(name => ({ name, tags: { [APPLICATION_TAG]: 'shop' }, definition: volumeLike(undefined) }))
    for (const body of replacementRows(drafts, set, this.now, this.log.rows).slice(0, written))
      this.log.apply({ type: 'resource-created', body })
    return set
  }

  cancel(): void {
    for (const { phase, head } of replacementSets(this.log.rows))
      if (phase === 'filling' && head !== undefined) this.log.change(head.row, cancelledReplacement(head.row))
  }

  #place(): void {
    this.deliverLateWrites()
    if (replacementSets(this.log.rows).length === 0) return
    for (const { fact } of stepReplacements(this.placementView, this.now)) this.send(fact)
  }

  #fillDisks(): void {
    for (const { id, parent, definition } of this.log.rows.filter(row => 'replaces' in row.definition)) {
      if (parent === '' || this.node(parent).downSince !== null || this.random() > 0.2) continue
      const fact = { state: 'stopped', install: Number(definition['installed']), problem: '' }
      this.node(parent).copies.set(id, fact)
    }
  }

  /** Each program that runs on a node which follows the log has all its volumes there, from one restore. */
  #check(): void {
    for (const row of this.volumes.filter(({ parent }) => parent !== '')) {
      this.#served.add(row.id)
      const isFilled = replacedIn(row) === undefined || this.node(row.parent).copies.get(row.id)?.install === 1
      if (!isFilled || row.definition['installed'] !== true) this.violations.push(`${row.name} lacks its data`)
    }
    for (const { row, startedAt } of this.containers) {
      if (startedAt === null || this.log.get(row.id) === undefined) continue
      const own = this.volumes.filter(({ parent }) => parent === row.parent)
      if (own.length < NAMES.length || this.origins.length > 1) this.violations.push(`${row.name} has mixed volumes`)
    }
  }

  override async tick(): Promise<void> {
    this.#fillDisks()
    this.#place()
    await super.tick()
    this.#check()
  }
}

function disturb(model: RestoreModel): void {
  const node = model.pick(model.nodes)
  model.pick([
    () => model.order(),
    () => model.order(),
    () => model.order(model.pick([1, 2])),
    () => model.cancel(),
    () => node.cutPower(model.now),
    () => {
      node.downSince ??= model.now
    },
    () => {
      node.downSince = null
    }
  ])()
}

async function serving(seed: number): Promise<RestoreModel> {
  const model = new RestoreModel(seed)
  model.client.apply({ db: { volumes: VOLUMES.map(name => ({ name, path: `/${name}` })) } })
  await model.reach('done')
  return model
}

/** @returns what has gone wrong */
async function run(seed: number): Promise<readonly string[]> {
  const model = await serving(seed)
  model.beginCrashes()
  model.order()
  for (let round = 0; round < 6; round++) {
    await model.wait(8_000 * model.random())
    disturb(model)
  }
  // The node with the data is lost for good, and the last order must succeed without it.
  const lost = model.node(model.volumes[0]?.parent || 'a')
  for (const node of model.nodes) node.downSince = node === lost ? model.now : null
  await model.wait(6_000 * model.random())
  const last = model.order()
  await model.until(
    () =>
      model.origins.join() === last &&
      replacementSets(model.log.rows).length === 0 &&
      model.replicas.some(({ definition }) => definition['ready'] === true)
  )
  lost.downSince = null
  await model.wait(5_000)
  const isAlone = model.running.length === 1 && !model.running[0]?.endsWith(lost.name)
  return [...new Set(model.violations), ...model.forgotten, ...(isAlone ? [] : [`these run: ${model.running}`])]
}

t.test('a restore takes effect as a whole or not at all, whatever crashes', async t => {
  for (let seed = 1; seed <= SEEDS; seed++) t.same(await run(seed), [], `seed ${seed}`)
})

t.test('an order that was interrupted leaves the service alone, and says so', async t => {
  const model = await serving(1)
  model.order(2)
  await model.wait(60_000)
  t.same(model.events, ['start shop.db.1.1'])
  t.match(replacementSets(model.log.rows)[0]?.head?.row.definition['problem'], /incomplete/)
})

t.test('no empty volume takes the place of one that was removed', async t => {
  const model = await serving(1)
  for (const row of [...model.replicas, ...model.volumes]) model.log.remove(row)
  await model.wait(60_000)
  t.same(model.log.ofKind('vm'), [])
  t.match(model.problems, [{ severity: 'critical', remedy: /hivemind app restore shop/ }])
})
