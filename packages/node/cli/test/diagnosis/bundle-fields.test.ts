/** A debug bundle has the listed fields of a response, and no others. */
import t from 'tap'
import { pickFields } from '../../src/commands/diagnosis/debug/bundle-fields.ts'

t.test('only listed fields are kept, also when a field becomes an object', async t => {
  const given = [
    {
      name: 'a',
      pid: 7,
      token: 'x',
      version: { text: 'x' },
      config: { pin: 1234 },
      none: null,
      holding: [{ name: 'b', note: 'x' }, 'x'],
      voters: ['a', 'b'],
      '*': 'x'
    }
  ]
  t.strictSame(pickFields(given, '* name version none holding.name voters'), [
    { name: 'a', pid: 7, version: {}, none: null, holding: [{ name: 'b' }], voters: ['a', 'b'] }
  ])
})
