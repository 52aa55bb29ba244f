import t from 'tap'
import { resourceNamed, resourcesNamed } from '../../src/registry/unique-keys.ts'

t.test('a resource that holds the key of another name is not found by that name', async t => {
  const bar = { id: 'R1', kind: 'widget', name: 'bar' }
  const control = {
    resources: new Map([['R1', bar]]),
    keys: new Map(['name-widget/bar', 'name-widget/foo'].map(id => [id, { id, resource: 'R1' }])),
    idsByKind: new Map([['widget', new Set(['R1'])]])
  } as never
  t.strictSame(resourcesNamed(control, 'bar'), [bar])
  t.strictSame(resourcesNamed(control, 'foo'), [])
  t.equal(resourceNamed(control, 'widget', 'foo'), undefined)
})
