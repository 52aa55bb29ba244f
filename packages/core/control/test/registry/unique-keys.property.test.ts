/**
 * A unique key has one holder: the first one in the log, however claims and releases interleave.
 */
import * as fc from 'fast-check'
import t from 'tap'
import { type Control, keysOf } from '../../src/index.ts'
import { apply, founded } from '../fixtures/entries.ts'
import { history, writeAll } from '../fixtures/random-history.ts'

/** The keys by the resources, and by the table of keys. */
const said = ({ resources }: Control): string[] =>
  [...resources.values()].flatMap(one => keysOf(one).map(key => `${key} ${one.id}`)).sort()
const kept = ({ keys }: Control): string[] =>
  [...keys.values()]
    .filter(({ resource }) => resource !== '')
    .map(({ id, resource }) => `${id} ${resource}`)
    .sort()

t.test('the table of keys matches the resources after any history', async () => {
  await fc.assert(
    fc.property(history(80), entries => {
      const control = writeAll(entries)
      const found = said(control)
      return new Set(found.map(row => row.split(' ')[0])).size === found.length && found.join() === kept(control).join()
    }),
    { numRuns: 300 }
  )
})

t.test('of 1,000 claims of one key one wins, and 999 get the name of the holder', async t => {
  const control = founded()
  const outcomes = Array.from({ length: 1_000 }, (_, at) =>
    apply(control, 'key-claimed', { key: 'ip-10.0.0.7', holder: `worker-${at}` })
  )
  t.equal(outcomes.filter(({ error }) => error === null).length, 1)
  const told = outcomes.filter(({ error }) => error?.message === 'ip-10.0.0.7 is held by "worker-0" since index 2')
  t.equal(told.length, 999)
})

t.test('a refused resource claims no key', async t => {
  const control = founded()
  const wanted = { name: 'w', definition: {}, tags: {}, parent: '' }
  apply(control, 'key-claimed', { key: 'ip-2', holder: 'other' })
  const refused = apply(control, 'resource-created', { id: 'R1', kind: 'vm', ...wanted, keys: ['ip-1', 'ip-2'] })
  t.equal(refused.error?.code, 'HIVE_KEY_TAKEN')
  t.same([...control.keys.keys()], ['ip-2'])
  t.equal(control.resources.size, 0)
})
