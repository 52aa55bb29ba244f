/** Guests that wait for a change of the network at the same time share it. */
import PQueue from 'p-queue'
import t from 'tap'
import { Batches } from '../../../src/hypervisor/networks/batches.ts'

async function attach(names: readonly string[]) {
  const runs: string[] = []
  const batches = new Batches<string, string>(new PQueue({ concurrency: 1 }), async some => {
    runs.push(some.join())
    if (some.includes('bad')) throw new Error('no address')
    return some.map(name => name.toUpperCase())
  })
  const results = await Promise.all(names.map(async name => await batches.add(name).catch(({ message }) => message)))
  return { runs, results }
}

t.test('guests that arrive during a change share the next one, and each gets its own result', async t => {
  t.same(await attach(['a', 'b', 'c']), { runs: ['a', 'b,c'], results: ['A', 'B', 'C'] })
})

t.test('a guest that fails does not fail the others of its batch', async t => {
  t.same((await attach(['a', 'b', 'bad', 'c'])).results, ['A', 'B', 'no address', 'C'])
})
