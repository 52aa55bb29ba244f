/**
 * Goal: a release gets all the memory that its replicas leave unused, and when one of three full nodes dies, the other
 * two keep serving what they had. Method: the deployer and the scheduler in a seeded model with late reports.
 *
 * Roles: deployer, hypervisor.
 */
import { MEMORY_ESTIMATE_MIB } from '@hivemind/contracts'
import t from 'tap'
import { MemoryModel, OFFERED_MIB } from './memory-model.ts'

const SEEDS = Array.from({ length: process.env['SWEEP'] === 'all' ? 60 : 6 }, (_, index) => index + 1)
const service = (replicas: number) => ({ runtime: {}, replicas })

const runningOn = ({ containers }: MemoryModel, nodes: readonly string[]): string[] =>
  containers
    .filter(({ row, startedAt }) => nodes.includes(row.parent) && startedAt !== null)
    .map(({ row, startedAt }) => `${row.name} since ${startedAt}`)

t.test('a release of many tiny replicas starts in rounds, beyond their estimates', async t => {
  const model = new MemoryModel(1)
  model.sizesMiB.set('tiny', 2)
  model.client.apply({ tiny: service(45) })
  await model.reach('done')
  t.equal(model.running.length, 45)
  t.ok(45 * MEMORY_ESTIMATE_MIB > 2 * 3 * OFFERED_MIB)
})

t.test('a release that fits nowhere fails with the measured numbers, and not by its deadline', async t => {
  const model = new MemoryModel(1)
  model.sizesMiB.set('web', 100)
  model.client.apply({ web: service(16) })
  t.ok((await model.until(() => model.client.app.rollout?.failure !== undefined)) < 120_000)
  t.match(
    model.client.app.rollout?.failure?.reason,
    /0 B of memory are free, .*guests count as 705.0 MiB, .*reservedMiB/
  )
})

/** Each node gets a large replica, and a random number of small ones: from none to all that it takes. */
async function fill(model: MemoryModel): Promise<void> {
  const between = (least: number, most: number): number => least + Math.floor((most - least + 1) * model.random())
  model.sizesMiB.set('large', between(250, 380)).set('small', between(2, 30))
  model.client.apply({ large: service(3), small: service(0) })
  await model.reach('done')
  await model.wait(45_000)
  model.client.order({ scale: { small: 30 } })
  await model.wait(180_000)
  const fitting = 30 - model.unplaced.length
  model.client.order({ scale: { small: [fitting, between(0, fitting), 0][between(0, 2)] ?? 0 } })
  await model.wait(45_000)
}

t.test('when one of three full nodes dies, the others keep serving what they had', async t => {
  const outcomes = new Set<string>()
  for (const seed of SEEDS) {
    const model = new MemoryModel(seed)
    await fill(model)
    const before = runningOn(model, ['a', 'b'])
    model.failedAt = model.now
    model.node('c').cutPower(model.now)
    await model.wait(300_000)
    const after = runningOn(model, ['a', 'b'])
    t.strictSame(
      before.filter(one => !after.includes(one)),
      [],
      `seed ${seed}: no replica has ended`
    )
    t.ok(model.mostUsedMiB <= OFFERED_MIB, `seed ${seed}: no node has run out of memory`, { mib: model.mostUsedMiB })
    for (const { definition } of model.unplaced) t.match(definition['problem'], /of memory are free.*reservedMiB/)
    if (after.length > before.length) outcomes.add('replaced')
    if (model.unplaced.length > 0) outcomes.add('waiting')
  }
  t.strictSame([...outcomes].sort(), ['replaced', 'waiting'], 'the seeds reach both outcomes')
})
