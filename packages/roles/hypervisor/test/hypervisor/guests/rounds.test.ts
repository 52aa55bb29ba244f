/** What ends the rest of a guest. */
import { mock } from 'node:test'
import t from 'tap'
import { ROUND_MS, Rounds } from '../../../src/hypervisor/guests/rounds.ts'

mock.timers.enable({ apis: ['setTimeout'] })
mock.method(performance, 'now', () => 0)

function fail(): never {
  throw new Error('it does not answer')
}

/** The guests a and b rest on the storage `local`, and c on `nfs`. */
async function restingNode() {
  const node = { input: 1, hanging: '', changed: '', unreadable: '' }
  const seen = { opened: '', tested: '', woken: '' }
  const rounds = new Rounds({
    inputs: () => [node.input],
    storage: name => {
      seen.opened += name === node.hanging ? fail() : `${name} `
    }
  })
  function rest(name: string, generation = rounds.generation): void {
    const sleep = Promise.withResolvers<void>()
    void rounds.watch(
      {
        generation,
        storage: name === 'c' ? 'nfs' : 'local',
        hasChanged() {
          seen.tested += name
          return name === node.unreadable ? fail() : name === node.changed
        },
        wake() {
          seen.woken += name
          sleep.resolve()
        }
      },
      sleep.promise
    )
  }
  async function round(): Promise<typeof seen> {
    Object.assign(seen, { opened: '', tested: '', woken: '' })
    mock.timers.tick(ROUND_MS)
    return seen
  }
  rest('a')
  await round() // All inputs are new to the first round.
  for (const name of 'abc') rest(name)
  return { node, rounds, rest, round }
}

const CASES = [
  ['a quiet round opens each storage once, and wakes nobody', {}, { opened: 'local nfs ', tested: 'abc', woken: '' }],
  ['a change wakes only its own guest', { changed: 'b' }, { tested: 'abc', woken: 'b' }],
  ['a test that fails wakes its guest, and the round goes on', { unreadable: 'a' }, { tested: 'abc', woken: 'a' }],
  ['a new input wakes all guests', { input: 2 }, { woken: 'abc' }],
  ['a storage that hangs wakes its guests without a test', { hanging: 'local' }, { tested: 'c', woken: 'ab' }]
] as const

for (const [title, change, expected] of CASES) {
  t.test(title, async t => {
    const { node, round } = await restingNode()
    Object.assign(node, change)
    t.hasStrict(await round(), expected)
    t.equal((await round()).woken, '', 'a guest that is awake is left alone')
  })
}

t.test('a guest does not miss an input that changed during its step', async t => {
  const { node, rounds, rest, round } = await restingNode()
  const before = rounds.generation
  node.input++
  await round()
  rest('a')
  rest('d', before)
  t.equal((await round()).woken, 'd')
})
