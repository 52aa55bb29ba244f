/**
 * Goal: whatever is ordered, and whichever process dies between two steps, a guest runs on one node at a time, goes on
 * with the newest data, and ends up as ordered. Method: the real decisions in a model, with random orders and crashes.
 *
 * GUEST_SEEDS sets the number of seeds, and GUEST_FIRST the first one.
 */
import t from 'tap'
import { Preparation } from '../../src/hypervisor/guests/moves/preparation.ts'
import { type LocalGuest, nextStep, type StepContext } from '../../src/hypervisor/guests/step.ts'
import { restoreVm } from '../../src/shared/vm.ts'
import { replicaOf } from '../placement/replica-order.ts'
import { storedVm } from '../support/records.ts'
import { Model } from './guest-model.ts'
import { disturb, turn } from './model-events.ts'
import { randomFrom } from './random.ts'

const SEEDS = Number(process.env['GUEST_SEEDS'] ?? 300)
const FIRST = Number(process.env['GUEST_FIRST'] ?? 1)

function run(seed: number): Model {
  const random = randomFrom(seed)
  const model = new Model(random, seed % 2 === 0, seed % 4 > 1)
  for (let at = 0; at < 1_500 && model.problems.length === 0; at++) {
    turn(model, random)
    disturb(model, random)
  }
  for (const node of model.nodes) Object.assign(node, { isReachable: true, isOff: false })
  for (let at = 0; at < 2_000 && model.problems.length === 0; at++) turn(model, random)
  const { vm, nodes, problems } = model
  const running = nodes
    .filter(node => node.running?.process === 'running')
    .map(({ id }) => id)
    .join()
  const expected = vm.wanted === 'running' && vm.parent !== '' ? vm.parent : ''
  if (problems.length === 0 && running !== expected) problems.push(`it runs on "${running}", expected "${expected}"`)
  if (problems.length === 0 && vm.moveTo !== '') problems.push('its move does not end')
  const own = nodes.find(({ id }) => id === vm.parent)?.storage
  if (problems.length === 0 && own !== undefined && vm.installed !== (own.disk !== null))
    problems.push(vm.installed ? 'its disk is missing' : 'its disk was not wiped')
  if (problems.length === 0 && own !== undefined && nodes.some(({ storage, disk }) => storage !== own && disk !== null))
    problems.push('a copy of its disk is left over')
  return model
}

t.test('a guest runs on one node at a time, and with the newest data', async t => {
  let moves = 0
  for (let seed = FIRST; seed < FIRST + SEEDS; seed++) {
    const { problems, trace, vm } = run(seed)
    moves += vm.move
    t.same(problems, [], `seed ${seed}`, { trace: trace.slice(-40), vm })
    if (problems.length > 0) break
  }
  t.ok(moves > SEEDS, 'guests have moved')
})

t.test('a guest that was received for a move that did not happen starts from its disk', async t => {
  const vm = { ...restoreVm('v', 'web', { wanted: 'running', installed: true, install: 1, move: 1 }), parent: 'b' }
  const local = {
    install: 1,
    hasFiles: true,
    origin: 0,
    copy: 'live',
    process: 'held',
    run: 1,
    ended: 0,
    move: 1
  } as const
  const context = { self: 'b', isLive: true, isShared: true, isCurrent: true, peer: null, refused: 0 }
  t.equal(nextStep(vm, local, context).action, 'stop')
  t.equal(nextStep(storedVm(vm, { moved: 1 }), local, context).action, 'resume')
})

t.test("a team's own field with the name of a later one leaves its guest usable", async t => {
  const { backup, replaces } = storedVm(restoreVm('v', 'web', { backup: true, replaces: 'old-web' }))
  t.same([backup, replaces], [undefined, undefined])
})

t.test('a replica with routes serves until its next node is ready, and is withdrawn before it stops', async t => {
  const definition = replicaOf({ runtime: {} }, { services: [{ name: 'web', port: 80 }] })
  const replica = { ...restoreVm('R', 'web', definition), parent: 'a', moveTo: 'b', move: 1 }
  const preparation = new Preparation()
  const steps = [0, 60, 62, 64, 66].map(seconds => {
    const context = { self: 'a', refused: 0, peer: { move: 1, prepared: seconds >= 60 } } as StepContext
    const due = { action: 'shutdown', state: 'migrating' } as const
    const { action, state } = preparation.before(due, replica, {} as LocalGuest, context, seconds * 1_000)
    return `${action} ${state}`
  })
  t.same(steps, ['rest running', 'rest running', 'rest running', 'rest stopping', 'shutdown migrating'])
})
