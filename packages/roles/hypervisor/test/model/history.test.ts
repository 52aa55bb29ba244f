/**
 * Goal: no written data is lost without an order, whatever happens to the log.
 * Method: the real decisions in a model with random orders and crashes, restores, recoveries, and nodes that are
 * removed and join again.
 *
 * GUEST_SEEDS sets the number of seeds, and GUEST_FIRST the first one.
 */
import t from 'tap'
import { HistoryModel } from './history-model.ts'
import { disturb, turn } from './model-events.ts'
import { randomFrom } from './random.ts'

const SEEDS = Number(process.env['GUEST_SEEDS'] ?? 100)
const FIRST = Number(process.env['GUEST_FIRST'] ?? 1)

function run(seed: number, isGuarded: boolean): HistoryModel {
  const random = randomFrom(seed)
  const model = Object.assign(new HistoryModel(random, seed % 2 === 0, seed % 4 > 1), { isGuarded })
  for (let at = 0; at < 3_000 && model.problems.length === 0; at++) {
    turn(model, random)
    model.check()
    disturb(model, random)
    const node = model.nodes[Math.floor(random() * 3)]
    const chance = random()
    if (node === undefined) continue
    if (chance < 0.003) model.goBack('recover')
    else if (chance < 0.004) model.goBack('restore')
    else if (chance < 0.0043) model.goBack('lose')
    else if (chance < 0.005) model.rejoin(node)
    else if (chance < 0.025) model.adopt(node)
    else if (chance < 0.04) Object.assign(node, { isReachable: true, isOff: false })
  }
  return model
}

/** Without faults: each copy that is kept can be adopted, and then runs. */
function useCopies(model: HistoryModel, random: () => number): void {
  const settle = (): void => {
    for (let at = 0; at < 400; at++) turn(model, random)
    model.check()
  }
  for (const node of model.nodes) Object.assign(node, { isReachable: true, isOff: false })
  settle()
  for (const node of model.nodes.filter(({ fact }) => fact?.kept !== undefined)) {
    model.order({ wanted: 'stopped' })
    settle()
    if (!model.adopt(node)) continue
    model.order({ wanted: 'running', run: model.vm.run + 1 })
    settle()
    if (node.running?.process !== 'running' || node.fact?.kept !== undefined)
      model.problems.push(`it does not run on ${node.id} after its adoption`)
  }
}

t.test('no written data is lost without an order', async t => {
  const counts = { back: 0, adopted: 0 }
  for (let seed = FIRST; seed < FIRST + SEEDS; seed++) {
    const model = run(seed, true)
    if (model.problems.length === 0) useCopies(model, randomFrom(seed))
    counts.back += model.counts.back
    counts.adopted += model.counts.adopted
    if (model.problems.length > 0)
      return void t.fail(`seed ${seed}: ${model.problems[0]}`, {
        trace: model.trace.filter(line => !line.endsWith('crash')).slice(-40)
      })
  }
  t.ok(counts.adopted > SEEDS, `the log went back ${counts.back} times, and ${counts.adopted} copies were adopted`)
})

t.test('the model finds the loss when nodes follow every log', async t => {
  const losses = [1, 2, 3, 4, 5, 6, 7, 8].filter(seed => run(seed, false).problems.includes('written data is lost'))
  t.not(losses.length, 0, `seeds ${losses.join(', ')}`)
})
